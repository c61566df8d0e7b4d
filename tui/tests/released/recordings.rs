//! A recording of another release opens whole, and is compared by its events, its history and its verdict.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use orrery_explain::recording::{Comparison, Likeness, Line, Reader, RecordedSession, Source};
use orrery_harness::Session;
use orrery_scenarios::internal::recorded_scenario;
use orrery_scenarios::registry;
use orrery_sim::plan::ActionKind;
use serde_json::Value as Json;

use super::{RELEASES, folder, printed};
use crate::support::Folder;

/// A run of Raft that violates Leader Completeness.
const VIOLATION: &str = "0.1.8/violation.orrery";

fn recordings_in(folders: &[&str]) -> Vec<PathBuf> {
    let entries = folders.iter().flat_map(|name| std::fs::read_dir(folder().join(name)).unwrap());
    let paths = entries.map(|entry| entry.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|extension| extension == "orrery")).collect()
}

fn assert_whole_and_the_same(recordings: &[PathBuf]) {
    assert!(recordings.len() >= 4);
    for path in recordings {
        let session = RecordedSession::open(path).unwrap();
        let path = path.to_str().unwrap();
        // A header, all events, and the result of the run.
        let lines = printed(&["export", "jsonl", path]).lines().count() as u64;
        assert_eq!(lines, 1 + session.report().events + 1, "{path}");
        // The tests of `linux` replay its recordings, because they need its programs.
        if session.header().protocol != "linux" {
            let replayed = printed(&["replay", path]);
            assert!(replayed.starts_with("the same"), "{path}: {replayed}");
        }
    }
}

#[test]
fn the_recordings_of_each_release_open_whole_and_are_the_same_runs() {
    assert_whole_and_the_same(&recordings_in(&RELEASES));
}

#[test]
#[ignore = "needs an optimised build"]
fn all_other_recordings_open_whole_and_are_the_same_runs() {
    assert_whole_and_the_same(&recordings_in(&[
        ".",
        "commands/0.1.6",
        "commands/0.1.7",
        "commands/0.1.8",
    ]));
}

#[test]
fn the_recordings_have_each_kind_of_action() {
    let mut words = BTreeSet::new();
    for name in ["actions.orrery", "counts.orrery", "lost-response.orrery", "plural.orrery"] {
        let mut reader = Reader::open(&folder().join(name)).unwrap();
        while let Some(event) = reader.next_event().unwrap() {
            let line: Json = serde_json::from_str(&event.text).unwrap();
            words.extend(line["event"].as_str().unwrap().split(' ').next().map(String::from));
        }
    }
    // Only a traced program can be terminated, and these recordings are of built-in protocols.
    let kinds = ActionKind::ALL.iter().filter(|kind| **kind != ActionKind::Terminate);
    for word in kinds.map(|kind| kind.word()) {
        assert!(words.contains(word), "store a recording with the action `{word}`");
    }
}

/// Today's run of a recording of Raft, and its lines as a release would write them that has `new` in place of each `old`.
fn today(
    recording: &Path,
    old: &'static str,
    new: &'static str,
) -> (Box<dyn Session>, Box<dyn Iterator<Item = Line>>) {
    let header = Reader::open(recording).unwrap().header().clone();
    let scenario = recorded_scenario(&header, header.text.as_ref().unwrap()).unwrap();
    let case = scenario.case(&registry(), Some(header.seed), &[], &header.bugs).unwrap();
    let subject = registry().get("raft").unwrap().clone();
    let lines: Vec<Line> = subject.record(&case, &Source::default()).unwrap().collect();
    assert!(lines[1..].iter().any(|line| line.text.contains(old)), "no line has `{old}`");
    let edit = move |line: Line| Line { text: line.text.replace(old, new), ..line };
    (subject.begin(&case).unwrap(), Box::new(lines.into_iter().map(edit)))
}

fn likeness(old: &'static str, new: &'static str) -> Likeness {
    likeness_of(&folder().join(VIOLATION), old, new)
}

fn likeness_of(recording: &Path, old: &'static str, new: &'static str) -> Likeness {
    let reader = Reader::open(recording).unwrap();
    Comparison::new(reader, today(recording, old, new).1).finish().unwrap().0
}

/// The source can be a page of the manual, and pages move.
#[test]
fn the_source_of_a_rule_counts_in_no_release() {
    let scratch = Folder::private();
    scratch.typed("run raft/figure-8 --bug R1 --record today.orrery");
    let of_today = scratch.join("today.orrery");
    for recording in [&of_today, &folder().join(VIOLATION)] {
        let moved = likeness_of(recording, r#""source":""#, r#""source":"docs/moved.md, "#);
        assert_eq!(moved, Likeness::Same, "{}", recording.display());
    }
    let renamed = likeness_of(&of_today, r#""rule":""#, r#""rule":"Another "#);
    assert!(matches!(renamed, Likeness::Different(_)));
}

#[test]
fn private_names_sentences_and_digests_do_not_count() {
    for (old, new) in [
        ("commit_index", "committed"),
        ("last_log_term", "newest_term"),
        ("Leader Completeness", "Leaders Have All Entries"),
        (r#""digest":""#, r#""digest":"0"#),
    ] {
        assert_eq!(likeness(old, new), Likeness::Same, "{old}");
    }
}

#[test]
fn another_value_is_shown_with_its_place() {
    let Likeness::SameEvents(other) = likeness("last_log_term: t1", "last_log_term: t9") else {
        panic!("only a value differs");
    };
    assert_eq!(
        (&*other.place, &*other.recorded, &*other.now),
        ("payload.last_log_term", "t1", "t9")
    );
}

#[test]
fn another_time_node_kind_response_or_verdict_is_another_run() {
    for (old, new) in [
        (r#"{"n":9,"t":"#, r#"{"n":9,"t":1"#),
        (r#""node":"n2""#, r#""node":"n3""#),
        (r#""kind":"timer""#, r#""kind":"synced""#),
        (r#""asked":"Put"#, r#""asked":"Cas"#),
        (r#""verdict":"fail""#, r#""verdict":"pass""#),
    ] {
        assert!(matches!(likeness(old, new), Likeness::Different(_)), "{old}");
    }
}

/// The recording, with the figure of a release that has `new` in place of each `old`.
fn illustrated(old: &'static str, new: &'static str) -> RecordedSession {
    let (twin, lines) = today(&folder().join(VIOLATION), old, new);
    let session = RecordedSession::begin(&folder().join(VIOLATION)).unwrap();
    let mut session = session.illustrated_by(twin, || Some(lines));
    while session.advance(u64::MAX) {}
    session
}

#[test]
fn figures_follow_the_same_rule() {
    let renamed = illustrated("commit_index", "committed");
    assert!(!renamed.curves().is_empty() && renamed.recorded().unwrap().ends_with("read-only"));

    let other_value = illustrated("last_log_term: t1", "last_log_term: t9");
    assert!(!other_value.curves().is_empty());
    assert!(other_value.recorded().unwrap().contains("today's code, which has other values"));

    let other_run = illustrated(r#""node":"n2""#, r#""node":"n3""#);
    assert!(other_run.curves().is_empty() && other_run.recorded().unwrap().contains("another run"));
    assert_eq!(other_run.report(), renamed.report());
    assert_eq!(other_run.events(), renamed.events());
}
