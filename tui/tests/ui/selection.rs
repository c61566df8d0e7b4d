//! The screen as a place to act: the footer, the help, the selection and its verbs.

use std::rc::Rc;

use orrery_debugger::Files;
use orrery_debugger::action::Action;
use orrery_debugger::app::App as _;
use orrery_debugger::drawn_messages;
use orrery_debugger::key::Key;
use orrery_debugger::keys::{Context, KEYS};
use orrery_debugger::model::Model;
use orrery_debugger::mouse::{Gesture, Mouse};
use orrery_debugger::update::Command;
use orrery_harness::session::RowKind;
use orrery_sim::NodeId;
use orrery_sim::plan::{Action as Intervention, MessageAddress};
use ratatui::buffer::Cell;
use ratatui::style::Modifier;

use super::free_play::assert_shows;
use super::runs::Memory;
use super::story_room::read_until;
use super::story_screen::line_with;
use super::support::live::{make_all, opened, status};
use super::support::screens::{draw, keys, screen};

const SMALL: (u16, u16) = (80, 24);
const LARGE: (u16, u16) = (120, 36);

/// A short experiment.
fn experiment(name: &str) -> Model {
    let mut model = opened(name, &["stop_at=2s"], &[]);
    model.choose_first_view(None);
    make_all(&mut model);
    model
}

/// Raft at the headline of its first election.
fn election() -> Model {
    let mut model = experiment("raft");
    read_until(&mut model, "wins term 1");
    model
}

fn footer(model: &mut Model) -> String {
    screen(model, SMALL).lines().last().unwrap().to_owned()
}

fn selected_line(model: &mut Model) -> String {
    let shown = screen(model, SMALL);
    shown.lines().find(|line| line.starts_with(" ▸")).unwrap_or_default().to_owned()
}

/// Presses Down until the selected row of the diagram has all these words.
#[track_caller]
fn select(model: &mut Model, words: &[&str]) {
    for _ in 0..60 {
        keys(model, "<Down>");
        let line = selected_line(model);
        if words.iter().all(|word| line.contains(word)) {
            return;
        }
    }
    panic!("{words:?} cannot be selected:\n{}", screen(model, SMALL));
}

fn changes(model: &Model) -> Vec<Intervention<serde_json::Value>> {
    let items = &model.session().case().unwrap().interventions;
    items.iter().map(|item| item.action.clone()).collect()
}

/// The event in which a message arrives, if it does.
fn arrival(model: &mut Model, address: MessageAddress) -> Option<u64> {
    make_all(model);
    let is_its =
        |kind: &RowKind| matches!(kind, RowKind::Arrive { message, .. } if *message == address);
    model.session().rows().find(|row| is_its(&row.kind)).map(|row| row.number)
}

fn click(model: &mut Model, x: usize, y: usize) {
    model.act(Action::Point(Mouse { x: x as u16, y: y as u16, gesture: Gesture::Press }));
}

#[test]
fn eight_keys_fit_into_eighty_columns_and_playing_names_pause() {
    let model = &mut election();
    let eight = " Enter next  [ back  ↑↓ select  p partition  i faults  P details  q quit  ? help";
    assert_eq!(footer(model), eight);
    keys(model, "p");
    assert!(footer(model).contains("H heal"), "{}", footer(model));
    keys(model, "u<Space>");
    assert!(footer(model).contains("Space pause"), "{}", footer(model));
}

#[test]
fn the_help_begins_with_one_page_and_the_palette_lists_every_key() {
    let model = &mut election();
    for _details in ["hidden", "shown"] {
        keys(model, "?");
        assert_shows(model, &["Watch the run", "undo the last change", "every command"]);
        keys(model, "<Esc>P");
    }
    keys(model, ":");
    let entries = &model.menus[0].entries;
    for binding in KEYS.iter().filter(|binding| binding.context == Context::Run) {
        let is_listed = entries.iter().any(|entry| entry.text.ends_with(binding.help));
        assert!(is_listed || binding.keys == [Key::Char(':')], "{}", binding.help);
    }
}

