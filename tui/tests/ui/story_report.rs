//! The story view of an experiment: the lines of its report, its timeline, the messages of a unit, and an epidemic.

use std::collections::BTreeSet;

use orrery_debugger::action::Action;
use orrery_debugger::app::App as _;
use orrery_debugger::model::Model;
use orrery_debugger::mouse::{Gesture, Mouse};
use orrery_debugger::theme::ThemeName;
use orrery_explain::story_view::TrackKind;
use orrery_sim::SimTime;

use super::free_play::assert_shows;
use super::story_screen::line_with;
use super::support::live::{make_all, opened};
use super::support::screens::{keys, screen};

const SIZE: (u16, u16) = (80, 24);
const LARGE: (u16, u16) = (140, 42);
const CUT_OFF: &[&str] = &["faults.partition=leader@1s..2s", "stop_at=3s"];

fn experiment(name: &str, set: &[&str]) -> Model {
    let mut model = opened(name, set, &[]);
    model.choose_first_view(None);
    make_all(&mut model);
    model
}

/// Presses Enter until the screen has `text`. Returns the number of presses.
#[track_caller]
fn read_until(model: &mut Model, text: &str) -> usize {
    for presses in 1..=30 {
        keys(model, "<Enter>");
        if model.sentences_at(model.cursor()).iter().any(|it| it.text.contains(text)) {
            return presses;
        }
    }
    panic!("no headline has `{text}`:\n{}", screen(model, SIZE));
}

/// The headlines that Enter shows, up to the end of the run.
fn all_headlines(model: &mut Model) -> Vec<String> {
    let mut headlines = vec![];
    while model.cursor() < model.last() {
        keys(model, "<Enter>");
        headlines.extend(model.sentences_at(model.cursor()).into_iter().map(|line| line.text));
    }
    headlines
}

#[test]
fn enter_walks_through_the_first_transaction_that_the_users_fault_has_hurt() {
    for (name, fault, step) in [
        ("2pc", "votes_no=['n3']", "n3 votes no on tx1"),
        ("2pc", "votes_no=['n2']", "n2 votes no on tx1"),
        ("3pc", "votes_no=['n3']", "n3 votes no on tx1"),
        ("2pc", "faults.crash=n3@140ms", "aborts tx1"),
    ] {
        let headlines = all_headlines(&mut experiment(name, &[fault, "stop_at=2s"]));
        assert!(headlines.iter().any(|text| text.contains(step)), "{fault}: {headlines:#?}");
    }
    // Without a fault, a bank refuses some transfers too, but the story is that of a commit.
    let headlines = all_headlines(&mut experiment("2pc", &["stop_at=2s"]));
    assert!(headlines.iter().any(|text| text.ends_with("are aborted")), "{headlines:#?}");
    assert!(!headlines.iter().any(|text| text.contains("votes no on")), "{headlines:#?}");
}

fn millis(model: &Model) -> u64 {
    model.session().view().time.as_nanos() / 1_000_000
}

#[test]
fn enter_teaches_the_normal_case_first_and_announces_its_jump() {
    let normal_cases: [(&str, &[&str]); 6] = [
        (
            "raft",
            &[
                "asks for votes",
                "vote for n5",
                "wins",
                "appends the request",
                "copy entry 2",
                "commits entry 2",
                "commit entry 2",
            ],
        ),
        (
            "multi-paxos",
            &[
                "asks for promises",
                "promise to",
                "leads",
                "proposes the request",
                "accept",
                "is chosen",
            ],
        ),
        ("paxos", &["Phase 1", "promise to", "Phase 2", "is chosen", "learn"]),
        ("2pc", &["to vote on tx1", "vote yes", "decides to commit", "commit tx1"]),
        ("vr", &["sends the request", "PrepareOk", "commits entry 1", "execute entry 1"]),
        ("chain", &["The head n2 stores", "n3 stores", "The tail n4"]),
    ];
    for (name, steps) in normal_cases {
        let model = &mut experiment(name, &["stop_at=1500ms"]);
        for step in steps {
            read_until(model, step);
        }
        assert!(millis(model) < 700, "{name}");
        // The next ballots of Paxos are few, and have steps of their own.
        let announcement = model.sentences_at(model.cursor()).pop().unwrap().text;
        assert!(name == "paxos" || announcement.starts_with("The next Enter skips"), "{name}");
    }
}

