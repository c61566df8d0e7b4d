//! Selects the events of [traced](crate::run::protocol::kernel::is_traced) programs.
//!
//! They have no state that a slice could follow, and most of their events only wake a thread or open a connection. So their story
//! follows the cited operations and [their values](super::value), the roles, what crashes and links have lost, and the printed lines.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;
use orrery_sim::{Duration, NodeId};

use super::event::{Event, Input};
use super::replay::Trace;
use super::slice::of_cited_operations;
use super::value::Way;

/// The most changes of role, the most last messages of a stall, and the most events that only print.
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
/// So many of the last stops by a supervisor are shown.
const STOPS: usize = 3;
/// So many faults are shown after the last trace of a value.
const NEXT_FAULTS: usize = 2;
/// A banner has at least so many lines, within this time.
const BANNER_LINES: usize = 5;
const BANNER_TIME: Duration = Duration::from_secs(1);
const PREEMPTION: Duration = Duration::from_millis(2);

/// Whether a packet of this kind has bytes of a program.
pub(super) fn has_payload(kind: &str) -> bool {
    matches!(kind, "Data" | DATAGRAM)
}

pub(super) fn events(trace: &Trace, evidence: &BTreeSet<u64>, ways: &[Way]) -> Vec<u64> {
    let mut events = of_cited_operations(trace, evidence);
    // That a node begins as a follower says nothing.
    let is_news = |event: &&Event| {
        let mut earlier =
            event.node.into_iter().flat_map(|id| trace.handled_before(id, event.number));
        event.has_new_role && (event.is_of_leader || earlier.any(|it| it.has_new_role))
    };
    events.extend(trace.events.iter().rev().filter(is_news).take(ROLES));
    // Operations, roles and values say more than the end of a log.
    let room = if ways.is_empty() { PRINTING.saturating_sub(events.len()) } else { 0 };
    let has_news = |event: &&Event| event.has_notes && !is_all_banner(trace, event);
    events.extend(trace.events.iter().rev().filter(has_news).take(room));
    for way in ways {
        events.extend(way.shown(trace).into_iter().map(|number| trace.event(number)));
        events.extend(faults_after(trace, trace.event(way.last())));
        // The fault may have come while the last message was under way.
        let mut carriers = way.carriers.keys().map(|number| trace.event(*number));
        let handled = carriers.rfind(|event| event.is_handled);
        events.extend(handled.into_iter().flat_map(|event| faults_after(trace, event)));
    }
    // A supervisor says why it stops the programs.
    events.extend(
        trace.events.iter().filter(|it| it.has_crash_inside && it.has_notes).rev().take(STOPS),
    );
    // The kernel says at a restart what else the crash has taken.
    let has_losses = |it: &&Event| it.is_crash() && (it.has_printed || !it.losses.is_empty());
    events.extend(trace.events.iter().filter(has_losses));
    for number in evidence.iter().rev() {
        events.extend(messages_before(trace, trace.event(*number)));
    }
    // What a program prints after a restart often says what it has recovered.
    let mut restarted = BTreeSet::new();
    for restart in trace.events.iter().rev().filter(|event| event.is_crash() && event.is_handled) {
        if restarted.insert(restart.node) {
            let mut later = trace.events[restart.number as usize - 1..].iter();
            events.extend(later.find(|it| it.node == restart.node && has_news(it)));
        }
    }
    if evidence.is_empty() {
        events.extend(trace.events.iter().rev().filter(|event| event.has_payload()).take(CARRIERS));
    }
    events.extend(losses(trace));
    events.iter().map(|event| event.number).collect()
}

/// The shapes of the lines with which a node's programs begin. Programs with a few such lines say something in each.
pub(super) fn banner(trace: &Trace, node: Option<NodeId>) -> BTreeSet<&str> {
    let own = trace.events.iter().filter(|event| event.node == node);
    let first_life = own.take_while(|event| !event.is_crash());
    let mut printing = first_life.filter(|event| !event.lines.is_empty()).peekable();
    let Some(start) = printing.peek().map(|event| event.time) else { return BTreeSet::new() };
    let early = printing.take_while(|event| event.time.since(start) < BANNER_TIME);
    let shapes: BTreeSet<_> = early.flat_map(|event| &event.lines).map(String::as_str).collect();
    if shapes.len() < BANNER_LINES { BTreeSet::new() } else { shapes }
}

fn is_all_banner(trace: &Trace, event: &Event) -> bool {
    let banner = banner(trace, event.node);
    let is_last = event.number == trace.last();
    !is_last && !event.lines.is_empty() && event.lines.iter().all(|it| banner.contains(it.as_str()))
}

/// The next faults that can have ended the way of a value, which `last` is the last to have.
fn faults_after<'a>(trace: &'a Trace, last: &'a Event) -> impl Iterator<Item = &'a Event> {
    let is_near = |fault: &&Event| {
        fault.is_fault() && (fault.node.is_none() || [last.node, last.peer()].contains(&fault.node))
    };
    trace.after(last.number).iter().filter(is_near).take(NEXT_FAULTS)
}