#[test]
fn the_palette_finds_losing_a_message_beside_the_details() {
    let model = &mut election();
    keys(model, "P");
    assert_eq!(keys(model, ":lose<Enter>"), None);
    assert!(footer(model).contains("x lose"), "{}", screen(model, SMALL));
    keys(model, ":lose<Enter>");
    assert!(matches!(changes(model)[..], [Intervention::Drop(_)]));
    assert_eq!(keys(model, ":close<Enter>"), Some(Command::Close));
}

#[test]
fn escape_ends_a_selection_and_never_the_run() {
    let model = &mut election();
    model.settings.has_picker = true;
    let before = screen(model, SMALL);
    keys(model, "<Down>v<Esc><Esc>");
    assert_eq!(screen(model, SMALL), before);
    for _ in 0..3 {
        assert_eq!(keys(model, "<Esc>"), None);
    }
    assert_eq!(keys(model, ":lessons<Enter>"), Some(Command::Close));
}

#[test]
fn arrows_select_with_and_without_the_details() {
    let model = &mut election();
    let here = model.cursor();
    keys(model, "<Down><Down><Up>");
    assert_eq!(model.cursor(), here);
    assert!(footer(model).contains("v read · x lose · d delay"), "{}", footer(model));
    keys(model, "jjk");
    assert_eq!(model.cursor(), here + 1);
    assert!(!footer(model).contains("v read"), "{}", footer(model));
    keys(model, "P<Down><Down><Up>");
    assert_eq!(model.cursor(), here + 1);
    assert!(footer(model).contains("v read"), "{}", footer(model));
}

#[test]
fn a_vote_that_has_arrived_is_lost_from_before_its_arrival_and_one_key_undoes_it() {
    let model = &mut election();
    let here = model.cursor();
    select(model, &["RequestVoteResponse", "yes"]);
    keys(model, "x");
    let [Intervention::Drop(vote)] = changes(model)[..] else { panic!("{}", status(model)) };
    let lost_in = model.cursor();
    assert_eq!(arrival(model, vote), None);
    keys(model, "x");
    assert_eq!(status(model), "this message is lost already");
    keys(model, "u");
    assert_eq!((model.cursor(), changes(model)), (here, vec![]));
    assert_eq!(arrival(model, vote), Some(lost_in));
}

#[test]
fn losing_an_earlier_message_keeps_a_later_one_lost_also_in_a_saved_session() {
    let files = Files { keeper: Some(Rc::new(Memory::default())), ..Files::default() };
    let model = &mut election().with_files(files.clone());
    // The vote that has decided the election is the last one to arrive.
    keys(model, ":lose<Enter>x");
    let [Intervention::Drop(last)] = changes(model)[..] else { panic!("{}", status(model)) };
    select(model, &["RequestVoteResponse", "yes"]);
    keys(model, "x");
    assert_eq!(changes(model).len(), 2, "{}", status(model));
    assert_eq!(arrival(model, last), None);
    model.keep();
    let mut reopened = experiment("raft").with_files(files);
    reopened.resume();
    assert_eq!(changes(&reopened), changes(model));
    keys(model, "u");
    assert_eq!(changes(model), [Intervention::Drop(last)]);
}

