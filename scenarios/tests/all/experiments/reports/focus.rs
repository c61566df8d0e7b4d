//! A report of the size of a screen tells what the faults have hurt, in the textbook's words.

use orrery_harness::{Case, RunOptions};
use orrery_run::runner::Runner;
use orrery_scenarios::registry;

use super::super::overrides;
use super::check;
use crate::support::load;

/// The columns and rows that a screen of 80 by 24 leaves to the story and the answers.
const SCREEN: (usize, usize) = (80, 18);

fn experiment(name: &str, seed: u64, options: &[&str]) -> Case {
    let mut case = load(name).case(&registry(), Some(seed), &overrides(options), &[]).unwrap();
    case.narration.clear();
    case
}

/// The story on a screen, in one line.
fn story(case: &Case) -> String {
    let subject = registry().get(&case.protocol).unwrap().clone();
    let (report, properties, narrative) =
        subject.narrate(case, &RunOptions::default(), false).unwrap();
    let page = narrative.page(&report, &properties, SCREEN);
    page.story.iter().flat_map(|(_, row)| row.split_whitespace()).collect::<Vec<_>>().join(" ")
}

/// The same, after the independent check of all statements.
fn checked_story(name: &str, seed: u64, options: &[&str]) -> String {
    let case = experiment(name, seed, options);
    check(&case).unwrap_or_else(|error| panic!("{name} {options:?}\n{error}"));
    story(&case)
}

#[track_caller]
fn assert_in_order(story: &str, parts: &[&str]) {
    let mut rest = story;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("no `{part}` in order: {story}")).1;
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn routine_gives_way_to_a_blocked_participant() {
    for fault in [
        "faults.partition=n3@voted..+3s",
        "faults.partition=n2@voted..+1s",
        "faults.crash=coordinator@voted..+2s",
    ] {
        let story = checked_story("2pc", 1, &[fault]);
        assert_in_order(&story, &["vote yes on tx1", "blocked, and ask", "tx1"]);
    }
    let story = checked_story("2pc", 1, &["duration=2s", "faults.crash=n3@voted..+1s"]);
    assert!(!story.contains("blocked"), "{story}");
}

#[test]
fn the_first_hurt_unit_is_told_even_if_it_does_not_fit() {
    let options = ["nodes=4", "latency=10ms..40ms", "loss=5%", "faults.partition=n2,n3@voted..+3s"];
    let story = checked_story("2pc", 2, &options);
    assert_in_order(&story, &["vote yes on tx1", "A partition", "are blocked", "heals"]);
}

#[test]
fn a_repeated_question_has_its_own_cause() {
    let story =
        checked_story("two-phase-commit", 6, &["nodes=5", "faults.partition=n4,n5@0.015s..2s"]);
    assert_in_order(&story, &["n4 and n5 are blocked", "DecisionReq to n1, n2 and n3 was lost"]);
}

#[test]
fn a_duel_after_a_decision_is_told_below_the_repair() {
    let options = ["nodes=4", "latency=1ms..120ms", "faults.partition=n1,n3@1s..5s"];
    let story = checked_story("paxos", 25, &options);
    assert_in_order(&story, &["blue is chosen", "The partition heals", "the proposers duel"]);
}

#[test]
fn a_ballot_that_gives_way_to_the_winner_is_no_part_of_a_duel() {
    let story =
        checked_story("paxos", 899, &["nodes=3", "faults.wipe=n2@0ms", "loss=30%@7ms..496ms"]);
    assert_in_order(&story, &["in 20, the proposers duel", "in 11,", "gave way to a rival"]);
}

#[test]
fn only_candidates_that_refuse_each_other_split_the_vote() {
    let options = ["duration=2s", "latency=20ms", "election_timeout=150ms..151ms"];
    assert_in_order(&checked_story("raft", 1, &options), &["without a winner", "split vote"]);
    for other_cause in ["latency=400ms", "faults.partition=n1,n2@0s"] {
        let story = checked_story("raft", 1, &["duration=2s", other_cause]);
        assert!(story.contains("without a winner") && !story.contains("split"), "{story}");
    }
}

#[test]
fn a_cut_inside_a_partition_changes_no_link() {
    let lasting = "faults.partition=n5@0s";
    let story =
        checked_story("raft", 1, &["duration=2s", lasting, "faults.partition=n5@500ms..1s"]);
    assert_in_order(&story, &["cuts off n5", "its links are cut already", "its links stay cut"]);
    let story =
        checked_story("raft", 1, &["duration=2s", lasting, "faults.partition=n4@500ms..1s"]);
    assert_in_order(&story, &["makes 3 sides", "Some links are repaired"]);
}

#[test]
fn the_leaders_of_different_shards_are_no_rivals() {
    for fault in ["faults.crash=leader@2s", "faults.pause=leader@2s..3s", "faults.crash=n1@100ms"] {
        let story = story(&experiment("spanner", 1, &["duration=4s", fault]));
        assert!(story.contains("leader") && !story.contains("Both"), "{story}");
    }
}

/// The time and the node of the first handler whose effects differ between the two cases.
fn first_difference(one: &Case, other: &Case) -> Option<String> {
    let definition = registry().get(&one.protocol).unwrap().shared_definition();
    let [mut one, mut other] =
        [one, other].map(|case| Runner::new(&*definition, case, &RunOptions::default()).unwrap());
    one.trace();
    other.trace();
    while one.step() && other.step() {
        let [own, twin] = [&one, &other].map(|runner| runner.world().last());
        if format!("{:?}{:?}", own.outcomes, own.notes)
            != format!("{:?}{:?}", twin.outcomes, twin.notes)
        {
            let hundredths = own.time.as_nanos() / 10_000_000;
            let time = format!("{}.{:02}s", hundredths / 100, hundredths % 100);
            return Some(format!("{time} Bug T21 first strikes, at {}:", own.handled_by.unwrap()));
        }
    }
    None
}

#[test]
fn a_planted_bug_is_described_with_its_first_strike() {
    let summary = "an uncertain participant aborts when its wait for the decision times out";
    for (options, strikes) in [(&["faults.crash=coordinator"][..], true), (&[], false)] {
        let correct = experiment("two-phase-commit", 1, options);
        let mut buggy = correct.clone();
        buggy.bugs = vec!["T21".into()];
        let strike = first_difference(&buggy, &correct);
        assert_eq!(strike.is_some(), strikes);
        let expected = strike.as_deref().unwrap_or("Bug T21 has never struck");
        assert_in_order(&story(&buggy), &[expected, summary]);
        assert!(!story(&correct).contains("Bug"));
    }
}
