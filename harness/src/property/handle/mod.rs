//! One run that a test drives step by step.
//!
//! The handle steers the ordinary runner, and keeps the test's actions as a plan. So an ordinary run can repeat them, for a
//! counterexample, the debugger or a search.

mod driver;
mod end;
mod faults;
mod requests;
mod search;
mod selector;

use std::fmt::Display;

use orrery_run::protocol::Testable;
use orrery_run::spec::{Case, CaseError, Clients};
use orrery_sim::erased::{AnyData, AnyNode};
use orrery_sim::plan::Action;
use orrery_sim::{Duration, Member, Node, NodeId, Protocol, SimTime, World, WorldRef};
use serde::de::DeserializeOwned;

use super::{PropertyTest, Seen};
use crate::subject::Subject;
use driver::Driver;
use requests::Invocations;

pub use requests::NoOutput;
pub use selector::NodeSelector;

/// A handle on one run, which a test drives step by step. Created by [`PropertyTest::start`].
///
/// ```
#[doc = include_str!("example.txt")]
///
/// let test = orrery::sweep::<Server>(()).always("small", |w| w.up().all(|server| server.0 < 10));
/// let mut run = test.start(1);
/// run.partition(1, [2, 3]);
/// assert_eq!(run.request(2, Op::Write(5)), Ok(5));
/// assert!(run.advance_until(secs(1), |w| w.is_quiet()));
/// assert_eq!(run.node(3).0, 5);
/// run.heal();
/// assert_eq!(run.request(1, Op::Read), Ok(0), "n1 has missed the write");
/// run.check();
/// ```
///
/// | to | use |
/// |---|---|
/// | make a request, and wait for its output | [`request`](Self::request) |
/// | make concurrent requests | [`invoke`](Self::invoke), [`wait_for`](Self::wait_for), [`outcome`](Self::outcome) |
/// | inject a fault | [`partition`](Self::partition), [`crash`](Self::crash), [`pause`](Self::pause), [`hold`](Self::hold), [`lose_response`](Self::lose_response); [`inject`](Self::inject) for any other |
/// | let time pass | [`advance`](Self::advance), [`advance_until`](Self::advance_until) |
/// | read the nodes and the history | [`node`](Self::node), [`member`](Self::member), [`seen`](Self::seen) |
/// | take steps that proptest has drawn | [`apply`](Self::apply), with [`strategies::steps`](super::strategies::steps) |
/// | search from here | [`hunt`](Self::hunt), [`explore`](Self::explore) |
/// | end the run | [`check`](Self::check), [`try_check`](Self::try_check) |
///
/// Nodes are [numbers, groups or roles](NodeSelector). The test's invariants are checked after each event, and the method that
/// violates one panics with the story of the run. If the test itself panics, as in a failed `assert!`, the handle prints the run
/// so far. `ORRERY_TUI=1` opens either in the debugger.
///
/// A method also panics if it names a node that does not exist. Handlers run on the thread of the test, so
/// [`hangs_after`](PropertyTest::hangs_after) applies only to searches.
#[must_use = "nothing happens in a run unless the test drives it"]
pub struct TestRun<N: Testable> {
    test: PropertyTest<N>,
    subject: Subject,
    /// The case of the test's searches.
    case: Case,
    driver: Driver,
    invocations: Invocations,
    /// Whether a strategy has drawn its steps.
    is_drawn: bool,
    /// Whether the test has been given a verdict, so that there is nothing to add when the handle is dropped.
    is_reported: bool,
}

impl<N: Testable> PropertyTest<N> {
    /// Starts the nodes of one run, and returns a handle on it. [`TestRun`] has an example.
    ///
    /// The run has no random faults, and no client acts unless the test or its [`plan`](Self::plan) asks it to. `seed` decides the
    /// delays of messages and disks, and what the test's strategies generate.
    ///
    /// Panics if the settings of the test contradict each other.
    #[track_caller]
    pub fn start(self, seed: u64) -> TestRun<N> {
        let (subject, case) = self.clone().built();
        let definition = subject.definition();
        let timeout = case.clients.patience;
        let clients = Clients { count: 0, workload: None, timeout, ..case.clients.clone() };
        let mut drawn = Case { seed, clients, liveness: None, ..case.clone() };
        definition.draw(&mut drawn);

        let mut scripted = drawn.clone().with_plan_only();
        scripted.take_moments();
        // Goals count from the end of the faults, which only `check` knows.
        scripted.checks.goals.clear();
        scripted.checks.lasting_goals.clear();
        scripted.checks.sometimes.clear();
        let invocations = Invocations::new(scripted.clients.count);
        scripted.clients.count = invocations.most_clients();
        let driver = or_panic(Driver::new(definition, scripted));
        let mut run = TestRun {
            test: self,
            subject,
            case,
            driver,
            invocations,
            is_drawn: false,
            is_reported: false,
        };
        run.expect_no_failure();
        run
    }
}

