//! A report shows why a rule is needed, and its answers agree with its verdict.

use serde_json::Value as Json;

use crate::support::{has, orrery, out, printed};

/// Each planted bug of these protocols has a run that shows its harm, or a reason why it has none.
const PROTOCOLS: [&str; 10] = [
    "raft",
    "paxos",
    "multi-paxos",
    "fast-paxos",
    "commit",
    "two-phase-commit",
    "saga",
    "rumor",
    "epidemic-database",
    "averaging",
];

fn words(line: &str) -> Vec<String> {
    shlex::split(line).unwrap()
}

fn run(words: &[String]) -> std::process::Output {
    orrery(&words.iter().map(String::as_str).collect::<Vec<_>>())
}

fn report(arguments: &str) -> String {
    out(&run(&words(&format!("run {arguments}"))))
}

fn json(mut words: Vec<String>) -> Json {
    words.push("--json".into());
    serde_json::from_slice(&run(&words).stdout).unwrap_or_else(|error| panic!("{words:?}: {error}"))
}

/// The arguments of the command that `report` prints after `label`.
fn proposed(report: &str, label: &str) -> Vec<String> {
    let command = report.lines().find_map(|line| line.trim_start().strip_prefix(label));
    words(command.unwrap_or_else(|| panic!("no `{label}` in {report}"))).split_off(1)
}

/// What `orrery bugs ID` says about each bug of [`PROTOCOLS`].
fn bugs() -> Vec<Json> {
    let all = json(words("bugs"));
    let mut command = words("bugs");
    for protocol in PROTOCOLS {
        let own = all.as_array().unwrap().iter().filter(|bug| bug["protocol"] == protocol);
        let ids: Vec<String> = own.map(|bug| bug["id"].as_str().unwrap().into()).collect();
        assert!(!ids.is_empty(), "{protocol} has no bugs");
        command.extend(ids);
    }
    json(command).as_array().unwrap().clone()
}

fn assert_no_rust_syntax(violation: &Json) {
    for fact in violation["facts"].as_array().unwrap() {
        let fact = fact.as_str().unwrap();
        let has_rust =
            ["Some(", "None", " { ", "[n", "Client(", "NoOp"].map(|it| fact.contains(it));
        assert!(!has_rust.contains(&true), "{fact}");
    }
}

