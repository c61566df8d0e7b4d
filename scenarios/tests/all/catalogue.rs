//! Every scenario of the catalogue has its expected verdict and detects the bugs that it claims to detect.

use std::collections::BTreeMap;

use orrery_harness::case::{Goal, Narration};
use orrery_harness::{Report, RunOptions, Verdict};
use orrery_scenarios::{Catalogue, Override, Scenario, registry};
use orrery_sim::Difficulty;

/// The report of one run.
#[track_caller]
fn run(scenario: &Scenario, seed: u64, bugs: &[&str]) -> Report {
    run_with(scenario, seed, &[], bugs)
}

#[track_caller]
fn run_with(scenario: &Scenario, seed: u64, set: &[Override], bugs: &[&str]) -> Report {
    let registry = registry();
    let bugs: Vec<String> = bugs.iter().map(|bug| (*bug).to_string()).collect();
    let case = scenario.case(&registry, Some(seed), set, &bugs);
    let case = case.unwrap_or_else(|errors| panic!("{}", errors.plain()));
    let subject = registry.get(&case.protocol).expect("the case found it");
    subject.run(&case, &RunOptions::default()).expect("a case can be run")
}

fn load(name: &str) -> Scenario {
    Catalogue::builtin().load(name).unwrap_or_else(|errors| panic!("{}", errors.plain()))
}

/// The number of seeds to try besides a scenario's own: 1, or the value of `ORRERY_CASES`.
#[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
fn other_seeds() -> u64 {
    std::env::var("ORRERY_CASES").ok().and_then(|cases| cases.parse().ok()).unwrap_or(1)
}

/// The test of the golden digests covers a scenario's own seed.
#[test]
fn every_scenario_ends_as_it_says_with_other_seeds() {
    for name in Catalogue::builtin().names() {
        let scenario = load(name);
        let parts = scenario.compared().into_iter();
        let parts = parts.map(|value| vec![Override { key: "compare".into(), value }]);
        let parts: Vec<Vec<Override>> = parts.collect();
        for set in if parts.is_empty() { vec![vec![]] } else { parts } {
            for seed in (1000..1000 + other_seeds()).filter(|_| !scenario.is_about_one_seed()) {
                let report = run_with(&scenario, seed, &set, &[]);
                let why = (&report.violation, &report.goals);
                assert_eq!(report.verdict, report.expected, "{name} {set:?} seed {seed}: {why:#?}");
            }
        }
    }
}

#[test]
fn no_two_bugs_have_the_same_id() {
    let mut owners = BTreeMap::new();
    for subject in registry().all() {
        for bug in subject.bugs() {
            let other = owners.insert(bug.id, subject.name());
            assert_eq!(other, None, "`{}` of {} has the id of another", bug.id, subject.name());
        }
    }
    assert!(19 <= owners.len(), "{owners:?}");
}

/// Whether a scenario draws no faults.
fn is_script(name: &str) -> bool {
    load(name).case(&registry(), None, &[], &[]).is_ok_and(|case| case.swarm.is_none())
}

/// The first of `seeds` runs that fails with `bug`, and what found it.
fn first_catch(name: &str, bug: &str, seeds: u64) -> Option<(u64, String)> {
    let scenario = load(name);
    let first = scenario.default_seed();
    (first..first + seeds).find_map(|seed| {
        let report = run(&scenario, seed, &[bug]);
        let failed = report.verdict == Verdict::Fail;
        failed.then(|| (seed, report.violation.map_or(String::new(), |failure| failure.found_by)))
    })
}

#[test]
fn every_bug_names_scenarios_that_are_there() {
    let catalogue = Catalogue::builtin();
    for subject in registry().all() {
        for bug in subject.bugs() {
            assert!(!bug.found_by.is_empty(), "{} is found by nothing", bug.id);
            for name in bug.found_by {
                let is_there = catalogue.names().any(|known| known == *name);
                assert!(is_there, "{}: {name} is not there", bug.id);
            }
        }
    }
}

