//! The parts of a world as proptest strategies. They serve [`PropertyTest`](super::PropertyTest), and other tests that
//! make a [`Case`](orrery_run::spec::Case) or a [`Setup`](orrery_sim::Setup).

use std::ops::Range;

use proptest::collection::vec;
use proptest::option;
use proptest::prelude::{Just, Strategy, any, prop_oneof};
use serde::Serialize;
use serde_json::Value as Json;

use orrery_run::spec::Swarm;
use orrery_sim::link::Order;
use orrery_sim::plan::{Action, Cut, Item, Target, Trigger};
use orrery_sim::{
    Burst, ClientId, Clock, Disk, Duration, DurationRange, Law, Link, Links, NodeId, Probability,
    SimTime, Topology,
};

pub use super::steps::{Step, Steps, steps};

/// An item of a plan, with the operations as text.
pub type PlanItem = Item<Json>;

/// The default network of a test, with a mean latency of ten milliseconds.
pub(super) fn usual_links() -> Links {
    let latency = Law::Exponential(Duration::from_millis(10));
    Links { default: Link { latency, ..Link::default() }, ..Links::default() }
}

/// The default disks of a test.
pub(super) fn usual_disk() -> Disk {
    let [start, end] = [500, 5_000].map(Duration::from_micros);
    Disk { sync: Law::Uniform(DurationRange::new(start, end)), ..Disk::default() }
}

/// Durations of a range of microseconds.
fn micros(range: Range<u64>) -> impl Strategy<Value = Duration> + Clone {
    range.prop_map(Duration::from_micros)
}

/// A probability of up to `most` percent.
fn percents(most: u32) -> impl Strategy<Value = Probability> + Clone {
    (0..=most).prop_map(|percent| Probability::ratio(percent, 100))
}

/// Distributions of durations between some microseconds and about 100 milliseconds.
pub fn laws() -> impl Strategy<Value = Law> + Clone {
    let uniform = (micros(10..10_000), micros(10..50_000))
        .prop_map(|(start, span)| Law::Uniform(DurationRange::new(start, start + span)));
    prop_oneof![
        micros(10..50_000).prop_map(Law::Constant),
        uniform,
        micros(100..30_000).prop_map(Law::Exponential),
    ]
}

/// Topologies in which all nodes are connected.
pub fn topologies() -> impl Strategy<Value = Topology> + Clone {
    prop_oneof![
        Just(Topology::Clique),
        Just(Topology::Ring),
        Just(Topology::Star),
        (1_u32..=3).prop_map(|arity| Topology::Tree { arity }),
        (1_u32..=4).prop_map(|width| Topology::Grid { width }),
    ]
}

/// The properties of one link: latency, loss, damage, duplication and order.
pub fn link_laws() -> impl Strategy<Value = Link> + Clone {
    let burst = (1_u32..=5, 2_u32..=50, percents(100)).prop_map(|(begin, length, loss)| Burst {
        begin: Probability::ratio(begin, 100),
        end: Probability::ratio(1, length),
        loss,
    });
    let order = prop_oneof![
        3 => Just(Order::Free),
        1 => micros(1..20_000).prop_map(Order::Window),
        1 => Just(Order::Fifo),
    ];
    (laws(), percents(10), option::weighted(0.25, burst), percents(5), percents(10), order)
        .prop_map(|(latency, loss, burst, corruption, duplicate, order)| Link {
            latency,
            loss,
            burst,
            corruption,
            duplicate,
            order,
            bandwidth: None,
        })
}

/// A network in which all links have the same properties.
pub fn links(
    topologies: impl Strategy<Value = Topology> + Clone,
) -> impl Strategy<Value = Links> + Clone {
    (topologies, link_laws()).prop_map(|(topology, default)| Links {
        default,
        topology,
        ..Links::default()
    })
}

