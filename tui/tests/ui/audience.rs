//! The screen before an audience: playing, freezing, sharing a moment, and the first line.

use std::cell::Cell;
use std::rc::Rc;

use orrery_debugger::Saved;
use orrery_debugger::action::Action;
use orrery_debugger::app::App as _;
use orrery_debugger::model::Model;
use orrery_debugger::theme::{Theme, ThemeName, Tone};
use orrery_debugger::update::{Command, TICK_MILLIS};

use super::free_play::assert_shows;
use super::story_view::story;
use super::support::live::{make_all, opened, status};
use super::support::screens::{draw, keys, screen};

const SIZE: (u16, u16) = (120, 36);

/// Two-phase commit whose coordinator crashes.
fn blocked_commit() -> Model {
    let mut model = opened("2pc", &["faults.crash=coordinator@voted", "stop_at=2s"], &[]);
    model.choose_first_view(None);
    make_all(&mut model);
    model
}

/// That run in mid-flight, on its way from its first headline to the second.
fn in_flight(key: &str) -> Model {
    let mut model = blocked_commit();
    keys(&mut model, "<Enter>");
    model.allow_animation();
    keys(&mut model, key);
    tick(&mut model, 3);
    model
}

fn tick(model: &mut Model, ticks: u32) {
    for _ in 0..ticks {
        model.act(Action::Tick);
    }
}

fn first_line(model: &mut Model, width: u16) -> String {
    screen(model, (width, 24)).lines().next().unwrap().to_owned()
}

#[test]
fn a_headline_stays_until_the_next_one_and_long_enough_to_be_read() {
    let model = &mut blocked_commit();
    keys(model, " ");
    let mut headlines = 0;
    let mut with_cause = 0;
    while model.play.is_on {
        let Some(next) = model.landmark(true) else { break };
        let sentences = model.sentences_at(model.cursor());
        let here = model.cursor();
        let mut still_ticks = 0;
        while model.play.is_on && model.cursor() < next {
            let shown = screen(model, SIZE);
            for text in sentences.iter().flat_map(|sentence| [&sentence.text, &sentence.cause]) {
                let start: String = text.chars().take(40).collect();
                assert!(shown.contains(start.trim_end()), "`{text}` in\n{shown}");
            }
            still_ticks += if model.cursor() == here { 8 } else { 0 };
            let mut ticks = 0;
            while ticks < 8 && model.cursor() < next {
                tick(model, 1);
                ticks += 1;
            }
        }
        let texts = sentences.iter().flat_map(|sentence| [&sentence.text, &sentence.cause]);
        let words = texts.flat_map(|text| text.split_whitespace()).count() as u64;
        assert!(still_ticks * TICK_MILLIS >= words * 60_000 / 250, "{sentences:?}");
        headlines += sentences.len();
        with_cause += sentences.iter().filter(|sentence| !sentence.cause.is_empty()).count();
    }
    assert!(headlines >= 3 && with_cause > 0, "{headlines} {with_cause}");
}

#[test]
fn space_freezes_the_picture_in_mid_flight_and_resumes_it_there() {
    for key in [" ", "<Enter>"] {
        let undisturbed = &mut in_flight(key);
        let model = &mut in_flight(key);
        keys(model, " ");
        assert!(status(model).starts_with("frozen") && !model.is_playing());
        let frozen = draw(model, SIZE);
        tick(model, 100);
        assert_eq!(draw(model, SIZE), frozen);
        keys(model, " ");
        assert_eq!(draw(model, SIZE), draw(undisturbed, SIZE));
        assert_eq!(model.play.is_on, key == " ");
        tick(model, 100);
        tick(undisturbed, 100);
        assert_eq!(draw(model, SIZE), draw(undisturbed, SIZE));
    }
}

#[test]
fn a_key_in_a_frozen_picture_acts_at_that_moment_but_enter_goes_on() {
    let model = &mut in_flight("<Enter>");
    let next = model.landmark(true).unwrap();
    keys(model, " ");
    let frozen = model.cursor();
    assert!(frozen < next);
    keys(model, "D");
    assert_eq!(model.branches.here().origin.map(|(_, event)| event), Some(frozen));

    let model = &mut in_flight("<Enter>");
    keys(model, " <Enter>");
    assert_eq!(model.cursor(), next);
    assert!(!model.is_playing());
}

#[test]
fn y_shares_the_moment_with_or_without_the_details() {
    let model = &mut blocked_commit();
    for _ in 0..2 {
        let Some(Command::Copy(command)) = keys(model, "<Enter>y") else { panic!("no copy") };
        // On Windows, the value has quotes.
        let unquoted = command.replace('\'', "");
        assert!(unquoted.starts_with("orrery tui 2pc --crash coordinator@voted "), "{command}");
        assert!(command.ends_with(&format!(" --at {} --projector", model.cursor())), "{command}");
        for name in ["share", "link"] {
            assert_eq!(
                keys(model, &format!(":{name}<Enter>")),
                Some(Command::Copy(command.clone()))
            );
        }
    }
    let Some(Command::Copy(command)) = keys(model, "Py") else { panic!("no copy") };
    assert!(command.ends_with(&format!(" --at {}", model.cursor())), "{command}");
}

