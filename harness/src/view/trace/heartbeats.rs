//! Finds the heartbeats of a run: timers and their messages that only count, or note the time.
//!
//! Each of them changes its node, but a reader needs only the first round, and the moments at which they stop and resume.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::SimTime;

use super::changes::Change;
use super::event::{Event, Input};
use super::replay::Trace;

/// A timer or a message needs more occurrences on a link to have a rhythm.
const REPEATS: usize = 3;
/// A pause is longer than so many usual intervals.
const PAUSE: u64 = 3;

/// The heartbeats among `events` that only keep their rhythm. One that changes a field of a `cited` event is no heartbeat.
pub(super) fn regular(trace: &Trace, events: &[Event], cited: &BTreeSet<u64>) -> BTreeSet<u64> {
    let end = events.last().map_or(SimTime::ZERO, |event| event.time);
    let mut links: BTreeMap<_, Vec<&Event>> = BTreeMap::new();
    let mut firsts = BTreeMap::new();
    for event in heartbeats(trace, events, cited) {
        links.entry((event.kind, event.node, event.peer())).or_default().push(event);
        firsts.entry((event.kind, event.peer().is_some())).or_insert(event.number);
    }
    let mut regular = BTreeSet::new();
    for beats in links.values().filter(|beats| beats.len() > REPEATS) {
        let times: Vec<_> = beats.iter().map(|beat| beat.time).chain([end]).collect();
        let intervals: Vec<_> = times.windows(2).map(|it| it[1].since(it[0]).as_nanos()).collect();
        let mut sorted = intervals.clone();
        sorted.sort_unstable();
        let longest = sorted[(sorted.len() - 1) / 2].saturating_mul(PAUSE);
        for (place, beat) in beats.iter().enumerate() {
            let around = &intervals[place.saturating_sub(1)..=place];
            if around.iter().all(|interval| *interval <= longest)
                && firsts[&(beat.kind, beat.peer().is_some())] != beat.number
                && !is_irregular(trace, beat)
            {
                regular.insert(beat.number);
            }
        }
    }
    regular
}

fn heartbeats<'a>(trace: &Trace, events: &'a [Event], cited: &BTreeSet<u64>) -> Vec<&'a Event> {
    let changes = cited.iter().flat_map(|number| &trace.event(*number).changes);
    let cited_fields: BTreeSet<_> = changes.map(|change| &change.field).collect();
    let only_counts = |event: &Event| {
        let is_count = |it: &Change| {
            (it.is_time() || it.difference().is_some()) && !cited_fields.contains(&it.field)
        };
        let has_output = event.is_milestone() || event.has_notes || event.has_printed;
        !has_output
            && !event.is_fault()
            && event.writes.is_empty()
            && event.changes.iter().all(is_count)
    };
    let other_kinds: BTreeSet<_> =
        events.iter().filter(|event| !only_counts(event)).map(|event| event.kind).collect();
    let mut beats = BTreeMap::new();
    for event in events.iter().filter(|it| it.is_handled && !other_kinds.contains(it.kind)) {
        if event.input == Input::Timer || event.sender.is_some_and(|it| beats.contains_key(&it)) {
            beats.insert(event.number, event);
        }
    }
    beats.into_values().collect()
}

/// Whether it counts backwards, comes twice, or is one of the timers that a node fires in vain, which share a row.
fn is_irregular(trace: &Trace, beat: &Event) -> bool {
    let is_in_vain = |event: &Event| {
        event.input == Input::Timer && !event.sent.is_empty() && event.arrivals().next().is_none()
    };
    let previous = beat.node.and_then(|id| trace.handled_before(id, beat.number).next());
    beat.duplicate_of.is_some()
        || beat.changes.iter().any(|change| change.difference().is_some_and(i128::is_negative))
        || is_in_vain(beat) && previous.is_some_and(is_in_vain)
}
