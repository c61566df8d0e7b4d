//! Selects the events of *traced* programs: unchanged Linux programs, whose system calls Orrery intercepts.
//!
//! They have no state that a slice could follow, and most of their events only wake a thread or open a connection. So their trace
//! follows the cited operations and [the ways of their values](super::value), the roles, what crashes and links have lost, and the
//! printed lines. A packet has a *payload* if it has bytes of a program, and does not only keep up a connection.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;
use orrery_sim::{Duration, NodeId};

use super::cited_data;
use super::event::{Event, Input};
use super::replay::Trace;
use super::value::Way;

/// The kind of a UDP packet.
pub(super) const DATAGRAM: &str = "Datagram";

/// This many of the last changes of role are shown.
const MAX_ROLE_CHANGES: usize = 4;
/// The last printed lines fill a trace up to this many events.
const MAX_EVENTS_WITH_LOG: usize = 5;
/// This many of the last messages are shown if no event is cited, as in a stall.
const MAX_LAST_MESSAGES: usize = 3;
/// This many messages are followed back from each cited event.
const MAX_HOPS: usize = 2;
/// All events with lost datagrams are shown if there are at most this many.
const MAX_LOSSES: usize = 8;
/// This many of the last stops by a supervisor are shown.
const MAX_STOPS: usize = 3;
/// This many faults are shown after the last event with a value.
const MAX_NEXT_FAULTS: usize = 2;
/// A banner has at least this many lines, within `BANNER_TIME` of the first.
const MIN_BANNER_LINES: usize = 5;
const BANNER_TIME: Duration = Duration::from_secs(1);
/// A thread that runs again within this time was only preempted, and has not slept.
const MAX_PREEMPTION: Duration = Duration::from_millis(2);

/// Whether a packet of this kind has bytes of a program.
pub(super) fn has_payload(kind: &str) -> bool {
    matches!(kind, "Data" | DATAGRAM)
}

/// The events to show for a failure that cites `evidence`, and whose values have taken these `ways`.
pub(super) fn events(trace: &Trace, evidence: &BTreeSet<u64>, ways: &[Way]) -> Vec<u64> {
    let latest_first = || trace.events.iter().rev();
    let mut events = cited_data::events_of_operations(trace, evidence);
    events.extend(latest_first().filter(|event| changes_role(trace, event)).take(MAX_ROLE_CHANGES));
    // Operations, roles and values say more than the end of a log.
    if ways.is_empty() {
        let room = MAX_EVENTS_WITH_LOG.saturating_sub(events.len());
        events.extend(latest_first().filter(|event| prints_news(trace, event)).take(room));
    }
    for way in ways {
        events.extend(events_of_way(trace, way));
    }
    // A supervisor says why it stops the programs.
    let is_explained_stop = |event: &&Event| event.has_crash_inside && event.has_notes;
    events.extend(latest_first().filter(is_explained_stop).take(MAX_STOPS));
    // The kernel says at a restart what else the crash has taken.
    let has_lost_data =
        |event: &&Event| event.is_crash() && (event.has_printed || !event.losses.is_empty());
    events.extend(latest_first().filter(has_lost_data));
    for cited in trace.events_of(evidence) {
        events.extend(messages_before(trace, cited));
    }
    events.extend(first_news_after_restarts(trace));
    if evidence.is_empty() {
        events.extend(latest_first().filter(|event| event.has_payload()).take(MAX_LAST_MESSAGES));
    }
    events.extend(lost_datagrams(trace));
    events.iter().map(|event| event.number).collect()
}

/// Whether a node becomes the leader, or leaves an earlier role. That a node begins as a follower says nothing.
fn changes_role(trace: &Trace, event: &Event) -> bool {
    let had_role = || trace.earlier_at_node(event).any(|earlier| earlier.has_new_role);
    event.has_new_role && (event.is_of_leader || had_role())
}

/// Whether the event prints more than lines of its node's [banner]. The last event always counts, since it is the failure.
fn prints_news(trace: &Trace, event: &Event) -> bool {
    if !event.has_notes {
        return false;
    }
    if event.number == trace.last() || event.lines.is_empty() {
        return true;
    }
    let banner = banner(trace, event.node);
    event.lines.iter().any(|line| !banner.contains(line.as_str()))
}

