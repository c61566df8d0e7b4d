//! A story shows the cause of a failure.

use orrery_harness::RunOptions;
use orrery_harness::counterexample::Counterexample;
use orrery_scenarios::{Scenario, registry};

use crate::support::{orrery, out};

const PUT: &str = r#"{ at = "400ms", request = { client = "c1", to = "n1", operation = { Put = { key = "x", value = "1" } } } }"#;
/// With this item, only the plan delivers messages.
const EPISODE: &str = "{ behind = 0, hold = {} }";
const RESTART: &str = r#"{ at = "600ms", restart = "n1" }"#;

/// The story of a run of Raft.
fn story(nodes: u32, plan: &[&str]) -> String {
    let text = format!(
        r#"format = 1
title = "A story"
protocol = "raft"
nodes = {nodes}
stop_at = "700ms"
link = {{ latency = "1ms" }}
disk = {{ sync = "1ms" }}
clients = {{ count = 1, timeout = "100ms" }}
parameters = {{ snapshot_after = 2, pre_vote = false }}
plan = [{}]"#,
        plan.join(", ")
    );
    let registry = registry();
    let case =
        Scenario::from_text("x.toml", &text).and_then(|it| it.case(&registry, None, &[], &[]));
    let case = case.unwrap_or_else(|errors| panic!("{}", errors.plain()));
    let subject = registry.get(&case.protocol).unwrap();
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    let rows = Counterexample::of(subject, &case, &report).unwrap().story();
    // The rows of one event become one line.
    rows.join("\n")
        .replace("\n    ", " ")
        .split(' ')
        .filter(|it| !it.is_empty())
        .collect::<Vec<_>>()
        .join(" ")
}

/// The first line with all of these parts.
#[track_caller]
fn line<'a>(story: &'a str, parts: &[&str]) -> &'a str {
    let found = story.lines().find(|line| parts.iter().all(|part| line.contains(part)));
    found.unwrap_or_else(|| panic!("no line has {parts:?}:\n{story}"))
}

/// The stories of one server, in an episode and in an ordinary run.
fn both(plan: &[&str]) -> [String; 2] {
    [story(1, &[&[EPISODE], plan].concat()), story(1, plan)]
}

