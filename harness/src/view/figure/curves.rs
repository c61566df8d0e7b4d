//! Numbers over the time of a run.

use std::collections::BTreeMap;

use orrery_sim::erased::AnyNode;
use orrery_sim::figure::{Combine, Sketch};
use orrery_sim::{Node, SimTime, World};

use super::Figure;

/// The maximum number of samples of a run. When it is reached, every second one is dropped.
const SAMPLES: u64 = 512;
/// The most curves of a run.
const CURVES: usize = 24;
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
struct Tally {
    /// The declared curves, each with the values of the nodes.
    declared: Vec<(String, Combine, Vec<i64>)>,
    dots: BTreeMap<String, i64>,
}

impl Tally {
    fn add(&mut self, sketch: &Sketch) {
        for (name, combine, value) in &sketch.curves {
            match self.declared.iter_mut().find(|(known, ..)| known == name) {
                Some((.., values)) => values.push(*value),
                None => self.declared.push((name.clone(), *combine, vec![*value])),
            }
        }
        if let Some(state) = &sketch.dot {
            *self.dots.entry(state.text.clone()).or_default() += 1;
        }
    }

    fn values(self) -> impl Iterator<Item = (String, i64)> {
        let combined = |(name, combine, values): (String, Combine, Vec<i64>)| {
            let (low, high) = (*values.iter().min()?, *values.iter().max()?);
            let value = match combine {
                Combine::Sum => values.into_iter().fold(0, i64::saturating_add),
                Combine::Highest => high,
                Combine::Spread => high.saturating_sub(low),
            };
            Some((name, value))
        };
        let dots = self.dots.into_iter().map(|(state, count)| (format!("nodes {state}"), count));
        self.declared.into_iter().filter_map(combined).chain(dots)
    }
}

/// Samples the curves of a run while it is made. Its memory does not depend on the length of the run.
#[derive(Clone, Debug)]
pub(crate) struct Sampler {
    /// Those of the protocol, then those of the engine.
    pub(crate) curves: Vec<Curve>,
    /// The events between two samples.
    stride: u64,
}

/// The curves of every run, and whether each is a rate.
const ENGINE: [(&str, bool); 3] =
    [("messages per second", true), ("operations per second", true), ("nodes up", false)];

impl Sampler {
    pub(crate) fn new(nodes: u32) -> Self {
        let curve = |(name, is_rate): (&str, _)| Curve {
            name: name.to_string(),
            scale: 1,
            is_rate,
            points: vec![],
        };
        // A sample sketches all nodes, so large worlds are sampled less often.
        Self { curves: ENGINE.map(curve).into(), stride: u64::from(nodes / 8).next_power_of_two() }
    }

    /// Looks at the world after each event.
    pub(crate) fn pass(&mut self, world: &World<AnyNode>) {
        if !world.events().is_multiple_of(self.stride) {
            return;
        }
        self.sample(world);
        if SAMPLES * self.stride <= world.events() {
            self.stride *= 2;
            let stride = self.stride;
            self.retain(|event| event.is_multiple_of(stride));
        }
    }

    /// Keeps only the samples of some events.
    pub(crate) fn retain(&mut self, is_kept: impl Fn(u64) -> bool) {
        for curve in &mut self.curves {
            curve.points.retain(|point| is_kept(point.event));
        }
    }

    /// Takes a sample now.
    pub(crate) fn sample(&mut self, world: &World<AnyNode>) {
        let point = |value| Point { event: world.events(), time: world.now(), value };
        let mut tally = Tally::default();
        for (_, node) in world.up() {
            let default = || Sketch::new().curve("epoch", Combine::Highest, node.epoch());
            if let Some(sketch) = super::declared(node).or((0 < node.epoch()).then(default)) {
                tally.add(&sketch);
            }
        }
        let counters = world.counters();
        let engine = [counters.total().sent, counters.completed, world.up().count() as u64];
        let engine = ENGINE.iter().zip(engine);
        let engine = engine.map(|((name, _), value)| (String::from(*name), value.cast_signed()));
        let values: Vec<(String, i64)> = engine.chain(tally.values()).collect();
        for (name, _) in &values {
            if self.curves.len() < CURVES && self.curves.iter().all(|curve| curve.name != *name) {
                let curve = Curve { name: name.clone(), scale: 1, is_rate: false, points: vec![] };
                self.curves.insert(self.curves.len() - ENGINE.len(), curve);
            }
        }
        for curve in &mut self.curves {
            let value = values.iter().find(|(name, _)| *name == curve.name);
            curve.points.push(point(value.map_or(0, |(_, value)| *value)));
        }
    }
}
