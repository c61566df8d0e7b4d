//! The scenarios of five protocols obey their conformance rules. `ORRERY_CASES=100` tries so many seeds of each.

use orrery_harness::{Case, Report, RunOptions, Verdict};
use orrery_scenarios::{Catalogue, Override, Scenario, registry};

/// Longer runs are cut short here, which leaves them without a verdict.
const EVENTS: u64 = 4000;

fn run(case: &Case) -> Report {
    let mut case = Case { event_budget: EVENTS, ..case.clone() };
    case.checks.add_conformance();
    registry().get(&case.protocol).unwrap().run(&case, &RunOptions::default()).unwrap()
}

#[expect(clippy::disallowed_methods, reason = "the number of seeds changes no run")]
fn seeds() -> u64 {
    std::env::var("ORRERY_CASES").map_or(1, |seeds| seeds.parse().unwrap())
}

fn sweep(protocol: &str) {
    let (catalogue, registry) = (Catalogue::builtin(), registry());
    let scenarios = catalogue.names().map(|name| catalogue.load(name).unwrap());
    let mut runs = 0;
    for scenario in scenarios.filter(|scenario| scenario.protocol() == protocol) {
        let parts = scenario.compared().into_iter();
        let parts: Vec<_> =
            parts.map(|value| vec![Override { key: "compare".into(), value }]).collect();
        for set in if parts.is_empty() { vec![vec![]] } else { parts } {
            let seeds = if scenario.is_about_one_seed() { 1 } else { seeds() };
            for seed in (scenario.default_seed()..).take(seeds as usize) {
                let case = scenario.case(&registry, Some(seed), &set, &[]).unwrap();
                if case.protocol != protocol || case.expect != Verdict::Pass {
                    continue;
                }
                let Report { verdict, token, violation, .. } = run(&case);
                assert_ne!(
                    verdict,
                    Verdict::Fail,
                    "orrery tui {token} --conformance\n{violation:#?}"
                );
                runs += 1;
            }
        }
    }
    assert!(10 < runs, "{runs} runs of {protocol}");
}

#[test]
fn raft_conforms() {
    sweep("raft");
}

#[test]
fn paxos_conforms() {
    sweep("paxos");
}

#[test]
fn multi_paxos_conforms() {
    sweep("multi-paxos");
}

#[test]
fn commit_conforms() {
    sweep("commit");
}

#[test]
fn swim_conforms() {
    sweep("swim");
}

/// Invariants find these bugs only after a crash at the right moment.
#[test]
fn a_rule_names_a_bug_in_a_run_without_faults() {
    let scenario = Catalogue::builtin().load("raft/election").unwrap();
    let case = scenario.case(&registry(), None, &[], &[]).unwrap();
    for (bug, rule) in [("R2", "Persistent State"), ("R5", "Durable before Answering")] {
        let report = run(&Case { bugs: vec![bug.into()], ..case.clone() });
        assert_eq!(report.violation.map(|failure| failure.rule).as_deref(), Some(rule), "{bug}");
    }
}

#[test]
fn a_rule_names_a_read_that_no_quorum_has_confirmed() {
    let scenario = Catalogue::builtin().load("raft/chaos").unwrap();
    let report = run(&scenario.case(&registry(), None, &[], &["R18".into()]).unwrap());
    assert_eq!(report.violation.map(|failure| failure.rule).as_deref(), Some("Confirmed Reads"));
}

#[test]
fn rare_runs_break_no_rule_and_no_invariant() {
    for (name, part, seed, events) in [
        // A new leader gets the refusal of a request of its earlier term, when its log was longer.
        ("raft/replication-chaos", None, 2000, 2100),
        // A deposed leader appends a configuration after its successor has committed three others.
        ("raft/options-chaos", Some("membership"), 3072, 250),
        // A follower with a rotten record crashes while its confirmation of an entry is in transit.
        ("raft/rotten-record", None, 1095, 1000),
        // A process accepts a command for a slot that its journal already calls decided, and restarts.
        ("paxos/reconfiguration-chaos", None, 3037, 2000),
        // An acceptor crashes with a torn record, just after it has synced and confirmed an earlier one.
        ("paxos/options-chaos", Some("weights"), 4093, 873),
        // A reader gets a duplicate of its work, and then the abort of a coordinator that has lost its end record.
        ("commit/straggler-chaos", Some("presumed-commit"), 5_002_614, 563),
    ] {
        let set = part.map(|value| Override { key: "compare".into(), value: value.into() });
        let scenario = Catalogue::builtin().load(name).unwrap();
        let report = run(&scenario.case(&registry(), Some(seed), set.as_slice(), &[]).unwrap());
        assert_ne!(report.verdict, Verdict::Fail, "{name}: {:#?}", report.violation);
        assert!(events < report.events, "{name}");
    }
}

#[test]
fn the_key_adds_the_rules_to_the_chosen_invariants_and_changes_no_run() {
    let report = |check: &str| {
        let text = format!(
            "format = 1\ntitle = 'x'\nprotocol = 'raft'\nnodes = 3\nstop_at = '1s'\n{check}"
        );
        let case = Scenario::from_text("x", &text).unwrap().case(&registry(), None, &[], &[]);
        registry().get("raft").unwrap().run(&case.unwrap(), &RunOptions::default()).unwrap()
    };
    let (plain, all) = (report("check.conformance = false"), report("check.conformance = true"));
    assert_eq!(all.digest, plain.digest);
    assert_eq!(all.invariants.len(), plain.invariants.len() + 1);
    let one = report("check = { always = ['Log Matching'], conformance = true }");
    assert_eq!(one.invariants.keys().collect::<Vec<_>>(), ["Conformance Rules", "Log Matching"]);
}
