//! Drawn runs and shrunk runs keep to the fault model, and claims know which nodes it leaves out.

use orrery_harness::case::Swarm;
use orrery_harness::property::Failing;
use orrery_harness::property::prelude::*;
use orrery_harness::{Case, RunOptions, Verdict};
use orrery_run::protocol::{definition, erased};
use orrery_run::runner::Runner;
use orrery_sim::ledger::Family;
use orrery_sim::{NodeId, SimTime};

use crate::support::peers::{Flaw, Peer, SILENT, peers};
use crate::support::{Registered, case, swarm};

/// How many nodes are down or paused.
fn away(w: &Seen<'_, Peer>) -> usize {
    let world = w.world();
    let is_down = |id| world.node(id).is_none() && world.last_crash(id).is_some();
    NodeId::all(world.node_count()).filter(|id| is_down(*id) || world.is_paused(*id)).count()
}

/// The smallest run of each seed that fails.
fn failures(test: impl Fn() -> PropertyTest<Peer>, seeds: u64) -> Vec<Failing> {
    let all: Vec<_> = (0..seeds).filter_map(|seed| test().find(seed..seed + 1).unwrap()).collect();
    assert!(3 <= all.len(), "only {} seeds fail", all.len());
    all
}

fn passes(test: PropertyTest<Peer>, seeds: u64) {
    if let Some(failing) = test.find(0..seeds).unwrap() {
        panic!("seed {}: {failing}", failing.seed);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn no_kind_of_fault_takes_more_nodes_away_than_the_test_allows() {
    let limited = |faults: faults::Faults, most: u32| {
        let test = peers(Flaw::None).nodes(2 * most + 1).faults(faults.down_at_most(most));
        test.always("few are away", move |w| away(w) <= most as usize)
            .sometimes("as many as may be", move |w| away(w) == most as usize)
    };
    passes(limited(faults::all().except(Pause), 1), 150);
    passes(limited(faults::all().except(Disk), 1), 150);
    passes(limited(faults::all().and(Amnesia).and(Rot), 1), 300);
    passes(limited(faults::all().and(Amnesia).and(Rot), 1).heals_only_a_core(), 300);
    passes(limited(faults::all(), 1).aimed(50), 100);
    limited(faults::all().and(Amnesia), 2).swarm(strategies::swarms()).run(0..100);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_scenario_counts_nodes_that_stop_after_a_failed_sync() {
    let counts = [Family::Crash, Family::DiskError, Family::DiskFull].map(|family| (family, 6));
    let swarm = Swarm { counts: counts.into(), ..swarm() };
    let (definition, mut stopped) = (erased(definition::<Registered>()), 0);
    for seed in 0..100 {
        let case = Case { swarm: Some(swarm.clone()), ..case(seed) };
        let mut runner = Runner::new(&*definition, &case, &RunOptions::default()).unwrap();
        while runner.step() {
            let world = runner.world();
            assert!(world.now() == SimTime::ZERO || 2 <= world.up().count(), "seed {seed}");
        }
        stopped += runner.conclude().ledger.get("disk-error").map_or(0, |tally| tally.effective);
    }
    assert!(3 < stopped, "{stopped} syncs failed");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_smaller_run_has_no_more_nodes_away_than_the_test_allows() {
    // The second clause never breaks the claim in a drawn run, and needs fewer faults than the first.
    let test = || {
        peers(Flaw::None).always("young", |w| w.up().all(|peer| peer.restarts < 2) && away(w) < 2)
    };
    let (honest, _) = peers(Flaw::None).always("few are away", |w| away(w) < 2).built();
    for failing in failures(test, 60) {
        let report = honest.run(&failing.case, &RunOptions::default()).unwrap();
        assert_eq!(report.verdict, Verdict::Pass, "seed {}: {failing}", failing.seed);
    }
}

/// After the faults, at least `least` nodes are up, and all hear each other.
fn reunited(flaw: Flaw, least: usize) -> PropertyTest<Peer> {
    peers(flaw).after_heal("all hear each other", secs(2), move |w| {
        let up = w.up().count();
        least <= up && w.up().all(|peer| up <= peer.hears() + 1 && 2 <= peer.ticks)
    })
}

/// A shrunk run that misses its goal must do so because of the flaw: correct nodes reach the goal in it.
fn blames_the_flaw(test: impl Fn(Flaw) -> PropertyTest<Peer>, is_planted: bool) {
    let flawed =
        || if is_planted { test(Flaw::None).bug(&SILENT) } else { test(Flaw::FallsSilent) };
    let (correct, _) = test(Flaw::None).built();
    for failing in failures(flawed, crate::sample(30, 60)) {
        let case = Case { bugs: vec![], ..failing.case.clone() };
        let report = correct.run(&case, &RunOptions::default()).unwrap();
        assert_eq!(report.verdict, Verdict::Pass, "seed {}: {failing}", failing.seed);
        assert!(failing.size[1].items <= 9, "seed {}: {failing}", failing.seed);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn no_fault_of_a_smaller_run_outlives_the_heal() {
    blames_the_flaw(|flaw| reunited(flaw, 3), false);
    blames_the_flaw(|flaw| reunited(flaw, 3), true);
}

#[test]
#[ignore = "needs an optimised build"]
fn no_fault_of_a_smaller_run_outlives_the_heal_of_a_core() {
    blames_the_flaw(|flaw| reunited(flaw, 2).heals_only_a_core(), false);
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn claims_after_the_heal_of_a_core_see_only_the_core() {
    passes(reunited(Flaw::None, 2).heals_only_a_core(), crate::size(10, 100));
}

#[test]
fn a_story_says_how_many_nodes_are_left() {
    let test =
        peers(Flaw::None).always("n1 stays young", |w| w.node(1).is_none_or(|n| n.ticks < 3));
    let failing = test.find(0..1).unwrap().unwrap();
    assert_eq!(failing.case.nodes, 1);
    assert!(failing.to_string().contains("has 1 of 3 nodes, 0 of "), "{failing}");
}

#[test]
fn nodes_stay_if_a_claim_needs_their_number() {
    let test = peers(Flaw::None).faults(faults::all().down_at_most(2));
    let test = test.always("two are up", |w| w.world().events() < 3 || 2 <= w.up().count());
    let failing = test.find(0..100).unwrap().expect("two nodes are down at once");
    assert!(2 <= failing.case.nodes && 0 < failing.size[1].items, "{failing}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_smaller_run_with_more_events_does_not_call_them_a_part() {
    let mut failing = reunited(Flaw::FallsSilent, 3).find(0..24).unwrap().unwrap();
    // Nodes that are up for longer can send more.
    failing.size[0].events = failing.size[1].events - 1;
    let [before, after] = failing.size.map(|size| size.events);
    let told = format!("{after} events, where the first run had {before}");
    assert!(failing.to_string().replace('\n', " ").contains(&told), "{failing}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_claim_can_list_the_core() {
    let healed = |size: usize| {
        peers(Flaw::None).heals_only_a_core().after_heal("the core is up", secs(1), move |w| {
            let is_seen =
                |id: NodeId| w.node(id.0).is_some() == w.core().any(|member| member == id);
            size <= w.core().count() && NodeId::all(3).all(is_seen)
        })
    };
    passes(healed(2), 60);
    let failing = healed(3).find(0..60).unwrap().expect("some core has only two nodes");
    assert!(failing.to_string().contains("outside of the healed core"), "{failing}");
}

#[test]
#[ignore = "needs an optimised build"]
fn long_outages_outlast_a_timeout() {
    let test = || {
        let test = peers(Flaw::None).faults(faults::none().and(Partition));
        test.always("no timeout of 4s expires", |w| w.up().all(|peer| peer.longest_silence < 80))
    };
    passes(test().outages(ms(0)..ms(500)), 40);
    for test in [
        test(),
        test().outages(ms(0)..secs(12)),
        test().outages(secs(5)..secs(6)).faults_for(secs(12)).swarm(strategies::swarms()),
    ] {
        let failing = test.find(0..20).unwrap().expect("some partition lasts longer");
        assert!(failing.summary().starts_with("no timeout"), "{failing}");
    }
    let (_, case) = test().outages(ms(0)..secs(12)).built();
    assert!(SimTime::ZERO.saturating_add(secs(61)) < case.stop_at);
}

#[test]
fn outages_that_cannot_be_drawn_are_refused() {
    let error = |test: PropertyTest<Peer>| test.find(0..1).unwrap_err().to_string();
    let long = error(peers(Flaw::None).faults_for(secs(3)).outages(ms(0)..secs(8)));
    assert!(long.contains("raise `.faults_for` to at least 16s"), "{long}");
    let empty = error(peers(Flaw::None).outages(secs(8)..secs(8)));
    assert!(empty.contains("empty range 8s..8s"), "{empty}");
}
