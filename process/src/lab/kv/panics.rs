//! No Panic, with the calls that have led to the panic.

use orrery_sim::{Monitor, Step, Violation, WorldRef};
use serde::Serialize;

use super::calls::{Call, Calls};
use crate::lab::server::{self, Note};
use crate::lab::{rules, stacks};
use crate::member::{Lines, Member};

/// Raft offers the next entry while the service still works on one, so either can be the cause.
const ENTRIES: usize = 2;

#[derive(Clone, Default, Serialize)]
pub(in crate::lab) struct NoPanic {
    calls: Calls,
    was_evaluated: bool,
}

impl NoPanic {
    /// The call whose goroutine panics, and those whose entries were applied last. `notes` are those of the last event.
    fn causes(&self, notes: &[Note]) -> Vec<String> {
        let own = notes.iter().find_map(|note| match note {
            Note::Panicked { call } => self.calls.get(*call),
            _ => None,
        });
        let mut facts =
            Vec::from_iter(own.map(|call| format!("{}; the panic is in this call", call.fact())));
        let entries = notes.iter().rev().filter_map(|note| match note {
            Note::Applied { index, command } => Some((index, command)),
            _ => None,
        });
        for (index, command) in entries.take(ENTRIES) {
            let is_own = |call: &Call| own.is_some_and(|own| own.invocation == call.invocation);
            match self.calls.writer_of(command).and_then(|number| self.calls.get(number)) {
                Some(call) if is_own(call) => {}
                Some(call) => {
                    facts.push(format!("{}; it was applied just before the panic", call.fact()));
                }
                None => facts
                    .push(format!("index {index} was applied just before the panic: {command}")),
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
        let notes = server::notes(&step.notes);
        for note in &notes {
            self.calls.observe(note, step.when());
        }
        let Some(node) = step.handled_by.and_then(|id| world.node(id)?.process()) else {
            return Ok(());
        };
        self.was_evaluated = true;
        let Some(breach) = &node.breach else { return Ok(()) };
        let facts = [stacks::last_words(node, breach), self.causes(&notes)].concat();
        Err(rules::NO_PANIC.violated(facts, vec![node.id]))
    }

    fn why_not_checked(&self, _: WorldRef<'_, Member>) -> Option<String> {
        if self.was_evaluated { None } else { Some(String::from("no server ran")) }
    }
}
