//! Checks that the servers do not flood each other while no fault is active. Such a run would otherwise only use up its events.

use std::collections::BTreeMap;

use orrery_sim::step::{Arrival, Event};
use orrery_sim::{Duration, Monitor, NodeId, SimTime, Step, Violation, WorldRef};
use serde::Serialize;

use super::{kv, rules};
use crate::member::{Lines, Member};

/// The messages in a second that plans allow. Five servers with a heartbeat every 10 ms need a fifth of that.
pub(super) const LIMIT: u64 = 4_000;
const WINDOW: Duration = Duration::from_secs(1);
/// How many of the most frequent messages a failure lists.
const LISTED: usize = 4;

#[derive(Clone, Serialize)]
pub(super) struct Storm {
    limit: u64,
    /// The start of the current window.
    since: Option<SimTime>,
    /// The messages in it, by sender, receiver and type.
    counts: BTreeMap<(NodeId, NodeId, &'static str), u64>,
}

impl Storm {
    pub(super) const fn new(limit: u64) -> Self {
        Self { limit, since: None, counts: BTreeMap::new() }
    }

    fn violation(&self) -> Violation {
        let mut frequent: Vec<_> = self.counts.iter().collect();
        frequent.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
        let (node, ..) = frequent[0].0;
        let mut facts = vec![format!(
            "{node} and its peers exchange more than {} messages within {WINDOW}, without any fault",
            self.limit
        )];
        for ((from, to, kind), count) in frequent.iter().take(LISTED) {
            facts.push(format!("{count} times {from} -> {to} {kind}"));
        }
        rules::NO_STORM.violated(facts, vec![*node])
    }
}

impl Monitor<Member> for Storm {
    fn name(&self) -> &'static str {
        rules::NO_STORM.name
    }

    fn after(&mut self, step: &Step<Lines>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Event::Arrive { message, kind, arrival: Arrival::Handled, .. } = &step.event else {
            return Ok(());
        };
        // A clerk may retry without a pause.
        let is_client = |id| {
            world.node(id).and_then(Member::process).is_some_and(|node| node.role == kv::CLIENTS)
        };
        if is_client(message.from) || is_client(message.to) || world.has_lasting_fault() {
            return Ok(());
        }
        if self.since.is_none_or(|since| step.time.since(since) > WINDOW) {
            self.since = Some(step.time);
            self.counts.clear();
        }
        *self.counts.entry((message.from, message.to, kind.name)).or_default() += 1;
        if self.counts.values().sum::<u64>() > self.limit { Err(self.violation()) } else { Ok(()) }
    }

    fn why_not_checked(&self, _: WorldRef<'_, Member>) -> Option<String> {
        self.since.is_none().then(|| String::from("no server sent a message after the faults"))
    }
}
