//! Runs a workload on Orrery's engine. Nodes are sealed, and record their calls for stepping back.

use orrery_sim::{Law, Order, Setup, World, testing};
use orrery_tokio::net;
use orrery_tokio::prelude::*;

use crate::{Program, Workload, unchanged};

#[path = "programs.rs"]
mod programs;

struct Benchmark<const USES_TCP: bool, const IS_UNCHANGED: bool>;

impl<const USES_TCP: bool, const IS_UNCHANGED: bool> App for Benchmark<USES_TCP, IS_UNCHANGED> {
    type Config = Program;
    type Operation = ();
    type Output = ();
    type View = ();

    const USES_TCP: bool = USES_TCP;

    async fn main(host: Host<Self>) -> Result {
        if IS_UNCHANGED {
            return Ok(unchanged::programs::run(*host.config(), host.id().0).await?);
        }
        Ok(programs::run(*host.config(), host.id().0).await?)
    }
}

/// With `IS_UNCHANGED`, the programs use `tokio::net`.
pub(crate) fn run<const IS_UNCHANGED: bool>(workload: Workload) {
    match workload.program {
        Program::PingPong => run_as::<true, IS_UNCHANGED>(workload),
        Program::Heartbeats { .. } => run_as::<false, IS_UNCHANGED>(workload),
    }
}

fn run_as<const USES_TCP: bool, const IS_UNCHANGED: bool>(
    Workload { program, latency, millis, .. }: Workload,
) {
    let mut setup = Setup::new(1, vec![program; program.nodes() as usize]);
    setup.links.default.latency = Law::Constant(ms(latency));
    if USES_TCP {
        setup.links.default.order = Order::Connection(Order::USUAL_TIMEOUT);
    }
    let mut world =
        World::<Hosted<Benchmark<USES_TCP, IS_UNCHANGED>>>::new(setup).expect("the setup is valid");
    while world.step(testing::at(millis - 1)).expect("the queue has room").is_some() {}
}
