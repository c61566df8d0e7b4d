//! Monitors that are called only after changes of their summary remember and find the same as monitors that are called
//! after every event. Statistics are the same without the notes that they do not use.

use std::sync::Arc;

use orrery_harness::{Case, RunOptions, Testable};
use orrery_protocols::multi_paxos::MultiPaxos;
use orrery_protocols::raft::Raft;
use orrery_run::protocol::{Definition, definition, erased};
use orrery_run::runner::Runner;
use orrery_sim::registration::NoteEntry;
use orrery_sim::{Registration, WorldRef, erased};

use crate::support::{case, case_of, run};

/// How many events lie between two comparisons of the monitors' memories.
const APART: u64 = 128;

/// Makes the run of `case` with both kinds of monitors. Returns the rule that was violated.
fn compare<N: Testable>(definition: &Arc<dyn Definition<N>>, case: &Case) -> Option<String> {
    let configured = definition.with(&case.parameters).expect("the parameters are right");
    assert!(configured.summarize().is_some(), "{} summarizes no node", configured.name());
    let run = format!("{} of seed {} with {:?}", case.scenario, case.seed, case.bugs);
    let known = erased(Arc::clone(definition));
    let mut runner = Runner::new(&*known, case, &RunOptions::default()).expect("it can be run");
    let mut always = erased::panel(configured.monitors(runner.case().nodes), None);
    let checked = runner.monitors().names();
    always.retain(&|name| checked.contains(&name));
    let mut notes = vec![];
    while runner.step() {
        let world = runner.world();
        let step = world.last();
        for note in &step.notes {
            let node = step.handled_by.expect("somebody reports a milestone");
            let (time, event, note) = (step.time, step.number, note.clone());
            notes.push(erased::note::<N::Protocol>(&NoteEntry { time, event, node, note }));
        }
        let broken = always.after(world.last(), world.into());
        let first = broken.first().map(|(_, violation)| (violation.rule, &violation.facts));
        let found = runner.failure().map(|failure| (&*failure.rule, &failure.facts));
        assert!(first == found || runner.has_panicked(), "{run}: {first:?}, not {found:?}");
        if runner.has_ended() || world.events().is_multiple_of(APART) {
            let event = world.events();
            assert_eq!(runner.monitors().memory(), always.memory(), "{run}, event {event}");
        }
    }
    let world = WorldRef::from(runner.world()).known();
    let mut measured = notes.iter().filter(|entry| configured.is_measured(&entry.note)).cloned();
    let values = configured.measure(world, &mut measured);
    assert_eq!(values, configured.measure(world, &mut notes.iter().cloned()), "{run}");
    runner.failure().map(|failure| failure.rule.clone())
}

/// Runs some seeds without a bug, and one with each bug. The scenarios share the bugs among them. Returns how many of
/// the bugs violated a rule.
fn all<R: Registration>(scenarios: &[&str]) -> usize {
    let definition = definition::<R>();
    let mut caught = 0;
    for (turn, name) in scenarios.iter().enumerate() {
        let case = case(name, &[]);
        for seed in 0..2 {
            let broken = compare(&definition, &Case { seed, ..case.clone() });
            assert_eq!(broken, None, "{name}, seed {seed}");
        }
        for (seed, bug) in (100..).zip(R::BUGS).skip(turn).step_by(scenarios.len()) {
            let bugs = vec![bug.id.to_string()];
            caught +=
                usize::from(compare(&definition, &Case { seed, bugs, ..case.clone() }).is_some());
        }
    }
    caught
}

#[test]
#[ignore = "needs an optimised build"]
fn a_glance_at_a_server_of_raft_misses_nothing() {
    let caught = all::<Raft>(&["raft/chaos", "raft/membership-chaos", "raft/snapshot-chaos"]);
    assert!(3 < caught, "{caught}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_glance_at_a_process_of_multi_paxos_misses_nothing() {
    let caught = all::<MultiPaxos>(&["paxos/chaos", "paxos/compaction-chaos", "paxos/lease-chaos"]);
    assert!(0 < caught, "{caught}");
}

/// Two updates of one key spread from opposite corners. With G8, the sites that have different ones count as equal.
#[test]
fn the_spatial_scenario_is_long_enough_to_judge_convergence() {
    let second = r#"plan = [
  { at = "1s", request = { client = "c2", operation = { Put = { key = "x", value = "2" } }, to = "n49" } },"#;
    let text = include_str!("../../catalogue/gossip/spatial.toml")
        .replace("plan = [", second)
        .replace("count = 1", "count = 2")
        .replace("parameters = {", r#"parameters = { comparison = "recent", recent = "1ms","#);
    let case = case_of(&text).unwrap();
    assert_eq!(run(&case).violation, None);
    assert_eq!(
        run(&Case { bugs: vec!["G8".into()], ..case }).violation.unwrap().rule,
        "Convergence"
    );
}
