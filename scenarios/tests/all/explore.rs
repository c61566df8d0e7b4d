//! Exploration finds each of these planted bugs, and no violation in the correct protocol within the same bounds.

use std::sync::Arc;

use orrery_harness::explore::{
    Exploration, ExploreOptions, Explored, Faults, Finding, Resources, explore_rising, explore_with,
};
use orrery_harness::{Case, Report, RunOptions, Verdict};
use orrery_run::protocol::Definition;
use orrery_scenarios::{Catalogue, Override, PlanFile, Token, registry};

use crate::support::{case, case_of};

const NO_FAULTS: Faults = Faults { drops: 0, duplicates: 0, crashes: 0 };
const ONE_CRASH: Faults = Faults { crashes: 1, ..NO_FAULTS };

fn explored(
    name: &str,
    set: &[&str],
    bug: Option<&str>,
    options: &ExploreOptions<'_>,
) -> (Exploration, Option<(Report, String)>) {
    let (catalogue, registry) = (Catalogue::builtin(), registry());
    let scenario = catalogue.load(name).unwrap();
    let set: Vec<Override> = set.iter().map(|text| text.parse().unwrap()).collect();
    let bugs: Vec<String> = bug.into_iter().map(String::from).collect();
    let case = scenario.case(&registry, None, &set, &bugs).unwrap();
    let subject = registry.get(&case.protocol).unwrap();
    let exploration = subject.explore(&case, options).unwrap_or_else(|error| panic!("{error}"));
    let shown = exploration.counterexample.as_ref().map(|found| {
        let (shown, report) = found.run.as_ref().unwrap_or_else(|error| panic!("{error}"));
        // The run is written to a file, as `orrery explore` does, and read back unchanged.
        let text = PlanFile::write(name, shown.only_interventions, &shown.interventions).unwrap();
        let scenario =
            scenario.clone().with_plan(PlanFile::from_text("found.toml", &text).unwrap());
        let back = scenario.case(&registry, Some(shown.seed), &set, &bugs).unwrap();
        let again = subject.run(&back, &RunOptions::default()).unwrap();
        assert_eq!(again.digest, report.digest);
        assert_eq!(again.violation.as_ref().map(|failure| &failure.found_by), Some(&found.rule));
        (again, Token::of(&scenario, shown.seed, &set, &bugs).to_string())
    });
    (exploration, shown)
}

/// With the bug the rule is violated. Without it, exploration finds no violation within the same bounds.
#[track_caller]
fn tells(name: &str, set: &[&str], (bug, rule): (&str, &str), options: &ExploreOptions<'_>) {
    let (exploration, shown) = explored(name, set, Some(bug), options);
    assert_eq!(exploration.verdict, Verdict::Fail, "{exploration:?}");
    let (report, token) = shown.unwrap();
    assert_eq!(report.violation.unwrap().found_by, rule);
    assert!(token.contains("+plan=found.toml~"), "{token}");
    let (right, _) = explored(name, set, None, options);
    assert_ne!(right.verdict, Verdict::Fail, "{right:?}");
    assert!(
        right.rules.iter().any(|it| it.name == rule && it.finding == Finding::Holds),
        "{right:?}"
    );
}

#[test]
fn half_of_the_servers_elect_two_leaders() {
    let options = ExploreOptions {
        timers: Some(2),
        operations: 0,
        is_time_frozen: true,
        ..ExploreOptions::default()
    };
    tells("raft/election", &["servers=2"], ("R12", "Leader Completeness"), &options);
}

