//! A test drives one run through its handle, by hand or from proptest.

mod manual;
mod store;

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

use orrery_harness::prelude::*;
use orrery_harness::sim::plan::{Action, DiskFault, Target};
use orrery_harness::sim::testing::{at, cut, heal, item, request};
use orrery_harness::sim::{Duration, NodeId};
use orrery_harness::{Report, Verdict};
use proptest::test_runner::{RngAlgorithm, TestError, TestRng, TestRunner};
use serde_json::json;

use manual::{operations, test};
use store::{Config, Op, Server};
use strategies::Step;

const RIGHT: Config = Config { fallback: None };
const WRONG: Config = Config { fallback: Some(ms(200)) };

fn panic_of<T>(work: impl FnOnce() -> T) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| drop(work()))).unwrap_err();
    *panic.downcast::<String>().unwrap()
}

fn with_stale_read() -> TestRun<Server> {
    let mut run = test(WRONG).start(1);
    run.isolate(3);
    assert_eq!(run.request(2, Op::Write(5)), Ok(5));
    run.advance(secs(1));
    assert_eq!(run.request(3, Op::Read), Ok(0));
    run
}

#[test]
fn the_history_is_checked_however_the_run_ends() {
    let checked = panic_of(|| with_stale_read().check());
    let dropped = panic_of(with_stale_read);
    let returned = with_stale_read().try_check().unwrap_err().to_string();
    for message in [checked, dropped, returned] {
        assert!(message.contains("inearizab") && message.contains("Write"), "{message}");
    }
}

#[test]
fn an_invariant_fails_the_step_that_violates_it() {
    let mut run = test(RIGHT).always("small", |w| w.up().all(|it| it.value < 9)).start(1);
    assert_eq!(run.request(2, Op::Write(8)), Ok(8));
    let message = panic_of(|| run.request(2, Op::Write(9)));
    assert!(message.starts_with("small") && message.contains("ORRERY_TUI=1"), "{message}");
}

#[test]
#[ignore = "another test reads what it prints"]
fn an_assertion_that_fails() {
    let mut run = with_stale_read();
    assert_eq!(run.request(3, Op::Read), Ok(5));
}

#[test]
fn a_failed_assertion_tells_the_run() {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["handle::an_assertion_that_fails", "--exact", "--ignored"]);
    let shown = String::from_utf8(command.output().unwrap().stdout).unwrap();
    for text in ["left: Ok(0)", "This is the test's run", "Write", "ORRERY_TUI=1"] {
        assert!(shown.contains(text), "{shown}");
    }
}

#[test]
fn nothing_happens_unless_the_test_asks() {
    let mut run = test(RIGHT).start(1);
    run.advance(secs(10));
    assert_eq!(run.seen().world().events(), 3);
    assert!(!run.advance_until(secs(1), |w| w.up().count() < 3));
    assert_eq!(run.now(), at(11_000));
    assert_eq!(run.request(1, Op::Read), Ok(0));
    assert_eq!(run.seen().history().answered().next().unwrap().invoked, at(11_000));
}

#[test]
fn what_is_due_at_the_end_of_an_advance_happens() {
    let mut run = test(WRONG).start(1);
    run.isolate(3);
    let read = run.invoke(3, Op::Read);
    run.advance(ms(199));
    assert_eq!(run.outcome(read), None);
    run.advance(ms(1));
    assert_eq!(run.outcome(read), Some(Ok(0)));
}

#[test]
fn a_script_that_checks_nothing_does_not_pass() {
    let message = panic_of(|| test(RIGHT).start(1).check());
    assert!(message.contains("was not checked"), "{message}");
    let mut drawn = test(RIGHT).start(1);
    drawn.apply([]);
    assert_eq!(drawn.check().verdict, Verdict::Unknown);
}

#[test]
fn goals_count_from_the_end_of_the_script() {
    let script = |faults| -> Report {
        let test = test(RIGHT).faults(faults);
        let mut run = test
            .after_heal("served", secs(1), |w| w.history().ok_since_heal(Op::Read) > 0)
            .start(1);
        assert_eq!(run.request(2, Op::Read), Ok(0));
        run.crash(1);
        run.advance(secs(3));
        run.check()
    };
    assert_eq!(script(faults::all()).verdict, Verdict::Pass);
    // Without restarts, `n1` stays down.
    let message = panic_of(|| script(faults::none()));
    assert!(message.contains("\"served\" did not come true within 1s"), "{message}");
}

#[test]
fn more_requests_than_clients_take_turns() {
    let mut run = orrery_harness::sweep::<Server>(RIGHT).start(1);
    let writes: Vec<_> = (1..=40).map(|value| run.invoke(2, Op::Write(value))).collect();
    assert_eq!(writes[31].client.0, 32);
    assert!(writes.into_iter().all(|write| run.wait_for(write).is_ok()));
    assert_eq!(run.invoke_as(7, 1, Op::Read).client.0, 7);
}

#[test]
fn any_fault_can_be_injected() {
    let mut run = test(RIGHT).start(1);
    let node = Target::Node(NodeId(1));
    run.inject(Action::Disk { node: node.clone(), fault: DiskFault::Stall });
    assert_eq!(run.request(2, Op::Write(5)), Err(NoOutput::Unknown));
    run.inject(Action::Disk { node, fault: DiskFault::Mend });
    run.pause(1);
    let read = run.invoke(2, Op::Read);
    run.advance(secs(1));
    assert_eq!(run.outcome(read), None);
    run.resume(1);
    assert_eq!(run.wait_for(read), Ok(5));
    run.check();
}

