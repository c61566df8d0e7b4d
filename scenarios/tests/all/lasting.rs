//! Goals that must stay true or recur, and the facts of missed goals.

use orrery_harness::{Case, Verdict};
use orrery_scenarios::{Catalogue, registry, write_case};
use orrery_search::hunt::{HuntOptions, hunt};
use orrery_search::shrink::{ShrinkOptions, shrink};
use orrery_sim::SimTime;

use crate::support::{case_of, run};

const ONE_LEADER: &str = r#"when = 'count(role = "leader") = 1', within = "1s""#;
const SERVICE: &str = r#"when = "complete", within = "1s""#;
/// All servers are down for two seconds, long after the first election.
const STALL: &str = r#"plan = [
  { at = "2s", crash = "n1" }, { at = "2s", crash = "n2" }, { at = "2s", crash = "n3" },
  { at = "4s", restart = "n1" }, { at = "4s", restart = "n2" },
]"#;

fn case(rest: &str, goal: &str) -> Result<Case, String> {
    let text = format!(
        "format = 1\ntitle = \"t\"\nprotocol = \"raft\"\nnodes = 3\nstop_at = \"6s\"\nlink = {{ latency = \"2ms\" }}\n\
         clients = {{ count = 1, keys = 1, think = \"50ms\", mix = {{ put = 1 }} }}\n{rest}\n\
         check = {{ goals = [{{ name = \"g\", {goal} }}] }}"
    );
    case_of(&text)
}

#[test]
fn a_stall_that_ends_fails_only_a_goal_that_lasts() {
    for (goal, key, fact) in [
        (ONE_LEADER, "stays", "stopped being true at 2.0"),
        (SERVICE, "recurs", "not again within 1s"),
    ] {
        let lasting = format!("{goal}, {key} = true");
        assert_eq!(run(&case(STALL, goal).unwrap()).verdict, Verdict::Pass);
        assert_eq!(run(&case("", &lasting).unwrap()).verdict, Verdict::Pass);
        let stalled = case(STALL, &lasting).unwrap();
        let failure = run(&stalled).violation.unwrap();
        assert!(failure.is_goal() && failure.facts[0].contains(fact), "{failure:#?}");
        let text = write_case(&stalled, "x.toml", "t", &[], &registry()).unwrap();
        assert!(text.contains(&format!("{key} = true")), "{text}");
    }
}

/// The further facts of a goal that is missed while n1 leads, n3 gets no entries and n5 is down.
fn culprits(when: &str) -> Vec<String> {
    let text = format!(
        r#"format = 1
title = "t"
protocol = "raft"
nodes = 5
stop_at = "600ms"
parameters = {{ election_timeout = "10s..20s" }}
link = {{ latency = "2ms" }}
plan = [
  {{ at = "1ms", disturb = {{ to = "n3", kind = "AppendEntries", loss = "100%" }} }},
  {{ at = "10ms", fire = {{ node = "n1", timer = "Election" }} }},
  {{ name = "begin", at = "500ms", crash = "n5" }},
]
check.goals = [{{ name = "g", when = '{when}', after = "begin" }}]
"#
    );
    let mut facts = run(&case_of(&text).unwrap()).violation.expect(when).facts;
    assert!(facts[0].ends_with("between `begin` and 0.600000s"), "{facts:?}");
    facts.split_off(1)
}

#[test]
fn a_missed_goal_names_the_nodes_and_values_that_keep_it_false() {
    let lags = "n3 has commit_index = 0";
    let leads = "n1 has commit_index = 1";
    let follows = "n2 has commit_index = 1";
    for (when, expected) in [
        ("all(commit_index >= 1)", vec![lags]),
        ("not any(commit_index = 0)", vec![lags]),
        ("min(commit_index) >= 1", vec![lags]),
        ("count(commit_index = 0) = 0", vec![lags]),
        ("n2.commit_index >= 1 and n3.commit_index >= 1", vec![lags]),
        ("n3.commit_index >= 1 or n5.commit_index >= 1", vec![lags, "n5 is down"]),
        ("count(commit_index >= 1) > 3", vec![lags, "n5 is down"]),
        ("all(commit_index = leader.commit_index)", vec![lags, leads]),
        ("max(commit_index) - min(commit_index) = 0", vec![leads, lags]),
        ("any(commit_index > 1)", vec![leads, follows, lags, "2 more nodes keep it false"]),
        ("n2.role = \"leader\"", vec!["n2 has role = \"follower\""]),
        ("not n2.up", vec!["n2 is up"]),
    ] {
        assert_eq!(culprits(when), expected, "{when}");
    }
}

