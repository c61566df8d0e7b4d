//! Chooses the events of a long run that are nearest to its failure.
//!
//! The *cost* of an event is its [distance](super::slice) from the failure, plus penalties for saying little. The cheapest event is
//! taken, again and again. Each one makes the events like it dearer, so that one chain of heartbeats does not fill the trace:
//!
//! ```text
//! event                                     distance   penalties                     cost
//! n2 stores the lost value                  2          none                          2
//! n2 gets one of 40 heartbeats, to no end   2          frequent 2, silent 1          5
//! the heartbeat before that one             4          frequent 3, silent 1, seen 2  10
//! ```

use std::collections::{BTreeMap, BTreeSet};

use super::event::{Event, Input};
use super::replay::Trace;
use super::series::{AllSeries, Series};
use super::slice::Slice;

/// At most this many events are chosen, and none that costs more than `MAX_COST`.
pub(super) const MAX_NEAREST: usize = 14;
const MAX_COST: u32 = 10;

/// An event of a long series costs one more for each doubling of that series, up to this limit.
const MAX_FREQUENCY_PENALTY: u32 = 3;
/// The penalty of an event that neither changes nor prints anything.
const SILENCE_PENALTY: u32 = 1;
/// The penalty of a sync, a start, or a silent timer, whose messages say as much where they arrive.
const MECHANISM_PENALTY: u32 = 3;
/// The penalty of a request or a response about another key than the failure's.
const OTHER_KEY_PENALTY: u32 = 4;
/// The penalties for each shown event of the same series, and for each other one of the same shape.
const SAME_SERIES_PENALTY: u32 = 2;
const SAME_SHAPE_PENALTY: u32 = 1;

/// Computes the costs of the events of a run.
pub(super) struct Costs<'a> {
    pub trace: &'a Trace,
    pub slice: &'a Slice,
    pub series: &'a AllSeries,
}

impl Costs<'_> {
    /// Adds the cheapest of the `candidates` to `shown`. Of two that cost the same, the later one is taken.
    pub(super) fn add_nearest<'e>(
        &self,
        candidates: impl Iterator<Item = &'e Event>,
        shown: &mut BTreeSet<u64>,
    ) {
        let mut own_costs = BTreeMap::new();
        for event in candidates.filter(|event| event.is_telling() && !event.is_fault()) {
            if let Some(distance) = self.slice.distances.get(&event.number)
                && !shown.contains(&event.number)
            {
                own_costs.insert(event.number, distance + self.routine_penalty(event, *distance));
            }
        }
        let cheapest = cheapest_first(self.trace, own_costs, shown.clone(), self.trace.last());
        let affordable = cheapest.take(MAX_NEAREST).take_while(|(cost, _)| *cost <= MAX_COST);
        shown.extend(affordable.map(|(_, number)| number));
    }

    /// The penalties of an event that is frequent, changes nothing, or concerns another key.
    pub(super) fn routine_penalty(&self, event: &Event, distance: u32) -> u32 {
        // On the way of a request without a result, it is news that nothing happens.
        if self.slice.unanswered.contains(&event.number) {
            return 0;
        }
        // An event right next to the failure matters however frequent it is, so this at most doubles the distance.
        let doublings = self.series.of(event).len().ilog2();
        let mut penalty = doublings.min(distance).min(MAX_FREQUENCY_PENALTY);
        if event.is_silent() {
            let is_heard_timer = event.input == Input::Timer && event.arrivals().next().is_some();
            penalty += if is_heard_timer { MECHANISM_PENALTY } else { SILENCE_PENALTY };
        }
        let has_output = !event.answers.is_empty() || event.has_printed;
        if matches!(event.input, Input::Sync | Input::Start) && !has_output {
            penalty += MECHANISM_PENALTY;
        }
        let has_operation = event.operations().next().is_some();
        let is_on_other_key = |operation| self.slice.on_other_keys.contains(&operation);
        if has_operation && event.operations().all(is_on_other_key) {
            penalty += OTHER_KEY_PENALTY;
        }
        penalty
    }
}

/// The events of `own_costs`, each with its cost, the cheapest first. An event costs more for each one like it that is `shown` or has come
/// before it. Of two that cost the same, the one nearer to the event `focus` comes first.
pub(super) fn cheapest_first(
    trace: &Trace,
    mut own_costs: BTreeMap<u64, u32>,
    mut shown: BTreeSet<u64>,
    focus: u64,
) -> impl Iterator<Item = (u32, u64)> {
    std::iter::from_fn(move || {
        let costs = own_costs.iter().map(|(number, own_cost)| {
            let penalty = repetition_penalty(trace, trace.event(*number), &shown);
            (own_cost + penalty, number.abs_diff(focus), *number)
        });
        let (cost, _, cheapest) = costs.min()?;
        own_costs.remove(&cheapest);
        shown.insert(cheapest);
        Some((cost, cheapest))
    })
}

/// The penalty for the events of the same shape that are shown already.
fn repetition_penalty(trace: &Trace, event: &Event, shown: &BTreeSet<u64>) -> u32 {
    let mut penalty = 0;
    for other in shown.iter().map(|number| trace.event(*number)) {
        if Series::of(other) == Series::of(event) {
            penalty += SAME_SERIES_PENALTY;
        } else if other.shape == event.shape {
            penalty += SAME_SHAPE_PENALTY;
        }
    }
    penalty
}
