//! Writes the text of a scenario, for all labs. Times are in milliseconds.

use orrery_sim::random::{Domain, Draw, Randomness, StreamId};
use serde_json::json;

use super::{Layout, Part};

/// Faults and operations begin here.
const BEGIN: u64 = 300;

pub(super) struct Plan {
    pub draw: Draw<'static>,
    pub part: Part,
    pub seed: u64,
    /// Faults strike the nodes up to this one.
    pub nodes: u64,
    /// The usual time between faults. Solutions have very different timeouts.
    pub pace: u64,
    /// No fault begins after this.
    pub end: u64,
    items: Vec<String>,
}

impl Plan {
    pub(super) fn new(part: Part, seed: u64, nodes: u64) -> Self {
        let draw = Randomness::new(seed).at(StreamId::new(Domain::Config, 0, 0), part as u64);
        let mut plan = Self { draw, part, seed, nodes, pace: 0, end: 0, items: vec![] };
        plan.pace = plan.pick(&[400, 700, 1_200]);
        plan
    }

    pub(super) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.draw.below(choices.len() as u64) as usize]
    }

    pub(super) fn one_in(&mut self, count: u64) -> bool {
        self.draw.below(count) == 0
    }

    pub(super) fn node(&mut self) -> String {
        format!("n{}", 1 + self.draw.below(self.nodes))
    }

    pub(super) fn target(&mut self) -> String {
        if self.one_in(2) { String::from("leader") } else { self.node() }
    }

    pub(super) fn request(&mut self, trigger: &str, to: &str, operation: &str) {
        self.items.push(format!(r#"{trigger}, request = {{ client = "c1", to = "{to}", operation = {{ {operation} }} }}"#));
    }

    /// Adds an item with a new name, and returns that.
    pub(super) fn named(&mut self, trigger: &str, action: &str) -> String {
        let name = format!("f{}", self.items.len());
        self.items.push(format!(r#"name = "{name}", {trigger}, {action}"#));
        name
    }

    pub(super) fn lasting(&mut self, trigger: &str, action: &str, length: u64) {
        let name = self.named(trigger, action);
        self.items.push(format!(r#"after = "{name} + {length}ms", heal = "{name}""#));
    }

    /// Times with this mean gap.
    pub(super) fn times(&mut self, gap: u64) -> Vec<u64> {
        let mut time = BEGIN;
        let mut all = vec![];
        loop {
            time += 1 + self.draw.below(2 * gap);
            if time >= self.end {
                return all;
            }
            all.push(time);
        }
    }

    /// An item for the leader waits for one, at most for this `patience`.
    pub(super) fn trigger(&self, time: u64, patience: u64) -> String {
        format!(r#"at = "{time}ms", within = "{}ms""#, patience.min(self.end - time))
    }

    /// Triggers with this mean gap.
    pub(super) fn moments(&mut self, gap: u64) -> Vec<String> {
        self.times(gap).into_iter().map(|time| self.trigger(time, gap)).collect()
    }

    /// Delays or loses messages until the end.
    pub(super) fn disturb(&mut self, fault: &str) {
        self.lasting(r#"at = "0s""#, &format!("disturb = {{ {fault} }}"), self.end);
    }

    /// Crashes a node for some time, and returns the name of that item.
    pub(super) fn crash(&mut self, trigger: &str, node: &str, length: u64) -> String {
        let name = self.named(trigger, &format!(r#"crash = "{node}""#));
        self.items.push(format!(r#"after = "{name} + {length}ms", restart = "{name}.node""#));
        name
    }

    /// Delays the next goroutine at some of a node's locks, for one of these `lengths`.
    pub(super) fn suspend(&mut self, trigger: &str, node: &str, lengths: &[u64]) {
        let ms = self.pick(lengths);
        let group = self.draw.below(1_000);
        self.request(trigger, node, &format!("suspend = {{ group = {group}, ms = {ms} }}"));
    }

    /// The whole text. `config` has the lab's own settings for the adapter.
    pub(super) fn scenario(&self, layout: &Layout, nodes: u64, config: &[String]) -> String {
        let Self { seed, end, .. } = self;
        let title = layout.title();
        let name = self.part.name();
        let folder = json!(layout.folder().to_string_lossy());
        let (key, stop) = if self.part.is_of_raft() { ("raft_lab", 40) } else { ("kv_lab", 90) };
        let items: Vec<_> = self.items.iter().map(|item| format!("  {{ {item} }},\n")).collect();
        format!(
            r#"format = 1
title = "Your {title}: {name}"
protocol = "process"
command = [{folder}]
nodes = {nodes}
seed = {seed}
stop_at = "{stop}s"
event_budget = 200000
link = {{ latency = {{ uniform = "1ms..5ms" }}, fifo = false }}
clients = {{ count = 1, timeout = "1ms", patience = "1ms" }}
plan = [
{}]

[parameters]
{key} = "{name}"
config = {{ seed = {seed}, calm_ms = {end}, keep_alive = true, silent_get_state = true, {} }}
"#,
            items.concat(),
            config.join(", ")
        )
    }
}
