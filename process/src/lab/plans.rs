//! Draws the scenario of a seed. Commands, stalls and snapshots are items of its plan, like the faults, so all of them shrink.
//! Times are in milliseconds.

use orrery_sim::random::{Domain, Draw, Randomness, StreamId};
use serde_json::json;

use super::{Layout, Part};

/// The lab's network takes up to this long to report that a server is unreachable.
const LONGEST_CALL: u64 = 6_800;
/// Faults and commands begin here.
const BEGIN: u64 = 300;

impl Layout {
    /// The text of a scenario. Seed 0 has no faults, and seed 1 only loses its leader. Early seeds have short runs.
    pub fn scenario(&self, part: Part, seed: u64) -> String {
        let draw = Randomness::new(seed).at(StreamId::new(Domain::Config, 0, 0), part as u64);
        let nodes = if seed % 4 == 3 { 5 } else { 3 };
        let mut plan = Plan { draw, part, nodes, pace: 0, end: 0, commands: 0, items: vec![] };
        plan.pace = plan.pick(&[400, 700, 1_200]);
        plan.end = 2_500 + plan.draw.below(seed.min(12) * plan.pace / 2 + 1);
        plan.commands();
        let mut longest_call = plan.pick(&[0, 600, 2_500]);
        match seed {
            0 => {}
            1 => {
                plan.items.push(String::from(r#"at = "2s", crash = "leader""#));
                longest_call = LONGEST_CALL;
            }
            _ => plan.faults(),
        }
        let (name, folder, calm) = (part.name(), json!(self.folder().to_string_lossy()), plan.end);
        let (commands, snapshots) = (Part::Log <= part, u8::from(part == Part::Snapshots));
        let items: Vec<String> =
            plan.items.iter().map(|item| format!("  {{ {item} }},\n")).collect();
        format!(
            r#"format = 1
title = "Your Raft: {name}"
protocol = "process"
command = [{folder}]
nodes = {nodes}
seed = {seed}
stop_at = "40s"
event_budget = 100000
link = {{ latency = {{ uniform = "1ms..5ms" }}, fifo = false }}
clients = {{ count = 1, timeout = "1ms", patience = "1ms" }}
plan = [
{}]

[parameters]
raft_lab = "{name}"
config = {{ seed = {seed}, calm_ms = {calm}, longest_call_ms = {longest_call}, final_commands = {commands}, final_snapshots = {snapshots} }}
"#,
            items.concat()
        )
    }
}

struct Plan {
    draw: Draw<'static>,
    part: Part,
    nodes: u64,
    /// The usual time between faults. Solutions have very different timeouts.
    pace: u64,
    /// No fault begins after this.
    end: u64,
    commands: u64,
    items: Vec<String>,
}

impl Plan {
    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.draw.below(choices.len() as u64) as usize]
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.draw.below(count) == 0
    }

    fn node(&mut self) -> String {
        format!("n{}", 1 + self.draw.below(self.nodes))
    }

    fn target(&mut self) -> String {
        if self.one_in(2) { String::from("leader") } else { self.node() }
    }

