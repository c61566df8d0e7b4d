//! Plans the faults of a corner. Each lasts as long as its limit allows, and none depends on a node's messages.
//!
//! The time of the faults is divided into rounds, with time for recovery between them. The kinds of fault take turns, and some
//! rounds have two. The last round ends just when the handout's deadlines begin. Times are in milliseconds.

use orrery_harness::sim::random::Draw;

use super::Corners;
use super::document::Item;
use super::limits::Fault;
use super::scenario::{Base, milliseconds};

/// A run has at most so many rounds.
const ROUNDS: u64 = 40;
/// The length of the shortest outage.
const QUICK_RESTART: u64 = 1;
/// So many clients ask a node after its pause or delay.
const ASKING: u32 = 2;
const TIME_FOR_ANSWER: u64 = 10;

#[derive(Default)]
pub(super) struct Cluster {
    pub nodes: Vec<String>,
    /// Those whose group allows that fault.
    pub crashing: Vec<String>,
    pub pausing: Vec<String>,
    /// Those that get no requests, because they are not among the clients' `entries`.
    pub internal: Vec<String>,
    pub clients: u32,
}

pub(super) struct Plan<'a, 'd> {
    pub base: &'a Base<'a>,
    pub cluster: &'a Cluster,
    pub draw: &'a mut Draw<'d>,
    pub items: Vec<String>,
    /// When the next fault may begin.
    from: u64,
    /// The number of named items.
    count: usize,
}

pub(super) fn quoted(names: &[String]) -> String {
    Item::List(names.iter().map(Item::text).collect()).to_string()
}

impl<'a, 'd> Plan<'a, 'd> {
    pub(super) const fn new(
        base: &'a Base<'a>,
        cluster: &'a Cluster,
        draw: &'a mut Draw<'d>,
    ) -> Self {
        Self { base, cluster, draw, items: vec![], from: base.from, count: 0 }
    }

    /// Adds these `faults`, each given with its length.
    pub(super) fn add_longest(&mut self, mut faults: Vec<(Fault, u64)>) {
        if faults.pop_if(|(fault, _)| *fault == Fault::FinalCrash).is_some() {
            self.add_final_crashes();
        }
        // One node has no link.
        faults.retain(|(fault, _)| {
            self.cluster.nodes.len() > 1 || !matches!(fault, Fault::Loss | Fault::Delay)
        });
        self.add_rounds(&faults);
    }

    fn add_rounds(&mut self, faults: &[(Fault, u64)]) {
        let Some(longest) = faults.iter().map(|(_, length)| *length).max() else { return };
        if let Some((_, length)) = faults.iter().find(|(fault, _)| *fault == Fault::Delay) {
            self.add_takeover(*length, longest);
        }
        let time = self.base.until - self.from;
        let rounds = ((time + longest / 2) / (longest + longest / 2)).clamp(1, ROUNDS);
        let width = if rounds == 1 { time } else { longest };
        let order = self.shuffled(faults);
        let mut turns = order.into_iter().cycle();
        for round in 1..=rounds {
            let end = self.base.until - (rounds - round) * (time - width) / (rounds - 1).max(1);
            let extra = usize::from(self.draw.below(3) == 0);
            let count = (faults.len().div_ceil(rounds as usize) + extra).min(faults.len());
            for (fault, length) in turns.by_ref().take(count) {
                // Faults that end together would always meet in the same way.
                let is_at_end = self.draw.below(2) == 0;
                let early = if is_at_end { 0 } else { self.draw.below(width - length + 1) };
                let start = end - early - length;
                match fault {
                    Fault::Loss => self.add_loss(start, length),
                    Fault::Delay => self.add_delay(start, length),
                    Fault::Pause => self.add_pause(start, length),
                    Fault::Outage | Fault::FinalCrash => self.add_outage(start, length),
                }
            }
        }
    }

    pub(super) fn shuffled<T: Clone>(&mut self, all: &[T]) -> Vec<T> {
        let mut all = all.to_vec();
        for last in (1..all.len()).rev() {
            all.swap(last, self.draw.below(last as u64 + 1) as usize);
        }
        all
    }

    /// One of the `nodes`, or the role. A role may select a node of any group.
    pub(super) fn victim(&mut self, nodes: &[String]) -> Option<String> {
        match &self.base.corners.role {
            Some(role) if nodes == self.cluster.nodes && self.draw.below(2) == 0 => {
                Some(role.clone())
            }
            _ => self.shuffled(nodes).pop(),
        }
    }

    pub(super) fn others(&self, victim: &str) -> String {
        let mut others = self.cluster.nodes.clone();
        others.retain(|node| node != victim);
        quoted(&others)
    }

