//! Divides a run that misses its goal into the way into the stuck state, and what repeats from then on.

use std::collections::{BTreeMap, BTreeSet};

use super::event::{Event, Input};
use super::replay::Trace;

/// An event repeats if so many like it follow the faults, and one of them is in the second half of that time.
const REPEATS: usize = 3;
/// A round with more events has each kind of event for one node only.
const ROUND: usize = 16;

#[derive(Clone)]
pub(super) struct Stall {
    pub last_fault: u64,
    /// The last fault, or the last kind of change that does not repeat.
    pub stuck_after: u64,
    /// One round of what repeats after `stuck_after`: the first event of each kind.
    pub round: Vec<u64>,
    /// The requests after the faults that succeed, with their messages.
    pub served: BTreeSet<u64>,
    /// The events in which a periodic timer fires for the last time.
    pub lapsed_timers: BTreeSet<u64>,
    /// Whether requests that succeed are left out after `stuck_after`.
    pub has_service: bool,
}

impl Stall {
    pub(super) fn of(trace: &Trace, has_workload: bool) -> Self {
        let last_fault = trace.events.iter().rfind(|it| it.is_fault()).map_or(0, |it| it.number);
        // Shrinking keeps the workload after the faults, whether the stall needs it or not.
        let served = if has_workload && last_fault > 0 {
            served(trace, last_fault)
        } else {
            BTreeSet::new()
        };
        let mut calm = Vec::from_iter(trace.after(last_fault));
        calm.retain(|event| event.is_telling() && !served.contains(&event.number));

        let mut alike: BTreeMap<_, Vec<&Event>> = BTreeMap::new();
        for event in &calm {
            alike.entry(event.shape).or_default().push(event);
        }
        let middle = last_fault.midpoint(trace.last());
        let mut stuck_after = last_fault;
        for events in alike.values() {
            let last = events[events.len() - 1];
            let repeats = events.len() >= REPEATS && last.number > middle;
            let is_drawn = has_workload && last.request().is_some();
            if last.has_effect() && !repeats && !is_drawn {
                stuck_after = stuck_after.max(last.number);
            }
        }
        stuck_after = stuck_after.max(last_passing_change(&calm, middle, has_workload));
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

/// The last change or timer with a pattern that does not occur after the event `middle`, or 0.
///
/// A job that goes from `Running` to `Failed` once has the shape of those that go to `Done` until the end, but it does not repeat.
fn last_passing_change(calm: &[&Event], middle: u64, has_workload: bool) -> u64 {
    let mut last_of_pattern = BTreeMap::new();
    for event in calm {
        let is_drawn = has_workload && event.request().is_some();
        if event.input == Input::Timer || !event.is_routine() && !is_drawn {
            last_of_pattern.insert(event.pattern, event.number);
        }
    }
    last_of_pattern.into_values().filter(|last| *last <= middle).max().unwrap_or(0)
}

/// The events in which a periodic timer ends: it fires, and its node never sets it again.
/// A timer counts as periodic if some node sets it at its start, or when it fires.
fn lapsed_timers(trace: &Trace) -> BTreeSet<u64> {
    let mut periodic_kinds = BTreeSet::new();
    let mut lapsed = BTreeMap::new();
    for event in &trace.events {
        if event.input == Input::Timer && event.is_handled {
            lapsed.insert((event.node, event.kind), event.number);
            if event.timers.contains(&event.kind) {
                periodic_kinds.insert(event.kind);
            }
        } else if event.input == Input::Start {
            periodic_kinds.extend(&event.timers);
        }
        for kind in &event.timers {
            lapsed.remove(&(event.node, *kind));
        }
    }
    lapsed.retain(|(_, kind), _| periodic_kinds.contains(kind));
    lapsed.into_values().collect()
}

/// The requests that begin after the event `start` and get a result, with their messages and syncs.
fn served(trace: &Trace, start: u64) -> BTreeSet<u64> {
    let mut operations: BTreeSet<_> =
        trace.after(start).iter().flat_map(|it| &it.results).collect();
    for operation in trace.events[..start as usize].iter().filter_map(Event::request) {
        operations.remove(&operation);
    }
    let mut events = BTreeSet::new();
    for event in trace.after(start) {
        let origin = if event.input == Input::Sync { event.cause } else { event.sender };
        if event.request().is_some_and(|it| operations.contains(&it))
            || origin.is_some_and(|it| events.contains(&it))
        {
            events.insert(event.number);
        }
    }
    events
}

fn one_round(events: &[&Event]) -> Vec<u64> {
    let of_each_link = first_of_each(events, |it| (it.node, it.peer()));
    if of_each_link.len() <= ROUND { of_each_link } else { first_of_each(events, |_| ()) }
}

/// The first event of each shape and place.
fn first_of_each<P: Ord>(events: &[&Event], place: fn(&Event) -> P) -> Vec<u64> {
    let mut seen = BTreeSet::new();
    // One row says that clients are sent away, whatever they ask of whom.
    let kind = |event: &Event| {
        if event.has_redirected && event.is_silent() {
            None
        } else {
            Some((event.shape, place(event)))
        }
    };
    events.iter().filter(|event| seen.insert(kind(event))).map(|event| event.number).collect()
}
