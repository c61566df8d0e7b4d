//! Upgrades to another type of node.

#[path = "../../../examples/upgrades/vote.rs"]
mod vote;

use orrery_harness::Case;
use orrery_harness::prelude::*;
use orrery_harness::sim::{Context, Data, Digest, Node, NodeId, Protocol, Start};
use orrery_search::saved::{Fit, SavedFailure};
use orrery_search::shrink::Witness;
use orrery_search::sweep::{Shard, SweepOptions};
use serde::Serialize;

use crate::saved::hunted;
use vote::{Compatible, Renamed, upgrade};

#[test]
#[ignore = "needs an optimised build"]
fn a_hunted_upgrade_on_connections_is_saved() {
    let (case, (subject, _)) =
        (hunted(upgrade::<Renamed>().connections()), upgrade::<Renamed>().built());
    let saved = SavedFailure::of(&subject, &case).unwrap().unwrap();
    assert_eq!(saved.replay(&subject, &case).unwrap().fit, Fit::Same);
    assert!(!saved.replay(&upgrade::<Compatible>().built().0, &case).unwrap().fails());
}

#[test]
fn sweeps_roll_back_unless_the_test_forbids_it() {
    let rollbacks = |test: PropertyTest<_>| {
        let (subject, case) = test.built();
        let plan = |seed| {
            Witness::of(subject.definition(), &Case { seed, ..case.clone() })
                .unwrap()
                .case
                .plan
                .items
        };
        (0..10).flat_map(plan).filter(|item| item.action.word() == "rollback").count()
    };
    assert_ne!(rollbacks(upgrade::<Compatible>()), 0);
    assert_eq!(rollbacks(upgrade::<Compatible>().without_rollbacks()), 0);
}

#[test]
fn drawn_upgrades_keep_the_limit_on_nodes_that_are_down() {
    upgrade::<Compatible>()
        .always("two are up", |w| w.world().events() < 3 || 2 <= w.up().count())
        .run(0..40);
}

/// A line of a progress file as release 0.1.3 wrote it: without results for the new version.
fn without_new_version(line: &str) -> String {
    let mut run: serde_json::Map<_, _> = serde_json::from_str(line).unwrap();
    run.shift_remove("sum");
    if let Some(serde_json::Value::Array(results)) = run.get_mut("properties") {
        results.retain(|result| !result["kind"].as_str().unwrap().contains("version"));
    }
    let mut head = serde_json::to_string(&run).unwrap();
    head.pop();
    format!("{head},\"sum\":\"{:08x}\"}}\n", Digest::of(&head).unwrap().bits() as u32)
}

#[test]
fn a_resumed_sweep_repeats_the_runs_that_say_nothing_of_the_new_version() {
    let (subject, case) = upgrade::<Compatible>().built();
    let path = crate::progress::folder("upgrades").join("a.sweep");
    let options =
        SweepOptions { jobs: 1, stops_at_failure: false, failures_shown: 1, progress: &|_, _| {} };
    let open = || {
        let sweep = subject.sweep(&case, 0..4, Shard::WHOLE, &options);
        sweep.kept_in(&path, "votes".into(), "1".into()).unwrap()
    };
    let fresh = open().run(&|seed| seed.to_string()).unwrap();
    assert_eq!(open().done(), 4);

    let text = std::fs::read_to_string(&path).unwrap();
    let old: String = text.lines().take(4).map(without_new_version).collect();
    std::fs::write(&path, old).unwrap();
    let resumed = open();
    assert_eq!(resumed.done(), 0);
    assert_eq!(resumed.run(&|seed| seed.to_string()).unwrap(), fresh);
    assert_eq!(std::fs::read_to_string(&path).unwrap(), text);
}

/// Sends its configuration to the others, again and again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Greeter<M>(M);

impl<M: Data> Protocol for Greeter<M> {
    type Config = M;
    type Message = M;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

impl<M: Data> Node for Greeter<M> {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), ms(1));
        Self(start.config.clone())
    }
    fn on_message(&mut self, _: NodeId, _: M, _: &mut Context<'_, Self>) {}
    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        ctx.broadcast(&self.0);
        ctx.set_timer((), ms(500));
    }
}

#[test]
fn an_unreadable_message_names_both_versions_even_if_no_fault_is_tolerated() {
    type Both = Versioned<Greeter<u8>, orrery_harness::sim::Replayed<Greeter<u16>>>;
    let test = |new| {
        let test = orrery_harness::sweep::<Both>(Versioned::Old(1));
        test.upgrade_to(Versioned::New(new)).nodes(2).faults(faults::none())
    };
    test(255).run(0..10);
    let failing = test(256).find(0..10).unwrap().unwrap();
    let facts = failing.report.violation.unwrap().facts;
    assert!(facts[0].contains("old version, which cannot read a message of the new"), "{facts:?}");
    assert_eq!(facts[1], "the message is 256");
    assert_eq!(failing.case.plan.items.len(), 1);
}
