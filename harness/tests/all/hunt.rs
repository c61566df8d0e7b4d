//! The hunt finds a failing run, which is plain data and the same each time.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use crate::support::{Registered, case, swarm};
use orrery_harness::case::Checks;
use orrery_harness::hunt::{Coverage, Method, ShrunkFailure};
use orrery_harness::{Case, RunOptions, Verdict, registered};
use orrery_search::hunt::{Found, Hunt, HuntOptions, Search, Violated};
use orrery_search::sweep::Shard;
use orrery_sim::ledger::Family;
use orrery_sim::plan::Action;
use orrery_sim::{Duration, Order};

fn hunted(case: &Case) -> Hunt {
    let options = HuntOptions { seed: 7, events: 20_000, progress: &|_, _| {} };
    orrery_search::hunt::hunt(&registered::<Registered>(), case, &options).unwrap()
}

fn search(case: &Case, with: impl Fn(Search<'_>) -> Search<'_>) -> (Coverage, Option<Found>) {
    let definition = registered::<Registered>().shared_definition();
    let worlds = |_| Ok(case.clone());
    with(Search::new(&*definition, &worlds)).run(&mut |_| ControlFlow::Continue(())).unwrap()
}

/// Only the invariant is checked. The register applies a late retry twice, so its history can be wrong.
fn steady() -> Case {
    Case { checks: Checks::default(), ..case(7) }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_late_retry_is_found_in_a_scenario_without_faults() {
    let found = search(&case(7), |search| search.events(2_000_000)).1;
    assert!(found.expect("a write takes effect twice").failure().unwrap().is_of_history());
}

fn stale() -> Case {
    Case { bugs: vec![String::from("STALE")], swarm: Some(swarm()), ..case(7) }
}

#[test]
fn each_method_alone_finds_a_run_in_which_no_timer_fires_early() {
    for method in Method::ALL {
        let found = search(&stale(), |all| all.methods(&[*method]).events(200_000).jobs(1)).1;
        let found = found.unwrap_or_else(|| panic!("{method:?} finds nothing"));
        let (case, report) = found.run().unwrap();
        assert_eq!((found.method(), report.verdict), (*method, Verdict::Fail));
        let mut items = case.plan.items.iter().chain(&case.interventions);
        assert!(!items.any(|item| matches!(item.action, Action::Fire { .. })));
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_method_alone_keeps_to_its_events() {
    let right = steady();
    for method in Method::ALL {
        let (coverage, found) = search(&right, |all| all.methods(&[*method]).events(10_000));
        assert!(found.is_none() && (10_000..15_000).contains(&coverage.events()), "{method:?}");
    }
}

#[test]
fn what_it_finds_is_a_run_like_any_other() {
    let (case, report) = hunted(&stale()).found.expect("stale reads are everywhere");
    let again = registered::<Registered>().run(&case, &RunOptions::default()).unwrap();
    assert_eq!((&again.digest, again.verdict), (&report.digest, Verdict::Fail));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_spends_no_more_than_it_may() {
    let right = steady();
    let hunt = hunted(&right);
    assert!(hunt.found.is_none() && 2 < hunt.runs, "{hunt:?}");
    assert!((20_000..25_000).contains(&hunt.events), "{}", hunt.events);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_budget_of_events_gives_the_same_result_on_any_number_of_threads_and_after_a_break() {
    let right = steady();
    let whole = search(&right, |search| search.events(100_000).jobs(1)).0;
    assert!(0 < whole.steps() && 100_000 <= whole.events());
    assert_eq!(search(&right, |search| search.events(100_000).jobs(3)).0, whole);
    let first = search(&right, |search| search.events(50_000)).0;
    assert_eq!(search(&right, |search| search.events(100_000).after(first.clone())).0, whole);
}

#[test]
#[ignore = "needs an optimised build"]
fn shards_share_the_events_and_search_differently() {
    let shard = |number| {
        search(&steady(), |all| all.events(20_000).shard(Shard::new(number, 2).unwrap())).0
    };
    let (first, second) = (shard(1), shard(2));
    assert_ne!(first, second);
    assert!((10_000..15_000).contains(&first.events()), "{}", first.events());
}

#[test]
fn an_episode_shrinks_to_a_few_lines_and_has_only_the_faults_of_its_scenario() {
    let mut stale = stale();
    stale.swarm.as_mut().unwrap().counts.remove(&Family::Crash);
    let subject = registered::<Registered>();
    let mut episodes = 0;
    for seed in 0..6 {
        let found = search(&stale, |search| search.seed(seed).events(200_000)).1.unwrap();
        let finding = ShrunkFailure::of(&subject, found, &|| false).unwrap();
        assert_eq!(finding.report.verdict, Verdict::Fail);
        if finding.is_episode {
            episodes += 1;
            let mut actions = finding.case.plan.items.iter().map(|item| &item.action);
            assert!(!actions.any(|action| matches!(action, Action::Crash { .. })));
            assert!(finding.story.len() <= 15, "{:#?}", finding.story);
            assert!(finding.story.iter().any(|line| line.contains("Get")), "{:#?}", finding.story);
        }
    }
    assert!(0 < episodes);
}

#[test]
fn the_adversary_keeps_the_order_of_connections_and_reorder_windows() {
    let subject = registered::<Registered>();
    for order in
        [Order::Connection(Duration::from_secs(1)), Order::Window(Duration::from_millis(1))]
    {
        let mut stale = stale();
        stale.links.default.order = order;
        let findings =
            (0..4).map(|seed| search(&stale, |search| search.seed(seed).events(200_000)).1);
        let findings =
            findings.map(|found| ShrunkFailure::of(&subject, found.unwrap(), &|| false).unwrap());
        let episodes: Vec<_> = findings.filter(|finding| finding.is_episode).collect();
        assert!(!episodes.is_empty());
        for finding in episodes {
            let mut latest = BTreeMap::new();
            for item in &finding.case.plan.items {
                assert!(!matches!(item.action, Action::Duplicate(_)));
                if let Action::Deliver(address) = item.action {
                    assert!(
                        latest.insert((address.from, address.to), address.number)
                            < Some(address.number)
                    );
                }
            }
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_search_past_its_failures_is_the_same_on_any_number_of_threads() {
    let all_failures = |jobs| {
        let mut violated = Violated::default();
        let mut covered = Coverage::default();
        loop {
            let (coverage, found) = search(&stale(), |search| {
                search.events(6_000).jobs(jobs).past(&violated).after(covered.clone())
            });
            let Some(found) = found else { return (violated.rules().to_vec(), coverage) };
            assert!(violated.add(found.failure().unwrap()), "a rule is found twice");
            covered = coverage;
        }
    };
    let (rules, coverage) = all_failures(1);
    assert!(!rules.is_empty());
    assert_eq!((rules, coverage), all_failures(3));
}

#[test]
fn a_run_that_violates_an_ignored_rule_does_not_pass() {
    let (mut case, mut report) = hunted(&stale()).found.unwrap();
    while report.verdict == Verdict::Fail {
        let mut rules = case.checks.ignored.clone();
        let rule = report.violation.unwrap().rule;
        assert!(!rules.contains(&rule), "{rule}");
        rules.push(rule);
        case.checks.ignored = rules;
        report = registered::<Registered>().run(&case, &RunOptions::default()).unwrap();
    }
    assert_eq!(report.verdict, Verdict::Unknown);
}
