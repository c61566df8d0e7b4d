//! Tests with several kinds of node.

use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_harness::sim::{Labelled, Replayed};
use orrery_harness::sweep_groups;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Relay;

impl Protocol for Relay {
    type Config = ();
    type Message = OperationId;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

/// Passes each operation to the store, and answers when that has. It has no `Clone`, as a library would.
#[derive(Serialize)]
struct Broker;

impl Node for Broker {
    type Protocol = Relay;

    fn on_start(_: Start<'_, Relay>, ctx: &mut Context<'_, Relay>) -> Self {
        assert!(ctx.group("broker").contains(&ctx.id()));
        Self
    }
    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Relay>) {
        ctx.send(ctx.node("store"), id);
    }
    fn on_message(&mut self, _: NodeId, id: OperationId, ctx: &mut Context<'_, Relay>) {
        ctx.complete(id, ());
    }
    fn on_timer(&mut self, (): (), _: &mut Context<'_, Relay>) {}
}

/// It is a leader, so that the faults which aim at that role try it too.
#[derive(Clone, Serialize)]
struct Store {
    last_sender: Option<NodeId>,
}

impl Node for Store {
    type Protocol = Relay;

    fn on_start(_: Start<'_, Relay>, _: &mut Context<'_, Relay>) -> Self {
        Self { last_sender: None }
    }
    fn on_operation(&mut self, _: OperationId, (): (), _: &mut Context<'_, Relay>) {
        panic!("a client has asked the store");
    }
    fn on_message(&mut self, from: NodeId, id: OperationId, ctx: &mut Context<'_, Relay>) {
        self.last_sender = Some(from);
        ctx.append(());
        ctx.sync();
        ctx.send(from, id);
    }
    fn on_timer(&mut self, (): (), _: &mut Context<'_, Relay>) {}
    fn role(&self) -> &'static str {
        "leader"
    }
    fn label(data: Labelled<'_, Relay>) -> Option<String> {
        matches!(data, Labelled::Message(_)).then(|| "Forward".into())
    }
}

type Test = PropertyTest<Member<Relay>>;

fn groups() -> Test {
    sweep_groups(()).group::<Replayed<Broker>>("broker", 3).group::<Store>("store", 1)
}

fn relay() -> Test {
    let test = groups().clients(1, Just(())).clients_ask("broker").faults_for(secs(1)).aimed(10);
    test.always("one store", |w| w.group::<Store>("store").count() <= 1)
}

/// Requires that at most so many of these nodes are down or paused.
fn with_limit(test: Test, nodes: &'static [u32], limit: usize) -> Test {
    test.always("few are away", move |w| {
        let world = w.world();
        let has_crashed = |id| world.node(id).is_none() && world.incarnation(id) > 0;
        let ids = nodes.iter().map(|number| NodeId(*number));
        ids.filter(|id| has_crashed(*id) || world.is_paused(*id)).count() <= limit
    })
}

/// Whether a sweep, a hunt and an exploration fail.
fn failures(test: impl Fn() -> Test) -> [bool; 3] {
    [
        test().find(0..crate::size(12, 100)).unwrap().is_some(),
        test().find_by_hunting(crate::size(4_000, 40_000)).unwrap().is_some(),
        test().find_by_exploring(Bounds::new().operations(1).crashes(2)).unwrap().is_some(),
    ]
}

#[test]
#[ignore = "needs an optimised build"]
fn clients_ask_only_their_group() {
    assert_eq!(failures(relay), [false; 3]);
    assert_eq!(failures(|| relay().clients_ask("store")), [true; 3]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_single_node_fails_unless_its_group_has_no_faults() {
    let test = || with_limit(relay(), &[4], 0);
    assert_eq!(failures(test), [true; 3]);
    assert_eq!(failures(|| test().faults_of("store", faults::none())), [false; 3]);
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn one_group_alone_has_faults() {
    let test = || relay().faults(faults::none()).faults_of("store", faults::none().and(Crash));
    assert_eq!(failures(|| with_limit(test(), &[4], 0)), [true; 3]);
    assert_eq!(failures(|| with_limit(test(), &[1, 2, 3], 0)), [false; 3]);
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_minority_of_each_group_is_down() {
    let test = || with_limit(relay(), &[1, 2, 3], 1);
    assert_eq!(failures(test), [false; 3]);
    assert_eq!(failures(|| test().faults_of("broker", faults::all().down_at_most(2))), [true; 3]);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_limit_of_the_test_counts_all_groups() {
    let test = || with_limit(relay(), &[1, 2, 3, 4], 1);
    assert_eq!(failures(test), [true; 3]);
    assert_eq!(failures(|| test().faults(faults::all().down_at_most(1))), [false; 3]);
}

#[test]
fn a_core_has_a_majority_of_each_group() {
    let test = |nodes| {
        relay().heals_only_a_core().after_heal("core", secs(1), move |w| {
            w.group::<Store>("store").count() == 1 && w.up().count() >= nodes
        })
    };
    assert!(test(3).find(0..20).unwrap().is_none());
    assert!(test(4).find(0..20).unwrap().is_some());
}

#[test]
fn shrinking_keeps_one_node_of_each_group_and_its_name() {
    let test = relay().group::<Store>("spare", 2).always("unused", |w| {
        match w.group::<Store>("store").find_map(|store| store.last_sender) {
            Some(sender) => Err(format!("{sender} has sent")),
            None => Ok(()),
        }
    });
    let failing = test.find(0..1).unwrap().unwrap();
    assert_eq!(failing.case.parameters.to_string(), r#"{"broker":1,"store":1,"spare":1}"#);
    for text in ["unused: broker1 has sent", "broker1 -> store Forward", "last_sender = broker1"] {
        assert!(failing.to_string().contains(text), "{failing}");
    }
}

#[test]
fn wrong_settings_say_what_would_be_right() {
    let one_down = || relay().faults(faults::all().down_at_most(1));
    for (test, advice) in vec![
        (groups().clients(1, Just(())), "say which group the clients ask"),
        (relay().clients_ask("brokers"), "did you mean `broker`?"),
        (relay().faults_of("stor", faults::none()), "did you mean `store`?"),
        (relay().faults_of("store", faults::all().except(Partition)), "fault of the network"),
        (one_down().faults_of("broker", faults::all().down_at_most(2)), "raise that limit"),
        (relay().nodes(5), "the groups have 4 nodes, not 5"),
        (relay().group::<Store>("store", 1), "two groups are called `store`"),
        (relay().group::<Store>("broker2", 1), "names of other nodes"),
        (relay().group::<Store>("c1", 1), "or of clients"),
        (relay().group::<Store>("object store", 1), "ASCII letters"),
        (relay().group::<Store>("spare", 0), "has no nodes"),
    ] {
        let error = test.find(0..1).unwrap_err();
        assert!(error.0.contains(advice), "{error}");
    }
}

#[test]
fn a_misspelt_field_is_looked_for_in_each_group() {
    let error = relay().durable(["last_snder"]).find(0..1).unwrap_err();
    for text in ["in `store`", "did you mean `last_sender`?"] {
        assert!(error.0.contains(text), "{error}");
    }
}
