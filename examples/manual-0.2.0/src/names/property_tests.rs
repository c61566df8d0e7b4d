// The methods of property tests.

use super::harness;
use super::harness::definition::{ConfigOf, Testable};
use super::monitors::Watch;
use super::nodes::{Op, Sample, Server};
use super::prelude::*;
use super::sim::{self, ClientId, NodeId};

fn test() -> PropertyTest<Server> {
    harness::sweep::<Server>(true)
}

fn of_any_node<N: Testable>(config: ConfigOf<N>) -> harness::prelude::PropertyTest<N> {
    harness::sweep::<N>(config)
}

fn searches(bounds: fn() -> Bounds) {
    test().check();
    test().run(0..1_000);
    test().keep_going().hunt(2_000_000);
    test().explore(bounds());
    if let Ok(Some(failure)) = test().find_by_checking(1) {
        println!("{failure}: {}", failure.summary());
    }
    if let Ok(Some(failure)) = test().find_by_hunting(1_000) {
        println!("{failure}");
    }
    if let Ok(Some(failure)) = test().find_by_exploring(bounds()) {
        println!("{failure}");
    }
    if let Err(error) = test().find(0..10) {
        println!("{error}");
    }
}

fn bounds() -> Bounds {
    Bounds::new().operations(2_usize).timers(1_u32).crashes(1_u32).freeze_time()
}

fn sees(w: &Seen<'_, Server>) -> bool {
    let _: Vec<&Server> = w.up().collect();
    let _: Option<&Server> = w.node(1);
    let _: [usize; 2] = [w.history().ok(Op::Read), w.history().ok_since_heal(Op::Read)];
    let _: Vec<u64> = w.history().answered_since_heal().map(|answer| answer.output).collect();
    let _: usize = w.world().kept_back();
    let _ = w.members();
    w.is_quiet() && w.history().answered().any(|answer| answer.client == ClientId(1))
}

fn properties() -> PropertyTest<Server> {
    test()
        .always("with a bool", sees)
        .always("with a reason", |_| Err(String::new()))
        .sometimes("sometimes", sees)
        .monitor(Watch)
        .reads(|op| *op == Op::Read)
        .durable(["term", "log"])
        .after_heal("once", secs(5), sees)
        .stays_after_heal("for good", secs(5), sees)
        .recurs_after_heal("again", secs(5), sees)
        .agrees_on_log("log", |node| &node.log[..])
        .agrees_on_entries("entries", |node| node.log.clone().into_iter().enumerate())
        .agrees_on_value("value", |node| node.log.first().copied())
        .agrees_on_state("store", "last_applied")
        .one_per_epoch("leader")
        .leader_has_committed(LogFields::new("log", "commit").compacted("base").first_index(0))
        .never_decreases(["term"])
        .converges(["members"], secs(1))
        .oracles()
        .harmless("Heartbeat")
}

fn settings() -> PropertyTest<Server> {
    test()
        .nodes(3)
        .clients(2, prop_oneof![Just(Op::Read), (1..9_u64).prop_map(Op::Write)])
        .workload(2, ["read", "write"])
        .patience(ms(300))
        .configs(Just(true))
        .faults_for(secs(20))
        .outages(ms(0)..secs(12))
        .heals_only_a_core()
        .connections()
        .swarm(strategies::swarms())
        .hangs_after(secs(60))
        .administration([Op::Read])
        .members(["members"])
        .upgrade_to(false)
        .without_rollbacks()
}

fn environment(links: sim::Links, disk: sim::Disk, clock: sim::Clock) -> PropertyTest<Server> {
    test().links(Just(links)).disks(Just(disk)).clocks(Just(vec![clock]))
}

fn with_faults() -> PropertyTest<Server> {
    let all = faults::all().except(Crash).except(Pause).except(Message).except(Partition);
    test()
        .faults(all.except(Clock).except(Disk).down_at_most(1).drift(ppm(200)))
        .faults(faults::none().and(Amnesia).and(Rot).and(Byzantine))
}

fn groups(test: PropertyTest<Member<Sample>>) -> PropertyTest<Member<Sample>> {
    test.group::<Server>("db", 1)
        .clients_ask("db")
        .faults_of("db", faults::none())
        .in_group("db", |test| test.durable(["log"]))
        .always("empty", |w| w.group::<Server>("db").all(|server| server.log.is_empty()))
        .agrees_on_value("first", |node| node.get::<Server>()?.log.first().copied())
}

fn versions() -> PropertyTest<Versioned<Server, Server>> {
    let length = |server: &Server| server.log.len();
    harness::sweep::<Versioned<Server, Server>>(Versioned::Old(true))
        .upgrade_to(Versioned::New(true))
        .always("empty", move |w| w.up().all(|node| node.either(length, length) == 0))
}

/// A model with only what it needs.
pub struct Tokens;

impl model::Model for Tokens {
    type State = u64;
    type Input = Op;
    type Output = u64;

    fn initial(&self) -> u64 {
        0
    }

    fn step(&self, state: &u64, _input: &Op, output: Option<&u64>) -> Option<u64> {
        Some(*output.unwrap_or(state))
    }
}

fn models() -> PropertyTest<Server> {
    let several = model::nondeterministic("several", 0, |state: &u64, _: &Op| vec![(*state, 0)]);
    test()
        .linearizable(model::kv())
        .linearizable(model::register())
        .linearizable(model::cas_register())
        .linearizable(model::counter())
        .linearizable(model::deterministic("one", 0, |state: &mut u64, _: &Op| *state))
        .linearizable(several.per_key(|op| *op == Op::Read))
        .linearizable(model::own("tokens", Tokens, Op::clone, u64::clone))
}
