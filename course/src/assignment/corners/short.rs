//! Plans a short corner: a few requests among many brief faults, and then silence.
//!
//! In a busy run, the next request often repairs what a fault has broken. Here nothing follows, so the damage lasts until the deadline.
//! The faults come in phases of a few latencies, in which a protocol is halfway through its work. Times are in milliseconds.

use std::collections::BTreeMap;

use orrery_harness::sim::random::Draw;

use super::document::Item;
use super::faults::{Plan, quoted};
use super::limits::{Down, Limits};
use super::scenario::{Base, milliseconds};

const FEWEST_PHASES: u64 = 3;
const MAX_PHASES: u64 = 12;
/// The lengths of a phase, in the units of its corner.
const LENGTHS: [u64; 7] = [1, 1, 2, 2, 3, 4, 8];
/// The shortest unit if the limits state no latency.
const USUAL_LATENCY: u64 = 10;
/// The longest unit is this part of the time for faults. Long units let timers expire.
const LONGEST_UNIT: u64 = 25;

/// When the phases of a corner begin and end.
pub(super) struct Phases {
    unit: u64,
    bounds: Vec<u64>,
}

pub(super) fn any<T: Copy>(all: &[T], draw: &mut Draw<'_>) -> T {
    all[draw.below(all.len() as u64) as usize]
}

impl Phases {
    pub(super) fn draw(base: &Base<'_>, draw: &mut Draw<'_>) -> Self {
        let time = base.until - base.from;
        let latency = base.limits.latency.map_or(USUAL_LATENCY, milliseconds).max(1);
        let doublings = (time / LONGEST_UNIT / latency).max(2).ilog2();
        let unit = latency << draw.below(u64::from(doublings) + 1);
        let mut bounds = vec![0];
        let mut total = 0;
        for _ in 0..FEWEST_PHASES + draw.below(MAX_PHASES - FEWEST_PHASES + 1) {
            total = time.min(total + unit * any(&LENGTHS, draw));
            bounds.push(total);
        }
        bounds.dedup();
        let start = base.from + if draw.below(2) == 0 { 0 } else { draw.below(time - total + 1) };
        Self { unit, bounds: bounds.into_iter().map(|bound| start + bound).collect() }
    }

    pub(super) fn start(&self) -> u64 {
        self.bounds[0]
    }

    pub(super) fn length(&self) -> u64 {
        self.bounds[self.bounds.len() - 1] - self.start()
    }
}

/// For each node that has crashed, the time of its last restart. `None` if it stays down.
type Restarts = BTreeMap<String, Option<u64>>;

impl Plan<'_, '_> {
    pub(super) fn add_phases(&mut self, phases: &Phases) {
        let mut restarts = Restarts::new();
        let has_moments = self.draw.below(2) == 0;
        for (&start, &end) in phases.bounds.iter().zip(&phases.bounds[1..]) {
            if self.cluster.nodes.len() > 1 && self.draw.below(5) > 0 {
                self.add_broken_links(start, end, end - phases.start());
            }
            match self.draw.below(8) {
                0..=2 if has_moments => self.add_crash_at_moment(start, end, phases.unit),
                0..=3 => self.add_crashes(start, end, phases.unit, &mut restarts),
                4 => self.add_short_pause(start, end),
                _ => {}
            }
        }
    }

    /// Phases follow each other without a gap, so a link may have been broken for `longest`.
    fn add_broken_links(&mut self, start: u64, end: u64, longest: u64) {
        let Limits { loss, delay, .. } = *self.base.limits;
        let allows = |limit: Option<_>| limit.is_some_and(|it| milliseconds(it) >= longest);
        let word = match (allows(loss), allows(delay)) {
            (true, true) if self.draw.below(4) == 0 => "clog",
            (true, _) => "cut",
            (false, true) => "clog",
            (false, false) => return,
        };
        let Some(node) = self.victim(&self.cluster.nodes) else { return };
        let victim = Item::text(&node);
        let shapes = match self.draw.below(4) {
            0 => vec![format!("{{ isolate = {victim} }}")],
            1 => vec![format!("{{ from = {victim}, to = {} }}", self.others(&node))],
            _ => self.random_links(),
        };
        for shape in shapes {
            self.lasting(start, end - start, &format!("{word} = {shape}"));
        }
    }

