//! Selects the events of [traced](crate::run::kernel::is_traced) programs.
//!
//! They have no state that a slice could follow, and most of their events only wake a thread or open a connection. So their story
//! follows the cited operations, the values of those in messages, the roles, the lost datagrams, and the printed lines.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::Duration;
use orrery_sim::plan::ActionKind;

use super::event::{Event, Input};
use super::slice::{of_cited_operations, with_value_of};
use super::trace::Trace;

/// The most changes of role, the most messages with one value, and the most events that only print.
const ROLES: usize = 4;
const CARRIERS: usize = 3;
const PRINTING: usize = 5;
/// So many messages are followed back from the failure.
const HOPS: usize = 2;
/// The events with writes that are shown before a crash.
const WRITES_BEFORE_CRASH: usize = 2;
/// All events with lost datagrams are shown if there are at most so many.
const LOSSES: usize = 8;
pub(super) const DATAGRAM: &str = "Datagram";
const PREEMPTION: Duration = Duration::from_millis(2);

/// Whether a packet of this kind has bytes of a program.
pub(super) fn has_payload(kind: &str) -> bool {
    matches!(kind, "Data" | DATAGRAM)
}

pub(super) fn events(trace: &Trace, evidence: &BTreeSet<u64>) -> Vec<u64> {
    let mut events = of_cited_operations(trace, evidence);
    // That a node begins as a follower says nothing.
    let is_news = |event: &&Event| {
        let mut earlier =
            event.node.into_iter().flat_map(|id| trace.handled_before(id, event.number));
        event.has_new_role && (event.is_of_leader || earlier.any(|it| it.has_new_role))
    };
    events.extend(trace.events.iter().rev().filter(is_news).take(ROLES));
    // Operations and roles say more than the end of a log.
    let room = PRINTING.saturating_sub(events.len());
    events.extend(trace.events.iter().rev().filter(|event| event.has_notes).take(room));
    for event in of_cited_operations(trace, evidence) {
        if event.request().is_some() {
            events.extend(with_value_of(trace, event).filter(|it| it.has_payload()).take(CARRIERS));
        }
    }
    for number in evidence.iter().rev() {
        events.extend(messages_before(trace, trace.event(*number)));
    }
    // What a program prints after a restart often says what it has recovered.
    let mut restarted = BTreeSet::new();
    for restart in trace.events.iter().rev().filter(|event| event.is_crash() && event.is_handled) {
        if restarted.insert(restart.node) {
            let mut later = trace.events[restart.number as usize - 1..].iter();
            events.extend(later.find(|it| it.node == restart.node && it.has_notes));
        }
    }
    if evidence.is_empty() {
        events.extend(trace.events.iter().rev().filter(|event| event.has_payload()).take(CARRIERS));
    }
    events.extend(losses(trace));
    events.iter().map(|event| event.number).collect()
}

/// The events whose datagrams were lost. Of many, these are the first and the last of each node.
fn losses(trace: &Trace) -> Vec<&Event> {
    let all: Vec<_> = trace.events.iter().filter(|event| event.lost_datagrams > 0).collect();
    if all.len() <= LOSSES {
        return all;
    }
    let mut ends = BTreeMap::new();
    for event in all {
        let [_, last] = ends.entry(event.node).or_insert([event; 2]);
        *last = event;
    }
    ends.into_values().flatten().collect()
}

/// Shows between which calls each crash has come. A program has no state from which the slice could tell that.
pub(super) fn add_writes(trace: &Trace, shown: &mut BTreeSet<u64>, is_traced: bool) {
    let before = |event: &Event| {
        let number = event.number;
        event.node.into_iter().flat_map(move |id| trace.handled_before(id, number))
    };
    for crash in shown.clone().into_iter().map(|it| trace.event(it)).filter(|it| it.is_crash()) {
        let writes = before(crash).filter(|event| !event.writes.is_empty());
        shown.extend(writes.take(WRITES_BEFORE_CRASH).map(|write| write.number));
    }
    if is_traced {
        return;
    }
    // A preempted thread goes on at a timer. So a write there is shown with the last message or request of its node.
    for write in shown.clone().into_iter().map(|it| trace.event(it)) {
        if write.input == Input::Timer
            && !write.writes.is_empty()
            && let Some(input) =
                before(write).find(|it| !matches!(it.input, Input::Timer | Input::Sync))
            && matches!(input.input, Input::Message { .. } | Input::Request { .. })
        {
            shown.insert(input.number);
        }
    }
}

/// The message to which `last` reacts, and those that led to that. The chain ends at a request or a start.
fn messages_before<'a>(trace: &'a Trace, mut last: &'a Event) -> Vec<&'a Event> {
    let mut messages = vec![];
    while messages.len() < HOPS
        && let Some(node) = last.node
        && let Some(input) = trace.handled_before(node, last.number + 1).find(|event| {
            event.has_payload() || matches!(event.input, Input::Request { .. } | Input::Fault(_))
        })
        && let Some(sender) = input.sender
    {
        messages.push(input);
        last = trace.event(sender);
    }
    messages
}

/// Whether a thread goes on in `event` with the work of the event `earlier`, after a short preemption.
pub(super) fn continues(trace: &Trace, earlier: u64, event: &Event) -> bool {
    let first = trace.event(earlier);
    let Some(node) = event.node else { return false };
    let mut since =
        trace.handled_before(node, event.number + 1).take_while(|it| it.number > earlier);
    first.node == event.node
        && first.is_handled
        && event.is_handled
        && event.time.since(first.time) < PREEMPTION
        && since.all(|it| it.input == Input::Timer)
}

/// The label of a write begins with its path. Those of other calls have their own verbs.
pub(super) fn with_verb(label: String) -> String {
    if label.starts_with('/') { format!("write {label}") } else { label }
}

/// Leaves out the node's one timer and the records of its journal, which a program does not know.
pub(super) fn reword_input(input: &mut String, event: &Event) {
    match (event.input, event.node) {
        (Input::Timer, _) => *input = "runs".into(),
        (Input::Fault(Some(ActionKind::Crash)), Some(_)) => {
            input.push_str(if event.is_announced { " (kill -9)" } else { " (power failure)" });
        }
        (Input::Fault(Some(ActionKind::Restart)), Some(node)) if event.is_handled => {
            *input = format!("restart {node}");
        }
        _ => {}
    }
}
