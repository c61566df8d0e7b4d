//! Every scenario of the catalogue has its expected verdict and detects the bugs that it claims to detect.

use std::collections::BTreeMap;

use orrery_harness::case::{Goal, Narration};
use orrery_harness::{Case, Report, Verdict};
use orrery_scenarios::{Catalogue, registry};
use orrery_sim::{Bug, Difficulty};

use crate::conformance::run_as_expected;
use crate::support::{bug_tokens, case, compared_cases, load, run, seed_count};

/// The test of the golden digests covers a scenario's own seed. `ORRERY_CASES=100` tries so many other seeds of each.
#[test]
#[ignore = "needs an optimised build"]
fn every_scenario_ends_as_it_says_with_other_seeds() {
    for name in Catalogue::builtin().names() {
        let scenario = load(name);
        for seed in (1000..1000 + seed_count()).filter(|_| !scenario.is_about_one_seed()) {
            for case in compared_cases(&scenario, seed) {
                run_as_expected(&case);
            }
        }
    }
}

#[test]
fn each_bug_has_an_id_of_its_own_and_one_token() {
    let mut owners = BTreeMap::new();
    for subject in registry().all() {
        for bug in subject.bugs() {
            let other = owners.insert(bug.id, subject.name());
            assert_eq!(other, None, "`{}` of {} has the id of another", bug.id, subject.name());
        }
    }
    // The tokens are committed, so a bug cannot leave the registry unnoticed.
    let mut with_token: Vec<&str> = bug_tokens().map(|(id, _)| id).collect();
    with_token.sort_unstable();
    assert_eq!(owners.into_keys().collect::<Vec<_>>(), with_token);
}

/// The first of 400 runs, from the seed of `case` on, that fails with `bug`.
fn first_catch(case: &Case, bug: &str) -> Option<Report> {
    let with_bug = |seed| run(&Case { seed, bugs: vec![bug.into()], ..case.clone() });
    (case.seed..case.seed + 400).map(with_bug).find(|report| report.verdict == Verdict::Fail)
}

/// A bug of these protocols breaks one of its own rules in the first scenario that is said to find it.
const WITH_EXACT_RULES: [&str; 10] = [
    "mutex",
    "election",
    "snapshot",
    "termination",
    "deadlock",
    "broadcast",
    "clock-sync",
    "generals",
    "ben-or",
    "bft",
];

/// Every scenario without random faults must catch its bug, and so must some scenario if the bug is easy. Bugs that take
/// longer to find have a committed token each, which `orrery bugs --verify` replays.
#[test]
#[ignore = "needs an optimised build"]
fn bugs_are_caught_by_the_scenarios_that_are_said_to_find_them() {
    let registry = registry();
    for protocol in WITH_EXACT_RULES {
        assert!(registry.get(protocol).is_some(), "{protocol}");
    }
    for subject in registry.all() {
        for (index, bug) in subject.bugs().iter().enumerate() {
            if index == 0 || crate::is_in_sample(bug.id, 10) {
                expect_catches(bug, WITH_EXACT_RULES.contains(&subject.name()));
            }
        }
    }
}

fn expect_catches(bug: &Bug, has_exact_rules: bool) {
    assert!(!bug.found_by.is_empty(), "{} is found by nothing", bug.id);
    let mut is_caught = false;
    let mut swarms = vec![];
    for (place, name) in bug.found_by.iter().enumerate() {
        let case = case(name, &[]);
        let is_exact = has_exact_rules && place == 0;
        if case.swarm.is_some() && !is_exact {
            swarms.push(case);
            continue;
        }
        let report =
            first_catch(&case, bug.id).unwrap_or_else(|| panic!("{name} misses {}", bug.id));
        is_caught = true;
        if is_exact {
            let failure = report.violation.unwrap();
            assert!(bug.breaks.contains(&&*failure.found_by), "{}: {failure:?}", bug.id);
            let without_bug = run(&Case { seed: report.seed, ..case });
            assert_eq!(without_bug.verdict, Verdict::Pass, "{}", bug.id);
        }
    }
    if !is_caught && bug.difficulty == Difficulty::Easy {
        let catches = |case: &Case| first_catch(case, bug.id).is_some();
        assert!(swarms.iter().any(catches), "{} is not caught by {:?}", bug.id, bug.found_by);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn every_sentence_of_the_stories_about_faults_is_told() {
    let lines = include_str!("scripts/raft/faults.runs").lines();
    for name in lines.filter_map(|line| line.strip_prefix("run ")).chain(["engine/clock-step"]) {
        let mut case = case(name, &[]);
        let goal = |note: &Narration| Goal {
            name: note.say.clone(),
            when: Some(note.when.clone()),
            after: None,
            within: None,
        };
        case.checks.goals = case.narration.iter().map(goal).collect();
        for goal in run(&case).goals {
            assert!(goal.reached_at_event.is_some(), "{name}: {}", goal.name);
        }
    }
}