#[test]
fn nodes_are_named_by_group_or_role() {
    let test = orrery_harness::sweep_groups::<Server>(RIGHT);
    let mut run = test.group::<Server>("store", 1).group::<Server>("front", 2).start(1);
    assert_eq!([run.id("store"), run.id("primary"), run.id("front2")], [1, 1, 3].map(NodeId));
    assert_eq!(run.request("front1", Op::Write(5)), Ok(5));
    assert_eq!(run.member::<Server>("store").value, 5);
    run.partition("store", "front");
    assert_eq!(run.request("front2", Op::Read), Err(NoOutput::Unknown));
    assert!(panic_of(|| run.id("front")).contains("one node, and not 2"));
    assert!(panic_of(|| run.crash("back")).contains("the nodes are store, front1, front2"));
    assert!(panic_of(|| run.crash(4)).contains("there is no n4"));
    let restart = Action::Restart(Target::Node(NodeId(4)));
    assert!(panic_of(|| run.inject(restart)).contains("there is no n4"));
}

#[test]
fn searches_find_what_follows_a_script() {
    // No client writes so much, and the script has no crash.
    let script = || {
        let test = test(RIGHT).faults(faults::none().and(Crash)).faults_for(ms(500));
        let test = test.always("no restart with 200", |w| {
            w.world().incarnation(NodeId(1)) == 0 || w.node(1).is_none_or(|it| it.value < 200)
        });
        let mut run = test.start(1);
        assert_eq!(run.request(2, Op::Write(200)), Ok(200));
        run.advance(secs(1));
        run
    };
    let hunted = panic_of(|| script().hunt(100_000));
    let explored = panic_of(|| script().explore(Bounds::new().operations(0).crashes(1)));
    for message in [hunted, explored] {
        assert!(message.starts_with("no restart") && message.contains("Write(200)"), "{message}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn proptest_shrinks_a_stale_read_to_few_steps() {
    for seed in 0..crate::sample(2, 20) {
        let config = proptest::test_runner::Config::with_cases(1_000);
        let config = proptest::test_runner::Config { failure_persistence: None, ..config };
        let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
        let inputs = (200..400_u64, strategies::steps(3, operations()));
        let result = TestRunner::new_with_rng(config, rng).run(&inputs, |(fallback, steps)| {
            let mut run = test(Config { fallback: Some(ms(fallback)) }).start(1);
            run.apply(steps);
            run.try_check().map(drop)
        });
        let Err(TestError::Fail(reason, (_, steps))) = result else { panic!("{result:?}") };
        assert!(reason.message().contains("inearizab"), "{reason}");
        assert!(steps.len() <= 7, "{steps:?}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn steps_outlast_a_timer_of_45_seconds_unless_their_waits_are_stated() {
    let finds_stale_read = |test: PropertyTest<Server>, steps| {
        let config = proptest::test_runner::Config::with_cases(1_000);
        let config = proptest::test_runner::Config { failure_persistence: None, ..config };
        let rng = TestRng::deterministic_rng(RngAlgorithm::ChaCha);
        let result = TestRunner::new_with_rng(config, rng).run(&steps, |steps| {
            let mut run = test.clone().start(1);
            run.apply(steps);
            run.try_check().map(drop)
        });
        result.is_err()
    };
    let slow = || test(Config { fallback: Some(secs(45)) });
    let steps = || strategies::steps(3, operations());
    assert!(finds_stale_read(slow(), steps()));
    assert!(!finds_stale_read(slow().patience(secs(1)), steps().longest_advance(ms(100))));
}

#[test]
fn steps_keep_to_their_faults() {
    let faults = faults::none().and(Crash).down_at_most(2);
    let steps = strategies::steps(5, operations()).faults(faults).clients_ask([2]);
    let most_down = Cell::new(0);
    let check = |steps: Vec<Step<Op>>| {
        let mut down = 0;
        for step in steps {
            match step {
                Step::Crash(_) => down += 1,
                Step::Restart(_) => down -= 1,
                Step::Request(2, _) | Step::Invoke(2, _) | Step::AdvanceByTimer(1..) => {}
                Step::Advance(time) => assert!(Duration::ZERO < time && time <= secs(2)),
                other => panic!("{other:?}"),
            }
            most_down.set(most_down.get().max(down));
        }
        Ok(())
    };
    TestRunner::deterministic().run(&steps, check).unwrap();
    assert_eq!(most_down.get(), 2);
}

#[test]
fn planned_requests_need_no_clients() {
    let planned = || {
        let write = request(2, json!({ "Write": 5 }), 2);
        let plan = vec![item(10, write), item(500, request(1, json!("Read"), 3))];
        let test = orrery_harness::sweep::<Server>(RIGHT).faults(faults::none()).plan(Just(plan));
        test.always("nothing else", |w| w.history().answered().count() <= 2)
    };
    let test = planned().sometimes("both", |w| w.history().ok(Op::Read) == 1);
    assert!(test.find(0..2).unwrap().is_none());

    let mut run = planned().start(1);
    assert_eq!(run.invoke(1, Op::Read).client.0, 3);
    assert!(panic_of(|| run.advance(secs(1))).starts_with("nothing else"));
}

#[test]
fn a_plan_without_effect_passes() {
    let plan = vec![item(10, cut(&[1])), item(20, heal())];
    let test = orrery_harness::sweep::<Server>(RIGHT).faults(faults::none()).plan(Just(plan));
    assert!(test.always("zero", |w| w.up().all(|it| it.value == 0)).find(0..1).unwrap().is_none());
}
