//! Numbers over the time of a run.

use std::collections::BTreeMap;

use orrery_sim::SimTime;
use orrery_sim::figure::{Combine, Sketch};

use super::Figure;

/// The rate at a moment is the mean over a window. The run is this many windows long.
const RATE_PARTS: u64 = 50;

/// One sample of a curve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Point {
    /// The event after which it was taken.
    pub event: u64,
    /// The time of that event.
    pub time: SimTime,
    /// The value.
    pub value: i64,
}

/// A number over time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Curve {
    /// What it counts.
    pub name: String,
    /// The divisor of its values for display.
    pub scale: u64,
    /// Whether the points are a running total, of which the growth per second is shown.
    pub is_rate: bool,
    /// The samples, in order.
    pub points: Vec<Point>,
}

impl Curve {
    /// The time of the last sample.
    pub fn end(&self) -> SimTime {
        self.points.last().map_or(SimTime::ZERO, |point| point.time)
    }

    /// A value of this curve as text.
    pub fn decimal(&self, value: i64) -> String {
        super::chart::decimal(value, self.scale)
    }

    /// The value at `time`; `None` before the first sample.
    pub fn at(&self, time: SimTime) -> Option<i64> {
        self.before(time.as_nanos(), self.end().as_nanos() / RATE_PARTS)
    }

    /// The value after `event`, which happened at `time` and has this figure. Only what the figure lacks is sampled.
    pub fn after(&self, event: u64, time: SimTime, figure: &Figure) -> Option<i64> {
        if self.is_rate {
            return self.at(time);
        }
        let mut tally = Tally::default();
        for node in figure.nodes.iter().filter(|node| !node.is_down) {
            tally.add(&node.sketch);
        }
        let exact = tally.values().find(|(name, _)| *name == self.name).map(|(_, value)| value);
        let sampled = self.points.iter().rfind(|point| point.event <= event);
        exact.or(sampled.map(|point| point.value))
    }

    /// The values in `count` equal slices of the time up to `end`.
    pub fn slices(&self, end: SimTime, count: usize) -> Vec<Option<i64>> {
        let bound = |slice| (u128::from(end.as_nanos()) * slice as u128 / count as u128) as u64;
        (1..=count).map(|slice| self.before(bound(slice), bound(1))).collect()
    }

    /// The last sample up to `time`, or the rate in the `span` before it.
    fn before(&self, time: u64, span: u64) -> Option<i64> {
        let last = |time: u64| {
            let passed = self.points.partition_point(|point| point.time.as_nanos() <= time);
            Some(self.points[..passed].last()?.value)
        };
        let value = last(time)?;
        if !self.is_rate {
            return Some(value);
        }
        let earlier = time.checked_sub(span + 1).and_then(last).unwrap_or(0);
        let grown = (i128::from(value) - i128::from(earlier)) * 1_000_000_000;
        grown.checked_div(span.into())?.try_into().ok()
    }
}

/// Combines what the nodes say at one moment.
#[derive(Default)]
pub(super) struct Tally {
    declared: Vec<Declared>,
    /// The number of nodes in each state of the crowd.
    dots: BTreeMap<String, i64>,
}

/// A curve that sketches declare, with the value that each node gives.
struct Declared {
    name: String,
    combine: Combine,
    values: Vec<i64>,
}

impl Declared {
    fn combined(&self) -> i64 {
        let values = self.values.iter().copied();
        let highest = values.clone().max().unwrap_or(0);
        match self.combine {
            Combine::Sum => values.fold(0, i64::saturating_add),
            Combine::Highest => highest,
            Combine::Spread => highest.saturating_sub(values.min().unwrap_or(0)),
        }
    }
}

impl Tally {
    pub(super) fn add(&mut self, sketch: &Sketch) {
        for (name, combine, value) in &sketch.curves {
            if let Some(known) = self.declared.iter_mut().find(|known| known.name == *name) {
                known.values.push(*value);
            } else {
                let values = vec![*value];
                self.declared.push(Declared { name: name.clone(), combine: *combine, values });
            }
        }
        if let Some(state) = &sketch.dot {
            *self.dots.entry(state.text.clone()).or_default() += 1;
        }
    }

    /// The name and the value of each declared curve, and then of the count of each state, such as `nodes suspecting`.
    pub(super) fn values(self) -> impl Iterator<Item = (String, i64)> {
        let declared =
            self.declared.into_iter().map(|curve| (curve.name.clone(), curve.combined()));
        let dots = self.dots.into_iter().map(|(state, count)| (format!("nodes {state}"), count));
        declared.chain(dots)
    }
}
