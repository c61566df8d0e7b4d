//! The code of `docs/test/scripts.md`.

use orrery_harness as orrery;
use orrery_harness::prelude::*;
use proptest::prelude::{BoxedStrategy, ProptestConfig, proptest};
use proptest_state_machine::{ReferenceStateMachine, StateMachineTest, prop_state_machine};

use super::store::{Config, Op, Server};

pub(super) fn operations() -> impl Strategy<Value = Op> {
    prop_oneof![Just(Op::Read), (1..100_u64).prop_map(Op::Write)]
}

pub(super) fn test(config: Config) -> PropertyTest<Server> {
    let number = model::deterministic("number", 0, |value: &mut u64, operation: &Op| {
        let Op::Write(new) = *operation else { return *value };
        *value = new.max(*value);
        new
    });
    orrery::sweep::<Server>(config).clients(2, operations()).linearizable(number)
}

#[test]
fn a_node_that_is_cut_off_serves_no_read() {
    let mut run = test(Config { fallback: None }).start(1);
    run.partition(3, [1, 2]);
    assert_eq!(run.request(2, Op::Write(5)), Ok(5));
    assert_eq!(run.request(3, Op::Read), Err(NoOutput::Unknown));
    run.heal();
    assert_eq!(run.request(3, Op::Read), Ok(5));
    run.check();
}

#[test]
fn a_write_is_stored_before_its_response() {
    let mut run = test(Config { fallback: None }).start(1);
    run.hold("primary", 2);
    let write = run.invoke(2, Op::Write(5));
    assert!(run.advance_until(secs(1), |w| w.world().kept_back() == 1));
    run.crash(1);
    run.restart(1);
    assert_eq!(run.node(1).value, 5);
    run.release();
    assert_eq!(run.wait_for(write), Ok(5));
    run.check();
}

#[test]
#[ignore = "needs an optimised build"]
fn searches_go_on_from_a_script() {
    let mut run = test(Config { fallback: None }).start(1);
    assert_eq!(run.request(2, Op::Write(5)), Ok(5));
    run.crash("primary");
    run.hunt(5_000);
    run.explore(Bounds::new().operations(2));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    #[test]
    fn no_read_is_stale(nodes in 3..=5_u32, seed: u64, steps in strategies::steps(3, operations())) {
        let mut run = test(Config { fallback: None }).nodes(nodes).start(seed);
        run.apply(steps);
        run.try_check()?;
    }
}

struct Number;

impl ReferenceStateMachine for Number {
    type State = u64;
    /// A node, and a value to write there. `None` restarts the node.
    type Transition = (u32, Option<u64>);

    fn init_state() -> BoxedStrategy<u64> {
        Just(0).boxed()
    }

    fn transitions(_: &u64) -> BoxedStrategy<Self::Transition> {
        (1..=3_u32, proptest::option::of(1..100_u64)).boxed()
    }

    fn apply(number: u64, (_, write): &Self::Transition) -> u64 {
        number.max(write.unwrap_or(0))
    }
}

impl StateMachineTest for Number {
    type SystemUnderTest = TestRun<Server>;
    type Reference = Self;

    fn init_test(_: &u64) -> TestRun<Server> {
        test(Config { fallback: None }).start(1)
    }

    fn apply(
        mut run: TestRun<Server>,
        number: &u64,
        (node, write): (u32, Option<u64>),
    ) -> TestRun<Server> {
        if let Some(value) = write {
            assert_eq!(run.request(node, Op::Write(value)), Ok(value));
        } else {
            run.crash(node);
            run.restart(node);
        }
        assert_eq!(run.request(node, Op::Read), Ok(*number));
        run
    }
}

prop_state_machine! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    #[test]
    fn the_number_survives_restarts(sequential 1..20 => Number);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_drawn_configuration_has_the_bug() {
    let fallbacks = proptest::option::of((50..200_u64).prop_map(ms));
    let configs = fallbacks.prop_map(|fallback| Config { fallback });
    let found = test(Config { fallback: None }).configs(configs).find(0..100);
    let story = found.unwrap().unwrap().to_string();
    assert!(story.contains("config.fallback = "), "{story}");
}

#[test]
fn each_excerpt_of_the_page_is_here() {
    let squeezed = |code: &str| code.split_whitespace().collect::<String>();
    let source = squeezed(include_str!("manual.rs"));
    let page = include_str!("../../../../docs/test/scripts.md");
    let blocks: Vec<_> =
        page.split("```rust").skip(1).filter_map(|it| it.split("```").next()).collect();
    assert!(!blocks.is_empty());
    for block in blocks {
        assert!(source.contains(&squeezed(block)), "no test has this code:\n{block}");
    }
}