    /// Triggers with this mean gap. An item for the leader waits a little for one.
    fn moments(&mut self, gap: u64) -> Vec<String> {
        let (mut time, mut all) = (BEGIN, vec![]);
        loop {
            time += 1 + self.draw.below(2 * gap);
            if self.end <= time {
                return all;
            }
            all.push(format!(r#"at = "{time}ms", within = "{}ms""#, gap.min(self.end - time)));
        }
    }

    fn request(&mut self, trigger: &str, to: &str, operation: &str) {
        self.items.push(format!(r#"{trigger}, request = {{ client = "c1", to = "{to}", operation = {{ {operation} }} }}"#));
    }

    fn start(&mut self, trigger: &str, to: &str) {
        for _ in 0..if self.part == Part::Elections { 0 } else { self.pick(&[1, 1, 2, 3]) } {
            self.commands += 1;
            self.request(trigger, to, &format!("start = {{ command = {} }}", 100 + self.commands));
        }
    }

    fn commands(&mut self) {
        let gap = self.pace / self.pick(&[1, 2, 4]);
        for trigger in self.moments(gap) {
            let to = if self.one_in(5) { self.node() } else { String::from("leader") };
            self.start(&trigger, &to);
        }
        for node in 1..=self.nodes {
            self.snapshots(r#"at = "1ms""#, &format!("n{node}"));
        }
    }

    fn snapshots(&mut self, trigger: &str, node: &str) {
        if self.part == Part::Snapshots {
            let every = self.pick(&[1, 2, 3, 5, 10]);
            self.request(trigger, node, &format!("snapshot = {{ every = {every} }}"));
        }
    }

    /// Adds an item with a new name, and returns that.
    fn named(&mut self, trigger: &str, action: &str) -> String {
        let name = format!("f{}", self.items.len());
        self.items.push(format!(r#"name = "{name}", {trigger}, {action}"#));
        name
    }

    fn lasting(&mut self, trigger: &str, action: &str, length: u64) {
        let name = self.named(trigger, action);
        self.items.push(format!(r#"after = "{name} + {length}ms", heal = "{name}""#));
    }

    /// Each kind is absent from some runs, so that none always hides another.
    fn faults(&mut self) {
        let delay = self.pick(&[
            "",
            r#"{ uniform = "0ms..27ms" }"#,
            r#"{ empirical = ["0ms", "2ms", "5ms", "10ms", "20ms", "60ms", "300ms", "1500ms"] }"#,
            r#"{ empirical = ["0ms", "10ms", "40ms", "120ms", "400ms"] }"#,
        ]);
        if !delay.is_empty() {
            self.lasting(r#"at = "0s""#, &format!("disturb = {{ delay = {delay} }}"), self.end);
        }
        if self.one_in(3) {
            self.lasting(r#"at = "0s""#, r#"disturb = { loss = "10%" }"#, self.end);
        }
        for trigger in self.moments(self.pace) {
            let node = self.target();
            self.outage(&trigger, &node);
        }
        if self.one_in(2) {
            self.short_reigns();
        }
        if Part::Log <= self.part && self.one_in(2) {
            for trigger in self.moments(self.pace / 2) {
                let (node, ms) = (self.node(), self.pick(&[5, 40, 150]));
                self.request(&trigger, &node, &format!("stall = {{ ms = {ms} }}"));
            }
        }
        if self.one_in(3) {
            for trigger in self.moments(self.pace / 2) {
                let (node, ms, group) =
                    (self.target(), self.pick(&[2, 20, 100]), self.draw.below(1_000));
                self.request(
                    &trigger,
                    &node,
                    &format!("preempt = {{ group = {group}, ms = {ms} }}"),
                );
            }
        }
    }

    /// Takes leaders away just after their elections, as in figure 8.
    fn short_reigns(&mut self) {
        for number in 1..=6 {
            if !self.one_in(3) {
                let elected =
                    format!(r#"when = "become leader #{number}", within = "{}ms""#, self.end);
                let (name, delay) =
                    (self.named(&elected, "moment = true"), self.pick(&[1, 1, 10, 120]));
                self.outage(&format!(r#"after = "{name} + {delay}ms""#), &format!("{name}.node"));
            }
        }
    }

    /// Cuts a node off, delays its messages, or crashes it. A leader often has entries then that nobody else has.
    fn outage(&mut self, trigger: &str, node: &str) {
        let length = self.pace / 4 + self.draw.below(self.pace * 3 / 2);
        if Part::Persistence <= self.part && self.one_in(2) {
            if self.one_in(6) {
                (1..=self.nodes).for_each(|node| self.crash(trigger, &format!("n{node}"), 10));
            } else {
                let length = self.pick(&[2, 50, length, length]);
                self.crash(trigger, node, length);
            }
            return;
        }
        let fault = self.pick(&["cut", "cut", "clog"]);
        let links = match self.draw.below(6) {
            0 => String::from(r#""halves""#),
            1 => format!(r#"{{ bridge = "{}" }}"#, self.node()),
            _ => format!(r#"{{ isolate = "{node}" }}"#),
        };
        self.lasting(trigger, &format!("{fault} = {links}"), length);
        if !self.one_in(3) {
            self.start(trigger, node);
        }
    }

    fn crash(&mut self, trigger: &str, node: &str, length: u64) {
        let name = self.named(trigger, &format!(r#"crash = "{node}""#));
        self.items.push(format!(r#"after = "{name} + {length}ms", restart = "{name}.node""#));
        self.snapshots(&format!(r#"after = "{name} + {}ms""#, length + 1), &format!("{name}.node"));
    }
}
