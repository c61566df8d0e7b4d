//! Draws the scenario of a seed in the Raft lab. Commands, stalls and snapshots are items of its plan, like the faults, so all of them shrink.
//! Times are in milliseconds.

use super::plan::Plan;
use super::{Layout, Part, storm};

/// The lab's network takes up to this long to report that a server is unreachable.
const LONGEST_CALL: u64 = 6_800;
/// About two election timeouts of a fast, a usual and a slow solution.
const TWO_TIMEOUTS: [u64; 3] = [600, 1_200, 2_000];

/// Seed 0 has no faults, and seed 1 only loses its leader. Early seeds have short runs.
pub(super) fn scenario(layout: &Layout, part: Part, seed: u64) -> String {
    let nodes = if seed % 4 == 3 { 5 } else { 3 };
    let mut plan = Plan::new(part, seed, nodes);
    plan.end = 2_500 + plan.draw.below(seed.min(12) * plan.pace / 2 + 1);
    let mut run = Run { plan, commands: 0 };
    run.commands();
    let mut longest_call = run.plan.pick(&[0, 600, 2_500]);
    match seed {
        0 => {}
        1 => {
            run.plan.named(r#"at = "2s""#, r#"crash = "leader""#);
            longest_call = LONGEST_CALL;
        }
        _ => {
            run.faults();
            run.delays();
        }
    }
    let config = [
        format!("longest_call_ms = {longest_call}"),
        format!("final_commands = {}", part >= Part::Log),
        format!("final_snapshots = {}", u8::from(part == Part::Snapshots)),
        format!("storm_limit = {}", storm::LIMIT),
    ];
    run.plan.scenario(layout, nodes, &config)
}

struct Run {
    plan: Plan,
    commands: u64,
}

impl Run {
    fn start(&mut self, trigger: &str, to: &str) {
        if self.plan.part == Part::Elections {
            return;
        }
        for _ in 0..self.plan.pick(&[1, 1, 2, 3]) {
            self.commands += 1;
            self.plan.request(
                trigger,
                to,
                &format!("start = {{ command = {} }}", 100 + self.commands),
            );
        }
    }

    fn commands(&mut self) {
        let gap = self.plan.pace / self.plan.pick(&[1, 2, 4]);
        for trigger in self.plan.moments(gap) {
            let to = if self.plan.one_in(5) { self.plan.node() } else { String::from("leader") };
            self.start(&trigger, &to);
        }
        for node in 1..=self.plan.nodes {
            self.snapshots(r#"at = "1ms""#, &format!("n{node}"));
        }
    }

    fn snapshots(&mut self, trigger: &str, node: &str) {
        if self.plan.part == Part::Snapshots {
            let every = self.plan.pick(&[1, 2, 3, 5, 10]);
            self.plan.request(trigger, node, &format!("snapshot = {{ every = {every} }}"));
        }
    }

    /// Each kind is absent from some runs, so that none always hides another.
    fn faults(&mut self) {
        let delay = self.plan.pick(&[
            "",
            r#"{ uniform = "0ms..27ms" }"#,
            r#"{ empirical = ["0ms", "2ms", "5ms", "10ms", "20ms", "60ms", "300ms", "1500ms"] }"#,
            r#"{ empirical = ["0ms", "10ms", "40ms", "120ms", "400ms"] }"#,
        ]);
        if !delay.is_empty() {
            self.plan.disturb(&format!("delay = {delay}"));
        }
        if self.plan.one_in(3) {
            self.plan.disturb(r#"loss = "10%""#);
        }
        for trigger in self.plan.moments(self.plan.pace) {
            let node = self.plan.target();
            self.outage(&trigger, &node);
        }
        if self.plan.one_in(2) {
            self.short_reigns();
        }
        if self.plan.part >= Part::Log && self.plan.one_in(2) {
            for trigger in self.plan.moments(self.plan.pace / 2) {
                let (node, ms) = (self.plan.node(), self.plan.pick(&[5, 40, 150]));
                self.plan.request(&trigger, &node, &format!("stall = {{ ms = {ms} }}"));
            }
        }
    }

    /// Delays goroutines. A long delay between two locks lets a whole election pass after a check.
    fn delays(&mut self) {
        if self.plan.one_in(3) {
            for trigger in self.plan.moments(self.plan.pace / 2) {
                let node = self.plan.target();
                self.plan.suspend(&trigger, &node, &[2, 20, 100]);
            }
        } else if self.plan.part == Part::Elections || self.plan.one_in(3) {
            for node in 1..=self.plan.nodes {
                self.plan.suspend(r#"at = "1ms""#, &format!("n{node}"), &TWO_TIMEOUTS);
            }
            for trigger in self.plan.moments(self.plan.pace) {
                let node = self.plan.target();
                self.plan.suspend(&trigger, &node, &TWO_TIMEOUTS);
            }
        }
    }

    /// Takes leaders away just after their elections, as in figure 8.
    fn short_reigns(&mut self) {
        for number in 1..=6 {
            if !self.plan.one_in(3) {
                let elected =
                    format!(r#"when = "become leader #{number}", within = "{}ms""#, self.plan.end);
                let (name, delay) =
                    (self.plan.named(&elected, "moment = true"), self.plan.pick(&[1, 1, 10, 120]));
                self.outage(&format!(r#"after = "{name} + {delay}ms""#), &format!("{name}.node"));
            }
        }
    }

    /// Cuts a node off, delays its messages, or crashes it. A leader often has entries then that nobody else has.
    fn outage(&mut self, trigger: &str, node: &str) {
        let length = self.plan.pace / 4 + self.plan.draw.below(self.plan.pace * 3 / 2);
        if self.plan.part >= Part::Persistence && self.plan.one_in(2) {
            if self.plan.one_in(6) {
                (1..=self.plan.nodes).for_each(|node| self.crash(trigger, &format!("n{node}"), 10));
            } else {
                let length = self.plan.pick(&[2, 50, length, length]);
                self.crash(trigger, node, length);
            }
            return;
        }
        let fault = self.plan.pick(&["cut", "cut", "clog"]);
        let links = match self.plan.draw.below(6) {
            0 => String::from(r#""halves""#),
            1 => format!(r#"{{ bridge = "{}" }}"#, self.plan.node()),
            _ => format!(r#"{{ isolate = "{node}" }}"#),
        };
        self.plan.lasting(trigger, &format!("{fault} = {links}"), length);
        if !self.plan.one_in(3) {
            self.start(trigger, node);
        }
    }

    fn crash(&mut self, trigger: &str, node: &str, length: u64) {
        let name = self.plan.crash(trigger, node, length);
        self.snapshots(&format!(r#"after = "{name} + {}ms""#, length + 1), &format!("{name}.node"));
    }
}