/// Fast and slow disks, with different effects of a crash on unsynced changes.
pub fn disks() -> impl Strategy<Value = Disk> + Clone {
    (laws(), percents(100), percents(100)).prop_map(|(sync, torn, reordered)| Disk {
        sync,
        torn,
        reordered,
        ..Disk::default()
    })
}

/// Clocks of `nodes` nodes: up to a second apart, and faster or slower than true time by up to `most` parts per
/// billion. [`ppm`](super::ppm) converts to that unit.
pub fn clocks(nodes: u32, most: u64) -> impl Strategy<Value = Vec<Clock>> + Clone {
    let most = i64::try_from(most).unwrap_or(i64::MAX).min(999_999_999);
    let clock =
        (0..1_000_000_000_i64, -most..=most).prop_map(|(offset, ppb)| Clock::new(offset, ppb));
    vec(clock, nodes as usize)
}

/// How many faults a run has at most, and how severe they are: from few and short ones to many and long ones.
pub fn swarms() -> impl Strategy<Value = Swarm> + Clone {
    let counts = Swarm::COUNTED.map(|family| (0_u32..=20).prop_map(move |most| (family, most)));
    let shares = Swarm::SHARED.map(|family| percents(50).prop_map(move |most| (family, most)));
    let [outage, service, delay] = [1_000..2_000_000, 100..20_000, 100..100_000].map(micros);
    (counts, shares, outage, service, delay, any::<bool>()).prop_map(
        |(counts, shares, outage, service, delay, workload)| Swarm {
            outage,
            counts: counts.into_iter().collect(),
            shares: shares.into_iter().collect(),
            service,
            delay,
            workload,
            ..Swarm::new(SimTime::ZERO, SimTime::ZERO)
        },
    )
}

/// Plans with up to `most` crashes, pauses and partitions. Each is two items, and ends before `until`.
pub fn plans(
    nodes: u32,
    until: Duration,
    most: usize,
) -> impl Strategy<Value = Vec<PlanItem>> + Clone {
    let node = (1..=nodes).prop_map(|number| Target::Node(NodeId(number)));
    let outage = prop_oneof![
        node.clone().prop_map(|node| (
            Action::Crash { node: node.clone(), after_effects: None },
            Action::Restart(node)
        )),
        node.clone().prop_map(|node| (Action::Pause(node.clone()), Action::Resume(node))),
        node.prop_map(|node| (Action::Cut(Cut::Isolate(node)), Action::Heal(None))),
        Just((Action::Cut(Cut::Halves), Action::Heal(None))),
        Just((Action::Cut(Cut::Minority), Action::Heal(None))),
    ];
    let until = until.as_nanos();
    vec((outage, 0..=until, 0..=until), 0..=most).prop_map(|outages| {
        let item = |at: u64, action| PlanItem {
            name: None,
            trigger: Trigger::At(SimTime::from_nanos(at)),
            within: None,
            action,
        };
        let both = |((begin, end), one, other): ((Action<Json>, Action<Json>), u64, u64)| {
            [item(one.min(other), begin), item(one.max(other), end)]
        };
        outages.into_iter().flat_map(both).collect()
    })
}

/// Plans with up to `most` operations before `until`. Each is invoked by one of so many clients at one of so many nodes,
/// which the pair gives in this order. Panics if an operation cannot be written as text.
pub fn requests<O: Serialize + std::fmt::Debug>(
    operations: impl Strategy<Value = O> + Clone,
    (clients, nodes): (u32, u32),
    until: Duration,
    most: usize,
) -> impl Strategy<Value = Vec<PlanItem>> + Clone {
    let request = (operations, 1..=clients, 1..=nodes, 0..=until.as_nanos());
    let request = request.prop_map(|(operation, client, node, at)| PlanItem {
        name: None,
        trigger: Trigger::At(SimTime::from_nanos(at)),
        within: None,
        action: Action::Request {
            client: ClientId(client),
            operation: serde_json::to_value(operation).unwrap_or_else(|error| panic!("{error}")),
            to: Some(Target::Node(NodeId(node))),
        },
    });
    vec(request, 0..=most)
}
