//! A goal means what it says: its limit holds, it needs only what was requested, and convergence counts after the faults.
//! Each wrong node has a correct twin, and both meet the runs of `.run` and the search of `.check()`.

use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_harness::sim::plan::{Action, Item, Trigger};
use orrery_harness::sim::{ClientId, SimTime};
use orrery_harness::{Testable, sweep};

const SERVER: NodeId = NodeId(1);
const PERIOD: Duration = secs(5);

/// Reports to the server, and doubles its pause after each report without a response, up to a cap.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Agent {
    cap: Duration,
    pause: Duration,
    is_waiting: bool,
    is_connected: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Timer {
    Report,
}

impl Protocol for Agent {
    /// The cap.
    type Config = Duration;
    type Message = ();
    type Timer = Timer;
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

impl Node for Agent {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        let is_server = start.id == SERVER;
        if !is_server {
            ctx.set_timer(Timer::Report, PERIOD);
        }
        Self { cap: *start.config, pause: PERIOD, is_waiting: false, is_connected: is_server }
    }

    fn on_timer(&mut self, _: Timer, ctx: &mut Context<'_, Self>) {
        if self.is_waiting {
            self.is_connected = false;
            self.pause = (self.pause * 2).min(self.cap);
        }
        self.is_waiting = true;
        ctx.send(SERVER, ());
        ctx.set_timer(Timer::Report, self.pause);
    }

    fn on_message(&mut self, from: NodeId, (): (), ctx: &mut Context<'_, Self>) {
        if from != SERVER {
            return ctx.send(from, ());
        }
        (self.pause, self.is_waiting, self.is_connected) = (PERIOD, false, true);
        ctx.set_timer(Timer::Report, PERIOD);
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Self>) {
        ctx.complete(id, ());
    }
}

fn agents(cap: Duration, limit: Duration) -> PropertyTest<Agent> {
    sweep::<Agent>(cap).nodes(2).after_heal("back", limit, |w| w.up().all(|it| it.is_connected))
}

/// The failure that the search of `.check()` finds, with a smaller budget.
fn checked<N: Testable>(test: PropertyTest<N>) -> Option<String> {
    let found = test.find_by_hunting(crate::size(8_000, crate::sample(40_000, 300_000))).unwrap();
    found.map(|finding| finding.to_string().split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The failure that `.run` finds.
fn swept<N: Testable>(test: PropertyTest<N>) -> Option<String> {
    test.find(0..crate::size(15, crate::sample(80, 400)))
        .unwrap()
        .map(|failing| failing.to_string())
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_backs_off_beyond_the_stated_limit_fails() {
    for (cap, limit) in [(300, 60), (120, 60), (90, 60), (45, 30)] {
        let failure = checked(agents(secs(cap), secs(limit))).expect("a late agent");
        assert!(failure.contains("its timer `Report`"), "{failure}");
        assert!(failure.contains("a longer limit, or make the outages shorter"), "{failure}");
        assert!(!failure.contains("times its limit"), "{failure}");
    }
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_run_with_long_outages_finds_a_node_that_backs_off_too_far() {
    assert!(swept(agents(secs(300), secs(60)).outages(secs(0)..secs(600))).is_some());
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_backs_off_within_the_stated_limit_passes() {
    let twin = || agents(secs(20), secs(60));
    assert_eq!(checked(twin()), None);
    assert_eq!(swept(twin().outages(secs(0)..secs(600))), None);
    // The clients of long runs pause for minutes, which must not count against the nodes.
    let served = |w: &Seen<'_, Agent>| w.history().ok_since_heal(()) > 0;
    assert_eq!(checked(twin().clients(2, Just(())).after_heal("served", secs(10), served)), None);
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn shorter_outages_are_a_way_out() {
    let test = agents(secs(300), secs(60)).faults(faults::none().and(Partition));
    assert_eq!(checked(test.outages(secs(0)..secs(2)).faults_for(secs(10))), None);
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Read,
    Write,
    Delete,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Behaviour {
    Correct,
    RefusingWrites,
    KeepingWrites,
}

/// Remembers on its disk whether anybody has written, and tells the others all the time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Flag {
    behaviour: Behaviour,
    is_set: bool,
}

impl Protocol for Flag {
    type Config = Behaviour;
    type Message = ();
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = Operation;
    type Output = ();
}

impl Flag {
    fn set(&mut self, ctx: &mut Context<'_, Self>) {
        if !self.is_set {
            self.is_set = true;
            ctx.append(());
            ctx.sync();
        }
    }
}

impl Node for Flag {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), ms(100));
        Self { behaviour: *start.config, is_set: start.journal.records().next().is_some() }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        if self.is_set && self.behaviour != Behaviour::KeepingWrites {
            ctx.broadcast(&());
        }
        ctx.set_timer((), ms(100));
    }

    fn on_message(&mut self, _: NodeId, (): (), ctx: &mut Context<'_, Self>) {
        self.set(ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Self>) {
        if operation == Operation::Write {
            if self.behaviour == Behaviour::RefusingWrites {
                return ctx.fail(id);
            }
            self.set(ctx);
        }
        ctx.complete(id, ());
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_goal_about_writes_fails_only_where_writes_are_requested() {
    let test = |behaviour| {
        sweep::<Flag>(behaviour).workload(2, ["read", "write", "delete"]).after_heal(
            "written",
            secs(5),
            |w| w.history().ok_since_heal(Operation::Write) > 0,
        )
    };
    assert_eq!(swept(test(Behaviour::Correct)), None);
    assert_eq!(checked(test(Behaviour::Correct)), None);
    assert!(swept(test(Behaviour::RefusingWrites)).is_some());
    assert!(checked(test(Behaviour::RefusingWrites)).is_some());
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn nodes_that_were_equal_only_at_the_start_have_not_converged() {
    let test = |behaviour| {
        let write = Action::Request { client: ClientId(1), operation: "Write".into(), to: None };
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(10)));
        sweep::<Flag>(behaviour)
            .plan(Just(vec![Item { name: None, trigger, within: None, action: write }]))
            .converges(["is_set"], secs(2))
    };
    assert_eq!(swept(test(Behaviour::Correct)), None);
    assert_eq!(checked(test(Behaviour::Correct)), None);
    assert!(swept(test(Behaviour::KeepingWrites)).is_some());
    assert!(checked(test(Behaviour::KeepingWrites)).is_some());
}
