//! Faults that are aimed at the moments of a protocol.

use std::collections::BTreeSet;

use orrery_scenarios::registry;

use crate::scripts::Run;
use crate::support::case;

const DEPOSAL: &str = "faults.partition=leader@1s..2s";
const LOST_VOTES: &str = "faults.partition=n1@voted";

/// A name, a moment, and the settings that it needs. The moment is the given occurrence of a plain event.
type Row = (&'static str, &'static str, &'static [&'static str], &'static str, usize);

#[rustfmt::skip]
const MOMENTS: &[Row] = &[
    ("raft", "candidate", &[], "become candidate", 1),
    ("raft", "elected", &[], "become leader", 1),
    ("raft", "deposed", &[DEPOSAL], "note SteppedDown", 1),
    ("raft", "appended", &[], "send AppendEntries where len(entries) > 0", 1),
    ("raft", "committed", &[], "note Applied", 1),
    ("multi-paxos", "candidate", &[], "become candidate", 1),
    ("multi-paxos", "elected", &[], "become leader", 1),
    ("multi-paxos", "deposed", &[DEPOSAL], "note Preempted where time > 2s", 1),
    ("multi-paxos", "proposed", &[], "send P2a", 1),
    ("multi-paxos", "chosen", &[], "note Performed", 1),
    ("paxos", "prepare", &[], "send Prepare", 1),
    ("paxos", "promised", &[], "send Accept", 1),
    ("paxos", "chosen", &[], "note Accepted", 2),
    ("paxos", "chosen", &["nodes=5"], "note Accepted", 3),
    ("paxos", "chosen", &["nodes=5", "parameters.acceptors=['n3', 'n4', 'n5']"], "note Accepted", 2),
    ("paxos", "chosen", &["nodes=5", "parameters.quorum=4"], "note Accepted", 4),
    ("paxos", "learned", &[], "send Learn", 1),
    ("2pc", "prepare", &[], "send Prepare", 1),
    ("2pc", "voted", &[], "send Vote", 2),
    ("2pc", "voted", &["nodes=5"], "send Vote", 2),
    ("2pc", "logged", &[], "deliver Vote", 2),
    ("2pc", "committed", &[], "send Commit", 1),
    ("2pc", "aborted", &["parameters.balance=0"], r#"send Vote where vote = "No""#, 1),
    ("2pc", "blocked", &[LOST_VOTES], "send Inquiry", 1),
    ("3pc", "precommit", &[], "deliver Vote", 2),
    ("3pc", "precommitted", &[], r#"sync where node.state ~ "pre-committed""#, 1),
    ("3pc", "takeover", &[LOST_VOTES], "send StateRequest", 1),
    ("two-phase-commit", "prepare", &[], "start n1", 1),
    ("two-phase-commit", "voted", &[], "send Vote", 2),
    ("two-phase-commit", "voted", &["nodes=5", "parameters.vote_no=['n2']"], "send Vote", 4),
    ("two-phase-commit", "logged", &[], "deliver Vote", 2),
    ("two-phase-commit", "committed", &[], "send Decision", 1),
    ("two-phase-commit", "aborted", &["parameters.vote_no=['n2']"], "send Vote from n2", 1),
    ("two-phase-commit", "blocked", &[LOST_VOTES], "timer on n2", 1),
    ("gossip", "written", &[], "sync", 1),
    ("gossip", "half", &[], "note Adopted", 7),
    ("gossip", "half", &["nodes=5"], "note Adopted", 2),
    ("gossip", "spread", &[], "note Adopted", 15),
    ("swim", "suspected", &["faults.crash=n2@1s"], "note ProbeFailed", 1),
    ("swim", "declared", &["faults.crash=n2@1s"], "timer Suspicion", 1),
    ("swim", "refuted", &["faults.partition=n2@1s..1600ms"], "note Incarnates where time > 1s", 1),
];

fn run(name: &str, settings: &[&str], events: &[&str]) -> Run {
    Run::new(&case(name, &[settings, &["stop_at=3s"]].concat()), events).unwrap()
}

#[test]
#[ignore = "needs an optimised build"]
fn a_fault_comes_right_after_its_moment() {
    for &(name, moment, settings, event, occurrence) in MOMENTS {
        let pause = format!("faults.pause=n1@{moment}");
        let run = run(name, &[settings, &[pause.as_str()]].concat(), &["pause", event]);
        let paused = run.matches("pause").first().map(|it| it.time);
        let reached = run.matches(event).get(occurrence - 1).map(|it| it.time);
        assert!(paused.is_some(), "{name} {settings:?}: {moment} never comes");
        assert_eq!(paused, reached, "{name} {settings:?}: {moment}");
    }
}

#[test]
fn the_table_has_every_moment_of_its_protocols() {
    let mut tested = BTreeSet::new();
    let mut declared = BTreeSet::new();
    for &(name, moment, ..) in MOMENTS {
        let definition = registry().get(&case(name, &[]).protocol).unwrap().shared_definition();
        let protocol = definition.name();
        tested.insert((protocol, moment));
        declared.extend(definition.base().unwrap().moments().map(|it| (protocol, it.name)));
    }
    assert_eq!(tested, declared);
}

#[test]
fn two_phase_commit_blocks_if_its_coordinator_crashes_after_the_votes() {
    for (name, moment, is_blocked) in [
        ("2pc", "voted", true),
        ("2pc", "logged", true),
        ("two-phase-commit", "logged", true),
        ("2pc", "committed", false),
        ("two-phase-commit", "voted", true),
        ("two-phase-commit", "committed", false),
        ("3pc", "voted", false),
    ] {
        let run = run(name, &[&format!("faults.crash=coordinator@{moment}")], &["crash n1"]);
        assert_eq!(run.matches("crash n1").len(), 1);
        let uncertain = if is_blocked { 2 } else { 0 };
        let condition = format!(r#"count(role = "uncertain") = {uncertain}"#);
        assert!(run.holds(&condition).unwrap(), "{name} {moment}");
    }
}

/// An ordinary crash at that write would lose it under every second seed.
#[test]
fn a_logged_commit_survives_the_crash_of_its_coordinator() {
    for name in ["2pc", "two-phase-commit"] {
        for seed in 0..6 {
            let mut case = case(name, &["faults.crash=coordinator@logged..+1s", "stop_at=2s"]);
            case.seed = seed;
            let decision = r#"send where name in ["Commit", "Abort", "Decision"]"#;
            let run = Run::new(&case, &["restart", decision]).unwrap();
            let first = &run.matches(decision)[0];
            assert!(run.matches("restart")[0].time <= first.time, "{name} {seed}");
            assert!(first.payload.to_string().contains("Commit"), "{name} {seed}");
        }
    }
}

#[test]
fn a_partition_at_the_precommit_splits_three_phase_commit() {
    assert_eq!(
        run("3pc", &["faults.partition=n3@precommit"], &[]).verdict(),
        "fail: AC1 Agreement"
    );
    assert_eq!(run("3pc", &["faults.partition=n3@prepare"], &[]).verdict(), "pass");
}

#[test]
fn a_chosen_value_that_nobody_knows_outlives_its_proposer() {
    let run = run(
        "paxos",
        &["faults.crash=proposer@chosen"],
        &["crash", "note Proposed", "note Learned"],
    );
    let crash = &run.matches("crash")[0];
    let proposed = &run.matches("note Proposed")[0];
    let learned = &run.matches("note Learned")[0];
    assert_eq!(crash.actor, proposed.actor);
    assert!(crash.time < learned.time);
    let [first, later] = [proposed, learned].map(|it| it.payload.field("proposal").unwrap());
    assert_eq!(first.field("value"), later.field("value"));
    assert_ne!(first.field("ballot"), later.field("ballot"));
}
