//! Abridges a trace that would not fit on two screens.
//!
//! The *essential* events stay in any case: those that the failure cites, the faults, and the ends of periodic timers.
//! The others are ranked by their [cost](super::nearest), and the trace gets as many of them as fit. So what goes first is what repeats,
//! what changes nothing, and what is far from the failure:
//!
//! ```text
//! event                                           why it costs that much                      cost
//! n1 forgets the reply to c1                      no other event is like it                   3
//! n2 stores the entry that is read later          the failure has that value                  2
//! n3 copies the same entry                        the same, but it is only a copy             5
//! n2 polls n1 for the 90th time, in vain          frequent, silent, and linked to nothing     14
//! ```

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::plan::ActionKind;

use super::changes::Change;
use super::cited_data::events_of_operations;
use super::event::{Event, Input};
use super::nearest::{Costs, cheapest_first};
use super::replay::Trace;
use super::scalars::Scalars;
use super::select::{Selection, references};
use super::stuck_state::StatePart;
use super::way_in::WayIn;

/// So many of the ranked events stay even if they do not fit. Fewer would hardly explain a failure.
const MIN_RANKED: usize = 8;
/// A further event that costs more gets no row, even if there is room.
const MAX_COST: u32 = 10;
/// The cost of the request of a cited operation, and of an event that stores or forgets an operation whose response is lost.
const OPERATION_COST: u32 = 0;
/// The highest costs of a delivery that an adversary has chosen, and of an event that a crash has interrupted.
const MAX_COST_OF_MOVE: u32 = 4;
const MAX_COST_NEXT_TO_FAULT: u32 = 1;
/// What an event costs more if it only copies what another node has done.
const COPY_PENALTY: u32 = 3;
/// The distance of an event that no path from the failure reaches.
const UNREACHED: u32 = 10;
/// An event that is unlike nearly all others costs at most this much. A mistake mostly lies on a path that is rarely taken.
const MAX_COST_IF_RARE: u32 = 3;

/// The events of a whole trace, in the order in which they get a row of an abridged one.
pub(super) struct Ranking<'a> {
    trace: &'a Trace,
    whole: BTreeSet<u64>,
    essential: BTreeSet<u64>,
    ranked: Vec<u64>,
}

impl<'a> Ranking<'a> {
    /// `stuck_parts` are the parts of the last state, if the run misses its goal.
    pub(super) fn of(selection: &Selection<'a>, stuck_parts: &[StatePart]) -> Self {
        let trace = selection.trace;
        let whole = selection.shown.clone();
        let mut essential = whole.clone();
        essential.retain(|number| is_essential(selection, trace.event(*number)));
        // A sync that only releases the effects of an event comes and goes with that event.
        let mut candidates = trace.events_of(whole.difference(&essential));
        candidates
            .retain(|event| owner_of_sync(trace, event).is_none_or(|it| !whole.contains(&it)));

        let (mut costs, focus) = match &selection.stall {
            Some(stall) => {
                let way_in = WayIn::new(trace, stall, stuck_parts);
                (way_in.costs(&candidates, &selection.slice.unanswered), stall.last_fault)
            }
            None => (costs_for_violation(selection, &candidates), trace.last()),
        };
        let retried = operations_with_lost_responses(trace);
        let cited = events_of_operations(trace, &selection.slice.evidence);
        for event in &candidates {
            let Some(cost) = costs.get_mut(&event.number) else { continue };
            let is_of_cited_operation = cited.iter().any(|other| other.number == event.number);
            if event.has_effect() && (is_of_cited_operation || !event.scalars.is_disjoint(&retried))
            {
                *cost = OPERATION_COST;
            }
            // A shrunk episode has no delivery that its failure does not need.
            let is_delivery = matches!(event.input, Input::Message { .. } | Input::Request { .. });
            if is_delivery && selection.is_move(event) {
                *cost = MAX_COST_OF_MOVE.min(*cost);
            }
            if is_next_to_fault(trace, event) {
                *cost = MAX_COST_NEXT_TO_FAULT.min(*cost);
            }
            if is_copy(trace, event, &whole) {
                *cost += COPY_PENALTY;
            }
        }
        let mut ranked = vec![];
        for (cost, number) in cheapest_first(trace, costs, essential.clone(), focus) {
            if cost <= MAX_COST || ranked.len() < MIN_RANKED {
                ranked.push(number);
            }
        }
        Self { trace, whole, essential, ranked }
    }