/// The *banner* of a node: the shapes of the lines that its programs print when they first start, such as a logo and a version.
/// A program with only a few such lines says something in each, and has no banner.
pub(super) fn banner(trace: &Trace, node: Option<NodeId>) -> BTreeSet<&str> {
    let of_node = trace.events.iter().filter(|event| event.node == node);
    let first_life = of_node.take_while(|event| !event.is_crash());
    let mut printing = first_life.filter(|event| !event.lines.is_empty()).peekable();
    let Some(start) = printing.peek().map(|event| event.time) else { return BTreeSet::new() };
    let early = printing.take_while(|event| event.time.since(start) < BANNER_TIME);
    let shapes: BTreeSet<_> = early.flat_map(|event| &event.lines).map(String::as_str).collect();
    if shapes.len() >= MIN_BANNER_LINES { shapes } else { BTreeSet::new() }
}

/// The first news that each node prints after its last restart. It often says what the program has recovered.
fn first_news_after_restarts(trace: &Trace) -> Vec<&Event> {
    let mut last_restarts = BTreeMap::new();
    for restart in trace.events.iter().filter(|event| event.is_crash() && event.is_handled) {
        last_restarts.insert(restart.node, restart.number);
    }
    let mut events = vec![];
    for (node, restart) in last_restarts {
        let mut later = trace.since(restart).iter();
        events.extend(later.find(|event| event.node == node && prints_news(trace, event)));
    }
    events
}

/// The shown events of a way, and the faults that can have ended it.
fn events_of_way<'a>(trace: &'a Trace, way: &Way) -> Vec<&'a Event> {
    let mut events = trace.events_of(&way.shown(trace));
    events.extend(faults_after(trace, trace.event(way.last())));
    // The fault may have come while the last message was under way, so that the way ends at a node that is down.
    if let Some(last_handled) =
        trace.events_of(way.carriers.keys()).into_iter().rfind(|event| event.is_handled)
    {
        events.extend(faults_after(trace, last_handled));
    }
    events
}

/// The next faults of the network, of the node of `event`, or of the sender of its message.
fn faults_after<'a>(trace: &'a Trace, event: &'a Event) -> impl Iterator<Item = &'a Event> {
    let is_near =
        |fault: &&Event| fault.node.is_none() || [event.node, event.peer()].contains(&fault.node);
    let faults = trace.after(event.number).iter().filter(|later| later.is_fault());
    faults.filter(is_near).take(MAX_NEXT_FAULTS)
}

/// The message to which `event` reacts, and those that led to that one. The chain ends at a request or a fault.
///
/// n1 answers wrongly after a reply from n2, which n2 sent after a query from n1. Both messages are shown.
fn messages_before<'a>(trace: &'a Trace, event: &'a Event) -> Vec<&'a Event> {
    let is_outside_input = |event: &&Event| {
        event.has_payload() || matches!(event.input, Input::Request { .. } | Input::Fault(_))
    };
    let mut messages = vec![];
    let mut reaction = event;
    while messages.len() < MAX_HOPS {
        let Some(node) = reaction.node else { break };
        let mut up_to_reaction = trace.handled_before(node, reaction.number + 1);
        let Some(input) = up_to_reaction.find(is_outside_input) else { break };
        let Some(sender) = input.sender else { break };
        messages.push(input);
        reaction = trace.event(sender);
    }
    messages
}

