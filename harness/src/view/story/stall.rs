//! Divides a run that misses its goal into the way into the stuck state, and what repeats from then on.

use std::collections::{BTreeMap, BTreeSet};

use super::event::{Event, Input};
use super::trace::Trace;

/// An event repeats if so many like it follow the faults, and one of them is in the second half of that time.
const REPEATS: usize = 3;
/// A round with more events has each kind of event for one node only.
const ROUND: usize = 16;

pub(super) struct Stall {
    /// The last fault, or the last change that does not repeat.
    pub stuck_after: u64,
    /// Each node's last such change, and the first event of each kind after `stuck_after`.
    pub events: Vec<u64>,
}

impl Stall {
    pub(super) fn of(trace: &Trace) -> Self {
        let last_fault = trace.events.iter().rfind(|it| it.is_fault()).map_or(0, |it| it.number);
        let middle = last_fault.midpoint(trace.last());
        let mut alike: BTreeMap<_, Vec<u64>> = BTreeMap::new();
        for event in trace.after(last_fault) {
            alike.entry(event.shape).or_default().push(event.number);
        }
        alike.retain(|_, events| events.len() >= REPEATS && events.last() > Some(&middle));

        let steps =
            trace.events.iter().filter(|it| it.has_effect() && !alike.contains_key(&it.shape));
        let last_steps: BTreeMap<_, _> = steps.map(|event| (event.node, event.number)).collect();
        let stuck_after = last_steps.values().copied().fold(last_fault, u64::max);

        let mut events = first_of_each(trace, stuck_after, |it| (it.node, it.peer()));
        if events.len() > ROUND {
            events = first_of_each(trace, stuck_after, |_| ());
        }
        events.extend(last_steps.into_values());
        Self { stuck_after, events }
    }
}

/// The first event of each shape and place after the event `start`.
fn first_of_each<P: Ord>(trace: &Trace, start: u64, place: fn(&Event) -> P) -> Vec<u64> {
    let mut seen = BTreeSet::new();
    let mut events = vec![];
    for event in trace.after(start).iter().filter(|event| event.is_telling()) {
        // One row says that clients are sent away, whatever they ask of whom.
        let kind = match event.input {
            Input::Request { .. } if event.has_redirected && event.is_silent() => None,
            _ => Some((event.shape, place(event))),
        };
        if seen.insert(kind) {
            events.push(event.number);
        }
    }
    events
}