/// Bugs that take longer to find have a committed token each, which `orrery bugs --verify` replays. The next test covers
/// those with a script.
#[test]
fn every_easy_bug_is_caught_by_a_scenario_that_is_said_to_find_it() {
    for subject in registry().all() {
        for bug in subject.bugs().iter().filter(|bug| bug.difficulty == Difficulty::Easy) {
            let caught = bug.found_by.iter().any(|name| is_script(name))
                || bug.found_by.iter().any(|name| first_catch(name, bug.id, 400).is_some());
            assert!(caught, "{} is not caught by any of {:?}", bug.id, bug.found_by);
        }
    }
}

/// A scenario without drawn faults shows its bug in the run that it names.
#[test]
fn every_script_catches_the_bugs_that_it_is_said_to_find() {
    for subject in registry().all() {
        for bug in subject.bugs() {
            for name in bug.found_by.iter().filter(|name| is_script(name)) {
                let caught = first_catch(name, bug.id, 400);
                assert!(caught.is_some(), "{} is not caught by {name}", bug.id);
            }
        }
    }
}

#[test]
fn scripted_scenarios_catch_their_bugs_at_once() {
    for (name, bug, found_by) in [
        ("raft/figure-8", "R1", "Leader Completeness"),
        ("raft/stale-read", "R18", "linearizability"),
        ("raft/deaf-leader", "R38", "goal `a third leader`"),
        ("raft/split-brain", "R12", "Election Safety"),
        ("raft/forgetful-voter", "R2", "One Vote per Term"),
        ("paxos/hole", "P12", "State Machine Safety"),
        ("paxos/chosen-behind-a-gap", "P11", "P2c"),
        ("paxos/disjoint-quorums", "P13", "P2c"),
        ("paxos/alpha-window", "P14", "P2c"),
        ("paxos/lease-step", "P18", "linearizability"),
        ("replication/read-inversion", "Q1", "linearizability"),
        ("replication/concurrent-writers", "Q2", "linearizability"),
        ("replication/blind-write", "Q3", "linearizability"),
        ("paxos/merely-accepted", "P20", "Integrity"),
        ("replication/primary-crash", "Q13", "linearizability"),
        ("replication/fencing", "Q14", "Committed Entries Stay"),
        ("replication/high-watermark", "Q15", "linearizability"),
        ("paxos/forgotten-promise", "P1", "Promises Kept"),
        ("paxos/chosen-but-unknown", "P2", "Integrity"),
        ("paxos/chosen-but-unknown", "P3", "P2c"),
        ("paxos/two-reports", "P4", "P2c"),
        ("paxos/late-accept", "P7", "Promises Kept"),
        ("paxos/lost-disk", "P17", "P2c"),
        ("paxos/fast-quorum", "P15", "Integrity"),
        ("paxos/fast-recovery", "P16", "Choosable"),
        ("paxos/duelling-proposers", "P19", "goal `a value is chosen`"),
        ("raft/refused-round", "R16", "linearizability"),
        ("raft/old-round", "R42", "linearizability"),
        ("raft/early-read-index", "R17", "linearizability"),
        ("raft/late-acks", "R19", "linearizability"),
        ("raft/late-acks", "R20", "linearizability"),
        ("raft/lease-transfer", "R21", "linearizability"),
        ("raft/lease-drift", "R22", "linearizability"),
        ("raft/pre-vote-deadlock", "R35", "goal `n1 leads`"),
        ("raft/partial-partition", "R36", "goal `n1 sees that it is not heard`"),
        ("raft/lease-rival", "R36", "linearizability"),
        (
            "raft/disruptive-server",
            "R36",
            "goal `the leader is the same, and so is the others' term`",
        ),
        ("raft/equal-timeouts", "R37", "goal `a leader`"),
    ] {
        let (seed, by) = first_catch(name, bug, 1).unwrap_or_else(|| panic!("{name} misses {bug}"));
        assert_eq!((seed, by.as_str()), (load(name).default_seed(), found_by), "{name} with {bug}");
    }
}