/// The events whose datagrams were lost. Of many, these are the first and the last of each node.
fn lost_datagrams(trace: &Trace) -> Vec<&Event> {
    let all: Vec<&Event> = trace.events.iter().filter(|event| event.lost_datagrams > 0).collect();
    if all.len() <= MAX_LOSSES {
        return all;
    }
    let mut firsts = BTreeMap::new();
    let mut lasts = BTreeMap::new();
    for event in all {
        firsts.entry(event.node).or_insert(event);
        lasts.insert(event.node, event);
    }
    firsts.into_values().chain(lasts.into_values()).collect()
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
    for event in trace.events_of(shown.iter()) {
        let Some(operation) = event.request() else { continue };
        if event.is_accepted() || event.is_fault() || evidence.contains(&event.number) {
            continue;
        }
        // A node that redirects says something else than a node that is down.
        let attempt = (operation, event.node, event.is_handled);
        let first = *first_attempts.entry(attempt).or_insert(event.number);
        if first != event.number {
            shown.remove(&event.number);
            retries.entry(first).or_default().push(event.number);
        }
    }
    retries
}

/// Shows the restart between a shown crash and what its node does later, and the crash before each shown restart.
pub(super) fn pair_crashes_and_restarts(trace: &Trace, shown: &mut BTreeSet<u64>) {
    for crash in
        trace.events_of(shown.iter()).into_iter().filter(|event| event.is_action(ActionKind::Crash))
    {
        let mut later_rows = shown.range(crash.number + 1..).map(|number| trace.event(*number));
        if later_rows.any(|event| event.node == crash.node && event.is_handled) {
            let mut of_node =
                trace.after(crash.number).iter().filter(|event| event.node == crash.node);
            let restart = of_node.find(|event| event.is_action(ActionKind::Restart));
            shown.extend(restart.map(|restart| restart.number));
        }
    }
    for restart in trace
        .events_of(shown.iter())
        .into_iter()
        .filter(|event| event.is_action(ActionKind::Restart))
    {
        let mut of_node =
            trace.before(restart.number).iter().filter(|event| event.node == restart.node);
        let crash = of_node.rfind(|event| event.is_action(ActionKind::Crash));
        shown.extend(crash.map(|crash| crash.number));
    }
}

/// Shows what each machine does first after a pause, and where that arrives.
///
/// A leader is paused until its lease has ended, and then writes as if it still had it. That write is the mistake.
pub(super) fn add_actions_after_pauses(trace: &Trace, shown: &mut BTreeSet<u64>) {
    for resume in trace
        .events_of(shown.iter())
        .into_iter()
        .filter(|event| event.is_action(ActionKind::Resume))
    {
        let mut of_node =
            trace.after(resume.number).iter().filter(|event| event.node == resume.node);
        let Some(action) = of_node.find(|event| acts_on_others(event)) else { continue };
        shown.insert(action.number);
        shown.extend(action.arrivals().find(|arrival| trace.event(*arrival).has_payload()));
    }
}

/// Whether a program sends bytes, writes to its disk, or answers a client.
fn acts_on_others(event: &Event) -> bool {
    let sends = event.sent.iter().any(|sent| has_payload(sent.message.kind));
    sends || event.has_own_writes() || !event.answers.is_empty()
}

/// Whether a thread goes on in `event` with the work of the event `earlier`, after a short preemption and no other input.
pub(super) fn continues(trace: &Trace, earlier: u64, event: &Event) -> bool {
    let first = trace.event(earlier);
    let Some(node) = event.node else { return false };
    let up_to_event = trace.handled_before(node, event.number + 1);
    let mut since_first = up_to_event.take_while(|other| other.number > earlier);
    first.node == event.node
        && first.is_handled
        && event.is_handled
        && event.time.since(first.time) < MAX_PREEMPTION
        && since_first.all(|other| other.input == Input::Timer)
}

/// Describes an input in the words of Linux. A program knows nothing of its node's one timer, or of the records of its journal.
pub(super) fn reword_input(input: &mut String, event: &Event, trace: &Trace) {
    let follows_stop = event.cause.is_some_and(|cause| trace.event(cause).has_crash_inside);
    match (event.input, event.node) {
        (Input::Timer, _) if event.kind == "Terminate" => *input = "gets SIGTERM".into(),
        (Input::Timer, _) if event.kind == "Kill" => *input = "is killed".into(),
        (Input::Timer, _) => *input = "runs".into(),
        (Input::Fault(Some(ActionKind::Crash)), Some(node))
            if follows_stop && event.is_announced =>
        {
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
