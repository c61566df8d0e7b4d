//! The headlines, and the user as the network.

use orrery_debugger::Place;
use orrery_debugger::model::Model;
use orrery_scenarios::{Catalogue, registry};
use orrery_sim::NodeId;
use orrery_sim::plan::{Action, Target};
use ratatui::buffer::Cell;
use ratatui::style::Modifier;

use super::free_play::assert_shows;
use super::support::live::{make_all, opened, status};
use super::support::screens::{draw, keys, screen};

const SIZE: (u16, u16) = (80, 24);

pub(super) fn story(name: &str, bugs: &[&str]) -> Model {
    let mut model = opened(name, &[], bugs);
    model.choose_first_view(None);
    model
}

/// A text without its blanks.
fn letters(text: &str) -> String {
    text.chars().filter(|sign| !sign.is_whitespace()).collect()
}

/// Presses Enter through the first `events` of a scenario. Returns the number of presses, and those without a new, whole sentence.
fn read_through(name: &str, events: u64) -> (usize, Vec<String>) {
    let model = &mut story(name, &[]);
    if model.is_free_play() {
        keys(model, "W");
    } else {
        model.make(events);
    }
    let mut defects = vec![];
    let mut presses = 0;
    let mut last = vec![];
    while let Some(event) = model.landmark(true).filter(|event| *event <= events) {
        let before = model.cursor();
        keys(model, "<Enter>");
        assert!(model.cursor() > before, "{name}");
        presses += 1;
        let sentence = model.told(event).unwrap_or_default();
        let shown = letters(&screen(model, (80, 36)));
        let is_shown =
            model.sentences_at(event).iter().all(|it| shown.contains(&letters(&it.text)));
        if sentence.is_empty() || model.sentences_at(event) == last && !last.is_empty() || !is_shown
        {
            defects.push(format!("{name} #{}: {sentence}", model.cursor()));
        }
        last = model.sentences_at(event);
    }
    (presses, defects)
}

#[test]
fn each_press_of_enter_brings_a_new_sentence() {
    assert_eq!(read_through("raft/figure-8", 200), (8, vec![]));
}

#[test]
#[ignore = "needs an optimised build"]
fn each_press_of_enter_brings_a_new_sentence_in_every_narrated_scenario() {
    let registry = registry();
    let mut presses = 0;
    let mut defects = vec![];
    for scenario in Catalogue::builtin().list() {
        if !crate::is_in_sample(scenario.name(), 12) {
            continue;
        }
        let case = scenario.case(&registry, None, &[], &[]);
        // Programs need an interpreter.
        if case.is_ok_and(|case| !case.narration.is_empty() && case.protocol != "process") {
            let (count, wrong) = read_through(scenario.name(), 10_000);
            presses += count;
            defects.extend(wrong);
        }
    }
    let least = crate::sample(50, 1_000);
    assert!(presses > least && defects.is_empty(), "{presses} presses: {defects:#?}");
}

#[test]
fn the_details_are_hidden_unless_the_run_opens_at_an_event() {
    let model = &mut story("raft/figure-8", &[]);
    assert_shows(model, &["raft/figure-8", "n5  follower", "Enter next", "P details", "q quit"]);
    keys(model, "<Tab>");
    assert_shows(model, &["n5  follower", "[4 Event]", "P details", "q quit"]);
    keys(model, "P");
    assert!(!model.has_details);
    for (start, is_plain) in
        [(None, true), (Some(Place::Violation), true), (Some(Place::Event(9)), false)]
    {
        let mut model = opened("election/bully-chaos", &[], &[]);
        model.choose_first_view(start);
        assert_eq!(!model.has_details, is_plain);
    }
}

#[test]
fn the_figure_marks_all_changes_since_the_last_sentence_in_both_directions() {
    let model = &mut story("raft/figure-8", &[]);
    make_all(model);
    keys(model, "<Enter><Enter>");
    let forward = draw(model, SIZE);
    let marked = forward.content.iter().filter(|cell| cell.modifier.contains(Modifier::UNDERLINED));
    let marked: String = marked.map(Cell::symbol).collect();
    assert!(["DOWN", "x=red", "LEADER"].iter().all(|text| marked.contains(text)), "{marked}");
    keys(model, "<Enter>[");
    assert_eq!(draw(model, SIZE), forward);
}

/// Presses the number of the line of the list that has these words.
fn take(model: &mut Model, words: &str) {
    let shown = screen(model, (80, 36));
    let mut list = shown.lines().skip_while(|line| !line.contains("What happens next?"));
    let line = list.find(|line| letters(line).contains(&letters(words)));
    let number = line.and_then(|line| line.chars().nth(3)).filter(char::is_ascii_digit);
    keys(model, &number.unwrap_or_else(|| panic!("no `{words}` in\n{shown}")).to_string());
}

