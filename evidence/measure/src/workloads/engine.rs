//! Runs a workload on the engine.

use orrery_sim::erased::{AnyConfig, AnyNode};
use orrery_sim::{DurationRange, Law, Node, Protocol, Setup, SimTime, World};

use super::{Prepared, Work};

/// Prepares nodes of type `N` behind [`AnyNode`], as every scenario and property test runs them.
pub(super) fn shared<N: Node + Clone + Send + Sync>(
    configs: Vec<<N::Protocol as Protocol>::Config>,
    latency: DurationRange,
    seed: u64,
) -> Prepared {
    typed::<AnyNode>(configs.into_iter().map(AnyConfig::new::<N>).collect(), latency, seed)
}

/// Prepares nodes on a [`World`] that is compiled for their type, and counts the messages that they receive.
pub(super) fn typed<N: Node>(
    configs: Vec<<N::Protocol as Protocol>::Config>,
    latency: DurationRange,
    seed: u64,
) -> Prepared {
    let mut setup = Setup::<N::Protocol>::new(seed, configs);
    setup.links.default.latency = Law::Uniform(latency);
    let mut world = World::<N>::new(setup).expect("a workload names no node that it does not have");
    Box::new(move |deliveries| deliver(&mut world, deliveries))
}

fn deliver<N: Node>(world: &mut World<N>, wanted: u64) -> Work {
    let delivered = |world: &World<N>| world.counters().total().delivered;
    let (before, mut deliveries) = (delivered(world), 0);
    // An event delivers at most one message, so making as many events as messages are missing never delivers too many.
    while deliveries < wanted {
        for _ in deliveries..wanted {
            let step = world.step(SimTime::MAX).expect("a workload sends within bounds");
            step.expect("a workload never ends");
        }
        deliveries = delivered(world) - before;
    }
    let timers = world.counters().timers;
    Work {
        deliveries,
        events: deliveries + timers,
        simulated: world.now().since(SimTime::ZERO),
        digest: Some(world.digest()),
    }
}
