//! `docs/test/scripts.md`

use orrery::node::*;
use orrery::prelude::*;
use proptest::prelude::{BoxedStrategy, ProptestConfig};
use proptest_state_machine::{ReferenceStateMachine, StateMachineTest, prop_state_machine};

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Config {
    fallback: Option<Duration>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Read,
    Write(u64),
}

fn operations() -> impl Strategy<Value = Op> + Clone {
    prop_oneof![Just(Op::Read), (1..100_u64).prop_map(Op::Write)]
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Register;

protocol!(Register { Config = Config, Operation = Op, Output = u64 });

#[derive(Clone, Default, Serialize)]
struct Server {
    value: u64,
}

impl Node for Server {
    type Protocol = Register;

    fn on_start(_start: Start<'_, Register>, _ctx: &mut Context<'_, Register>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Register>) {}
}

fn test(config: Config) -> PropertyTest<Server> {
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

fn holds_messages() {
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

fn searches_from_a_state() {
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

fn draws_the_configuration() {
    let fallbacks = proptest::option::of((50..200_u64).prop_map(ms));
    let configs = fallbacks.prop_map(|fallback| Config { fallback });
    let found = test(Config { fallback: None }).configs(configs).find(0..100);
}
