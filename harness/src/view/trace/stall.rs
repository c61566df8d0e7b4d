//! Divides a run that misses its goal into the way into the stuck state, and what repeats from then on.

use std::collections::{BTreeMap, BTreeSet};

use super::event::{Event, Input};
use super::replay::Trace;

/// An event repeats if so many like it follow the faults, and one of them is in the second half of that time.
const REPEATS: usize = 3;
/// A round with more events has each kind of event for one node only.
const ROUND: usize = 16;

pub(super) struct Stall {
    pub last_fault: u64,
    /// The last fault, or the last kind of change that does not repeat.
    pub stuck_after: u64,
    /// The first event of each kind between these two, and again after them.
    pub events: Vec<u64>,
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
        let (way, rest) = calm.split_at(calm.partition_point(|it| it.number <= stuck_after));
        let mut events = [one_round(way), one_round(rest)].concat();
        let steps = way.iter().filter(|event| event.has_effect());
        let last_steps: BTreeMap<_, _> = steps.map(|event| (event.node, event.number)).collect();
        events.extend(last_steps.into_values());
        Self { last_fault, stuck_after, events, has_service: served.last() > Some(&stuck_after) }
    }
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
