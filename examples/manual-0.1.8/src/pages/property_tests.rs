//! `docs/reference/property-tests.md`

use orrery::node::*;
use orrery::prelude::*;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Acquire,
    Release { token: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Granted {
    token: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Locking;

protocol!(Locking { Operation = Op, Output = Granted });

#[derive(Clone, Default, Serialize)]
struct Lock;

impl Node for Lock {
    type Protocol = Locking;

    fn on_start(_start: Start<'_, Locking>, _ctx: &mut Context<'_, Locking>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Locking>) {}
}

fn test() -> PropertyTest<Lock> {
    orrery::sweep::<Lock>(())
        .clients(2, prop_oneof![Just(Op::Acquire), Just(Op::Release { token: 0 })])
        .completed(|operation, answers| match (operation, answers.answered().last()) {
            (Op::Release { .. }, Some(last)) => Op::Release { token: last.output.token },
            (operation, _) => operation,
        })
        .links(strategies::links(strategies::topologies()))     // any latency, loss and shape
        .disks(strategies::disks())
        .clocks(strategies::clocks(3, ppm(100)))
        .swarm(strategies::swarms())                            // how many faults, and how bad
        .plan(strategies::plans(3, secs(5), 4))                 // outages of your own, beside the drawn ones
}

fn searches() {
    let found = test().find_by_checking(1).expect("the test has a verdict");
    let failure = found.expect("the test notices the bug");
    println!("{failure}");
}
