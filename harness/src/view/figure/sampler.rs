//! Samples the curves of a run while the run is made.
//!
//! A sample sketches every node, and one sketch costs about as much as one event. So the number of nodes decides how many events lie
//! between two samples.

use orrery_sim::erased::AnyNode;
use orrery_sim::figure::{Combine, Sketch};
use orrery_sim::{Node, World};

use super::curves::{Curve, Point, Tally};

/// The most samples of a fine curve. When it has so many, every second one is dropped.
const MAX_SAMPLES: u64 = 512;
/// The most curves of a run.
const MAX_CURVES: usize = 24;
/// The most sketches that fine curves cost for each event.
const MAX_SKETCHES_PER_EVENT: u32 = 8;
/// Up to this many nodes, a report has fine curves too. They then cost less than a person notices.
const MAX_NODES_FOR_FINE_REPORT: u32 = 1_000;
/// Coarse curves cost one sketch for so many events, once the run is under way.
const EVENTS_PER_SKETCH: u64 = 5;

/// A curve that every run has.
struct EngineCurve {
    name: &'static str,
    is_rate: bool,
    read: fn(&World<AnyNode>) -> u64,
}

const ENGINE_CURVES: [EngineCurve; 3] = [
    EngineCurve {
        name: "messages per second",
        is_rate: true,
        read: |world| world.counters().total().sent,
    },
    EngineCurve {
        name: "operations per second",
        is_rate: true,
        read: |world| world.counters().completed,
    },
    EngineCurve { name: "nodes up", is_rate: false, read: |world| world.up().count() as u64 },
];

/// The curves of a run so far.
#[derive(Clone, Debug)]
pub(crate) struct Sampler {
    /// The curves of the protocol, and then those of the engine.
    pub(crate) curves: Vec<Curve>,
    pace: Pace,
}

/// After which events a sample is taken.
#[derive(Clone, Copy, Debug)]
enum Pace {
    /// After each multiple of `stride`, which doubles as the run grows. The memory does not depend on the length of the run.
    Fine { stride: u64 },
    /// After the event `next`, and then after [`coarse_gap`] more.
    Coarse { next: u64 },
}

/// The number of events from a coarse sample after `event` to the next one.
///
/// The early samples are closer, because a curve often settles early, and its chart then shows only that part. A world of 10,000 nodes
/// is sampled after 10,000 events, after 20,000, 30,000, 45,000, 67,500 and 101,250, and from then on after every 50,000.
fn coarse_gap(event: u64, nodes: u32) -> u64 {
    let nodes = u64::from(nodes);
    let gap = (event / 2).clamp(nodes, EVENTS_PER_SKETCH * nodes);
    // A very long run needs no more samples than a fine curve has.
    gap.max(event / MAX_SAMPLES)
}

impl Sampler {
    /// Fine curves, along which a viewer can move.
    pub(crate) fn new(nodes: u32) -> Self {
        let stride = u64::from(nodes / MAX_SKETCHES_PER_EVENT).next_power_of_two();
        let curves = ENGINE_CURVES.map(|engine| empty_curve(engine.name, engine.is_rate));
        Self { curves: curves.into(), pace: Pace::Fine { stride } }
    }

    /// Curves for the chart of a report, which is about 20 characters wide. In a large world, fine ones would cost several times the run.
    pub(crate) fn for_report(nodes: u32) -> Self {
        let mut sampler = Self::new(nodes);
        if nodes > MAX_NODES_FOR_FINE_REPORT {
            sampler.pace = Pace::Coarse { next: nodes.into() };
        }
        sampler
    }

    /// Looks at the world after each event.
    pub(crate) fn pass(&mut self, world: &World<AnyNode>) {
        let event = world.events();
        match self.pace {
            Pace::Fine { stride } if event.is_multiple_of(stride) => {
                self.sample(world);
                if event >= MAX_SAMPLES * stride {
                    self.pace = Pace::Fine { stride: 2 * stride };
                    self.retain(|sampled| sampled.is_multiple_of(2 * stride));
                }
            }
            Pace::Coarse { next } if event >= next => {
                self.sample(world);
                self.pace = Pace::Coarse { next: event + coarse_gap(event, world.node_count()) };
            }
            Pace::Fine { .. } | Pace::Coarse { .. } => {}
        }
    }

    /// Keeps only the samples of some events.
    pub(crate) fn retain(&mut self, is_kept: impl Fn(u64) -> bool) {
        for curve in &mut self.curves {
            curve.points.retain(|point| is_kept(point.event));
        }
    }

    /// Takes a sample now. A curve begins when a node first gives a value for it, and is 0 whenever none does.
    pub(crate) fn sample(&mut self, world: &World<AnyNode>) {
        let mut values = vec![];
        for engine in ENGINE_CURVES {
            values.push((String::from(engine.name), (engine.read)(world).cast_signed()));
        }
        values.extend(tally(world).values());
        for (name, _) in &values {
            let is_new = self.curves.iter().all(|curve| curve.name != *name);
            if is_new && self.curves.len() < MAX_CURVES {
                let first_of_engine = self.curves.len() - ENGINE_CURVES.len();
                self.curves.insert(first_of_engine, empty_curve(name, false));
            }
        }
        for curve in &mut self.curves {
            let given = values.iter().find(|(name, _)| *name == curve.name);
            let value = given.map_or(0, |(_, value)| *value);
            curve.points.push(Point { event: world.events(), time: world.now(), value });
        }
    }
}

fn empty_curve(name: &str, is_rate: bool) -> Curve {
    Curve { name: name.into(), scale: 1, is_rate, points: vec![] }
}

/// What the nodes that are up say now. A node that declares no sketch gives only its epoch.
fn tally(world: &World<AnyNode>) -> Tally {
    let mut tally = Tally::default();
    for (_, node) in world.up() {
        if let Some(sketch) = super::declared(node) {
            tally.add(&sketch);
        } else if node.epoch() > 0 {
            tally.add(&Sketch::new().curve("epoch", Combine::Highest, node.epoch()));
        }
    }
    tally
}