    /// The most events for which `fits` holds.
    pub(super) fn most_that_fit(
        &self,
        mut fits: impl FnMut(BTreeSet<u64>) -> bool,
    ) -> BTreeSet<u64> {
        let fewest = MIN_RANKED.min(self.ranked.len());
        let counts: Vec<usize> = (fewest + 1..=self.ranked.len()).collect();
        let further = counts.partition_point(|count| fits(self.first(*count)));
        self.first(fewest + further)
    }

    /// The essential events and the first `count` of the others, with what their rows need.
    fn first(&self, count: usize) -> BTreeSet<u64> {
        let mut shown = self.essential.clone();
        shown.extend(&self.ranked[..count]);
        for event in self.trace.events_of(&shown.clone()) {
            shown.extend(references(self.trace, event));
            shown.extend(event.origin());
        }
        for event in self.trace.events_of(&self.whole) {
            if owner_of_sync(self.trace, event).is_some_and(|owner| shown.contains(&owner)) {
                shown.insert(event.number);
            }
        }
        &shown & &self.whole
    }
}

fn is_essential(selection: &Selection<'_>, event: &Event) -> bool {
    selection.slice.evidence.contains(&event.number)
        || event.is_fault()
        || event.is_narrated && selection.kind.is_narrated
        || !event.rare_paths.is_empty() && selection.series.is_last(event)
        || selection.end_of_moves == Some(event.number)
        || selection.is_lapsed_timer(event)
}

/// Whether `event` is the last change of a node before it crashes, or handles a message of a node that has crashed since.
fn is_next_to_fault(trace: &Trace, event: &Event) -> bool {
    let is_crash_of = |node, other: &Event| other.node == node && other.is_crash();
    let mut later = trace.after(event.number).iter().filter(|other| other.node == event.node);
    let next_effect = later.find(|other| other.has_effect() || other.is_crash());
    let precedes_crash = next_effect.is_some_and(|other| is_crash_of(event.node, other));
    let outlives_sender = event.peer().is_some()
        && event.sender.is_some_and(|sender| {
            let mut meanwhile = trace.before(event.number).iter().skip(sender as usize);
            meanwhile.any(|other| is_crash_of(event.peer(), other))
        });
    event.has_effect() && (precedes_crash || outlives_sender)
}

/// The names of the operations whose responses are lost, such as `c1.3`. A shrunk run has such a fault only if the retry matters.
fn operations_with_lost_responses(trace: &Trace) -> Scalars {
    let losses = trace.events.iter().filter(|event| event.is_action(ActionKind::LoseResponse));
    // The loss follows the event that has made the response.
    let responses = losses.filter_map(|loss| trace.before(loss.number).last());
    responses.flat_map(|event| &event.answers).map(ToString::to_string).collect()
}

/// Whether `event` is a message that makes the changes which an earlier one of the `shown` events has made at another node, as when a
/// backup applies the entry of its primary. Counters may differ.
fn is_copy(trace: &Trace, event: &Event, shown: &BTreeSet<u64>) -> bool {
    let mut changes = Vec::from_iter(&event.changes);
    changes.retain(|change| change.difference().is_none() && !change.is_time());
    if event.peer().is_none() || event.is_overtaken || event.has_output() || changes.is_empty() {
        return false;
    }
    let has_made = |other: &Event, change: &Change| {
        other.changes.iter().any(|own| own.path == change.path && own.scalars == change.scalars)
    };
    trace.events_of(shown.range(..event.number)).iter().any(|other| {
        other.node != event.node && changes.iter().all(|change| has_made(other, change))
    })
}

/// The event whose effects this sync releases.
fn owner_of_sync(trace: &Trace, event: &Event) -> Option<u64> {
    trace.request_of_sync(event).or_else(|| event.origin())
}

fn costs_for_violation(selection: &Selection<'_>, candidates: &[&Event]) -> BTreeMap<u64, u32> {
    let Selection { trace, slice, series, .. } = selection;
    let costs = Costs { trace, slice, series };
    let cost_of = |event: &Event| {
        let distance = slice.distances.get(&event.number).copied().unwrap_or(UNREACHED);
        let cost = distance + costs.routine_penalty(event, distance);
        let is_unusual = trace.is_rare(event) && !event.is_routine() && event.input != Input::Start;
        if is_unusual { cost.min(MAX_COST_IF_RARE) } else { cost }
    };
    candidates.iter().map(|event| (event.number, cost_of(event))).collect()
}
