//! What the screen shows for scripts and counterexamples: animations, partitions, logs and violations.

use orrery_debugger::Place;
use orrery_debugger::action::Action;
use orrery_debugger::app::App as _;
use orrery_debugger::model::{Model, Settings};
use orrery_scenarios::{Scenario, registry};

use super::free_play::assert_shows;
use super::story_room::read_until;
use super::story_view::story;
use super::support::live::make_all;
use super::support::screens::{draw, keys, screen};
use crate::support::{err, orrery, out};

const SIZE: (u16, u16) = (80, 24);

/// A run of three Raft servers without a script.
fn own(lines: &str) -> Model {
    let text = format!(
        "format = 1\ntitle = 't'\nprotocol = 'raft'\nnodes = 3\nstop_at = '600ms'\nlink.latency = '5ms'\n{lines}"
    );
    let registry = registry();
    let case =
        Scenario::from_text("x.toml", &text).and_then(|it| it.case(&registry, None, &[], &[]));
    let case = case.unwrap_or_else(|errors| panic!("{}", errors.plain()));
    let mut model =
        Model::new(registry.get("raft").unwrap().begin(&case).unwrap(), Settings::default());
    model.choose_first_view(None);
    model.go_to_started();
    make_all(&mut model);
    model
}

#[track_caller]
pub(super) fn line_with(shown: &str, parts: &[&str]) -> usize {
    let found = shown.lines().position(|line| parts.iter().all(|part| line.contains(part)));
    found.unwrap_or_else(|| panic!("no line has {parts:?}:\n{shown}"))
}

#[test]
fn an_animation_draws_the_causes_first_and_ends_where_a_jump_does() {
    let [mut jumped, mut animated, mut skipped] = [(); 3].map(|()| {
        let mut model = story("paxos/first-decree", &[]);
        make_all(&mut model);
        keys(&mut model, "<Enter>");
        model
    });
    keys(&mut jumped, "<Enter>");
    animated.allow_animation();
    keys(&mut animated, "<Enter>");
    let mut frames = vec![];
    while animated.is_playing() {
        frames.push(screen(&mut animated, SIZE));
        animated.act(Action::Tick);
    }
    let first = |text| frames.iter().position(|frame| frame.contains(text));
    let order = ["Prepare under way", "Prepare 1.n1", "Promise under way"].map(first);
    assert!(order[0].is_some() && order.is_sorted(), "{order:?}");
    assert_eq!(first(&jumped.sentence(jumped.cursor()).unwrap()[..20]), None);
    assert_eq!(draw(&mut animated, SIZE), draw(&mut jumped, SIZE));

    skipped.allow_animation();
    keys(&mut skipped, "<Enter>");
    skipped.act(Action::Tick);
    keys(&mut skipped, "<Enter>");
    assert!(!skipped.is_playing());
    assert_eq!(draw(&mut skipped, SIZE), draw(&mut jumped, SIZE));
}

#[test]
fn playing_leaves_time_to_read_and_stops_at_the_end() {
    let model = &mut story("paxos/first-decree", &[]);
    make_all(model);
    let first = model.landmark(true);
    keys(model, " ");
    let mut ticks = 0;
    while model.is_playing() {
        model.act(Action::Tick);
        ticks += u32::from(Some(model.cursor()) == first);
    }
    assert!(ticks > 60, "{ticks}");
    assert_eq!(model.cursor(), model.last());
}

#[test]
fn a_run_without_a_script_shows_its_partition_its_losses_and_its_clocks() {
    let model = &mut own(
        "plan = [{ at = '1ms', cut = { isolate = 'n2' } }, { at = '2ms', clock = { node = 'n2', freeze = true } }]",
    );
    keys(model, "<Enter><Enter>");
    assert_shows(model, &["n2 is cut off", "The clock of n2 stops"]);
    read_until(model, "wins term 1");
    let shown = screen(model, SIZE);
    let wall = line_with(&shown, &["╳ partition ╳"]);
    assert!(line_with(&shown, &[" n3  "]) < wall, "{shown}");
    assert_eq!(line_with(&shown, &[" n2  ", "stopped"]), wall + 1);
    line_with(&shown, &["✗", "RequestVote", "lost"]);
    line_with(&shown, &["★ elected"]);
}