#[test]
fn a_delayed_message_arrives_a_tenth_of_a_second_later() {
    let model = &mut election();
    select(model, &["RequestVoteResponse", "yes"]);
    keys(model, "d");
    let [Intervention::Delay { message, .. }] = changes(model)[..] else { panic!("no delay") };
    let time_of_arrival = |model: &mut Model| {
        let event = arrival(model, message).unwrap();
        model.mark(event).unwrap().time
    };
    let late = time_of_arrival(model);
    keys(model, "u");
    assert_eq!(late.since(time_of_arrival(model)).as_nanos(), 100_000_000);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_message_stays_in_the_picture_when_it_is_lost_or_delayed() {
    for name in ["paxos", "gossip", "2pc", "raft"] {
        for (verb, fate) in [("x", " lost"), ("d", " under way")] {
            for downs in 1..=3 {
                let model = &mut experiment(name);
                // Up selects the last node, after which the list begins again.
                keys(model, "<Enter><Enter><Up>");
                keys(model, &"<Down>".repeat(downs));
                keys(model, verb);
                make_all(model);
                let [Intervention::Drop(address) | Intervention::Delay { message: address, .. }] =
                    changes(model)[..]
                else {
                    panic!("{name} {downs}:\n{}", screen(model, SMALL));
                };
                let line = selected_line(model);
                assert!(line.contains(fate), "{name} {downs}:\n{}", screen(model, SMALL));
                assert!(drawn_messages(model).iter().any(|drawn| drawn.address == address));
            }
        }
    }
}

#[test]
fn reading_shows_all_fields_and_changes_nothing() {
    let model = &mut election();
    select(model, &["RequestVoteResponse", "yes"]);
    let before = screen(model, SMALL);
    keys(model, "v");
    assert_shows(model, &["RequestVoteResponse yes, t1", "vote_granted true", "handled"]);
    assert!(!screen(model, SMALL).contains(['{', '}']));
    keys(model, "<Esc>");
    assert_eq!(screen(model, SMALL), before);
    keys(model, "<Esc><Up>v");
    assert_shows(model, &["state of n5", "voted_for"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_selected_node_is_crashed_restarted_and_cut_off_with_one_key_each() {
    for name in ["raft", "2pc", "paxos", "gossip", "ping/hello"] {
        let model = &mut experiment(name);
        keys(model, "<Enter><Up><Up>");
        let node = NodeId(model.session().header().nodes - 1);
        let is_up = |model: &Model| model.session().view().nodes[node.index()].is_up;
        assert!(footer(model).contains("v read · D crash · x cut off"), "{name}");
        keys(model, "D");
        assert!(!is_up(model), "{name}");
        assert!(footer(model).contains("U restart") && footer(model).contains("u undo"), "{name}");
        keys(model, "Ux");
        let closed = &model.session().view().closed;
        assert!(is_up(model) && !closed.is_empty(), "{name}");
        assert!(closed.iter().all(|link| link.0 == node || link.1 == node), "{name}");
        keys(model, "uuu");
        assert_eq!(changes(model), [], "{name}");
    }
}

#[test]
fn a_click_selects_a_node_and_the_picture_shows_it() {
    for size in [SMALL, LARGE] {
        let model = &mut election();
        let row = line_with(&screen(model, size), &[" n2 ", "follower"]);
        click(model, 8, row);
        let buffer = draw(model, size);
        let cells = (0..size.0).map(|x| &buffer[(x, row as u16)]);
        let reversed = cells.filter(|cell| cell.modifier.contains(Modifier::REVERSED));
        assert!(reversed.map(Cell::symbol).collect::<String>().starts_with("n2"));
        keys(model, "D");
        assert!(!model.session().view().nodes[1].is_up);
    }
}

#[test]
fn a_click_on_a_drawn_message_highlights_it_and_one_key_loses_that_message() {
    for size in [SMALL, LARGE] {
        let model = &mut election();
        draw(model, size);
        let drawn = drawn_messages(model);
        // Only the votes go to the candidate n5.
        let vote = drawn.iter().find(|message| message.address.to == NodeId(5)).unwrap();
        let is_shared =
            |cell| drawn.iter().any(|other| other != vote && other.cells.contains(cell));
        let cell = vote.cells.iter().find(|cell| !is_shared(*cell)).unwrap();
        click(model, cell.x.into(), cell.y.into());
        let buffer = draw(model, size);
        assert!(vote.cells.iter().all(|cell| buffer[*cell].modifier.contains(Modifier::REVERSED)));
        keys(model, "x");
        assert_eq!(changes(model), [Intervention::Drop(vote.address)]);
    }
}

#[test]
fn free_play_offers_the_same_verbs_for_pending_and_for_arrived_messages() {
    let model = &mut opened("paxos/play", &[], &[]);
    model.choose_first_view(None);
    keys(model, "W<Down>");
    assert!(footer(model).contains("Enter deliver · x lose · d delay · v read"));
    keys(model, "<Enter>");
    select(model, &["Prepare 1.n1"]);
    keys(model, "x");
    assert!(changes(model).iter().any(|change| matches!(change, Intervention::Drop(_))));
    assert!(!screen(model, SMALL).contains("Promise"), "{}", screen(model, SMALL));
}