    /// Adds a fault, and returns its name. If no node has its role then, it is left out.
    pub(super) fn begin(&mut self, time: u64, action: &str) -> String {
        self.named(&format!(r#"at = "{time}ms", within = "1ms""#), action)
    }

    pub(super) fn named(&mut self, trigger: &str, action: &str) -> String {
        self.count += 1;
        let name = format!("limit-{}", self.count);
        self.items.push(format!(r#"{{ name = "{name}", {trigger}, {action} }}"#));
        name
    }

    pub(super) fn follow(&mut self, name: &str, delay: u64, action: &str) {
        self.items.push(format!(r#"{{ after = "{name} + {delay}ms", {action} }}"#));
    }

    /// Adds a fault of the network, and returns its name.
    pub(super) fn lasting(&mut self, start: u64, length: u64, action: &str) -> String {
        let name = self.begin(start, action);
        self.follow(&name, length, &format!(r#"heal = "{name}""#));
        name
    }

    fn add_loss(&mut self, start: u64, length: u64) {
        let Some(victim) = self.victim(&self.cluster.nodes) else { return };
        let others = self.others(&victim);
        let victim = Item::text(victim);
        let cut = match self.draw.below(6) {
            0 => {
                let alone: Vec<_> = self.cluster.nodes.chunks(1).map(quoted).collect();
                format!("{{ groups = [{}] }}", alone.join(", "))
            }
            1 => String::from(r#""halves""#),
            2 => format!("{{ from = {victim}, to = {others} }}"),
            3 => format!("{{ from = {others}, to = [{victim}] }}"),
            _ => format!("{{ isolate = {victim} }}"),
        };
        self.lasting(start, length, &format!("cut = {cut}"));
    }

    fn add_delay(&mut self, start: u64, length: u64) {
        let Some(node) = self.victim(&self.cluster.nodes) else { return };
        let others = self.others(&node);
        let victim = Item::text(&node);
        match self.draw.below(4) {
            // Some messages are late, and newer ones overtake them.
            0 => {
                let period = length.div_ceil(10);
                let delay = format!(r#"disturb = {{ delay = "{}ms" }}"#, length - period);
                self.lasting(start, period, &delay);
            }
            1 => drop(self.lasting(
                start,
                length,
                &format!("clog = {{ from = {victim}, to = {others} }}"),
            )),
            _ => drop(self.add_late_replies(&node, start, length)),
        }
    }

    /// The replies to a `node` wait. Soon its peers miss it and go on, and then it gets what they said before.
    /// Returns the name of the fault that isolates it.
    fn add_late_replies(&mut self, node: &str, start: u64, length: u64) -> String {
        let others = self.others(node);
        let victim = Item::text(node);
        self.lasting(start, length, &format!("clog = {{ from = {others}, to = [{victim}] }}"));
        let silence = length - length.div_ceil(4);
        let may_lose = self.base.limits.loss.is_some_and(|loss| milliseconds(loss) >= silence);
        let word = if may_lose { "cut" } else { "clog" };
        let isolate = format!("{word} = {{ isolate = {victim} }}");
        let name = self.lasting(start + length / 4, silence.saturating_sub(1), &isolate);
        self.ask(node, &name, length - length / 4);
        name
    }

    /// Replaces the node with the role, and gives its successor a change. The workload begins afterwards, because any request
    /// could show the old node that it is cut off.
    fn add_takeover(&mut self, length: u64, longest: u64) {
        let Corners { role: Some(role), change: Some(change), .. } = self.base.corners else {
            return;
        };
        let end = self.from + length + TIME_FOR_ANSWER;
        if self.base.until < end + longest {
            return;
        }
        let name = self.add_late_replies(role, self.from, length);
        let operation = toml::Value::from(change.clone());
        let request =
            format!(r#"{{ client = "c1", to = {}, operation = {operation} }}"#, Item::text(role));
        self.follow(&name, length * 2 / 3, &format!("request = {request}"));
        self.start_workload(end);
        self.from = end;
    }

    pub(super) fn start_workload(&mut self, time: u64) {
        self.items
            .push(format!(r#"{{ name = "start-workload", at = "{time}ms", moment = true }}"#));
    }

    pub(super) fn add_pause(&mut self, start: u64, length: u64) {
        let Some(victim) = self.victim(&self.cluster.pausing) else { return };
        let name = self.begin(start, &format!("pause = {}", Item::text(&victim)));
        self.follow(&name, length, &format!(r#"resume = "{name}.node""#));
        self.ask(&victim, &name, length);
    }

    /// Lets clients ask the `victim` of the fault `name`, just after that has ended. The next message could correct the node.
    fn ask(&mut self, victim: &str, name: &str, length: u64) {
        let Some(operation) = &self.base.corners.ask else { return };
        if self.cluster.internal.iter().any(|node| node == victim) {
            return;
        }
        let operation = toml::Value::from(operation.clone());
        for client in 1..=self.cluster.clients.min(ASKING) {
            let request = format!(
                r#"{{ client = "c{client}", to = "{name}.node", operation = {operation} }}"#
            );
            self.follow(name, length + 1, &format!("request = {request}"));
        }
    }

    /// As many nodes as may be down at once.
    fn most_victims(&mut self) -> Vec<String> {
        let mut victims = self.shuffled(&self.cluster.crashing);
        victims.truncate(self.base.limits.most_down(self.cluster.nodes.len() as u32) as usize);
        victims
    }

    fn add_outage(&mut self, start: u64, length: u64) {
        let (victims, length) = match self.draw.below(4) {
            0 => (self.most_victims(), length),
            1 => (self.most_victims(), QUICK_RESTART),
            _ => (Vec::from_iter(self.victim(&self.cluster.crashing)), length),
        };
        for victim in victims {
            let name = self.begin(start, &format!("crash = {}", Item::text(victim)));
            self.follow(&name, length, &format!(r#"restart = "{name}.node""#));
        }
    }

    fn add_final_crashes(&mut self) {
        for victim in self.most_victims() {
            let time = self.base.from + self.draw.below(self.base.until - self.base.from);
            self.begin(time, &format!("crash = {}", Item::text(victim)));
        }
    }
}
