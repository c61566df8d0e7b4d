//! The scenarios of five protocols obey their conformance rules.
//!
//! The passes over the catalogue, in `golden` and `catalogue`, check that with [`run_as_expected`].

use orrery_harness::{Case, Report, Verdict};
use orrery_scenarios::{Golden, registry};

use crate::support::{self, case_of, case_with, load};

const PROTOCOLS: [&str; 5] = ["raft", "paxos", "multi-paxos", "commit", "swim"];

/// The name of the rules among the invariants of a report.
const RULES: &str = "Conformance Rules";

/// How many runs of each protocol the quick test makes.
const QUICK_RUNS: usize = 3;

fn run_with_rules(case: &Case) -> Report {
    let mut case = case.clone();
    case.checks.has_conformance = true;
    support::run(&case)
}

fn must_conform(case: &Case) -> bool {
    case.expect == Verdict::Pass && PROTOCOLS.contains(&case.protocol.as_str())
}

/// Runs a case, which must end with its expected verdict. If that is a pass, the run must obey the rules of its protocol.
pub(crate) fn run_as_expected(case: &Case) -> Report {
    let has_rules = must_conform(case);
    let report = if has_rules { run_with_rules(case) } else { support::run(case) };
    let option = if has_rules { " --conformance" } else { "" };
    let command = format!("orrery tui {}{option}", report.token);
    let why = (&report.violation, &report.goals);
    assert_eq!(report.verdict, report.expected, "{command}\n{why:#?}");
    if has_rules {
        assert_eq!(report.invariants.get(RULES), Some(&true), "{command}");
    }
    report
}

#[test]
fn all_protocols_with_rules_are_listed() {
    for subject in registry().all() {
        let has_rules = subject.definition().conformance().is_some();
        assert_eq!(has_rules, PROTOCOLS.contains(&subject.name()), "{}", subject.name());
    }
}

/// The quick part of the pass in `golden`.
#[test]
#[ignore = "needs an optimised build"]
fn the_shortest_runs_of_each_protocol_conform_to_their_end() {
    let registry = registry();
    let mut all: Vec<Golden> = Golden::all().collect();
    all.sort_by_key(crate::golden::events_of);
    let mut runs = PROTOCOLS.map(|_| 0);
    for golden in all {
        let scenario = load(golden.scenario());
        let Some(place) = PROTOCOLS.iter().position(|name| *name == scenario.protocol()) else {
            continue;
        };
        let case = scenario.case(&registry, None, golden.part().as_slice(), &[]).unwrap();
        if case.protocol == scenario.protocol() && must_conform(&case) {
            runs[place] += 1;
            if runs[place] <= QUICK_RUNS {
                run_as_expected(&case);
            }
        }
    }
    assert!(runs.iter().all(|count| *count > 10), "{PROTOCOLS:?} have only {runs:?} runs");
}

/// The other checks find these bugs only after a fault at the right moment.
#[test]
fn a_rule_names_a_bug_before_it_does_harm() {
    for (name, bug, rule) in [
        ("raft/election", "R2", "Persistent State"),
        ("raft/election", "R5", "Durable before Answering"),
        ("raft/chaos", "R18", "Confirmed Reads"),
    ] {
        let case = Case { event_budget: 4000, ..case_with(name, None, &[], &[bug]) };
        let report = run_with_rules(&case);
        assert_eq!(report.violation.map(|failure| failure.rule).as_deref(), Some(rule), "{bug}");
    }
}

#[test]
fn the_key_adds_the_rules_to_the_chosen_invariants_and_changes_no_run() {
    let report = |check: &str| {
        let text = format!(
            "format = 1\ntitle = 'x'\nprotocol = 'raft'\nnodes = 3\nstop_at = '1s'\n{check}"
        );
        support::run(&case_of(&text).unwrap())
    };
    let (plain, all) = (report("check.conformance = false"), report("check.conformance = true"));
    assert_eq!(all.digest, plain.digest);
    assert_eq!(all.invariants.len(), plain.invariants.len() + 1);
    let one = report("check = { always = ['Log Matching'], conformance = true }");
    assert_eq!(one.invariants.keys().collect::<Vec<_>>(), [RULES, "Log Matching"]);
}
