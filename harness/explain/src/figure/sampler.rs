//! Samples the curves of a run while the run is made.
//!
//! A sample sketches every node, and one sketch costs about as much as one event. A viewer gets *fine* curves, with hundreds of
//! samples. The report of a large run gets *coarse* ones, with about one sample for each character of its chart.

use orrery_sim::erased::AnyNode;
use orrery_sim::figure::{Combine, Sketch};
use orrery_sim::{Node, SimTime, World};

use super::curves::{Curve, Point, Tally};

/// The most samples of a fine curve. When it has so many, every second one is dropped.
const MAX_SAMPLES: u64 = 512;
/// The most curves of a run.
const MAX_CURVES: usize = 24;
/// The most sketches that fine curves cost for each event.
const MAX_SKETCHES_PER_EVENT: u32 = 8;
/// Up to this many nodes, a report has fine curves too. They then cost less than a person notices.
const MAX_NODES_FOR_FINE_REPORT: u32 = 1_000;
/// The planned time of a run has so many parts, and coarse curves have a sample in each.
const COARSE_PARTS: u64 = 20;
/// Further coarse samples cost at most one sketch for so many events.
const EVENTS_PER_FURTHER_SKETCH: u64 = 10;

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
    Fine {
        stride: u64,
    },
    Coarse(Coarse),
}

/// The next coarse sample is due at a time or after an event, whichever comes first.
///
/// For example, a run of 10,000 nodes that is planned for 20 s is sampled once in each second. A run that is planned for an hour may
/// reach its goal within a minute, so it is also sampled whenever 100,000 events have passed without a sample.
#[derive(Clone, Copy, Debug)]
struct Coarse {
    /// The length of one part of the planned time, in nanoseconds.
    part: u64,
    due_nanos: u64,
    due_event: u64,
}

impl Coarse {
    fn is_due(self, world: &World<AnyNode>) -> bool {
        world.now().as_nanos() >= self.due_nanos || world.events() >= self.due_event
    }

    /// The pace after a sample of `world`.
    fn after_sample(self, world: &World<AnyNode>) -> Self {
        let parts_passed = world.now().as_nanos() / self.part;
        let gap = EVENTS_PER_FURTHER_SKETCH * u64::from(world.node_count());
        Self {
            part: self.part,
            due_nanos: parts_passed.saturating_add(1).saturating_mul(self.part),
            // A very long run needs no more samples than a fine curve has.
            due_event: world.events() + gap.max(world.events() / MAX_SAMPLES),
        }
    }
}

impl Sampler {
    /// Fine curves, along which a viewer can move.
    pub(crate) fn new(nodes: u32) -> Self {
        let stride = u64::from(nodes / MAX_SKETCHES_PER_EVENT).next_power_of_two();
        let curves = ENGINE_CURVES.map(|engine| empty_curve(engine.name, engine.is_rate));
        Self { curves: curves.into(), pace: Pace::Fine { stride } }
    }

    /// Curves for the chart of a report, which is about 20 characters wide. In a large world, fine ones would cost several times the run.
    pub(crate) fn for_report(nodes: u32, planned_end: SimTime) -> Self {
        let mut sampler = Self::new(nodes);
        if nodes > MAX_NODES_FOR_FINE_REPORT {
            let part = (planned_end.as_nanos() / COARSE_PARTS).max(1);
            // The first sample is taken when all nodes have started.
            sampler.pace = Pace::Coarse(Coarse { part, due_nanos: part, due_event: nodes.into() });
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
            Pace::Coarse(coarse) if coarse.is_due(world) => {
                self.sample(world);
                self.pace = Pace::Coarse(coarse.after_sample(world));
            }
            Pace::Fine { .. } | Pace::Coarse(_) => {}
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
