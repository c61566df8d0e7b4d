//! Exploration of all states of a case. A state that violates a rule becomes a normal run.

use crate::support::{Registered, case};
use orrery_harness::explore::{Exploration, ExploreOptions, Faults, Finding};
use orrery_harness::{Case, RunOptions, Verdict, registered};
use orrery_sim::plan::{Action, Item, Trigger};
use orrery_sim::{ClientId, Predicate};
use serde_json::json;

const ONE_CRASH: Faults = Faults { drops: 0, duplicates: 0, crashes: 1 };

fn options(operations: usize) -> ExploreOptions<'static> {
    ExploreOptions { operations, ..ExploreOptions::default() }
}

/// A case of two nodes, whose clients invoke these operations, alternating.
fn asking(bug: Option<&str>, operations: &[serde_json::Value]) -> Case {
    let mut case = Case { nodes: 2, bugs: bug.into_iter().map(String::from).collect(), ..case(1) };
    case.clients.workload = None;
    for (place, operation) in operations.iter().enumerate() {
        let client = ClientId(place as u32 % 2 + 1);
        let action = Action::Request { client, operation: operation.clone(), to: None };
        case.plan.items.push(Item {
            name: None,
            trigger: Trigger::Behind(5),
            within: None,
            action,
        });
    }
    case
}

fn put(value: &str) -> serde_json::Value {
    json!({ "Put": { "key": "k", "value": value } })
}

fn get() -> serde_json::Value {
    json!({ "Get": { "key": "k" } })
}

fn explored(case: &Case, options: &ExploreOptions<'_>) -> Exploration {
    registered::<Registered>().explore(case, options).unwrap_or_else(|error| panic!("{error}"))
}

/// The rule that a case violates in some state. The run to this state is repeated from its data and must give the same
/// result.
#[track_caller]
fn broken(case: &Case, options: &ExploreOptions<'_>) -> (String, usize) {
    let exploration = explored(case, options);
    assert_eq!(exploration.verdict, Verdict::Fail, "{exploration:?}");
    let found = exploration.counterexample.unwrap();
    let (shown, report) = found.run.unwrap_or_else(|error| panic!("{error}: {:?}", found.steps));
    let again = registered::<Registered>().run(&shown, &RunOptions::default()).unwrap();
    assert_eq!(again.digest, report.digest);
    assert_eq!(again.violation.as_ref().map(|failure| &failure.found_by), Some(&found.rule));
    (found.rule, found.steps.len())
}

#[test]
fn what_holds_in_every_state_passes_and_says_how_far_it_looked() {
    let case = asking(None, &[put("a"), get()]);
    let all = explored(&case, &options(2));
    assert_eq!((all.verdict, &all.bound, &all.doubt), (Verdict::Pass, &None, &None), "{all:?}");
    assert!(all.rules.iter().all(|rule| rule.finding == Finding::Holds));
    let names: Vec<_> = all.rules.iter().map(|rule| rule.name.as_str()).collect();
    assert_eq!(names, ["Steady", "linearizability", "panic"]);
    let near = explored(&case, &ExploreOptions { depth: Some(3), ..options(2) });
    assert_eq!((near.verdict, near.depth), (Verdict::Pass, Some(3)));
    let few = explored(&case, &ExploreOptions { states: 10, ..options(2) });
    assert_eq!((few.verdict, few.states), (Verdict::Unknown, 10));
    assert!(few.depth < all.depth && few.rules.iter().all(|rule| rule.finding == Finding::Unknown));
}

#[test]
fn an_invariant_is_judged_in_every_state() {
    let case = asking(Some("SKIPS"), &[put("a"), put("b"), put("c")]);
    assert_eq!(explored(&case, &options(2)).verdict, Verdict::Pass);
    assert_eq!(broken(&case, &options(3)).0, "Steady");
}

#[test]
fn clients_histories_are_judged_in_every_state() {
    let case = asking(Some("STALE"), &[put("a"), get(), put("b"), get()]);
    assert_eq!(explored(&case, &options(2)).verdict, Verdict::Pass);
    assert_eq!(broken(&case, &options(4)).0, "linearizability");
}

#[test]
fn a_panic_is_a_broken_rule() {
    let case = asking(Some("PANICS"), &[put("a"), put("b"), put("c")]);
    assert_eq!(broken(&case, &options(3)).0, "panic");
}

#[test]
fn what_a_crash_takes_depends_on_the_disk() {
    // A version is assigned again if the crash destroyed the first write, which was noted but not synced.
    let case = asking(None, &[put("a"), put("b")]);
    assert_eq!(explored(&case, &options(2)).verdict, Verdict::Pass);
    let crashes = ExploreOptions { faults: ONE_CRASH, ..options(2) };
    assert_eq!(broken(&case, &crashes).0, "Steady");
}

#[test]
fn it_begins_at_any_event_of_a_run() {
    let case = Case { bugs: vec![String::from("SKIPS")], ..case(1) };
    let run = registered::<Registered>().run(&case, &RunOptions::default()).unwrap();
    let at = run.violation.unwrap().event;
    // Directly before the failure, few steps are needed to reach it. Up to there, the run that shows it is the original
    // one.
    let near = ExploreOptions { from: Some(at - 1), ..options(1) };
    let (rule, steps) = broken(&case, &near);
    assert_eq!(rule, "Steady");
    assert!(steps <= 2, "{steps}");
    let error =
        registered::<Registered>().explore(&case, &ExploreOptions { from: Some(at + 1), ..near });
    assert!(error.unwrap_err().to_string().starts_with(&format!("the run ends with event {at}")));
}

#[test]
fn a_goal_holds_if_every_order_reaches_it_and_fails_with_a_run() {
    for (when, operations, finding, verdict) in [
        ("complete Put", 1, Finding::Holds, Verdict::Pass),
        ("n1.version = 1", 1, Finding::Holds, Verdict::Pass),
        ("complete Put #2", 2, Finding::Holds, Verdict::Pass),
        ("complete Put #2", 1, Finding::Unknown, Verdict::Pass),
        ("write", 1, Finding::NotAsked, Verdict::Pass),
        ("send", 1, Finding::Violated, Verdict::Fail),
        ("complete Get", 2, Finding::Violated, Verdict::Fail),
        ("n1.version = 3", 2, Finding::Violated, Verdict::Fail),
    ] {
        let mut case = asking(None, &[put("a"), put("b")]);
        case.clients.entries = Some(vec![orrery_sim::NodeId(1)]);
        for item in &mut case.plan.items {
            item.trigger = Trigger::At(orrery_sim::SimTime::from_nanos(1_000));
        }
        let (name, when) = (String::from(when), Some(when.parse::<Predicate>().unwrap()));
        case.checks.goals.push(orrery_harness::case::Goal {
            name,
            when,
            after: None,
            within: None,
        });
        let all = explored(&case, &options(operations));
        assert_eq!((all.goals[0].finding, all.verdict), (finding, verdict), "{all:?}");
        if verdict == Verdict::Fail {
            assert!(broken(&case, &options(operations)).0.starts_with("goal"));
        }
    }
}