#[test]
fn enter_shows_what_a_partition_and_its_end_do_to_a_log() {
    let model = &mut experiment("raft", CUT_OFF);
    for words in [
        "A partition cuts off n5",
        "asks for votes in term 2",
        "n5's entry 5 is never committed",
        "wins term 2",
        "The partition heals",
        "n5's entry 5 is replaced",
    ] {
        read_until(model, words);
    }
    assert!(
        model.sentences_at(model.cursor()).iter().any(|it| it.text.starts_with("n5 catches up"))
    );
}

#[test]
fn a_fault_is_told_with_its_consequences_and_the_last_screen_has_the_answers() {
    let model = &mut experiment("raft", CUT_OFF);
    read_until(model, "A partition cuts off n5");
    read_until(model, "wins term 2");
    let shown = screen(model, SIZE);
    line_with(&shown, &["why", "AppendEntries from n5 was lost in the partition"]);
    line_with(&shown, &["now", "n5 is cut off"]);
    line_with(&shown, &[" n5 ", "★ LEADER"]);
    line_with(&shown, &["✗", "RequestVote", "lost"]);
    line_with(&shown, &["role", "term", "voted for", "timer"]);
    assert!(!shown.contains("commit ") && !shown.contains("Safe?"), "{shown}");
    keys(model, "G");
    assert_shows(model, &["Safe?       Yes.", "Decided?    Yes.", "Served?     With gaps."]);
}

#[test]
fn a_fold_opens_into_its_units_and_closes_again() {
    let model = &mut experiment("raft", CUT_OFF);
    read_until(model, "entries are committed");
    let folded = screen(model, SIZE);
    assert!(folded.contains("X open"));
    keys(model, "X<Enter>");
    assert_shows(model, &["n5's entry 4 is committed", "X fold"]);
    keys(model, "X");
    assert_eq!(screen(model, SIZE), folded);
}

#[test]
fn keys_and_the_mouse_jump_along_the_timeline() {
    let model = &mut experiment("raft", CUT_OFF);
    let mut times = vec![];
    while model.cursor() < model.last() {
        keys(model, "}");
        times.push(millis(model));
    }
    assert!(times.contains(&1_000) && times.contains(&2_000) && times.len() < 12, "{times:?}");
    keys(model, "{");
    assert!(model.cursor() < model.last());

    let shown = screen(model, SIZE);
    let y = line_with(&shown, &["faults", "n5 is cut off"]) as u16;
    // The axis has the columns 9 to 78.
    model.act(Action::Point(Mouse { x: 43, y, gesture: Gesture::Press }));
    assert!((1_450..=1_500).contains(&millis(model)), "{}", millis(model));
    let here = model.cursor();
    model.act(Action::Point(Mouse { x: 20, y: 3, gesture: Gesture::Press }));
    assert_eq!(model.cursor(), here);
}

#[test]
fn a_hidden_run_shows_nothing_of_its_future() {
    let model = &mut opened("raft", CUT_OFF, &[]);
    model.predict();
    model.choose_first_view(None);
    read_until(model, "entries are committed");
    let shown = screen(model, LARGE);
    assert!(!shown.contains("cut off") && !shown.contains("term 2"), "{shown}");
    // Without `predict`, this line stands at the loss of the entry's messages, a second earlier.
    read_until(model, "never committed");
    assert!(millis(model) >= 2_000);
    assert_eq!(model.last(), model.cursor());
}

