//! Selects the events of [traced](crate::run::kernel::is_traced) programs.
//!
//! They have no state that a slice could follow, and most of their events only wake a thread or open a connection. So their story
//! follows the cited operations, the values of those in messages, the roles, and the printed lines.

use std::collections::BTreeSet;

use orrery_sim::plan::ActionKind;
use orrery_sim::{Duration, OperationId};

use super::event::{Event, Input};
use super::trace::Trace;

/// The most changes of role, the most messages with one value, and the most events that only print.
const ROLES: usize = 4;
const CARRIERS: usize = 3;
const PRINTING: usize = 5;
/// So many messages are followed back from the failure.
const HOPS: usize = 2;
/// A shorter word of a request may stand in any message.
const VALUE_LENGTH: usize = 4;
const PREEMPTION: Duration = Duration::from_millis(2);

/// Whether a packet of this kind has bytes of a program.
pub(super) fn has_payload(kind: &str) -> bool {
    matches!(kind, "Data" | "Datagram")
}

fn is_delivery(event: &Event) -> bool {
    event.peer().is_some() && event.is_handled && has_payload(event.kind)
}

fn operations_of(event: &Event) -> impl Iterator<Item = OperationId> {
    event.answers.iter().copied().chain(event.request())
}

/// The requests and the replies of the operations that the evidence is about.
fn of_cited_operations<'a>(trace: &'a Trace, evidence: &BTreeSet<u64>) -> Vec<&'a Event> {
    let cited: BTreeSet<_> =
        evidence.iter().flat_map(|number| operations_of(trace.event(*number))).collect();
    trace.events.iter().filter(|event| operations_of(event).any(|it| cited.contains(&it))).collect()
}

/// The cited operations, and the last changes of role.
pub(super) fn needed(trace: &Trace, evidence: &BTreeSet<u64>) -> Vec<u64> {
    let mut events = of_cited_operations(trace, evidence);
    // That a node begins as a follower says nothing.
    let is_news = |event: &&Event| {
        let mut earlier =
            event.node.into_iter().flat_map(|id| trace.handled_before(id, event.number));
        event.has_new_role && (event.is_of_leader || earlier.any(|it| it.has_new_role))
    };
    events.extend(trace.events.iter().rev().filter(is_news).take(ROLES));
    events.iter().map(|event| event.number).collect()
}

/// Further events, the most telling first.
pub(super) fn helpful(trace: &Trace, evidence: &BTreeSet<u64>) -> Vec<u64> {
    let mut events = vec![];
    for event in of_cited_operations(trace, evidence) {
        if event.request().is_some() {
            events.extend(carriers(trace, event));
        }
    }
    for number in evidence.iter().rev() {
        events.extend(messages_before(trace, trace.event(*number)));
    }
    // What a program prints after a restart often says what it has recovered.
    let last_restart = trace.events.iter().rfind(|event| event.is_crash() && event.is_handled);
    events.extend(last_restart.and_then(|restart| {
        trace.events[restart.number as usize - 1..]
            .iter()
            .find(|it| it.node == restart.node && it.has_notes)
    }));
    // Operations and roles say more than the end of a log.
    let room = PRINTING.saturating_sub(needed(trace, evidence).len());
    events.extend(trace.events.iter().rev().filter(|event| event.has_notes).take(room));
    if evidence.is_empty() {
        events.extend(trace.events.iter().rev().filter(|event| is_delivery(event)).take(CARRIERS));
    }
    events.iter().map(|event| event.number).collect()
}

/// The first events that send or receive a value which only this request has.
fn carriers<'a>(trace: &'a Trace, request: &Event) -> Vec<&'a Event> {
    let mut values = request.scalars.clone();
    values.retain(|value| value.len() >= VALUE_LENGTH && value.contains(char::is_numeric));
    for earlier in &trace.events[..request.number as usize - 1] {
        values.retain(|value| !earlier.scalars.contains(value));
    }
    let later = trace.events[request.number as usize..].iter();
    let with_value = later.filter(|event| !event.scalars.is_disjoint(&values));
    with_value.filter(|event| is_delivery(event)).take(CARRIERS).collect()
}

/// The message to which `last` reacts, and those that led to that. The chain ends at a request or a start.
fn messages_before<'a>(trace: &'a Trace, mut last: &'a Event) -> Vec<&'a Event> {
    let mut messages = vec![];
    while messages.len() < HOPS
        && let Some(node) = last.node
        && let Some(input) = trace.handled_before(node, last.number + 1).find(|event| {
            is_delivery(event) || matches!(event.input, Input::Request { .. } | Input::Fault(_))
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
        && first.answers.is_empty()
        && event.time.since(first.time) < PREEMPTION
        && since.all(|it| it.input == Input::Timer)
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