#[test]
fn y_saves_a_changed_run_once() {
    let files = Rc::new(Cell::new(0));
    let written = Rc::clone(&files);
    let model = &mut blocked_commit().saving(Some(Rc::new(move |_| {
        written.set(written.get() + 1);
        Ok(Saved { path: "mine.plan.toml".into(), token: "token".into() })
    })));
    for presses in ["<Enter>Dy", "<Enter>y"] {
        let copied = keys(model, presses);
        let command = format!("orrery tui mine.plan.toml --at {} --projector", model.cursor());
        assert_eq!(copied, Some(Command::Copy(command)));
        assert_eq!(files.get(), 1);
    }

    let without_files = &mut blocked_commit();
    assert_eq!(keys(without_files, "<Enter>Dy"), None);
    assert!(status(without_files).contains("nothing can be written"));
}

#[test]
#[ignore = "needs an optimised build"]
fn no_headline_of_free_play_tells_of_an_arrival_too_early_or_twice() {
    for (name, presses) in
        [("paxos/play", "WllV111"), ("commit/play", "W111"), ("gossip/play", "W111")]
    {
        let model = &mut story(name, &[]);
        keys(model, presses);
        let mut arrivals = 0;
        for event in (1..=model.cursor()).rev() {
            model.go(event);
            let shown = screen(model, SIZE);
            let told: Vec<&str> =
                shown.lines().filter(|line| line.contains(" receives ")).collect();
            assert!(told.windows(2).all(|pair| pair[0] != pair[1]), "{shown}");
            for sentence in model.sentences_at(event) {
                if sentence.text.contains(" receives from ") {
                    let kind = model.mark(event).unwrap().kind;
                    assert!(matches!(kind, orrery_explain::events::MarkKind::Arrive(_)), "{shown}");
                    assert!(model.is_told(event));
                    arrivals += 1;
                }
            }
        }
        assert!(arrivals > 0 || name != "paxos/play");
    }
    let model = &mut story("paxos/play", &[]);
    keys(model, "WllV111<Left>");
    assert_shows(model, &["n2 receives from n1: Accept"]);
    assert!(!screen(model, SIZE).contains("n1 → n2   Accept"));
}

#[test]
fn a_changed_run_keeps_its_headlines() {
    for name in ["2pc", "paxos/first-decree", "raft/election"] {
        let model = &mut story(name, &[]);
        make_all(model);
        keys(model, "<Enter>D");
        assert!(model.follows_report(), "{name}");
        assert_shows(model, &["crashes"]);
        keys(model, "<Enter>");
        assert!(!model.sentences_at(model.cursor()).is_empty(), "{name}");
    }
}

#[test]
fn the_details_change_neither_title_nor_verdict() {
    for (name, bugs, presses, verdict) in [
        ("raft/election", &[][..], "<Enter>", "✓ Safe so far"),
        ("raft/election", &[], "G", "✓ Safe"),
        ("raft/stale-read", &["R18"], "<Enter>", "✓ Safe so far"),
        ("raft/stale-read", &["R18"], "G", "✗ Violated: "),
        ("paxos/play", &[], "WDlDlD<Enter>", "~ Safe, but no progress"),
    ] {
        let model = &mut story(name, bugs);
        make_all(model);
        keys(model, presses);
        let plain = first_line(model, 160);
        keys(model, "P");
        let detailed = first_line(model, 160);
        let (title, rest) = plain.split_once("    ").unwrap();
        assert!(title.contains(name) && rest.trim().starts_with(verdict), "{plain}");
        assert!(detailed.starts_with(title) && detailed.contains(rest.trim()), "{detailed}");
        assert!(first_line(model, 80).contains(verdict));
    }
}

/// The colour of the first `sign` in the first line of the screen that has `text`.
fn colour_of(model: &mut Model, text: &str, sign: &str) -> Option<ratatui::style::Color> {
    let size = (100, 40);
    let y = super::story_screen::line_with(&screen(model, size), &[text, sign]);
    let buffer = draw(model, size);
    let mut cells = (0..size.0).map(|x| &buffer[(x, u16::try_from(y).unwrap())]);
    cells.find(|cell| cell.symbol() == sign).map(|cell| cell.fg)
}

#[test]
fn a_refusal_and_an_answer_have_their_colours_in_an_exchange_and_among_all_events() {
    let model = &mut opened("2pc", &["votes_no=['n3']", "stop_at=200ms"], &[]);
    model.choose_first_view(None);
    make_all(model);
    let is_abort = |event: &u64| model.row(*event).unwrap().title.contains("Abort");
    let abort = (1..=model.last()).find(is_abort).unwrap();
    model.go(abort);
    let colour = |tone| Theme::new(ThemeName::Dark, false).style(tone).fg;
    for presses in ["", "kj"] {
        keys(model, presses);
        assert_eq!(colour_of(model, "Vote no", "◀"), colour(Tone::Bad));
        assert_eq!(colour_of(model, "Vote yes", "◀"), colour(Tone::Good));
        assert_eq!(colour_of(model, "Prepare", "▶"), colour(Tone::Message));
    }
}
