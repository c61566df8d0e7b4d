//! Upgrades to another type of node.

#[path = "../../../examples/upgrades/vote.rs"]
mod vote;

use orrery_harness::prelude::*;
use orrery_harness::saved::{Fit, SavedFailure};
use orrery_harness::sim::plan::Version;
use orrery_harness::sim::{Context, Data, Node, NodeId, Protocol, Start};
use serde::Serialize;

use crate::saved::hunted;
use vote::{Aliased, Compatible, Renamed, upgrade};

#[test]
fn a_hunt_upgrades_and_rolls_back_and_its_failure_is_saved() {
    for (case, (subject, _), needed) in [
        (hunted(upgrade::<Renamed>().connections()), upgrade::<Renamed>().built(), Version::New),
        (hunted(upgrade::<Aliased>()), upgrade::<Aliased>().built(), Version::Old),
    ] {
        let mut installed = case.plan.items.iter().filter_map(|item| item.action.installed());
        assert!(installed.any(|(_, version)| version == needed));
        let saved = SavedFailure::of(&*subject, &case).unwrap().unwrap();
        assert_eq!(saved.replay(&*subject, &case).unwrap().fit, Fit::Same);
        assert!(!saved.replay(&*upgrade::<Compatible>().built().0, &case).unwrap().fails());
    }
    upgrade::<Aliased>().without_rollbacks().hunt(30_000);
}

#[test]
fn drawn_upgrades_keep_the_limit_on_nodes_that_are_down() {
    upgrade::<Compatible>()
        .always("two are up", |w| w.world().events() < 3 || 2 <= w.up().count())
        .run(0..100);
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