    /// Each direction of each link, with the probability one half.
    fn random_links(&mut self) -> Vec<String> {
        let mut shapes = vec![];
        for sender in &self.cluster.nodes {
            let mut receivers = self.cluster.nodes.clone();
            receivers.retain(|node| node != sender && self.draw.below(2) == 0);
            if !receivers.is_empty() {
                shapes.push(format!(r#"{{ from = "{sender}", to = {} }}"#, quoted(&receivers)));
            }
        }
        shapes
    }

    fn add_short_pause(&mut self, start: u64, end: u64) {
        // The pauses of all phases may hit one node.
        let limit = self.base.limits.pause.map_or(0, milliseconds) / MAX_PHASES;
        let length = (end - start - 1).min(limit);
        if length > 0 {
            self.add_pause(start, length);
        }
    }

    /// Crashes some nodes at one time.
    fn add_crashes(&mut self, start: u64, end: u64, unit: u64, restarts: &mut Restarts) {
        let limits = self.base.limits;
        let nodes = self.cluster.nodes.len() as u32;
        let time = start + self.draw.below(end - start);
        let mut victims = self.shuffled(&self.cluster.crashing);
        victims.truncate(any(&[1, 2, victims.len()], self.draw));
        for victim in victims {
            let is_down = |restart: &&Option<u64>| restart.is_none_or(|it| it >= time);
            let down = restarts.values().filter(is_down).count() as u32;
            if down >= limits.most_down(nodes) || restarts.get(&victim).iter().any(is_down) {
                continue;
            }
            let gone = restarts.values().filter(|restart| restart.is_none()).count() as u32;
            let may_stay_down = gone < limits.most_staying_down(nodes);
            let outage = self.outage(time, unit);
            if may_stay_down && (outage.is_none() || self.draw.below(4) == 0) {
                self.begin(time, &format!("crash = {}", Item::text(&victim)));
                restarts.insert(victim, None);
            } else if let Some(length) = outage {
                let name = self.begin(time, &format!("crash = {}", Item::text(&victim)));
                self.follow(&name, length, &format!(r#"restart = "{name}.node""#));
                restarts.insert(victim, Some(time + length));
            }
        }
    }

    /// Crashes the next node that writes or sends. That can be any node, so any must be allowed to be down.
    fn add_crash_at_moment(&mut self, start: u64, end: u64, unit: u64) {
        let is_allowed = matches!(self.base.limits.down, Down::All)
            && self.cluster.crashing == self.cluster.nodes;
        if !is_allowed {
            return;
        }
        let Some(length) = self.outage(end, unit) else { return };
        let event = any(&["write", "write", "send"], self.draw);
        let time = start + self.draw.below(end - start);
        let trigger = format!(r#"when = "{event} where time > {time}ms", within = "{end}ms""#);
        let moment = self.named(&trigger, "moment = true");
        let crash =
            self.named(&format!(r#"after = "{moment}""#), &format!(r#"crash = "{moment}.node""#));
        self.follow(&crash, length, &format!(r#"restart = "{crash}.node""#));
    }

    /// The length of an outage that begins at `time`, if one is allowed.
    fn outage(&mut self, time: u64, unit: u64) -> Option<u64> {
        let longest = milliseconds(self.base.limits.outage?).min(self.base.until - time);
        let lengths = [1, unit, 1 + self.draw.below(4 * unit)];
        (longest > 0).then(|| any(&lengths, self.draw).min(longest))
    }
}
