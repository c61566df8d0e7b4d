//! The counterexample of a property test is short, and lacks nothing that explains the failure.

use orrery_harness::RunOptions;
use orrery_harness::counterexample::{Counterexample, Style};
use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_harness::property::sweep_groups;
use orrery_sim::plan::{Action, Item, Target, Trigger};
use orrery_sim::{Law, SimTime};
use serde_json::{Value as Json, json};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Beating;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Beat;

protocol!(Beating { Message = Beat });

/// Sends a heartbeat every 100 ms. Its state is wider than a page.
#[derive(Clone, Default, Serialize)]
struct Heart {
    number_of_heartbeats_that_were_sent: u64,
    number_of_heartbeats_that_were_received: u64,
    time_of_the_last_heartbeat_that_was_sent: Option<LocalTime>,
    is_old: bool,
    has_joined: bool,
    members: Vec<NodeId>,
}

impl Node for Heart {
    type Protocol = Beating;

    fn on_start(_: Start<'_, Beating>, ctx: &mut Context<'_, Beating>) -> Self {
        ctx.set_timer((), ms(100));
        Self::default()
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Beating>) {
        self.number_of_heartbeats_that_were_sent += 1;
        self.time_of_the_last_heartbeat_that_was_sent = Some(ctx.now());
        ctx.broadcast(&Beat);
        ctx.set_timer((), ms(100));
    }

    fn on_message(&mut self, _: NodeId, _: Beat, _: &mut Context<'_, Beating>) {
        self.number_of_heartbeats_that_were_received += 1;
    }
}

/// The page about the one run of `test` that has these actions, each at its millisecond.
fn page<N: orrery_harness::Testable>(
    test: PropertyTest<N>,
    plan: Vec<(u64, Action<Json>)>,
) -> String {
    let (subject, mut case) = test.faults(faults::none()).built();
    case.clients.workload = None;
    case.disk.sync = Law::Constant(ms(5));
    if case.checks.goals.is_empty() {
        case.swarm = None;
    }
    for (millis, action) in plan {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(millis)));
        case.plan.items.push(Item { name: None, trigger, within: None, action });
    }
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    assert!(report.violation.is_some());
    Counterexample::of(&subject, &case, &report).unwrap().page(Style::TEST).to_string()
}

fn in_one_line(page: &str) -> String {
    page.split_whitespace().filter(|word| *word != "│").collect::<Vec<_>>().join(" ")
}

fn crash(node: u32) -> Action<Json> {
    Action::Crash { node: Target::Node(NodeId(node)), after_effects: None }
}

fn hearts() -> PropertyTest<Heart> {
    orrery_harness::sweep::<Heart>(()).nodes(2)
}

#[test]
fn timers_whose_messages_are_all_lost_share_a_row() {
    let test = || {
        let is_young = |heart: &Heart| heart.number_of_heartbeats_that_were_sent < 10;
        hearts().always("young", move |w| w.up().all(is_young))
    };
    let alone = in_one_line(&page(test(), vec![(50, crash(2))]));
    for part in ["timer, 9 times", "until 0.900s", "sent 0 -> 9", "[none arrives]", "sent 9 -> 10"]
    {
        assert!(alone.contains(part), "{part} is missing in:\n{alone}");
    }
    assert!(alone.contains("= 0.9s") && alone.ends_with("at 1s"), "{alone}");
    let together = page(test(), vec![]);
    assert!(!together.contains(" times"), "{together}");
}

#[test]
fn heartbeats_are_shown_where_they_begin_and_stop() {
    let test = hearts().always("both are up", |w| w.world().events() < 3 || w.up().count() == 2);
    let page = page(test, vec![(1_590, crash(2))]);
    assert!(page.contains("0.100s") && !page.contains("0.800s"), "{page}");
    assert!(page.contains("Left out: "), "{page}");
}

#[test]
fn the_table_of_a_stall_has_every_field() {
    let test = hearts().faults_for(ms(50));
    let page = page(test.after_heal("joined", ms(500), |w| w.up().all(|it| it.has_joined)), vec![]);
    for field in ["is_old", "has_joined", "members", "number_of_heartbeats_that_were_received"] {
        assert!(page.contains(field), "{field} is missing in:\n{page}");
    }
    assert!(!page.contains("no room"), "{page}");
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Read,
    Write(u64),
}

/// A register at each node. They never exchange their values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Island {
    value: Option<u64>,
    asked_at: LocalTime,
}

protocol!(Island { Output = Option<u64>, Record = u64, Operation = Op, });

impl Node for Island {
    type Protocol = Self;

    fn on_start(_: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        Self { value: None, asked_at: LocalTime::default() }
    }

    fn on_operation(&mut self, id: OperationId, operation: Op, ctx: &mut Context<'_, Self>) {
        self.asked_at = ctx.now();
        if let Op::Write(value) = operation {
            self.value = Some(value);
            ctx.append(value);
            ctx.sync();
        }
        ctx.complete(id, self.value);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

fn islands() -> PropertyTest<Member<Island>> {
    let test =
        sweep_groups::<Island>(()).group::<Island>("primary", 1).group::<Island>("backup", 2);
    let test = test.clients_ask("primary").clients_ask("backup");
    test.clients(2, Just(Op::Read)).linearizable(model::register())
}

#[test]
fn a_letter_stands_on_the_cause_of_a_sync_and_long_names_have_lanes() {
    let request = |client, node, operation| Action::Request {
        client: ClientId(client),
        to: Some(Target::Node(NodeId(node))),
        operation,
    };
    // The crash separates the write from its sync.
    let plan = vec![
        (100, request(1, 1, json!({ "Write": 7 }))),
        (101, crash(3)),
        (900, request(2, 2, json!("Read"))),
    ];
    let page = page(islands(), plan);
    let row = |start: &str| page.lines().find(|row| row.starts_with(start)).expect(&page);
    assert!(row("A ").contains("Write(7)") && row("B ").contains("Read"), "{page}");
    assert!(page.contains("synced for #"), "{page}");
    assert!(page.contains("│  │  backup2\n"), "{page}");
}

#[test]
fn an_error_of_an_exploration_has_the_names_of_groups() {
    let error = islands().find_by_exploring(Bounds::new()).expect_err("the nodes read a clock").0;
    assert!(error.contains("primary") || error.contains("backup"), "{error}");
}
