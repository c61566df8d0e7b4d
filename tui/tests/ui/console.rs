//! The event loop of the debugger and of the list of scenarios, on a console that plays back input.

use std::collections::VecDeque;
use std::io;

use crate::ui::support::live::make_all;
use crate::ui::support::screens::{keys, open, screen, text};
use crate::ui::support::session::split_brain;
use orrery_debugger::app::{Console, Input, drive};
use orrery_debugger::key::Key;
use orrery_debugger::model::Settings;
use orrery_debugger::picker::Picker;
use orrery_debugger::theme::Tone;
use orrery_debugger::update::Command;
use orrery_debugger::{Files, Options, PickerEntry, UiError, choose, run};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

/// Plays back input and records the screens and commands.
#[derive(Default)]
struct Playback {
    waits: VecDeque<Vec<Input>>,
    pasted: Option<String>,
    frames: Vec<String>,
    done: Vec<Command>,
    was_playing: Vec<bool>,
}

impl Playback {
    fn of(waits: &[&[Input]]) -> Self {
        Self { waits: waits.iter().map(|inputs| inputs.to_vec()).collect(), ..Self::default() }
    }
}

impl Console for Playback {
    fn size(&mut self) -> io::Result<(u16, u16)> {
        Ok((80, 24))
    }

    fn draw(&mut self, paint: &mut dyn FnMut(Rect, &mut Buffer)) -> io::Result<()> {
        let area = Rect::new(0, 0, 80, 24);
        let mut buffer = Buffer::empty(area);
        paint(area, &mut buffer);
        self.frames.push(text(&buffer));
        Ok(())
    }

    fn wait(&mut self, is_playing: bool) -> io::Result<Vec<Input>> {
        self.was_playing.push(is_playing);
        self.waits.pop_front().ok_or_else(|| io::Error::other("the terminal is gone"))
    }

    fn pasted(&mut self) -> Option<String> {
        self.pasted.take()
    }

    fn give_back(&mut self, inputs: Vec<Input>) {
        if !inputs.is_empty() {
            self.waits.push_front(inputs);
        }
    }

    fn perform(&mut self, command: &Command) -> io::Result<()> {
        self.done.push(command.clone());
        Ok(())
    }
}

const QUIT: Input = Input::Key(Key::Ctrl('c'));

const fn key(letter: char) -> Input {
    Input::Key(Key::Char(letter))
}

#[test]
fn frames_are_drawn_only_when_something_came() {
    let mut console = Playback::of(&[
        &[],
        &[],
        &[key('j'), key('j'), key('j')],
        &[],
        &[Input::Resize],
        &[key('q')],
    ]);
    let mut model = open(split_brain());
    assert_eq!(drive(&mut model, &mut console).unwrap(), Command::Close);
    // The first frame, one for three keys at once, and one for the new size.
    assert_eq!(console.frames.len(), 3);
    assert_eq!(model.cursor(), 3);
}

#[test]
fn signals_and_a_lost_terminal_end_the_loop() {
    let mut model = open(split_brain());
    let mut console = Playback::of(&[&[key('j'), Input::Stop, key('j')]]);
    assert_eq!(drive(&mut model, &mut console).unwrap(), Command::Leave);
    assert_eq!(model.cursor(), 1);
    let mut console = Playback::of(&[&[key('j')]]);
    assert!(drive(&mut model, &mut console).is_err());
}

#[test]
fn what_concerns_the_terminal_is_handed_on() {
    let inputs = [key('y'), Input::Suspend, Input::Key(Key::Ctrl('z')), Input::Key(Key::Ctrl('l'))];
    let mut console = Playback::of(&[&[key(' ')], &inputs, &[key('q')]]);
    let mut model = open(split_brain());
    make_all(&mut model);
    drive(&mut model, &mut console).unwrap();
    assert!(matches!(console.done[0], Command::Copy(_)));
    assert_eq!(console.done[1..], [Command::Suspend, Command::Suspend, Command::Redraw]);
    assert_eq!(console.was_playing, [false, true, true]);
}

fn entries() -> Vec<PickerEntry> {
    let entry = |name: &str, is_lesson| PickerEntry {
        name: name.into(),
        title: name.to_uppercase(),
        about: String::new(),
        is_lesson,
    };
    vec![entry("raft/a", false), entry("tour/b", true), entry("raft/c", false)]
}

#[test]
fn the_list_opens_what_is_chosen_and_comes_back() {
    let enter = Input::Key(Key::Enter);
    let mut console = Playback::of(&[
        &[enter],
        &[key('t'), key('q')],
        &[Input::Key(Key::Down), enter],
        &[enter, Input::Key(Key::Up)],
        &[QUIT],
    ]);
    let mut picker = Picker::new(entries(), Settings { has_picker: true, ..Settings::default() });
    let mut opened = Vec::new();
    let mut open = |name: &str| {
        opened.push(name.to_owned());
        match name {
            "raft/c" => Err(String::from("no such protocol")),
            _ => Ok(Box::new(split_brain()) as Box<dyn orrery_harness::Session>),
        }
    };
    choose(&mut picker, &Options::default(), &mut console, (&mut open, Files::default())).unwrap();
    assert_eq!(opened, ["tour/b", "raft/c", "raft/c"]);
    assert!(console.frames[1].contains("opening tour/b"), "{}", console.frames[1]);
    let refused = |frame: &String| frame.contains("raft/c does not open: no such protocol");
    assert!(console.frames.iter().any(refused));
    assert_eq!(picker.settings.theme.name(), "light");
}

