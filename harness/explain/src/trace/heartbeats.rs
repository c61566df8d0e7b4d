//! Finds the heartbeats of a run: timers and their messages that only count, or note the time.
//!
//! Each of them changes its node, but a reader needs only the first round, and the moments at which they stop and resume.
//! If n2 gets a `Beat` from n1 at 0.1s, 0.2s, 0.3s, 0.4s, 1.4s, 1.5s and 1.6s, then it needs those at 0.1s, 0.4s and 1.4s.
//! The others are *regular*.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::SimTime;

use super::changes::Change;
use super::event::{Event, Input};
use super::replay::Trace;

/// A timer or a message needs this many occurrences on a link to have a rhythm.
const MIN_BEATS: usize = 4;
/// An interval is a pause if it is more than this many times as long as the median interval.
const PAUSE_FACTOR: u64 = 3;

/// The heartbeats among `events` that only keep their rhythm. An event that changes a field of a `cited` event is no heartbeat.
pub(super) fn regular(trace: &Trace, events: &[Event], cited: &BTreeSet<u64>) -> BTreeSet<u64> {
    let end = events.last().map_or(SimTime::ZERO, |event| event.time);
    let mut beats_by_link: BTreeMap<_, Vec<&Event>> = BTreeMap::new();
    let mut first_of_kind = BTreeMap::new();
    for beat in heartbeats(trace, events, cited) {
        beats_by_link.entry((beat.kind, beat.node, beat.peer())).or_default().push(beat);
        // A timer and its message may have the same name.
        let is_message = beat.peer().is_some();
        first_of_kind.entry((beat.kind, is_message)).or_insert(beat.number);
    }
    let first_round: BTreeSet<u64> = first_of_kind.into_values().collect();
    let mut regular = BTreeSet::new();
    for beats in beats_by_link.values().filter(|beats| beats.len() >= MIN_BEATS) {
        for beat in away_from_pauses(beats, end) {
            if !first_round.contains(&beat.number) && !is_irregular(trace, beat) {
                regular.insert(beat.number);
            }
        }
    }
    regular
}

/// The beats of one link that neither precede a pause nor follow one. The time from the last beat to the `end` can be a pause too.
fn away_from_pauses<'a>(beats: &[&'a Event], end: SimTime) -> Vec<&'a Event> {
    let times: Vec<SimTime> = beats.iter().map(|beat| beat.time).chain([end]).collect();
    let intervals: Vec<u64> =
        times.windows(2).map(|pair| pair[1].since(pair[0]).as_nanos()).collect();
    let mut sorted = intervals.clone();
    sorted.sort_unstable();
    let median = sorted[(sorted.len() - 1) / 2];
    let is_pause = |interval: &u64| *interval > median.saturating_mul(PAUSE_FACTOR);

    let mut steady = vec![];
    for (index, beat) in beats.iter().enumerate() {
        let before_and_after = &intervals[index.saturating_sub(1)..=index];
        if !before_and_after.iter().any(is_pause) {
            steady.push(*beat);
        }
    }
    steady
}

/// The timers of the kinds that never do more than count, and the messages of such kinds that follow from them.
fn heartbeats<'a>(trace: &Trace, events: &'a [Event], cited: &BTreeSet<u64>) -> Vec<&'a Event> {
    let cited_changes = cited.iter().flat_map(|number| &trace.event(*number).changes);
    let cited_fields: BTreeSet<&String> = cited_changes.map(|change| &change.field).collect();
    let doing_more = events.iter().filter(|event| !only_counts(event, &cited_fields));
    let other_kinds: BTreeSet<&str> = doing_more.map(|event| event.kind).collect();
    let mut beats = BTreeMap::new();
    for event in events.iter().filter(|event| event.is_handled && !other_kinds.contains(event.kind))
    {
        let follows_beat = event.sender.is_some_and(|sender| beats.contains_key(&sender));
        if event.input == Input::Timer || follows_beat {
            beats.insert(event.number, event);
        }
    }
    beats.into_values().collect()
}

/// Whether the event changes nothing but numbers and times, and none in the `cited_fields`.
fn only_counts(event: &Event, cited_fields: &BTreeSet<&String>) -> bool {
    let is_count = |change: &Change| {
        (change.is_time() || change.difference().is_some()) && !cited_fields.contains(&change.field)
    };
    !event.has_output()
        && !event.is_fault()
        && event.writes.is_empty()
        && event.changes.iter().all(is_count)
}

/// Whether a beat counts backwards or comes twice, which a reader must see. Timers that a node fires in vain one after the other
/// stay too, because [`timers`](super::timers) gives them one row that says so.
fn is_irregular(trace: &Trace, beat: &Event) -> bool {
    let is_in_vain = |event: &Event| {
        event.input == Input::Timer && !event.sent.is_empty() && event.arrivals().next().is_none()
    };
    let counts_backwards =
        beat.changes.iter().any(|change| change.difference().is_some_and(i128::is_negative));
    let is_again_in_vain =
        is_in_vain(beat) && trace.earlier_at_node(beat).next().is_some_and(is_in_vain);
    beat.duplicate_of.is_some() || counts_backwards || is_again_in_vain
}