/// Keeps the first of the attempts that a request makes in vain at a node, and returns the others by the one that stands for them.
///
/// A client that waits three seconds for its machine tries 180 times. The attempt that gets through has a row again.
pub(super) fn fold_retries(
    trace: &Trace,
    shown: &mut BTreeSet<u64>,
    evidence: &BTreeSet<u64>,
) -> BTreeMap<u64, Vec<u64>> {
    let mut first_attempts = BTreeMap::new();
    let mut retries: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    for event in shown.clone().into_iter().map(|number| trace.event(number)) {
        let Some(operation) = event.request() else { continue };
        let is_in_vain = !event.is_handled || event.has_redirected;
        if !is_in_vain || event.is_fault() || evidence.contains(&event.number) {
            continue;
        }
        let attempt = (operation, event.node, event.is_handled);
        let first = *first_attempts.entry(attempt).or_insert(event.number);
        if first != event.number {
            shown.remove(&event.number);
            retries.entry(first).or_default().push(event.number);
        }
    }
    retries
}

/// Removes the events in which a kernel only writes back its cache. The last one before a crash stays: it says what has survived.
pub(super) fn remove_idle_writebacks(
    trace: &Trace,
    shown: &mut BTreeSet<u64>,
    evidence: &BTreeSet<u64>,
) {
    let mut nodes_before_crash = BTreeSet::new();
    for event in shown.clone().into_iter().rev().map(|number| trace.event(number)) {
        if event.is_crash() {
            nodes_before_crash.insert(event.node);
        } else if event.is_bare_writeback() {
            let is_last_before_crash = nodes_before_crash.remove(&event.node);
            if !is_last_before_crash && !evidence.contains(&event.number) {
                shown.remove(&event.number);
            }
        }
    }
}

/// Shows the crash before each restart, and the restart between a crash and what its node does later.
pub(super) fn add_crashes(trace: &Trace, shown: &mut BTreeSet<u64>) {
    let is = |event: &Event, kind| event.input == Input::Fault(Some(kind));
    for crash in shown.clone().into_iter().map(|number| trace.event(number)) {
        let mut later = shown.range(crash.number + 1..).map(|number| trace.event(*number));
        if is(crash, ActionKind::Crash) && later.any(|it| it.node == crash.node && it.is_handled) {
            let mut later = trace.after(crash.number).iter();
            let restart = later.find(|it| it.node == crash.node && is(it, ActionKind::Restart));
            shown.extend(restart.map(|restart| restart.number));
        }
    }
    for restart in shown.clone().into_iter().map(|number| trace.event(number)) {
        if is(restart, ActionKind::Restart) {
            let mut earlier = trace.events[..restart.number as usize].iter();
            let crash = earlier.rfind(|it| {
                it.node == restart.node && is(it, ActionKind::Crash) && it.is_telling()
            });
            shown.extend(crash.map(|crash| crash.number));
        }
    }
}

/// Shows what each machine does first after a pause, when it may act on what it knew before.
pub(super) fn add_pauses(trace: &Trace, shown: &mut BTreeSet<u64>) {
    let resumes = shown.iter().map(|it| trace.event(*it));
    let resumes: Vec<_> =
        resumes.filter(|it| it.input == Input::Fault(Some(ActionKind::Resume))).collect();
    for resume in resumes {
        let acts = |event: &&Event| {
            let sends = event.sent.iter().any(|sent| has_payload(sent.message.kind));
            event.node == resume.node
                && (sends || event.has_own_writes() || !event.answers.is_empty())
        };
        let Some(action) = trace.after(resume.number).iter().find(acts) else { continue };
        shown.insert(action.number);
        shown.extend(action.arrivals().filter(|it| trace.event(*it).has_payload()).take(1));
    }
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
pub(super) fn add_writes(trace: &Trace, shown: &mut BTreeSet<u64>, is_traced: bool, ways: &[Way]) {
    let before = |event: &Event| {
        let number = event.number;
        event.node.into_iter().flat_map(move |id| trace.handled_before(id, number))
    };
    for crash in shown.clone().into_iter().map(|it| trace.event(it)).filter(|it| it.is_crash()) {
        // A way has the writes that matter.
        let writes = before(crash).filter(|event| event.has_own_writes() && ways.is_empty());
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

/// Leaves out the node's one timer and the records of its journal, which a program does not know.
pub(super) fn reword_input(input: &mut String, event: &Event, trace: &Trace) {
    let has_stopped =
        event.cause.is_some_and(|cause| trace.event(cause).has_crash_inside) && event.is_announced;
    match (event.input, event.node) {
        (Input::Timer, _) if event.kind == "Terminate" => *input = "gets SIGTERM".into(),
        (Input::Timer, _) if event.kind == "Kill" => *input = "is killed".into(),
        (Input::Timer, _) => *input = "runs".into(),
        (Input::Fault(Some(ActionKind::Crash)), Some(node)) if has_stopped => {
            *input = format!("{node} is down");
        }
        (Input::Fault(Some(ActionKind::Crash)), Some(_)) => {
            input.push_str(if event.is_announced { " (kill -9)" } else { " (power failure)" });
        }
        (Input::Fault(Some(ActionKind::Restart)), Some(node)) if event.is_handled => {
            *input = format!("restart {node}");
        }
        _ => {}
    }
}