impl<N: Testable> TestRun<N> {
    /// Lets this much time pass. What is due at its very end happens too.
    #[track_caller]
    pub fn advance(&mut self, time: Duration) {
        self.driver.advance(time);
        self.expect_no_failure();
    }

    /// Lets time pass for this percentage of the longest timer that a node has set so far. So 150 outlasts a lease of any length.
    ///
    /// It stops after 20,000 events, because nodes with a daily timer would otherwise send millions of heartbeats.
    #[track_caller]
    pub fn advance_by_timer(&mut self, percent: u32) {
        self.advance_by_timer_unchecked(percent);
        self.expect_no_failure();
    }

    /// A violation is left to the caller.
    fn advance_by_timer_unchecked(&mut self, percent: u32) {
        const MAX_EVENTS: u64 = 20_000;
        /// A longer timer stands for "never".
        const MAX_TIMER: Duration = Duration::from_secs(10 * 24 * 3_600);
        let world = self.driver.world();
        let time = world.longest_timer().min(MAX_TIMER).checked_mul_ratio(percent.into(), 100);
        let last_event = world.events() + MAX_EVENTS;
        self.driver.advance_until(time.unwrap_or(MAX_TIMER), |world| last_event <= world.events());
    }

    /// Lets time pass until `condition` is true, and at most for `limit`. Returns whether it is true.
    #[must_use = "assert that the condition has come true"]
    #[track_caller]
    pub fn advance_until(
        &mut self,
        limit: Duration,
        mut condition: impl FnMut(&Seen<'_, N>) -> bool,
    ) -> bool {
        let is_true = condition(&self.seen())
            || self.driver.advance_until(limit, |world| condition(&seen(world)));
        self.expect_no_failure();
        is_true
    }

    /// The time since the start of the run.
    pub const fn now(&self) -> SimTime {
        self.driver.now()
    }

    /// What a property would see: all nodes and the history, as of the last event.
    pub fn seen(&self) -> Seen<'_, N> {
        seen(self.driver.world())
    }

    /// The id of a node: `run.id("leader")`. Panics unless `node` is exactly one.
    #[track_caller]
    pub fn id(&self, node: impl NodeSelector) -> NodeId {
        match self.select(&node)[..] {
            [id] => id,
            ref nodes => panic!("this needs one node, and not {}", nodes.len()),
        }
    }

    /// The state of a node. Panics if it is down.
    #[track_caller]
    pub fn node(&self, node: impl NodeSelector) -> &N {
        let id = self.id(node);
        let Some(state) = self.seen().node(id.0) else {
            panic!("{} is down", self.driver.world().groups().name_of(id));
        };
        state
    }

    #[track_caller]
    fn select(&self, nodes: &dyn NodeSelector) -> Vec<NodeId> {
        or_panic(nodes.select(self.driver.world().into()))
    }

    /// Carries out an action. A violation is left to the caller.
    #[track_caller]
    fn act(&mut self, action: Action<AnyData>) {
        let word = action.word();
        assert!(self.driver.act(action), "`{word}` finds no node to act on");
    }

    /// The run so far, without the clients that it has not needed.
    fn case(&self) -> Result<Case, CaseError> {
        let mut case = self.driver.case()?;
        if case.clients.workload.is_none() {
            case.clients.count = self.invocations.clients();
        }
        Ok(case)
    }
}

impl<P: Protocol<Operation: DeserializeOwned>> TestRun<Member<P>> {
    /// The state of a node in a test with groups: `run.member::<Broker>("broker2")`. Panics if it is down, or has another type.
    #[track_caller]
    pub fn member<N: Node<Protocol = P>>(&self, node: impl NodeSelector) -> &N {
        let member = self.node(node);
        let Some(state) = member.get() else {
            let wanted = std::any::type_name::<N>();
            panic!("this node has the type `{}`, not `{wanted}`", member.type_name());
        };
        state
    }
}

fn seen<N: Node>(world: &World<AnyNode>) -> Seen<'_, N> {
    Seen::new(WorldRef::<AnyNode>::from(world).known(), SimTime::ZERO, &[])
}

/// Unlike a closure, it blames the line of the test.
#[track_caller]
fn or_panic<T>(result: Result<T, impl Display>) -> T {
    match result {
        Ok(value) => value,
        Err(problem) => panic!("{problem}"),
    }
}