#[test]
fn a_violation_shows_its_own_transaction_with_the_lost_messages() {
    let model = &mut experiment("3pc", &["faults.partition=n3@precommit"]);
    keys(model, "G");
    let shown = screen(model, SIZE);
    line_with(&shown, &["✗", "PreCommit tx1; 1 lost"]);
    line_with(&shown, &["✗", "Commit tx1 lost in the partition"]);
    line_with(&shown, &["▏tx1 ─", "aborted and committed ▶✗"]);
    line_with(&shown, &["A n1"]);
    line_with(&shown, &["n1 saved to disk ★ committed"]);
    line_with(&screen(model, LARGE), &["✗", "PreCommit", "lost"]);
}

#[test]
fn a_failure_of_liveness_is_called_neither_unsafe_nor_only_safe() {
    let model = &mut experiment("central-lock", &["faults.crash=n1@2s"]);
    keys(model, "G");
    let shown = screen(model, SIZE);
    line_with(&shown, &["Live?", "NO. Violated: Every Request Granted"]);
    assert!(!shown.contains("Safe"), "{shown}");
    keys(model, "P");
    assert_shows(model, &["Violated: Every Request Granted"]);
    assert_eq!(model.standing().reason().rsplit_once(". ").unwrap().1, "n1 is down.");
    keys(model, "gstart<Enter>");
    line_with(&screen(model, LARGE), &["ends ~ Safe, but not live"]);
}