#[test]
fn every_bug_has_a_run_with_its_harm_or_is_harmless() {
    let mut harmless = vec![];
    for bug in bugs() {
        if bug["harm"]["reason"].is_string() {
            harmless.push(bug["id"].clone());
        } else {
            assert!(bug["harm"]["command"].is_string(), "{} shows no harm", bug["id"]);
        }
    }
    assert_eq!(harmless, ["R29", "G6"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn every_command_shows_its_harm_and_needs_its_bug() {
    for bug in bugs() {
        let Some(command) = bug["harm"]["command"].as_str() else { continue };
        let mut arguments = words(command).split_off(1);
        let with_bug = json(arguments.clone());
        assert_eq!(with_bug["verdict"], "fail", "{command}");
        assert_eq!(with_bug["violation"]["rule"], bug["harm"]["violates"], "{command}");
        assert_no_rust_syntax(&with_bug["violation"]);

        // The sweeps of the catalogue show that the long runs with random faults pass.
        if !command.contains("chaos") {
            let place = arguments.iter().position(|word| word == "--bug").unwrap();
            arguments.drain(place..=place + 1);
            assert_ne!(json(arguments)["verdict"], "fail", "without its bug: {command}");
        }
    }
}

#[test]
fn a_run_that_stops_at_an_inner_invariant_goes_on_to_its_harm() {
    for (arguments, inner, harm) in [
        ("paxos --bug P5", "Unique Ballots", "Agreement"),
        ("raft/figure-8 --bug R1", "Leader Completeness", "State Machine Safety"),
        ("paxos/alpha-window --bug P14", "P2c", "State Machine Safety"),
        ("2pc --wipe n2@voted", "Prepared Is Remembered", "Money Conserved"),
    ] {
        let stopped = report(arguments);
        assert!(has(&stopped, &format!("{inner} is an inner invariant")), "{stopped}");
        assert!(has(&stopped, &format!("If this run goes on, it violates {harm} at")), "{stopped}");
        let continued = printed(&run(&proposed(&stopped, "harm:")), 1);
        assert!(has(&continued, &format!("fail  {harm}")), "{continued}");
        assert!(!continued.contains("harm:"), "{continued}");
    }
}

#[test]
fn a_bug_that_does_no_harm_names_a_run_in_which_it_does() {
    for (arguments, harm) in [
        ("raft --duration 1s --bug R18", "linearizability"),
        // This run stops at an inner invariant, and has no clients.
        ("raft/forgetful-voter --bug R2", "State Machine Safety"),
        // This run only misses a goal of its script.
        ("commit/blocking --bug T4", "AC1 Agreement"),
    ] {
        let other = json(proposed(&report(arguments), "harm:"));
        assert_eq!(other["violation"]["rule"], harm, "{arguments}");
    }
    let harmless = report("raft/snapshot-conflict --bug R29");
    assert!(has(&harmless, "Bug R29 is harmless alone"), "{harmless}");
    let uncaught = report("ping/hello --bug H1");
    assert_eq!(json(proposed(&uncaught, "caught:"))["verdict"], "fail");
}

#[test]
fn a_lost_disk_without_harm_is_still_offered_without_the_inner_invariants() {
    let stopped = report("fast-paxos --duration 2s --wipe n2@1s");
    assert!(has(&stopped, "no check finds harm"), "{stopped}");
    assert_eq!(json(proposed(&stopped, "go on:"))["verdict"], "unknown");
}

#[test]
fn a_run_without_a_bug_or_with_plain_harm_gets_no_other_run() {
    for arguments in
        ["paxos --duration 1s", "raft/stale-read --bug R18", "raft/equal-timeouts --bug R37"]
    {
        let text = report(arguments);
        assert!(text.contains("Safe?") && !text.contains("harm"), "{text}");
    }
}

#[test]
fn a_value_is_chosen_even_if_no_disk_has_it() {
    let calm = report("paxos --duration 1s --bug P2");
    assert!(has(&calm, "The value blue is chosen") && has(&calm, "Safe?       Yes"), "{calm}");
    assert!(has(&calm, "without writing it to disk") && !calm.contains("forget"), "{calm}");
    let crashed = printed(&run(&proposed(&calm, "harm:")), 1);
    assert!(has(&crashed, "\"red\" at 1.n1 was chosen"), "{crashed}");
    assert!(has(&crashed, "\"blue\" at 1.n3 was chosen"), "{crashed}");
}

#[test]
fn no_answer_claims_success_after_a_violation_of_safety() {
    let split = "paxos --duration 2s --nodes 4 --quorum 2 --partition n1,n3@0s";
    for arguments in [
        format!("{split} --set 'check.ignore=[\"Agreement\"]'"),
        "paxos/hole --bug P12 --set 'check.ignore=[\"State Machine Safety\"]'".into(),
        "3pc --duration 2s --partition n3@precommit --set 'check.ignore=[\"AC1 Agreement\",\"Money Conserved\"]'".into(),
        "raft/stale-read --bug R18".into(),
    ] {
        let result = json(words(&format!("run {arguments}")));
        assert_eq!(result["answers"].as_array().unwrap().len(), 1, "{arguments}");
        assert!(result["progress"].is_null(), "{arguments}");
    }
    let sweep = out(&run(&words(&format!(
        "sweep {split} --seeds 1..2 --set 'check.ignore=[\"Agreement\"]'"
    ))));
    assert!(sweep.contains("Safe?") && !sweep.contains("Decided?"), "{sweep}");

    let unchecked = report(&format!("{split} --set 'check.always=[\"Validity\"]'"));
    assert!(has(&unchecked, "Decided?    No. The nodes disagree. The value blue"), "{unchecked}");
    assert!(
        has(&unchecked, "The value red is chosen at 0.53s; n1 and n3 have learned it"),
        "{unchecked}"
    );
}

#[test]
fn the_facts_of_a_violation_have_no_rust_syntax() {
    for arguments in [
        "paxos/forgotten-promise --bug P1 --set 'check.always=[\"Agreement\"]'",
        "paxos/merely-accepted --bug P20",
        "paxos/hole --bug P12",
        "paxos/fast-recovery --bug P16 --set 'check.always=[\"Agreement\"]'",
        "raft/learner --bug R40",
        "raft/second-vote --bug R2 --set 'check.always=[\"Log Matching\"]'",
        "raft/sessions --seed 0 --bug R33",
    ] {
        let result = json(words(&format!("run {arguments}")));
        assert_eq!(result["verdict"], "fail", "{arguments}");
        assert_no_rust_syntax(&result["violation"]);
    }
}