#[test]
fn long_logs_show_their_first_difference_however_far_back_it_is() {
    let short = vec![1; 31];
    let long = [vec![1; 30], vec![2; 170]].concat();
    let model = &mut own(&format!(
        "parameters = {{ election_timeout = '9s..10s', terms = [2, 2, 1], logs = [{long:?}, {long:?}, {short:?}] }}"
    ));
    let shown = screen(model, SIZE);
    let lines: Vec<Vec<char>> = shown.lines().map(|line| line.chars().collect()).collect();
    let y = line_with(&shown, &["logs differ"]);
    let x = lines[y].iter().position(|sign| *sign == '▲').unwrap();
    let above: Vec<String> =
        lines[y - 4..y].iter().map(|line| line[x..x + 2].iter().collect()).collect();
    assert_eq!(above, ["31", "2)", "2)", "1)"], "{shown}");
    line_with(&shown, &["log", "200"]);
}

#[test]
fn the_header_changes_at_the_violation_and_both_facts_are_marked() {
    for (name, bug, rule) in [
        ("raft/figure-8", "R1", "Leader Completeness"),
        ("raft/stale-read", "R18", "linearizability"),
    ] {
        let model = &mut story(name, &[bug]);
        make_all(model);
        model.go(model.resolve(Place::Violation).unwrap());
        let shown = screen(model, SIZE);
        assert_eq!(line_with(&shown, &["✗ Violated"]), 0);
        line_with(&shown, &["Safe?", "NO.", rule]);
        for letter in [" A ", " B "] {
            // Its words, and its node in the figure.
            let marked = shown.lines().filter(|line| line.starts_with(letter));
            assert_eq!(marked.count(), 2, "{shown}");
        }
        keys(model, "k");
        let shown = screen(model, (160, 24));
        assert!(shown.contains("✓ Safe so far") && !shown.contains("Violated"), "{shown}");
        keys(model, "<Tab>");
        assert!(!screen(model, (160, 24)).contains("unexpected"));
    }
}

#[test]
fn a_large_crowd_has_dots_and_a_curve_but_no_table() {
    let model = &mut story("gossip/simple", &[]);
    make_all(model);
    keys(model, "<Enter><Enter><Enter>");
    assert_shows(model, &["32 susceptible", "sites that know: 32", "Push"]);
    assert!(!screen(model, SIZE).contains("learned in cycle"));
}

#[test]
fn a_failure_without_sentences_stops_at_the_events_of_its_counterexample() {
    let scripted = story("ping/lossy", &["H1"]);
    let mut case = scripted.session().case().unwrap().clone();
    case.narration.clear();
    let model = &mut Model::new(scripted.session().reopen(&case).unwrap(), Settings::default());
    model.choose_first_view(None);
    make_all(model);
    let events = model.session().counterexample().to_vec();
    assert!((5..30).contains(&events.len()), "{events:?}");
    for event in events {
        keys(model, "<Enter>");
        assert_eq!(model.cursor(), event);
    }
    assert_shows(model, &["✗ Violated: One Answer Each"]);
}

#[test]
fn free_play_offers_the_messages_that_a_sentence_names() {
    let model = &mut story("raft/play", &[]);
    let start = model.cursor();
    keys(model, "<Enter>");
    line_with(&screen(model, SIZE), &[" 1 n", "RequestVote"]);
    keys(model, "[");
    assert_eq!(model.cursor(), start);
}

#[test]
fn the_exported_animation_hides_a_sentence_until_its_turn() {
    let export = |to| orrery(&["export", "animation", "paxos/first-decree", "--to", to]);
    let film = out(&export("125ms"));
    line_with(&film, &["<g opacity='1'>", "values='0;1'", "n2 promises"]);
    line_with(&film, &["<g opacity='0'>", "values='0;1;0'", "▶"]);
    assert!(err(&export("1")).contains("no sentence"));
}

#[test]
fn a_protocol_without_sentences_is_told_by_its_report() {
    let model = &mut story("election/bully-chaos", &[]);
    let start = model.cursor();
    keys(model, "<Enter>");
    let headlines = model.walkthrough().unwrap().headlines();
    let headline = headlines.iter().find(|headline| headline.event > start).unwrap();
    assert_eq!(model.cursor(), headline.event);
    let text = headline.text.clone();
    assert_shows(model, &[&text[..20]]);
}
