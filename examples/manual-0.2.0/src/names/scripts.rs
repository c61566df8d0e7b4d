// Tests that drive one run, and the actions of plans.

use super::nodes::{Op, Server};
use super::prelude::*;
use super::sim::plan::{Action, Target, Version};
use super::sim::{NodeId, OperationId};

fn requests(test: PropertyTest<Server>) {
    let mut run: TestRun<Server> = test.start(1);
    let _: Result<u64, NoOutput> = run.request(1, Op::Read);
    let read: OperationId = run.invoke("leader", Op::Read);
    assert_eq!(run.wait_for(read), Err(NoOutput::Unknown));
    run.check();
}

fn injects_faults(run: &mut TestRun<Server>) {
    run.partition(1, 2);
    run.partition(3, [1, 2]);
    run.heal();
    run.hold("primary", 2);
    run.release();
    run.crash(1);
    run.restart(1);
}

fn observes(mut run: TestRun<Server>) {
    run.advance(secs(1));
    let _: bool = run.advance_until(secs(1), |w| w.is_quiet());
    let _: &Server = run.node(1);
    run.hunt(5_000);
    run.explore(Bounds::new());
    run.try_check().unwrap();
}

fn plans(test: PropertyTest<Server>) -> PropertyTest<Server> {
    test.plan(Just(vec![]))
}

fn upgrades_and_rolls_back() -> [Action<Op>; 2] {
    [Version::New, Version::Old].map(|version| Action::install(Target::Node(NodeId(1)), version))
}