/// A buggified site reveals a bug that a log of this length would not: a snapshot without the sessions of clients.
#[test]
fn a_site_shows_a_bug_that_nothing_else_comes_by() {
    let scenario = load("raft/buggify");
    let caught = |set: &[Override]| {
        let fails = |seed: &u64| run_with(&scenario, *seed, set, &["R30"]).verdict == Verdict::Fail;
        (0..60).filter(fails).count()
    };
    assert!(0 < caught(&[]));
    assert_eq!(caught(&["swarm.buggify=false".parse().unwrap()]), 0);
}

/// All rare paths of nodes are correct.
#[test]
fn sites_strike_and_break_nothing() {
    let buggify: Override = "swarm.buggify=true".parse().unwrap();
    for name in ["paxos/chaos", "commit/chaos", "commit/paxos-chaos"] {
        let (scenario, mut strikes) = (load(name), 0);
        for seed in 0..30 {
            let report = run_with(&scenario, seed, std::slice::from_ref(&buggify), &[]);
            assert_eq!(report.verdict, Verdict::Pass, "{name}, {seed}: {:?}", report.violation);
            strikes += report.ledger.get("buggify").map_or(0, |tally| tally.effective);
        }
        assert!(0 < strikes, "{name}");
    }
}

/// The default run of a scenario with other settings.
#[track_caller]
fn run_set(name: &str, settings: &[&str]) -> Report {
    let set: Vec<Override> =
        settings.iter().map(|text| text.parse().expect("an override")).collect();
    let scenario = load(name);
    run_with(&scenario, scenario.default_seed(), &set, &[])
}

fn found_by(report: &Report) -> Option<&str> {
    report.violation.as_ref().map(|failure| failure.found_by.as_str())
}

#[test]
fn the_recovery_of_views_as_it_was_published_forgets_a_request() {
    let report = run_set("replication/vr-old-promises", &["crash_vectors=false"]);
    assert_eq!(found_by(&report), Some("Committed Requests Survive"));
}

#[test]
fn elections_are_disturbed_where_nobody_prevents_it() {
    for (name, settings, goal) in [
        ("raft/rejoin", &["pre_vote=false"][..], "goal `n5 asks again and again`"),
        (
            "raft/disruptive-server",
            &["sticky=false"],
            "goal `the leader is the same, and so is the others' term`",
        ),
        (
            "raft/partial-partition",
            &["pre_vote=false", "sticky=false", "check_quorum=false"],
            "goal `n1 leads on without n2`",
        ),
        ("raft/partial-partition", &["check_quorum=false"], "goal `n1 sees that it is not heard`"),
    ] {
        let report = run_set(name, settings);
        assert_eq!(found_by(&report), Some(goal), "{name} {settings:?}");
    }
    // Without Pre-Vote, the return of the server that was cut off costs the leader its term. With it, nothing happens.
    let changes =
        |settings: &[&str]| run_set("raft/rejoin", settings).stats["leader_changes"].value;
    assert_eq!(changes(&[]), 1);
    assert_eq!(changes(&["pre_vote=false"]), 2);
    // The server that is cut off raises its term at each timeout. Twelve mean timeouts fit into three seconds.
    let terms = run_set("raft/rejoin", &["pre_vote=false"]).stats["terms"].value;
    assert!((10..=18).contains(&terms), "{terms}");
}

