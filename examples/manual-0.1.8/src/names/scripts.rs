// Tests that drive one run, and the actions of plans.

use super::nodes::{Op, Sample, Server};
use super::prelude::*;
use super::sim::plan::{Action, Cut, DiskFault, Target, Version};
use super::sim::testing::{at, between, crash, cut, heal, hold_all, item, restart};
use super::sim::{ClientId, NodeId, OperationId};

fn requests(test: PropertyTest<Server>) {
    let mut run: TestRun<Server> = test.start(1);
    let _: Result<u64, NoOutput> = run.request(1, Op::Read);
    let first: OperationId = run.invoke("leader", Op::Read);
    let second: OperationId = run.invoke_as(2, NodeId(1), Op::Read);
    assert_eq!(run.wait_for(first), Err(NoOutput::Failed));
    assert_eq!(run.outcome(second), Some(Err(NoOutput::Unknown)));
    run.check();
}

fn injects_faults(run: &mut TestRun<Server>) {
    run.partition(3, [1, 2]);
    run.isolate([1, 2]);
    run.heal();
    run.hold("primary", 2);
    run.release();
    run.crash(1);
    run.restart(1);
    run.pause(1);
    run.resume(1);
    for action in actions() {
        run.inject(action);
    }
}

fn observes(mut run: TestRun<Server>, groups: TestRun<Member<Sample>>) {
    run.advance(secs(1));
    let _: bool = run.advance_until(secs(1), |w| w.is_quiet());
    let _: [&Server; 2] = [run.node(1), groups.member::<Server>("db")];
    let _: Seen<'_, Server> = run.seen();
    let _: NodeId = run.id("leader");
    let _: bool = run.now() < at(500);
    run.hunt(5_000);
    run.explore(Bounds::new());
    run.try_check().unwrap();
}

fn draws_steps(test: fn() -> PropertyTest<Server>) {
    let steps = strategies::steps(3, Just(Op::Read))
        .faults(faults::all().except(Crash))
        .at_most(60)
        .longest_advance(secs(20))
        .clients_ask([1, 2]);
    proptest!(|(steps in steps)| {
        let mut run = test().start(1);
        run.apply(steps);
        run.try_check()?;
    });
}

fn plans(test: PropertyTest<Server>) -> PropertyTest<Server> {
    test.plan(Just(vec![
        item(100, crash(1)),
        item(200, restart(1)),
        item(300, cut(&[1])),
        item(400, between(&[1], &[2])),
        item(500, heal()),
        item(600, hold_all(2, 1)),
        item(700, Action::Release(None)),
    ]))
}

fn actions() -> Vec<Action<Op>> {
    let node = || Target::Node(NodeId(1));
    vec![
        Action::Crash { node: node(), after_effects: Some(1) },
        Action::Restart(node()),
        Action::Wipe(node()),
        Action::Pause(node()),
        Action::Resume(node()),
        Action::Cut(Cut::Halves),
        Action::Clog(Cut::Halves),
        Action::Disconnect(Cut::Halves),
        Action::Heal(Some(String::from("name"))),
        Action::Calm,
        Action::Release(None),
        Action::Fire { node: node(), timer: String::from("Election") },
        Action::Request { client: ClientId(1), operation: Op::Read, to: Some(node()) },
        Action::ClockRate { node: node(), ppb: 200_000_i64 },
        Action::ClockJump { node: node(), by: -5_000_i64 },
        Action::Disk { node: node(), fault: DiskFault::Stall },
        Action::Reseed(1),
        Action::Moment,
        Action::install(node(), Version::New),
        Action::install(node(), Version::Old),
    ]
}

/// Builds the other variants. The manual does not name the types of their fields.
fn rebuilt(action: Action<Op>) -> Action<Op> {
    match action {
        Action::Slow { node, service } => Action::Slow { node, service },
        Action::Byzantine { node, behaviour } => Action::Byzantine { node, behaviour },
        Action::Flap(links) => Action::Flap(links),
        Action::Disturb(messages) => Action::Disturb(messages),
        Action::Hold(messages) => Action::Hold(messages),
        Action::Drop(message) => Action::Drop(message),
        Action::Duplicate(message) => Action::Duplicate(message),
        Action::Deliver(message) => Action::Deliver(message),
        Action::Delay { message, by } => Action::Delay { message, by },
        Action::Buggify { site, share } => Action::Buggify { site, share },
        other => other,
    }
}
