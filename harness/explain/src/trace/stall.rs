//! Divides a run that misses its goal into the way into the stuck state, and what repeats from then on.
//!
//! The *calm* events are those after the last fault, without the requests that succeed. Each kind of calm event either goes on until the
//! end, or passes. The run is stuck after the last change that passes:
//!
//! ```text
//! #40  restart n2                      the last fault
//! #44  n2 becomes a candidate          happens once, so the run is stuck after #44
//! #51  n2 asks for votes, in vain      this and the next are one round of what repeats
//! #52  n1 ignores that
//! #60  n2 asks for votes, in vain      and so on until the end
//! ```

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;

use super::event::{Event, Input};
use super::replay::Trace;

/// A shape repeats if this many calm events have it, and one of them is in the second half of the events after the faults.
const MIN_REPEATS: usize = 3;
/// A round with more events has each shape for one node only.
const MAX_ROUND: usize = 16;

/// The two parts of a run that misses its goal.
#[derive(Clone)]
pub(super) struct Stall {
    /// The number of the last fault, or 0.
    pub last_fault: u64,
    /// The last fault, or the last kind of change that does not repeat.
    pub stuck_after: u64,
    /// One round of what repeats after `stuck_after`: the first event of each kind.
    pub round: Vec<u64>,
    /// The requests after the faults that succeed, with their messages.
    pub served: BTreeSet<u64>,
    /// The events in which a periodic timer ends, each with the kind of that timer.
    pub lapsed_timers: BTreeMap<u64, &'static str>,
    /// Whether requests that succeed are left out after `stuck_after`.
    pub has_service: bool,
}

impl Stall {
    pub(super) fn of(trace: &Trace, has_workload: bool) -> Self {
        let last_fault = trace.last_fault();
        // Shrinking keeps the workload after the faults, whether the stall needs it or not.
        let served = if has_workload && last_fault > 0 {
            served(trace, last_fault)
        } else {
            BTreeSet::new()
        };
        let mut calm = Vec::from_iter(trace.after(last_fault));
        calm.retain(|event| event.is_telling() && !served.contains(&event.number));

        let middle = last_fault.midpoint(trace.last());
        let stuck_after = last_fault
            .max(last_of_passing_shapes(&calm, middle, has_workload))
            .max(last_of_passing_patterns(&calm, middle, has_workload));
        let round = one_round(&calm[calm.partition_point(|event| event.number <= stuck_after)..]);
        let has_service = served.last() > Some(&stuck_after);
        Self {
            last_fault,
            stuck_after,
            round,
            served,
            lapsed_timers: lapsed_timers(trace),
            has_service,
        }
    }
}

/// The last change with a shape that does not repeat, or 0. A random request may come at any time, and does not count.
fn last_of_passing_shapes(calm: &[&Event], middle: u64, has_workload: bool) -> u64 {
    let mut by_shape: BTreeMap<usize, Vec<&Event>> = BTreeMap::new();
    for event in calm {
        by_shape.entry(event.shape).or_default().push(event);
    }
    let mut last_passing = 0;
    for events in by_shape.values() {
        let last = events[events.len() - 1];
        let repeats = events.len() >= MIN_REPEATS && last.number > middle;
        let is_random_request = has_workload && last.request().is_some();
        if last.has_effect() && !repeats && !is_random_request {
            last_passing = last_passing.max(last.number);
        }
    }
    last_passing
}

/// The last change or timer with a pattern that does not occur after the event `middle`, or 0.
///
/// A job that goes from `Running` to `Failed` once has the shape of those that go to `Done` until the end, but it does not repeat.
fn last_of_passing_patterns(calm: &[&Event], middle: u64, has_workload: bool) -> u64 {
    let mut last_of_pattern = BTreeMap::new();
    for event in calm {
        let is_random_request = has_workload && event.request().is_some();
        if event.input == Input::Timer || !event.is_routine() && !is_random_request {
            last_of_pattern.insert(event.pattern, event.number);
        }
    }
    last_of_pattern.into_values().filter(|last| *last <= middle).max().unwrap_or(0)
}

/// The events in which a periodic timer ends: it fires or is cancelled, and its node never sets it again.
///
/// A timer counts as periodic if some node sets it when it fires. It also counts if nodes set it only at their start, because the
/// mistake may be that it never sets itself. But a timer `Work` that is set at the start and at each message `Proceed` is not periodic:
/// if it ends, then a message is missing, and the timer's handler is innocent.
fn lapsed_timers(trace: &Trace) -> BTreeMap<u64, &'static str> {
    let mut periodic_kinds = BTreeSet::new();
    let mut set_at_start = BTreeSet::new();
    let mut set_by_other_input = BTreeSet::new();
    let mut lapsed = BTreeMap::new();
    for event in &trace.events {
        if event.input == Input::Timer && event.is_handled {
            lapsed.insert((event.node, event.kind), event.number);
        }
        for kind in &event.cancelled_timers {
            // Cancelling a timer that has ended changes nothing.
            lapsed.entry((event.node, *kind)).or_insert(event.number);
        }
        for kind in &event.timers {
            lapsed.remove(&(event.node, *kind));
            if event.input == Input::Timer && event.kind == *kind {
                periodic_kinds.insert(*kind);
            } else if event.input == Input::Start {
                set_at_start.insert(*kind);
            } else if !event.is_action(ActionKind::Restart) {
                set_by_other_input.insert(*kind);
            }
        }
    }
    periodic_kinds.extend(set_at_start.difference(&set_by_other_input));
    lapsed.retain(|(_, kind), _| periodic_kinds.contains(kind));
    lapsed.into_iter().map(|((_, kind), event)| (event, kind)).collect()
}

/// The requests that begin after the event `start` and get a result, with their messages and syncs.
fn served(trace: &Trace, start: u64) -> BTreeSet<u64> {
    let mut operations: BTreeSet<_> =
        trace.after(start).iter().flat_map(|event| &event.results).collect();
    for operation in trace.events[..start as usize].iter().filter_map(Event::request) {
        operations.remove(&operation);
    }
    let mut events = BTreeSet::new();
    for event in trace.after(start) {
        let origin = if event.input == Input::Sync { event.cause } else { event.sender };
        if event.request().is_some_and(|operation| operations.contains(&operation))
            || origin.is_some_and(|origin| events.contains(&origin))
        {
            events.insert(event.number);
        }
    }
    events
}

/// The first of the `events` with each shape on each link. If these are too many, one link stands for all.
fn one_round(events: &[&Event]) -> Vec<u64> {
    let of_each_link = first_of_each(events, |event| (event.shape, event.node, event.peer()));
    if of_each_link.len() <= MAX_ROUND {
        of_each_link
    } else {
        first_of_each(events, |event| event.shape)
    }
}

/// The first event with each key.
fn first_of_each<K: Ord>(events: &[&Event], key_of: fn(&Event) -> K) -> Vec<u64> {
    let mut seen = BTreeSet::new();
    let mut firsts = vec![];
    for event in events {
        // One row says that clients are sent away, whatever they ask of whom.
        let only_redirects = event.has_redirected && event.is_silent();
        let key = if only_redirects { None } else { Some(key_of(event)) };
        if seen.insert(key) {
            firsts.push(event.number);
        }
    }
    firsts
}
