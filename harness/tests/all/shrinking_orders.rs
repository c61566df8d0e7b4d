//! A failure that needs one late message among many shrinks to that message, and its story says what was late or lost.

use orrery_harness::case::Clients;
use orrery_harness::counterexample::Counterexample;
use orrery_harness::explore::ExploreOptions;
use orrery_harness::prelude::*;
use orrery_harness::{Case, Subject};
use orrery_search::shrink::{ShrinkOptions, shrink};
use orrery_sim::plan::{Action, Item, MessageAddress, Target, Trigger};
use orrery_sim::{
    ClientId, Context, Duration, Law, Node, NodeId, OperationId, Order, Probability, Protocol,
    SimTime, Start,
};
use serde::Serialize;
use serde_json::Value as Json;

use crate::support::peers::{Flaw, Peer};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Counting;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Count(u64),
}

impl Protocol for Counting {
    type Config = ();
    type Message = Message;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

/// `n1` counts operations, and tells `n2` each number.
#[derive(Clone, Default, Serialize)]
struct Counter {
    count: u64,
    has_heard: bool,
    has_fallen: bool,
    has_skipped: bool,
}

impl Node for Counter {
    type Protocol = Counting;

    fn on_start(_: Start<'_, Counting>, _: &mut Context<'_, Counting>) -> Self {
        Self::default()
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Counting>) {
        self.count += 1;
        ctx.send(NodeId(2), Message::Count(self.count));
        ctx.complete(id, ());
    }

    fn on_message(
        &mut self,
        _: NodeId,
        Message::Count(count): Message,
        _: &mut Context<'_, Counting>,
    ) {
        self.has_heard = true;
        self.has_fallen |= count < self.count;
        self.has_skipped |= self.count + 1 < count;
        self.count = count;
    }

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Counting>) {}
}

fn at(micros: u64, action: Action<Json>) -> Item<Json> {
    let trigger = Trigger::At(SimTime::from_nanos(micros * 1_000));
    Item { name: None, trigger, within: None, action }
}

/// Fifty operations, one every 10 ms, under the claim that no counter `is_wrong`.
fn fifty_operations(is_wrong: fn(&Counter) -> bool) -> (Subject, Case) {
    let test =
        orrery_harness::sweep::<Counter>(()).nodes(2).clients(1, Just(())).faults(faults::all());
    let (subject, mut case) =
        test.always("counts rise by one", move |w| !w.up().any(is_wrong)).built();
    (case.swarm, case.stop_at) = (None, SimTime::from_nanos(1_000_000_000));
    case.clients = Clients { count: 1, ..Clients::default() };
    case.links.default.latency = Law::Constant(Duration::from_millis(1));
    let to = Some(Target::Node(NodeId(1)));
    let request = Action::Request { client: ClientId(1), operation: Json::Null, to };
    case.plan.items = (1..=50).map(|number| at(number * 10_000, request.clone())).collect();
    (subject, case)
}

#[test]
fn operations_that_only_give_a_late_message_its_number_are_removed() {
    let (subject, mut case) = fifty_operations(|counter| counter.has_fallen);
    let message = MessageAddress { from: NodeId(1), to: NodeId(2), number: 45 };
    let delay = Action::Delay { message, by: Duration::from_millis(15) };
    case.plan.items.extend([at(450_500, delay.clone()), at(460_500, delay)]);

    let options = ShrinkOptions { runs: 150, ..ShrinkOptions::default() };
    let shrunk = shrink(&subject, &case, &options).unwrap();
    assert_eq!(shrink(&subject, &case, &options).unwrap().report.digest, shrunk.report.digest);
    assert_eq!(shrunk.after.items, 0, "a delivery is no fault");
    assert_eq!(shrunk.after.operations, 2);
    let lines = Counterexample::of(&subject, &shrunk.case, &shrunk.report).unwrap().story();
    assert!(lines[0].contains("Other messages are lost or late"), "{lines:#?}");
    assert!(lines.last().unwrap().contains("[sent in #"), "{lines:#?}");
}