#[test]
fn what_is_typed_ahead_goes_to_the_next_screen() {
    let mut console = Playback::of(&[&[Input::Key(Key::Enter), key('q'), QUIT, key('j')]]);
    let mut picker = Picker::new(entries(), Settings { has_picker: true, ..Settings::default() });
    let mut opened = 0;
    let mut open = |_: &str| {
        opened += 1;
        Ok(Box::new(split_brain()) as Box<dyn orrery_harness::Session>)
    };
    choose(&mut picker, &Options::default(), &mut console, (&mut open, Files::default())).unwrap();
    assert_eq!(opened, 1, "q closed the run, and the next key the list");
}

#[test]
fn a_message_of_the_list_goes_with_the_next_key() {
    let mut picker = Picker::new(entries(), Settings::default());
    picker.message = Some((Tone::Bad, "no".into()));
    keys(&mut picker, "<Up>");
    assert_eq!(picker.message, None);
    assert_eq!(picker.entry().map(|entry| entry.name.as_str()), Some("raft/a"));
    keys(&mut picker, "<Tab>");
    assert!(picker.message.is_some());
    assert_eq!(keys(&mut picker, "<End><PgDn><Ctrl-c>"), Some(Command::Leave));
}

#[test]
fn a_place_that_is_not_there_is_refused_before_the_screen_is_taken() {
    let options = Options { start_at: Some("900".parse().unwrap()), ..Options::default() };
    let refused = run(Box::new(split_brain()), &options, Files::default());
    let Err(error @ UiError::Place { .. }) = refused else { panic!("{refused:?}") };
    assert_eq!(
        error.to_string(),
        "cannot start at `900`: there is no event 900: this run ends with event 51"
    );
}

#[test]
fn the_list_filters_while_typing_has_help_and_survives_stray_keys() {
    let mut picker = Picker::new(entries(), Settings::default());
    for (typed, chosen) in [
        ("RAFT c", Some("raft/c")),
        ("lesson", Some("tour/b")),
        ("/raft", Some("raft/a")),
        ("quorum", None),
    ] {
        keys(&mut picker, &format!("<Esc>{typed}"));
        assert_eq!(picker.entry().map(|entry| entry.name.as_str()), chosen);
    }
    assert!(screen(&mut picker, (80, 24)).contains("nothing matches"));
    for stray in ["<Enter>", "q", "<Esc>", "<Esc>", "<Backspace>", "?"] {
        assert_eq!(keys(&mut picker, stray), None, "{stray}");
    }
    assert!(screen(&mut picker, (80, 24)).contains("clear the search"));
    assert_eq!(keys(&mut picker, "q"), None);
    assert!(screen(&mut picker, (80, 24)).contains("raft/c"));
}

#[test]
fn pasted_text_is_typed_or_ignored_and_never_executed() {
    for (before, typed) in [(&[][..], None), (&[key('g')], Some("gjj q"))] {
        let mut model = open(split_brain());
        let mut console =
            Playback { pasted: Some("gjj\rq\n".into()), ..Playback::of(&[before, &[QUIT]]) };
        assert_eq!(drive(&mut model, &mut console).unwrap(), Command::Leave);
        assert_eq!(model.cursor(), 0);
        assert_eq!(model.prompt.map(|prompt| prompt.text).as_deref(), typed);
    }
}

#[test]
fn a_long_list_begins_with_topics_and_folds_the_tests() {
    let names = (0..9).map(|at| format!("raft/{at}"));
    let names = names.chain(["commit/chaos".into(), "commit/transfer".into()]);
    let entries = names.map(|name| PickerEntry { name, ..entries().remove(0) }).collect();
    let mut picker = Picker::new(entries, Settings::default());
    for (typed, chosen, seen) in [
        ("<Down>", None, "1 example, 1 more"),
        ("<Enter>", Some("commit/transfer"), "1 more"),
        ("<Down><Enter>", Some("commit/chaos"), "Commit"),
        ("<Esc>", None, "1 example, 1 more"),
        ("<Up><Enter>2pc", Some("commit/transfer"), "2 of 11"),
    ] {
        assert_eq!(keys(&mut picker, typed), None);
        assert_eq!(picker.entry().map(|entry| entry.name.as_str()), chosen, "{typed}");
        assert!(screen(&mut picker, (80, 24)).contains(seen), "{typed}");
    }
}