/// Known answer: the election timeout is 300 ms, and the leader's clock runs at half speed. If the leader assumes no
/// drift, reads can be stale between 300 and 600 ms after the last round began. With a drift bound of 2 they never are.
#[test]
fn a_lease_is_stale_exactly_between_the_two_clocks_timeouts() {
    let is_stale = |read: u32, bound: u32| {
        let settings = [format!("read={read}ms"), format!("drift_bound={bound}")];
        let report = run_set("raft/lease-drift", &[&settings[0], &settings[1]]);
        match found_by(&report) {
            None => false,
            Some("linearizability") => true,
            Some(other) => panic!("{read} {bound}: {other}"),
        }
    };
    // Reads are stale from 308 ms on, because the other leader's election and first write need some messages.
    for read in [100, 299, 308, 400, 500, 599, 600, 601, 700, 900] {
        assert_eq!(is_stale(read, 1), (308..600).contains(&read), "{read} ms, no drift expected");
        assert!(!is_stale(read, 2), "{read} ms, drift expected");
    }
}

#[test]
fn the_deposed_leader_of_a_stale_read_is_no_safer_with_a_lease_that_is_over() {
    let settings = ["reads=lease", "sticky=true"];
    assert_eq!(run_set("raft/stale-read", &settings).verdict, Verdict::Pass);
}

#[test]
fn split_votes_become_more_frequent_with_latency() {
    let registry = registry();
    let scenario = load("raft/split-vote");
    let splits = |latency: &str| -> i64 {
        let set: [Override; 1] = [format!("latency={latency}").parse().expect("an override")];
        let runs = (0..200).map(|seed| {
            let case = scenario.case(&registry, Some(seed), &set, &[]).expect("a case");
            let subject = registry.get("raft").expect("raft");
            let report = subject.run(&case, &RunOptions::default()).expect("a case can be run");
            report.stats.get("split").map_or(0, |split| split.value)
        });
        runs.sum()
    };
    let (low, high) = (splits("0.02"), splits("0.3"));
    assert!(low < 20 && low * 2 < high, "{low} and {high} of 200");
}

/// Scenarios about faults: the families that must be effective in each, and the check that finds its expected failure.
const FAULTS: &[(&str, &[&str], Option<&str>)] = &[
    ("raft/bursty-links", &["burst"], None),
    ("raft/narrow-wire", &["bandwidth", "corruption"], None),
    ("raft/late-orders", &["clog"], None),
    ("raft/bridge", &["partition"], None),
    ("raft/flapping", &["partition"], None),
    ("raft/slow-leader", &["slow"], None),
    ("raft/unequal-clocks", &["clock"], None),
    ("raft/torn-record", &["torn-write"], None),
    ("raft/rotten-record", &["rot"], None),
    ("raft/lying-disk", &["lying-sync"], Some("Leader Completeness")),
    ("raft/amnesia", &["amnesia"], Some("Election Safety")),
    ("raft/liar", &["byzantine"], Some("Election Safety")),
    ("engine/clock-step", &["clock-jump"], Some("External Consistency")),
    ("raft/three-continents", &["crash"], None),
];

#[test]
fn scenarios_about_a_fault_show_that_it_matters() {
    for (name, families, found_by) in FAULTS {
        let scenario = load(name);
        let report = run(&scenario, scenario.default_seed(), &[]);
        for family in *families {
            let tally = report.ledger.get(*family).copied().unwrap_or_default();
            assert!(0 < tally.effective, "{name}: {family} changed nothing: {tally:?}");
        }
        let caught = report.violation.as_ref().map(|failure| failure.found_by.as_str());
        assert_eq!(caught, *found_by, "{name}");
    }
}

#[test]
fn every_sentence_of_these_stories_is_told() {
    let registry = registry();
    for (name, ..) in FAULTS {
        let scenario = load(name);
        let mut case = scenario.case(&registry, None, &[], &[]).expect("a case");
        let goal = |note: &Narration| Goal {
            name: note.say.clone(),
            when: Some(note.when.clone()),
            after: None,
            within: None,
        };
        case.checks.goals = case.narration.iter().map(goal).collect();
        let subject = registry.get(&case.protocol).expect("the case found it");
        let report = subject.run(&case, &RunOptions::default()).expect("a case can be run");
        for goal in report.goals {
            assert!(goal.reached_at_event.is_some(), "{name}: {}", goal.name);
        }
    }
}
