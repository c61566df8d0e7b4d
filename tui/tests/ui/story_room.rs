//! How the table and the messages share the room.

use std::collections::BTreeSet;

use orrery_debugger::model::Model;

use super::story_screen::line_with;
use super::support::live::{make_all, opened};
use super::support::screens::{keys, screen};

/// Each terminal is at least as wide and as high as the one before it.
const SIZES: [(u16, u16); 10] = [
    (80, 24),
    (91, 24),
    (92, 24),
    (102, 24),
    (111, 36),
    (112, 36),
    (120, 36),
    (140, 42),
    (160, 45),
    (200, 50),
];

fn story(name: &str, set: &[&str]) -> Model {
    let mut model = opened(name, set, &[]);
    model.choose_first_view(None);
    if model.is_free_play() {
        keys(&mut model, "W");
    } else {
        make_all(&mut model);
    }
    model
}

/// The headings of the protocol's columns that the screen has above the rows of the nodes.
fn shown_headings(model: &mut Model, size: (u16, u16)) -> BTreeSet<String> {
    let figure = model.session().figure();
    let columns = figure.nodes.iter().flat_map(|node| &node.sketch.columns);
    let mut headings: BTreeSet<String> = columns.map(|(heading, _)| heading.clone()).collect();
    headings.extend(["role", "timer", "clock"].map(String::from));

    let shown = screen(model, size);
    let lines: Vec<&str> = shown.lines().collect();
    let is_row = |line: &&str| {
        // The letter of a fact can precede the name.
        line.split_whitespace().take(2).any(|word| word.parse::<orrery_sim::NodeId>().is_ok())
    };
    let is_above_row = |pair: &&[&str]| pair[0].starts_with("    ") && is_row(&pair[1]);
    let mut above_rows = lines.windows(2).filter(is_above_row).map(|pair| format!("{} ", pair[0]));
    let line = above_rows.find(|line| line.contains(" role ")).unwrap_or_default();
    headings.retain(|heading| line.contains(&format!(" {heading} ")));
    headings
}

#[test]
#[ignore = "needs an optimised build"]
fn a_larger_terminal_never_shows_fewer_columns() {
    let runs: [(&str, &[&str]); 9] = [
        ("paxos/play", &[]),
        ("paxos/duelling-proposers", &[]),
        ("raft/stale-read", &[]),
        ("raft/split-vote", &[]),
        ("raft/joint-change", &[]),
        ("raft", &["faults.partition=leader@500ms", "faults.clock=n2:+10%", "stop_at=1500ms"]),
        ("multi-paxos", &["faults.crash=leader@500ms", "stop_at=1500ms"]),
        ("2pc", &["faults.crash=coordinator@voted", "stop_at=1s"]),
        ("bully", &["stop_at=2s"]),
    ];
    for (name, set) in runs {
        let model = &mut story(name, set);
        let mut shown = BTreeSet::new();
        for presses in 0..5 {
            shown.clear();
            for size in SIZES {
                let larger = shown_headings(model, size);
                let lost: Vec<_> = shown.difference(&larger).collect();
                assert!(lost.is_empty(), "{name}, {presses}: {lost:?}\n{}", screen(model, size));
                shown = larger;
            }
            let largest = screen(model, (200, 50));
            assert!(!largest.contains("no room for"), "{largest}");
            keys(model, "<Enter>");
        }
        assert!(shown.len() > 1, "{name}:\n{}", screen(model, (200, 50)));
    }
}

/// Presses Enter until a headline has `text`.
pub(super) fn read_until(model: &mut Model, text: &str) {
    for _ in 0..60 {
        keys(model, "<Enter>");
        if model.sentences_at(model.cursor()).iter().any(|sentence| sentence.text.contains(text)) {
            return;
        }
    }
    panic!("no headline has `{text}`");
}

#[test]
fn the_messages_begin_where_the_table_ends() {
    let model = &mut story("raft", &["faults.crash=leader@1s", "stop_at=3s"]);
    read_until(model, "wins term 2");
    let shown = screen(model, (200, 50));
    let row = shown.lines().nth(line_with(&shown, &["★ LEADER", "─"])).unwrap();
    let (table, _) = row.split_once('─').unwrap();
    assert!(table.len() - table.trim_end().len() < 10, "{shown}");
}

#[test]
fn raft_shows_votes_and_timers_only_during_an_election() {
    let model = &mut story("raft", &["faults.crash=leader@1s", "stop_at=3s"]);
    read_until(model, "wins term 2");
    for size in [(80, 24), (120, 36)] {
        let shown = screen(model, size);
        line_with(&shown, &["role", "term", "voted for", "timer", "log"]);
        let view = model.session().view();
        for node in view.nodes.iter().filter(|node| node.role == "follower") {
            let (_, due) = &node.timers[0];
            let millis = due.unwrap().since(view.time).as_nanos().div_ceil(1_000_000);
            line_with(&shown, &[&format!(" {} ", node.id), "follower", &format!(" {millis}ms ")]);
        }
    }
    keys(model, "G");
    let headings = shown_headings(model, (120, 36));
    assert_eq!(Vec::from_iter(headings), ["role", "term"]);
}
