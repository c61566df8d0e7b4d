//! The scenarios of five protocols obey their conformance rules. `ORRERY_CASES=100` tries so many seeds of each.

use orrery_harness::definition::{definition, erased};
use orrery_harness::{Case, Report, Testable, Verdict};
use orrery_protocols::conformance::{Checker, Conforming};
use orrery_protocols::{
    commit::Commit, multi_paxos::MultiPaxos, paxos::Paxos, raft::Raft, swim::Swim,
};
use orrery_scenarios::{Catalogue, Override, registry, traced};
use orrery_sim::Registration;

/// Longer runs are cut short here, which leaves them without a verdict.
const EVENTS: u64 = 4000;

fn run<R: Registration<Node: Conforming + Testable>>(case: &Case) -> Report {
    let case = Case { event_budget: EVENTS, ..case.clone() };
    let mut checker = Checker::<R::Node>::default();
    traced::run(&*erased(definition::<R>()), &case, &mut |world| checker.after(world)).unwrap()
}

#[expect(clippy::disallowed_methods, reason = "the number of seeds changes no run")]
fn seeds() -> u64 {
    std::env::var("ORRERY_CASES").map_or(1, |seeds| seeds.parse().unwrap())
}

fn sweep<R: Registration<Node: Conforming + Testable>>() {
    let (catalogue, registry) = (Catalogue::builtin(), registry());
    let scenarios = catalogue.names().map(|name| catalogue.load(name).unwrap());
    let mut runs = 0;
    for scenario in scenarios.filter(|scenario| scenario.protocol() == R::NAME) {
        let parts = scenario.compared().into_iter();
        let parts: Vec<_> =
            parts.map(|value| vec![Override { key: "compare".into(), value }]).collect();
        for set in if parts.is_empty() { vec![vec![]] } else { parts } {
            let seeds = if scenario.is_about_one_seed() { 1 } else { seeds() };
            for seed in (scenario.default_seed()..).take(seeds as usize) {
                let case = scenario.case(&registry, Some(seed), &set, &[]).unwrap();
                if case.protocol != R::NAME || case.expect != Verdict::Pass {
                    continue;
                }
                let Report { verdict, token, violation, .. } = run::<R>(&case);
                assert_ne!(verdict, Verdict::Fail, "orrery tui {token}\n{violation:#?}");
                runs += 1;
            }
        }
    }
    assert!(10 < runs, "{runs} runs of {}", R::NAME);
}

#[test]
fn raft_conforms() {
    sweep::<Raft>();
}

#[test]
fn paxos_conforms() {
    sweep::<Paxos>();
}

#[test]
fn multi_paxos_conforms() {
    sweep::<MultiPaxos>();
}

#[test]
fn commit_conforms() {
    sweep::<Commit>();
}

#[test]
fn swim_conforms() {
    sweep::<Swim>();
}

/// Invariants find these bugs only after a crash at the right moment.
#[test]
fn a_rule_names_a_bug_in_a_run_without_faults() {
    let scenario = Catalogue::builtin().load("raft/election").unwrap();
    let case = scenario.case(&registry(), None, &[], &[]).unwrap();
    for (bug, rule) in [("R2", "Persistent State"), ("R5", "Durable before Answering")] {
        let report = run::<Raft>(&Case { bugs: vec![bug.into()], ..case.clone() });
        assert_eq!(report.violation.map(|failure| failure.rule).as_deref(), Some(rule), "{bug}");
    }
}