#[test]
fn a_missed_goal_that_blames_no_node_describes_all() {
    let facts = culprits("candidate.commit_index > 0");
    assert_eq!(facts[0], "no node is candidate");
    assert!(facts[1].contains("n1 is leader"), "{facts:?}");
    assert!(culprits("note Elected")[0].contains("n1 is leader"));
}

#[test]
fn a_goal_must_recur_after_the_last_event_too() {
    let plan = r#"plan = [{ at = "2s", crash = "n1" }, { at = "2s", crash = "n2" }, { at = "2s", crash = "n3" }]"#;
    let mut silent = case(plan, r#"when = "deliver", within = "1s", recurs = true"#).unwrap();
    silent.clients.count = 0;
    assert_eq!(run(&silent).verdict, Verdict::Fail);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_demands_it_only_after_the_faults() {
    let swarm = r#"swarm = { from = "100ms", until = "2s", crashes = 4, partitions = 4 }"#;
    let hunt = |within: &str| {
        let goal =
            format!(r#"when = "complete", after = "quiet", within = "{within}", recurs = true"#);
        let options = HuntOptions { seed: 1, events: 60_000, progress: &|_, _| {} };
        hunt(registry().get("raft").unwrap(), &case(swarm, &goal).unwrap(), &options).unwrap().found
    };
    assert!(hunt("3s").is_none());
    // An election takes longer.
    assert!(hunt("100ms").is_some());
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_accepts_a_goal_that_stays_true_while_all_nodes_are_idle() {
    let scenario = Catalogue::builtin().load("two-phase-commit/chaos").unwrap();
    let case = scenario.case(&registry(), None, &[], &[]).unwrap();
    let options = HuntOptions { seed: 1, events: 20_000, progress: &|_, _| {} };
    assert!(
        hunt(registry().get(&case.protocol).unwrap(), &case, &options).unwrap().found.is_none()
    );
}

#[test]
fn a_wrong_goal_is_told_what_would_be_right() {
    let problem = |goal: &str| case("", goal).unwrap_err();
    assert!(problem(r#"when = "complete", recurs = true"#).contains("within = "));
    assert!(problem(&format!("{SERVICE}, stays = true")).contains("recurs = true"));
    assert!(problem(&format!("{ONE_LEADER}, stays = true, recurs = true")).contains("one of them"));
}

#[test]
fn a_stall_shrinks_to_a_stall_and_not_to_clients_that_stop() {
    let stalled = case(STALL, &format!("{SERVICE}, recurs = true")).unwrap();
    let shrunk =
        shrink(registry().get("raft").unwrap(), &stalled, &ShrinkOptions::default()).unwrap();
    assert!(shrunk.case.clients.workload.is_some());
    assert!(0 < shrunk.after.items, "{:#?}", shrunk.case.plan);
}

#[test]
fn a_condition_that_holds_at_its_item_is_reached_although_no_event_follows() {
    let plan = r#"plan = [{ at = "2s", crash = "n1" }, { at = "2s", crash = "n2" }, { name = "last", at = "2s", crash = "n3" }]"#;
    let mut silent = case(plan, r#"when = "time > 1s", after = "last""#).unwrap();
    (silent.clients.count, silent.stop_at) = (0, SimTime::from_nanos(2_000_001_000));
    let report = run(&silent);
    assert_eq!(report.goals[0].reached_at_ns, Some(2_000_000_000));
}