#[test]
fn duelling_proposers_are_staged_in_thirteen_presses() {
    let model = &mut story("paxos/play", &[]);
    keys(model, "W");
    take(model, "n1 → n3 Prepare 1.n1");
    take(model, "n3 → n1 Promise 1.n1");
    keys(model, "lV");
    take(model, "n2 → n3 Prepare 1.n2");
    take(model, "n3 → n2 Promise 1.n2");
    take(model, "n1 → n3 Accept red");
    assert_shows(model, &["n3 refuses ballot 1.n1"]);
    take(model, "n3 → n1 Nack");
    take(model, "n1 timeout");
    take(model, "n1 → n3 Prepare 2.n1");
    take(model, "n2 → n3 Accept blue");
    take(model, "n3 → n2 Nack");
    assert_shows(model, &["Nack 1.n2, promised 2.n1", "lost to 2.n1"]);
    assert!(model.session().remarks().is_empty());
}

#[test]
fn a_message_waits_however_long_the_syncs_take_and_one_key_undoes_a_press() {
    let model = &mut opened("paxos/play", &["disk.sync=20ms"], &[]);
    model.choose_first_view(None);
    keys(model, "W");
    let before = model.session().view().clone();
    take(model, "n1 → n3 Prepare");
    assert_shows(model, &["n1 → n2   Prepare", "n3 → n1   Promise"]);
    keys(model, "u");
    assert_eq!(*model.session().view(), before);
    keys(model, "x");
    assert!(status(model).contains("choose one"));
    keys(model, "<Down>x<Enter>");
    assert_shows(model, &["Prepare lost", "promises to accept"]);
    assert_eq!(model.session().view().in_flight.len(), 1);
}

#[test]
fn a_value_stays_chosen_when_its_majority_has_moved_on() {
    let model = &mut story("paxos/play", &[]);
    keys(model, "W");
    take(model, "n1 → n2 Prepare");
    take(model, "n2 → n1 Promise");
    assert!(model.session().remarks().is_empty());
    take(model, "n1 → n2 Accept");
    let chosen = "red is chosen: a majority (n1, n2) has accepted 1.n1. Nobody knows";
    assert_shows(model, &[chosen, "heard 1 of 3"]);
    for words in ["n1 timeout", "n1 → n3 Prepare 2.n1", "n3 → n1 Promise"] {
        take(model, words);
    }
    assert_shows(model, &[chosen, "red at 2.n1"]);
}

#[test]
fn a_timer_with_data_fires_from_the_menu() {
    for presses in ["W1", "Wit<Enter>"] {
        let model = &mut story("commit/play", &[]);
        keys(model, presses);
        keys(model, "G");
        let is_cancelled = model.session().rows().any(|row| row.title.contains("Cancel"));
        assert_eq!(is_cancelled, presses != "W1", "{presses}");
    }
}

#[test]
fn an_intervention_without_an_effect_says_so() {
    let node = || Target::Node(NodeId(1));
    for (action, has_effect) in [
        (Action::Fire { node: node(), timer: "Retry".into() }, false),
        (Action::Resume(node()), false),
        (Action::Heal(None), false),
        (Action::Pause(node()), true),
    ] {
        let model = &mut story("paxos/play", &[]);
        model.intervene(&action);
        assert_eq!(status(model).contains("no effect"), !has_effect, "{action:?}");
    }
}

#[test]
fn a_planted_bug_silences_only_the_sentences_that_it_makes_false() {
    for (bug, is_told) in [("P1", false), ("P2", false), ("P3", true)] {
        let model = &mut story("paxos/play", &[bug]);
        keys(model, "D");
        assert_shows(model, &["n1 crashes"]);
        assert_eq!(screen(model, SIZE).contains("stays on disk"), is_told, "{bug}");
    }
}

#[test]
fn a_title_gives_way_to_other_settings_and_a_disturbance_names_its_messages() {
    let model = &mut opened("store/hospital", &["residency=false"], &[]);
    model.choose_first_view(None);
    assert_shows(model, &["store/hospital --set residency=false"]);
    let model = &mut story("paxos/late-accept", &[]);
    make_all(model);
    assert!(model.session().rows().any(|row| row.title == "disturb Learn from n2 (100% lost)"));
}

#[test]
fn the_view_survives_any_size_and_keeps_to_ascii() {
    for name in ["paxos/play", "paxos/first-decree"] {
        let model = &mut story(name, &[]);
        model.settings.is_ascii = true;
        for press in ["[", "9", "W", "<Up>", "x", "<Enter>", "D", "1", "G", "<Enter>", "E"] {
            keys(model, press);
            for size in [(40, 12), (131, 13), (41, 40)] {
                assert!(screen(model, size).is_ascii(), "{name} {press}");
            }
        }
    }
}