#[test]
fn a_vote_that_a_crash_takes_is_given_again() {
    let options = ExploreOptions {
        faults: ONE_CRASH,
        timers: Some(2),
        operations: 0,
        depth: Some(8),
        is_time_frozen: true,
        ..ExploreOptions::default()
    };
    tells("raft/election", &["servers=2"], ("R2", "One Vote per Term"), &options);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_promise_that_a_crash_takes_is_broken() {
    let options = ExploreOptions {
        faults: ONE_CRASH,
        timers: Some(0),
        operations: 2,
        depth: Some(11),
        ..ExploreOptions::default()
    };
    tells("paxos/forgotten-promise", &[], ("P1", "Promises Kept"), &options);
}

/// Explores three nodes without timers.
fn explored_text(keys: &str, faults: Faults, states: u32) -> Exploration {
    let text = format!("format = 1\ntitle = 'Three'\nnodes = 3\nstop_at = '1s'\n{keys}");
    let case = case_of(&text).unwrap();
    let options = ExploreOptions {
        faults,
        states,
        timers: Some(0),
        is_time_frozen: true,
        ..ExploreOptions::default()
    };
    registry().get(&case.protocol).unwrap().explore(&case, &options).unwrap()
}

#[test]
fn an_invariant_that_needs_a_run_is_left_open_and_the_others_are_still_decided() {
    let keys = "protocol = 'commit'\nparameters.accounts = 2\nclients.count = 1\n\
                plan = [{ at = '10ms', request = { client = 'c1', operation = { Audit = {} } } }]";
    let all = explored_text(keys, Faults { duplicates: 1, ..NO_FAULTS }, 100_000);
    let of = |name| all.rules.iter().find(|rule| rule.name.starts_with(name)).unwrap().finding;
    assert_eq!(
        (all.verdict, of("AC1"), of("AC4")),
        (Verdict::Pass, Finding::Holds, Finding::Unknown)
    );
    let named = format!("{keys}\ncheck.always = ['AC1 Agreement', 'AC4 Non-Triviality']");
    let named = explored_text(&named, Faults { duplicates: 1, ..NO_FAULTS }, 100_000);
    assert_eq!(named.verdict, Verdict::Unknown);
    assert!(named.doubt.unwrap().contains("AC4"));
}

#[test]
fn a_wide_draw_is_sampled_and_gives_no_pass() {
    for states in [10, 1_000_000] {
        let some = explored_text("protocol = 'dynamo'", ONE_CRASH, states);
        assert!(some.verdict == Verdict::Unknown && some.transitions < 1_000, "{some:?}");
        assert!(some.bound.unwrap().contains("too many random values"));
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn no_rule_saves_three_generals_but_a_fourth_general_does() {
    let (registry, options) = (registry(), ExploreOptions::default());
    let explore = |case: &Case| registry.get("generals").unwrap().explore(case, &options).unwrap();
    let with = |name, traitor| case(name, &["lies=any", &format!("first_traitor={traitor}")]);
    let mut cases = ["n3", "n2", "n1"].map(|traitor| with("byzantine/three-generals", traitor));
    for rule in 0..256 {
        let first_failure = cases.iter_mut().position(|case| {
            case.parameters["rule"] = rule.into();
            explore(case).verdict == Verdict::Fail
        });
        // Only the rule to obey the commander survives both lieutenants, and it fails if the commander lies.
        assert_eq!(first_failure.map(|place| place == 2), Some(rule == 0b1100_1100), "{rule}");
    }
    assert_eq!(explore(&with("byzantine/generals", "n4")).verdict, Verdict::Pass);
    // IC2 is about a loyal commander.
    let rules = explore(&with("byzantine/generals", "n1")).rules;
    let open = rules.iter().filter(|rule| rule.finding != Finding::Holds);
    assert!(open.map(|rule| (&*rule.name, rule.finding)).eq([("IC2", Finding::Unknown)]));
}

fn definition(case: &Case) -> Arc<dyn Definition> {
    registry().get(&case.protocol).unwrap().shared_definition()
}

fn one_timer(faults: Faults) -> ExploreOptions<'static> {
    ExploreOptions {
        faults,
        timers: Some(1),
        states: 5_000,
        is_time_frozen: true,
        ..ExploreOptions::default()
    }
}

fn within(case: &Case, options: &ExploreOptions<'_>, resources: &Resources) -> Explored {
    explore_with(&*definition(case), case, options, resources).unwrap()
}

fn rising(case: &Case, budget: u64) -> Explored {
    let mut resources = Resources::default();
    resources.budget = Some(budget);
    explore_rising(&*definition(case), case, &ExploreOptions::default(), &resources).unwrap()
}

#[test]
fn a_missed_goal_fails_only_under_the_faults_of_the_scenario() {
    let one_drop = Faults { drops: 1, ..NO_FAULTS };
    for (loss, faults, verdict) in [
        ("link.loss=0%", one_drop, Verdict::Pass),
        ("link.loss=0.001%", ONE_CRASH, Verdict::Pass),
        ("link.loss=0.001%", one_drop, Verdict::Fail),
        ("link.loss=0.001%", Faults { crashes: 1, ..one_drop }, Verdict::Fail),
    ] {
        let mut case = case("two-phase-commit/commit", &["nodes=2", loss]);
        let tentative = within(&case, &one_timer(faults), &Resources::default()).exploration;
        assert_eq!(tentative.verdict, Verdict::Unknown, "{loss} {faults:?}");
        case.checks.has_tentative_goals = false;
        let found = within(&case, &one_timer(faults), &Resources::default()).exploration;
        assert_eq!(found.verdict, verdict, "{loss} {faults:?}");
        assert_ne!(found.goals[0].finding, Finding::Holds);
    }
}

#[test]
fn a_node_of_a_crash_stop_protocol_stays_down() {
    let found =
        within(&case("engine/quorum-wait", &[]), &one_timer(ONE_CRASH), &Resources::default());
    assert!(found.exploration.counterexample.is_none() && found.outside_fault_model.is_empty());
}

#[test]
fn rising_bounds_stay_within_the_fault_model() {
    for (name, faults, word) in [
        ("mutex/central", ONE_CRASH, "crashes"),
        ("store/quorum-age", Faults { duplicates: 1, ..NO_FAULTS }, "duplicates"),
    ] {
        let case = case(name, &[]);
        assert!(rising(&case, 1_000).attempts.iter().all(|it| it.bounds.faults == NO_FAULTS));
        let given = within(&case, &one_timer(faults), &Resources::default());
        assert_eq!(
            (given.exploration.verdict, given.outside_fault_model),
            (Verdict::Fail, vec![word])
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn rising_bounds_give_the_largest_complete_search_or_the_first_failure() {
    // An early timeout lets the sites abort, which misses the scenario's goal.
    let case = case("two-phase-commit/commit", &["nodes=2", "check.goals=[]"]);
    let largest = rising(&case, 12_000);
    let bounds = largest.bounds;
    assert_eq!((largest.exploration.verdict, bounds.faults.crashes), (Verdict::Pass, 1));
    let options = ExploreOptions { timers: bounds.timers, ..one_timer(bounds.faults) };
    let again = within(&case, &options, &Resources::default());
    assert_eq!(again.exploration.states, largest.exploration.states);
    assert_eq!(rising(&case, 10).exploration.verdict, Verdict::Unknown);
    let wrong = rising(&Case { bugs: vec!["T22".into()], ..case }, 12_000);
    assert_eq!(wrong.exploration.counterexample.unwrap().rule, "AC1 Agreement");
}

#[test]
fn bounds_within_which_nothing_happens_give_no_pass() {
    let found = rising(&case("raft/small", &[]), 1_000);
    assert!(found.attempts.iter().any(|it| it.is_complete));
    assert_eq!(found.exploration.verdict, Verdict::Unknown);
}

#[test]
fn a_search_without_enough_memory_is_unknown() {
    let mut resources = Resources::default();
    resources.memory = Some(1 << 20);
    let found = within(&case("raft/small", &[]), &one_timer(ONE_CRASH), &resources).exploration;
    assert_eq!(found.verdict, Verdict::Unknown);
    assert!(found.bound.unwrap().contains("1 MB of memory"));
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn the_number_of_threads_changes_no_result() {
    for (name, bug, timers) in
        [("gossip/small", None, 5), ("raft/small", Some("R2"), 2), ("commit/transfer", None, 1)]
            .into_iter()
            .take(crate::size(1, 3))
    {
        let case = Case { bugs: bug.into_iter().map(String::from).collect(), ..case(name, &[]) };
        let options = ExploreOptions {
            timers: Some(timers),
            states: crate::size(8_000, 100_000),
            ..one_timer(ONE_CRASH)
        };
        let [one, three] = [1, 3].map(|jobs| {
            let mut resources = Resources::default();
            resources.jobs = jobs;
            serde_json::to_value(within(&case, &options, &resources)).unwrap()
        });
        assert_eq!(one, three);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_refuted_violation_does_not_return_in_the_run_for_another_rule() {
    let options = ExploreOptions { timers: Some(3), states: 400, ..one_timer(NO_FAULTS) };
    let found = within(&case("swim/crash", &[]), &options, &Resources::default());
    assert_eq!(found.exploration.verdict, Verdict::Unknown);
    let mut reasons = found.properties.iter().filter_map(|it| it.reason.as_ref());
    assert!(reasons.any(|reason| reason.contains("`No Hasty Suspicion` fails first")));
}
