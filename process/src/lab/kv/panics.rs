//! No Panic, with the calls that have led to the panic.

use std::collections::BTreeMap;

use orrery_sim::{Duration, Monitor, NodeId, SimTime, Step, Violation, WorldRef};
use serde::Serialize;

use super::calls::Calls;
use crate::lab::server::{self, Note};
use crate::lab::{rules, stacks};
use crate::member::{Lines, Member};

/// Raft offers the next entry while the service still works on one, so either can be the cause.
const ENTRIES: usize = 2;
/// Go sleeps for a moment before it prints a panic, so the node ends in a later event, within this time.
const DELAY: Duration = Duration::from_millis(50);

#[derive(Clone, Default, Serialize)]
pub(in crate::lab) struct NoPanic {
    calls: Calls,
    nodes: BTreeMap<NodeId, LastWork>,
}

#[derive(Clone, Default, Serialize)]
struct LastWork {
    /// The call whose goroutine has begun to panic.
    panicked: Option<u64>,
    /// The time, the index and the writing call of the last applied entries, the newest first.
    entries: Vec<(SimTime, i64, Option<u64>)>,
}

impl LastWork {
    fn facts(&self, calls: &Calls, now: SimTime) -> Vec<String> {
        let own = self.panicked.and_then(|number| calls.get(number));
        let mut facts =
            Vec::from_iter(own.map(|call| format!("{}; the panic is in this call", call.fact())));
        for (_, index, writer) in self.entries.iter().filter(|(time, ..)| now.since(*time) <= DELAY)
        {
            let applied = format!("was applied at index {index} just before the panic");
            match writer.and_then(|number| calls.get(number)) {
                Some(_) if *writer == self.panicked => {}
                Some(call) => facts.push(format!("{}; it {applied}", call.fact())),
                None => facts.push(format!("a command without a value, such as a Get, {applied}")),
            }
        }
        facts
    }
}

impl Monitor<Member> for NoPanic {
    fn name(&self) -> &'static str {
        rules::NO_PANIC.name
    }

    fn after(&mut self, step: &Step<Lines>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(node) = step.handled_by.and_then(|id| world.node(id)?.process()) else {
            return Ok(());
        };
        let work = self.nodes.entry(node.id).or_default();
        for note in server::notes(&step.notes) {
            self.calls.observe(&note, step.when());
            match note {
                Note::Panicked { call } => work.panicked = Some(call),
                Note::Applied { index, command } => {
                    work.entries.insert(0, (step.time, index, self.calls.writer_of(&command)));
                    work.entries.truncate(ENTRIES);
                }
                _ => {}
            }
        }
        let Some(breach) = &node.breach else { return Ok(()) };
        let facts = [stacks::last_words(node, breach), work.facts(&self.calls, step.time)].concat();
        Err(rules::NO_PANIC.violated(facts, vec![node.id]))
    }

    fn why_not_checked(&self, _: WorldRef<'_, Member>) -> Option<String> {
        if self.nodes.is_empty() { Some(String::from("no server ran")) } else { None }
    }
}