#[test]
fn a_restart_names_its_checkpoint_and_the_setting_only_the_changed_parameter() {
    for story in both(&[PUT, r#"{ at = "500ms", crash = "n1" }"#, RESTART]) {
        assert!(line(&story, &["1 node;"]).ends_with("With snapshot_after = 2."), "{story}");
        let written = line(&story, &["checkpoint [", "Snapshot up to 2 of t1", "Vote t1"]);
        let event = written.split_whitespace().nth(1).unwrap();
        line(&story, &[&format!("restart n1 from the checkpoint of {event} ")]);
    }
}

#[test]
fn a_wipe_takes_the_checkpoint_and_the_epoch() {
    for story in both(&[PUT, r#"{ at = "500ms", wipe = "n1" }"#, RESTART]) {
        line(&story, &["wipe n1", "records lost"]);
        line(&story, &["restart n1", "term 1 -> 0"]);
    }
}

#[test]
fn a_crash_inside_an_event_says_what_was_lost() {
    let crash = r#"{ when = "timer on n1", crash = { node = "n1", after_effects = 0 } }"#;
    let story = story(2, &[EPISODE, crash]);
    line(&story, &["n1 timer", "[lost in the crash: write Vote t1", "send n2 RequestVote t1"]);
}

#[test]
fn a_crash_names_the_unsynced_writes_that_it_destroys() {
    let stall = r#"{ at = "0s", disk = { node = "n1", fault = "stall" } }"#;
    let is_told = (1..=8).map(|seed| {
        let reseed = format!(r#"{{ at = "0s", reseed = {seed} }}"#);
        let story =
            story(2, &[EPISODE, &reseed, stall, r#"{ at = "300ms", crash = "n1" }"#, RESTART]);
        let is_told = story.contains("crash n1 [lost in the crash: write Vote t1");
        assert_eq!(is_told, story.contains(" -> 0"), "{story}");
        is_told
    });
    assert!((1..8).contains(&is_told.filter(|is_told| *is_told).count()));
}

#[test]
fn a_request_that_was_kept_back_arrives_late() {
    let hold = r#"{ name = "slow", at = "0s", hold = { from_role = "clients", to = "n1", kind = "Put" } }"#;
    for story in both(&[hold, PUT, r#"{ at = "550ms", release = "slow" }"#]) {
        let sent = |time| {
            let event = line(&story, &[time, "(kept back)"]).split_whitespace().nth(1).unwrap();
            format!("[sent in {event}]")
        };
        line(&story, &["0.550s", "c1.1 Put x=1", &sent("0.400s")]);
        line(&story, &["0.500s", "c1.1 again Put x=1 (kept back)"]);
        line(&story, &["0.550s", "c1.1 again Put x=1", &sent("0.500s")]);
    }
}

#[test]
fn a_message_that_a_fault_has_kept_in_the_network_arrives_late() {
    let fire = r#"{ at = "1ms", fire = { node = "n1", timer = "Election" } }"#;
    let clog = r#"{ name = "slow", at = "0s", clog = { from = "n1", to = "n2" } }"#;
    let hold = r#"{ name = "slow", at = "0s", hold = { from = "n1", to = "n2" } }"#;
    let heal = r#"{ at = "50ms", heal = "slow" }"#;
    let release = r#"{ at = "50ms", release = "slow" }"#;
    let calm = r#"{ at = "50ms", calm = true }"#;
    for (fault, repair) in [(clog, heal), (hold, release), (clog, calm)] {
        let story = story(2, &[fault, fire, repair]);
        line(&story, &["0.050s", "RequestVote", "[sent in #"]);
    }
    let without_fault = story(2, &[fire]);
    assert!(!without_fault.contains("[sent in"), "{without_fault}");
}

#[test]
fn a_snapshot_is_shown_where_it_is_taken_and_where_it_arrives() {
    let story =
        story(3, &[r#"{ at = "0s", crash = "n3" }"#, PUT, r#"{ at = "500ms", restart = "n3" }"#]);
    line(&story, &["AppendEntriesResponse", "checkpoint [", "Snapshot up to 2"]);
    line(&story, &["-> n3 InstallSnapshot", "up to 2"]);
}

#[test]
fn a_restart_shows_what_its_node_has_forgotten() {
    for story in both(&[PUT, r#"{ at = "500ms", wipe = "n1" }"#, RESTART]) {
        line(&story, &["restart n1", "voted for n1 gone"]);
    }
}

#[test]
fn a_cut_names_its_sides() {
    line(&story(3, &[r#"{ at = "1ms", cut = { isolate = "n3" } }"#]), &["cut n1 n2 | n3"]);
    let bridge = story(3, &[r#"{ at = "1ms", cut = { bridge = "n3" } }"#]);
    line(&bridge, &["cut n1 | n2, with n3 as a bridge"]);
}

#[test]
fn a_duplicate_is_not_called_late() {
    let fire = r#"{ at = "1ms", fire = { node = "n1", timer = "Election" } }"#;
    let copy = r#"{ at = "5ms", duplicate = "n1>n2#1" }"#;
    let story = story(2, &[EPISODE, fire, copy, r#"{ at = "9ms", deliver = "n1>n2#1" }"#]);
    assert!(!line(&story, &["0.005s", "RequestVote"]).contains("[duplicate"), "{story}");
    assert!(!line(&story, &["0.009s", "[duplicate of #"]).contains("[sent in"), "{story}");
}

#[test]
fn a_value_does_not_look_like_an_operation() {
    let story = story(1, &[&PUT.replace(r#""1""#, r#""c1.1""#)]);
    line(&story, &[r#"c1 -> n1 c1.1 Put x="c1.1""#]);
}

#[test]
fn why_folds_repeated_rounds() {
    let arguments = ["why", "raft/leader-crash", "--set", "clients.count=0", "--event", "1s"];
    let text = out(&orrery(&arguments));
    line(&text, &["Left out:"]);
    assert_eq!(text.matches("timer Heartbeat").count(), 2, "{text}");
}

#[test]
fn a_wrong_history_names_clients_as_the_events_do() {
    let arguments = ["run", "raft/stale-read", "--bug", "R18", "--verbose"];
    let text = out(&orrery(&arguments));
    line(&text, &[r#"A  c2 wrote x = "new"."#]);
    line(&text, &[r#"B  Later, c1 read "old". Expected: "new"."#]);
    assert!(!text.contains("p1 ") && !text.contains("ms to "), "{text}");
}
