//! Runs a workload on Orrery's engine. Nodes are sealed, and record their calls for stepping back.

use orrery_tokio::net;
use orrery_tokio::orrery::sim::{Law, Order, Setup, World, testing};
use orrery_tokio::prelude::*;

use crate::{Program, Workload};

#[path = "programs.rs"]
#[expect(clippy::duplicate_mod, reason = "both simulators run the same source")]
mod programs;

struct Benchmark<const USES_TCP: bool>;

impl<const USES_TCP: bool> App for Benchmark<USES_TCP> {
    type Config = Program;
    type Operation = ();
    type Output = ();
    type View = ();

    const USES_TCP: bool = USES_TCP;

    async fn main(host: Host<Self>) -> Result {
        Ok(programs::run(*host.config(), host.id().0).await?)
    }
}

pub(crate) fn run(workload: Workload) {
    match workload.program {
        Program::PingPong => run_as::<true>(workload),
        Program::Heartbeats { .. } => run_as::<false>(workload),
    }
}

fn run_as<const USES_TCP: bool>(Workload { program, latency, millis, .. }: Workload) {
    let mut setup = Setup::new(1, vec![program; program.nodes() as usize]);
    setup.links.default.latency = Law::Constant(ms(latency));
    if USES_TCP {
        setup.links.default.order = Order::Connection(Order::USUAL_TIMEOUT);
    }
    let mut world = World::<Hosted<Benchmark<USES_TCP>>>::new(setup).expect("the setup is valid");
    while world.step(testing::at(millis - 1)).expect("the queue has room").is_some() {}
}
