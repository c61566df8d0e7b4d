//! Passes a history to `orrery-check`, and translates its finding back.
//!
//! The index of an operation in the history serves as its id. Positions serve as times, since
//! `orrery-check` treats operations that touch in one instant as concurrent.

use std::collections::BTreeMap;

use orrery_check::record::RecordKind;
use orrery_check::{Explanation, Fact, OperationId, ProcessId};

use crate::{Finding, Operation, Outcome, Violation};

use super::describe;

/// The largest number of operations in a picture.
const DRAWN: usize = 12;

/// The invocation or the end of an operation.
pub(super) struct Entry {
    pub(super) index: usize,
    pub(super) process: u64,
    pub(super) time: u64,
    pub(super) kind: RecordKind,
}

/// Returns the entries in order. After an unknown outcome, a client continues as a new process.
pub(super) fn entries(history: &[Operation]) -> Vec<Entry> {
    let mut entries = Vec::new();
    // For each client: its process, and the position since which that process is idle.
    let mut idle = BTreeMap::new();
    for (index, operation) in history.iter().enumerate() {
        let time = operation.invoked.position as u64;
        let process = match idle.remove(&operation.client) {
            Some((process, since)) if since <= time => process,
            _ => index as u64,
        };
        entries.push(Entry { index, process, time, kind: RecordKind::Invoke });
        let kind = match operation.outcome {
            Outcome::Ok(_) => RecordKind::Ok,
            Outcome::Fail => RecordKind::Fail,
            Outcome::Unknown => continue,
        };
        let time = operation.end().position as u64;
        entries.push(Entry { index, process, time, kind });
        idle.insert(operation.client, (process, time));
    }
    entries.sort_by_key(|entry| entry.time);
    entries
}

/// Returns the violation that an explanation shows. `what` may name operations by their ids. The `plain`
/// facts follow it, or else the two operations that contradict each other.
pub(super) fn violation(
    rule: &str,
    what: String,
    history: &[Operation],
    mut explanation: Explanation,
    plain: &[Fact],
) -> Finding {
    let operation = |id: OperationId| &history[id.0 as usize];
    let line = |id: OperationId| format!("{id}: {}", describe(operation(id)));
    let ids: Vec<_> = explanation.window.iter().map(|shown| shown.id).collect();
    let lateness = |id: &OperationId| (operation(*id).is_ok(), operation(*id).end().position);
    let wrong = explanation
        .marked()
        .or(ids.iter().copied().max_by_key(lateness))
        .expect("an explanation shows an operation");
    let conflict = explanation.conflict.as_ref().map(|(_, other)| other.id);
    let other = conflict.or(ids.iter().copied().filter(|id| *id != wrong).max_by_key(lateness));
    let mut facts = vec![what];
    for fact in plain {
        let told = operation(fact.operation);
        let moment = if told.outcome == Outcome::Unknown { told.invoked } else { told.end() };
        facts.push(fact.text(&format!("c{}", told.client), Some(moment.event)));
    }
    if plain.is_empty() {
        facts.push(line(wrong));
        facts.extend(other.map(line));
    }

    for shown in &mut explanation.window {
        shown.process = ProcessId(operation(shown.id).client.into());
    }
    let picture = (2..=DRAWN).contains(&ids.len()).then(|| {
        // The first line is an axis of positions, which mean nothing to the reader.
        let diagram = explanation.diagram();
        let lanes = diagram.lines().skip(1).map(|lane| lane.replacen('p', "c", 1));
        let legend = (1..).zip(&ids).map(|(number, id)| format!("{number:2}  {}", line(*id)));
        lanes.chain(legend).collect::<Vec<_>>().join("\n")
    });
    Finding::Violated(Violation {
        rule: rule.to_owned(),
        facts,
        at: operation(wrong).end(),
        picture,
    })
}