#[test]
fn a_slow_message_is_under_way_and_a_crashed_sender_has_no_lane() {
    let model = &mut experiment("2pc", &["faults.crash=coordinator@voted", "stop_at=2s"]);
    read_until(model, "crashes");
    line_with(&screen(model, SIZE), &["◀", "Vote under way"]);
    read_until(model, "ask for the decision");
    let shown = screen(model, LARGE);
    let lane = shown.lines().nth(line_with(&shown, &[" n1 ", "✝ DOWN"])).unwrap();
    let (before, after) = lane.rsplit_once('✝').unwrap();
    assert!(before.contains('─') && !after.contains('─'), "{shown}");
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn an_epidemic_agrees_with_the_states_of_its_nodes() {
    for nodes in [8, 30, crate::size(60, 1_000)] {
        let model = &mut experiment("gossip", &[&format!("nodes={nodes}"), "stop_at=2300ms"]);
        keys(model, "<Enter>");
        if !model.sentences_at(model.cursor())[0].text.contains("writes") {
            keys(model, "X");
        }
        read_until(model, "Round 2");
        let states = model.session().view().nodes.iter().map(|node| node.state.to_string());
        let holders: Vec<String> = states.filter(|state| state.contains("c1.1")).collect();
        let hot = holders.iter().filter(|state| !state.contains("hot: {}")).count();
        let of_all = format!("Round 2: {} of ", holders.len());
        assert_shows(
            model,
            &[&of_all, &format!("▲ {hot} spreading"), "last told: n1 → ", "by rounds"],
        );
        assert_eq!(screen(model, SIZE).contains("←n1"), nodes <= 30);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn every_screen_of_an_experiment_fits_any_size_and_keeps_to_ascii() {
    for (name, set) in [
        ("raft", CUT_OFF),
        ("paxos", &["faults.crash=proposer", "stop_at=1s"]),
        ("3pc", &["faults.partition=n3@precommit"]),
        ("gossip", &["nodes=9", "faults.crash=n2@1300ms", "stop_at=2s"]),
    ] {
        let model = &mut experiment(name, set);
        model.settings.is_ascii = true;
        model.settings.theme = ThemeName::Mono;
        while model.cursor() < model.last() {
            keys(model, "<Enter>");
            for size in [(40, 12), (131, 13), (41, 40), SIZE, LARGE] {
                let shown = screen(model, size);
                assert!(shown.is_ascii(), "{shown}");
            }
        }
    }
}

/// An experiment at the last event of a millisecond.
fn experiment_at(name: &str, set: &[&str], millis: u64) -> Model {
    let mut model = experiment(name, set);
    model.go(model.session().last_by(SimTime::from_nanos(millis * 1_000_000)));
    model
}

#[test]
fn a_short_log_is_drawn_only_as_far_as_it_reaches() {
    let set = ["nodes=3", "faults.crash=primary@2s", "stop_at=4s"];
    let model = &mut experiment_at("vr", &set, 3_980);
    for size in [SIZE, (120, 36)] {
        let shown = screen(model, size);
        let line = |words: &[&str]| shown.lines().nth(line_with(&shown, words)).unwrap();
        let heading = line(&["role", "log"]);
        let row: Vec<char> = line(&["n1", "DOWN"]).chars().collect();
        let start = row.iter().rposition(|it| *it == '[').unwrap();
        let above: String = heading.chars().skip(start).collect();
        assert!(above.split_whitespace().next().unwrap().ends_with("30"), "{shown}");
    }
}

#[test]
fn one_command_looks_the_same_in_two_ballots() {
    let set = ["faults.pause=leader@2s", "stop_at=2500ms"];
    let model = &mut experiment_at("multi-paxos", &set, 2_224);
    let figure = model.session().figure();
    let last_boxes = figure.nodes.iter().map(|node| node.sketch.strips[0].slots.last());
    let cells: BTreeSet<_> = last_boxes.flatten().flatten().map(|slot| &slot.cell).collect();
    assert_eq!(cells.len(), 1, "{cells:?}");
    let rounds: BTreeSet<_> =
        figure.nodes.iter().filter_map(|it| it.sketch.details.get(&16)).collect();
    assert_eq!(Vec::from_iter(rounds), ["r1", "r2"]);
    assert!(!screen(model, LARGE).contains("differ"));
}

#[test]
fn a_no_op_has_its_label_at_each_server() {
    let set = ["clients=0", "faults.partition=leader@500ms", "stop_at=1s"];
    let figure = experiment_at("raft", &set, 1_000).session().figure();
    let labels =
        |index| figure.nodes.iter().filter(|it| it.sketch.details.contains_key(&index)).count();
    assert_eq!([labels(1), labels(2)], [5, 4]);
}

#[test]
fn only_rivals_for_one_role_share_a_track() {
    let bars = |name, set| {
        let timeline = experiment(name, set).timeline();
        let tracks = timeline.tracks.iter().filter(|track| track.kind == TrackKind::Leaders);
        tracks.map(|track| (track.label, track.bars.len())).collect::<Vec<_>>()
    };
    assert_eq!(bars("chain", &["stop_at=500ms"][..]), [("head", 1), ("master", 1)]);
    assert_eq!(bars("raft", CUT_OFF), [("leader", 2)]);
}

/// The bars come from the events of faults, and the view from the world.
#[test]
#[ignore = "needs an optimised build"]
fn the_faults_of_the_timeline_are_those_of_the_world() {
    let model = &mut experiment("raft/chaos", &[]);
    let is_fault = |event: &u64| model.session().fault(*event).is_some();
    let faults: Vec<u64> = (1..=model.last()).filter(is_fault).take(200).collect();
    assert!(faults.len() >= 4);
    for event in faults {
        model.go(event);
        let timeline = model.timeline();
        let labels: Vec<&str> = timeline.faults_at(event).collect();
        let view = model.session().view();
        let is_down = view.nodes.iter().any(|node| !node.is_up);
        let says =
            |words: &[&str]| labels.iter().any(|it| words.iter().any(|word| it.contains(word)));
        assert!(view.time == SimTime::ZERO || says(&["down"]) == is_down, "#{event}: {labels:?}");
        assert_eq!(says(&["cut", "partition"]), !view.closed.is_empty(), "#{event}: {labels:?}");
    }
}
