//! What hunts find in the built-in protocols, what they leave alone, and what they report.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use orrery_harness::hunt::{Coverage, Method};
use orrery_harness::{Case, CaseError};
use orrery_run::verdict::PropertyKind;
use orrery_scenarios::{Catalogue, Worlds, registry};
use orrery_search::hunt::{Found, Search, Unvisited};
use orrery_search::shrink::{ShrinkOptions, shrink};
use orrery_search::sweep::Shard;
use orrery_sim::plan::Action;

use crate::support::{case_of, case_with};

fn hunt(case: &Case, method: Method, events: u64) -> Option<Found> {
    let definition = registry().get(&case.protocol).unwrap().shared_definition();
    let worlds = |_| Ok(case.clone());
    let search = Search::new(&*definition, &worlds).seed(case.seed).methods(&[method]);
    search.events(events).run(&mut |_| ControlFlow::Continue(())).unwrap().1
}

#[test]
#[ignore = "needs an optimised build"]
fn phases_and_races_find_lost_writes_and_stale_reads_by_the_history_alone() {
    for (bug, world) in [
        ("R6", &["nodes=3"][..]),
        ("R19", &["nodes=3"]),
        ("R8", &["nodes=5"]),
        ("R8", &["nodes=3", "link.connection=true"]),
    ] {
        let set = [world, &["check.always=[]", "check.goals=[]"]].concat();
        let wrong = case_with("raft/chaos", None, &set, &[bug]);
        let right = case_with("raft/chaos", None, &set, &[]);
        for method in [Method::Phases, Method::Races] {
            let what = format!("{method:?} {bug} {world:?}");
            let found = hunt(&wrong, method, 400_000).expect(&what);
            assert_eq!(found.method(), method);
            let (_, report) = found.run().unwrap();
            assert!(report.violation.unwrap().is_of_history(), "{what}");
            assert!(hunt(&right, method, 30_000).is_none(), "{what}");
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn phases_and_races_crash_no_node_in_a_world_without_crashes() {
    // Only a crash shows that a follower has acknowledged entries before their sync.
    for (swarm, is_found) in [("crashes = 5", true), ("partitions = 5", false)] {
        let text = format!(
            r#"format = 1
            title = "Early acknowledgements"
            protocol = "raft"
            nodes = 3
            stop_at = "10s"
            disk = {{ sync = {{ uniform = "1ms..5ms" }} }}
            clients = {{ count = 3, keys = 1, mix = {{ put = 1, get = 1 }} }}
            swarm = {{ until = "5s", {swarm} }}
            check = {{ always = [], history = {{ linearizable = "kv" }} }}"#
        );
        let case = Case { bugs: vec!["R5".into()], ..case_of(&text).unwrap() };
        for method in [Method::Phases, Method::Races] {
            assert_eq!(hunt(&case, method, 100_000).is_some(), is_found, "{method:?} {swarm}");
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn rounds_find_the_mistakes_of_paxos_that_need_several_unfinished_ballots() {
    for (bugs, is_wrong) in [(&["P4"][..], true), (&["P8"], true), (&[], false)] {
        let case = case_with("paxos/synod-chaos", None, &["nodes=3"], bugs);
        assert_eq!(hunt(&case, Method::Rounds, 20_000).is_some(), is_wrong, "{bugs:?}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn administrators_who_all_wait_for_one_server_are_no_stall() {
    let text = r#"
format = 1
title = "A second server is added"
protocol = "raft"
nodes = 2
stop_at = "2s"
parameters = { election_timeout = "30ms..60ms", heartbeat = "15ms", voters = ["n1"], pre_vote = true, sticky = true }
clients = { count = 3, timeout = "25ms", patience = "1h", mix = { put = 1 } }
swarm = { from = "50ms", until = "1s", crashes = 2, partitions = 2 }
plan = [{ at = "100ms", request = { client = "c1", operation = { AddServer = { server = "n2" } } } }]
check = { goals = [{ name = "clients are served", when = "complete #3", after = "quiet", within = "300ms" }] }
"#;
    let found = hunt(&case_of(text).unwrap(), Method::Episodes, 100_000);
    assert_eq!(found.as_ref().and_then(Found::failure), None);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_end_of_a_found_episode_repeats_no_value_of_its_moves() {
    let text = r#"
format = 1
title = "Clients cannot reach this goal"
protocol = "raft"
nodes = 3
stop_at = "2s"
clients = { count = 1, mix = { put = 1 } }
swarm = { from = "50ms", until = "1s", partitions = 2 }
check = { goals = [{ name = "many", when = "complete #1000", after = "quiet" }] }
"#;
    let mut asks_before_the_end = false;
    for seed in 1..=6 {
        let world = Case { seed, ..case_of(text).unwrap() };
        let (case, _) = hunt(&world, Method::Episodes, 100_000).unwrap().run().unwrap();
        let (mut values, mut clients) = (BTreeSet::new(), vec![]);
        let mut earlier = vec![];
        for item in &case.plan.items {
            if let Action::Request { client, operation, .. } = &item.action {
                assert!(values.insert(operation["Put"]["value"].to_string()), "{operation}");
                clients.push(*client);
            } else if item.name.as_deref() == Some("quiet") {
                earlier = std::mem::take(&mut clients);
            }
        }
        asks_before_the_end |= earlier.contains(&clients[0]);
    }
    assert!(asks_before_the_end);
}

#[test]
fn a_stall_of_all_clients_keeps_its_faults_when_it_shrinks() {
    let text = r#"
format = 1
title = "A majority stays down"
protocol = "abd"
nodes = 3
stop_at = "2s"
clients = { count = 2, think = "50ms", patience = "1h", mix = { put = 1 } }
plan = [{ at = "300ms", crash = "n2" }, { at = "300ms", crash = "n3" }, { name = "calm", at = "1s", heal = "all" }]
check = { goals = [{ name = "clients are served", when = "complete #3", after = "calm" }] }
"#;
    let subject = registry().get("abd").unwrap().clone();
    let shrunk = shrink(&subject, &case_of(text).unwrap(), &ShrinkOptions::default()).unwrap();
    let crashes =
        shrunk.case.plan.items.iter().filter(|it| matches!(it.action, Action::Crash { .. }));
    assert_eq!(crashes.count(), 2);
}

fn worlds_of(protocol: &str) -> Worlds {
    Worlds::of_protocol(protocol, &Catalogue::builtin(), &registry(), &[], &[]).unwrap().unwrap()
}

/// Hunts as the command does, and expects no failure.
fn survey(
    worlds: &Worlds,
    with: impl Fn(Search<'_>) -> Search<'_>,
    watch: &mut dyn FnMut(&Coverage) -> ControlFlow<()>,
) -> Coverage {
    let protocol = worlds.draw(0).unwrap().protocol;
    let definition = registry().get(&protocol).unwrap().shared_definition();
    let draw = |seed| worlds.draw(seed).map_err(|errors| CaseError(errors.plain()));
    let search = with(Search::new(&*definition, &draw).survey(worlds.survey(1)));
    let (coverage, found) = search.run(watch).unwrap();
    assert_eq!(found.as_ref().and_then(Found::failure), None, "{protocol}");
    coverage
}

fn whole_survey(worlds: &Worlds, with: impl Fn(Search<'_>) -> Search<'_>) -> Coverage {
    survey(worlds, with, &mut |_| ControlFlow::Continue(()))
}

fn until_each_scenario_has_run(coverage: &Coverage) -> ControlFlow<()> {
    if coverage.unvisited().unswept.is_empty() {
        ControlFlow::Break(())
    } else {
        ControlFlow::Continue(())
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_judges_every_goal_of_its_scenarios_before_its_first_campaign() {
    for subject in registry().all().filter(|subject| !subject.runs_programs()) {
        if !crate::is_in_sample(subject.name(), 10) {
            continue;
        }
        let worlds = worlds_of(subject.name());
        let coverage =
            survey(&worlds, |search| search.events(10_000_000), &mut until_each_scenario_has_run);
        assert_eq!(coverage.episodes(), worlds.scenarios().count() as u64, "{}", subject.name());
        let mut left_out = coverage.left_out(&worlds.as_written());
        left_out.retain(|it| it.kind == PropertyKind::Goal);
        assert_eq!(left_out, [], "{}", subject.name());
    }
}

#[test]
fn a_short_hunt_names_what_it_has_not_visited() {
    let unvisited = whole_survey(&worlds_of("snapshot"), |search| search.events(4)).unvisited();
    assert_eq!(unvisited.scenarios, ["snapshot/chaos (lai-yang)"]);
    assert_eq!(unvisited.unswept, unvisited.scenarios);
    // The swarm draws two to six nodes.
    assert_eq!(unvisited.nodes.len(), 4);
}

#[test]
#[ignore = "needs an optimised build"]
fn visits_are_the_same_on_any_number_of_threads_and_after_a_break() {
    let worlds = worlds_of("snapshot");
    let whole = whole_survey(&worlds, |search| search.events(70_000).jobs(1));
    assert_eq!(whole.unvisited(), Unvisited::default());
    assert!((70_000..75_000).contains(&whole.events()), "{}", whole.events());
    let first = survey(&worlds, |search| search.events(70_000), &mut until_each_scenario_has_run);
    let stored = serde_json::to_string(&first).unwrap();
    let read = || serde_json::from_str(&stored).unwrap();
    assert_eq!(whole_survey(&worlds, |search| search.events(70_000).jobs(3).after(read())), whole);

    // Half of the events suffice for a shard's part.
    let shard = Shard::new(2, 2).unwrap();
    let part = whole_survey(&worlds, |search| search.events(70_000).shard(shard));
    assert_eq!(part.unvisited(), Unvisited::default());
}

#[test]
fn a_hunt_continues_the_progress_of_an_earlier_release() {
    let stored = r#"{"growth":[[900,2]],"episodes":9,"worlds":[1],"steps":[1,2],"reached":[]}"#;
    let read = || serde_json::from_str(stored).unwrap();
    let coverage =
        whole_survey(&worlds_of("snapshot"), |search| search.events(3_000).after(read()));
    assert!((3_000..3_900).contains(&coverage.events()), "{}", coverage.events());
    assert_eq!(coverage.unvisited(), Unvisited::default());
    // Most steps appear at the start of the one new campaign.
    assert!(coverage.new_steps() < coverage.steps() / 2, "{coverage:?}");
}

#[test]
fn episodes_judge_a_goal_about_the_final_state() {
    let with_goal = |state: &str| {
        let text = format!(
            r#"
format = 1
title = "All nodes come to rest"
protocol = "two-phase-commit"
nodes = 2
stop_at = "3s"
swarm = {{ until = "500ms", crashes = 2, loss = "10%" }}
plan = [{{ at = "2900ms", calm = true }}]
check.goals = [{{ name = "final", when = "time > 2s and {state}", after = "quiet" }}]
"#
        );
        case_of(&text).unwrap()
    };
    // The nodes are idle long before the time of the goal.
    assert!(hunt(&with_goal("count(up) = 2"), Method::Episodes, 2_000).is_none());
    let found = hunt(&with_goal("count(up) = 1"), Method::Episodes, 2_000).unwrap();
    let failure = found.run().unwrap().1.violation.unwrap();
    assert_eq!(failure.rule, "final");
    assert!(failure.facts[0].ends_with("of `rested`"), "{failure:?}");
}