#[test]
fn a_story_names_the_lost_message() {
    let (subject, mut case) = fifty_operations(|counter| counter.has_skipped);
    case.links.default.loss = Probability::ratio(1, 4);
    let shrunk = shrink(&subject, &case, &ShrinkOptions::default()).unwrap();
    let lines = Counterexample::of(&subject, &shrunk.case, &shrunk.report).unwrap().story();
    assert!(lines.iter().any(|line| line.ends_with("[lost: Count to n2]")), "{lines:#?}");
}

#[test]
fn two_faults_of_one_instant_keep_their_order() {
    let test = orrery_harness::sweep::<Peer>(Flaw::None).faults(faults::none());
    let (subject, mut case) =
        test.always("no restart", |w| w.up().all(|node| node.restarts == 0)).built();
    let node = Target::Node(NodeId(1));
    let at = |millis| Trigger::At(SimTime::ZERO.saturating_add(ms(millis)));
    // The restart stands before the crash, and happens after it.
    let items = [
        (Some("first".into()), at(10), Action::Moment),
        (
            None,
            Trigger::After { item: "first".into(), delay: ms(10) },
            Action::Restart(node.clone()),
        ),
        (None, at(20), Action::Crash { node, after_effects: None }),
    ];
    case.plan.items =
        items.map(|(name, trigger, action)| Item { name, trigger, within: None, action }).into();
    let shrunk = shrink(&subject, &case, &ShrinkOptions::default()).unwrap();
    assert!(shrunk.is_explicit, "{:#?}", shrunk.case.plan);
}

#[test]
fn a_property_that_names_a_node_keeps_that_node() {
    let test = |most| {
        let test = orrery_harness::sweep::<Peer>(Flaw::None).nodes(3).faults(faults::none());
        test.always("n3 ticks rarely", move |w| w.node(3).is_none_or(|node| node.ticks < most))
    };
    assert_eq!(test(2).find(0..1).unwrap().unwrap().case.nodes, 3);
    assert!(test(u64::MAX).find(0..1).unwrap().is_none());
}

#[test]
fn a_hunt_keeps_its_failure_if_every_shorter_run_panics() {
    let first = std::sync::OnceLock::new();
    let test = orrery_harness::sweep::<Counter>(()).nodes(2).clients(1, Just(()));
    let test = test.always("no count falls", move |w| {
        let has_fallen = w.up().any(|counter| counter.has_fallen);
        let events = w.world().events();
        assert!(!has_fallen || events >= *first.get_or_init(|| events));
        !has_fallen
    });
    assert!(!crate::saved::hunted(test).plan.items.is_empty());
}

#[test]
fn explored_steps_keep_the_order_of_their_link() {
    let deliveries = |order| {
        let (subject, mut case) =
            fifty_operations(|counter| counter.count == 3 && counter.has_heard);
        case.links.default.order = order;
        case.clients.entries = Some(vec![NodeId(1)]);
        let options = ExploreOptions { operations: 3, ..ExploreOptions::default() };
        let found = subject.explore(&case, &options).unwrap().counterexample.unwrap();
        let shrunk = shrink(&subject, &found.run.unwrap().0, &ShrinkOptions::default()).unwrap();
        shrunk.case.plan.items.iter().filter(|item| item.action.word() == "deliver").count()
    };
    assert_eq!(deliveries(Order::Free), 1);
    assert_eq!(deliveries(Order::Fifo), 3);
}

#[test]
fn operations_count_even_if_clients_still_draw_them() {
    let test =
        orrery_harness::sweep::<Counter>(()).nodes(2).clients(1, Just(())).faults(faults::none());
    let test = test.faults_for(ms(200)).after_heal("never", ms(200), |_| false);
    let failing = test.find(0..1).unwrap().unwrap();
    assert!(failing.case.clients.workload.is_some());
    assert!(failing.size[1].operations > 0);
}
