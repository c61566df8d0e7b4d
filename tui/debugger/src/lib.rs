//! The debugger of Orrery: a cursor over a run, and a screen that shows the world at the cursor. It also exports runs.
//!
//! This crate must never know a particular protocol, nor the command line. It reads each run through a [`Session`], and it
//! gets the functions that write plans and exports from its caller, as [`Files`].
//!
//! `input` turns keys into actions, `state` applies them to the `Model`, and `render` draws the model with its `panes` into
//! a buffer. Only `terminal` uses a terminal, so the rest also works in a test and in a browser.
//!
//! No name here is stable. They are public for the command line, the web app and the tests.

mod analysis;
pub mod arguments;
pub mod dashboard;
mod editor;
pub mod export;
mod input;
pub mod lesson;
mod menus;
mod navigation;
mod panes;
mod render;
mod state;
pub mod terminal;

// What opens the debugger in a terminal.
#[cfg(not(target_family = "wasm"))]
pub use terminal::in_terminal::{
    follow, pick, present, present_before, run, show_failure, take_lesson,
};

// What a caller needs to drive the debugger itself, and to read what it shows.
pub use editor::experiments;
pub use input::{action, key, keys, mouse};
pub use menus::{menu, picker};
pub use navigation::{index, place::Place, sentences::Sentence};
pub use panes::story::drawn::{DrawnMessage, drawn_messages};
pub use panes::story::scene::{Arrow, Meaning, Milestone, MilestoneKind, Scene};
pub use panes::words::with_node;
pub use picker::PickerEntry;
pub use render::{text, theme};
pub use state::free_play::{last_change, played_overrides};
pub use state::keep::Keeper;
pub use state::model::{Exporter, Saved, Saver};
pub use state::{model, update};
pub use terminal::app;

use std::io;
use std::path::Path;
use std::rc::Rc;

use orrery_explain::session::Session;
use orrery_scenarios::lesson::Prepared;
use orrery_search::sweep::{Follower, ProgressError, is_progress};

use app::{Console, drive};
use dashboard::{Dashboard, FAILURES};
use lesson::LessonApp;
use model::{Model, OpenedFrom, Settings};
use picker::Picker;
use theme::{ThemeName, Tone};
use update::Command;

/// The functions with which the debugger accesses files. By default, it has none.
#[derive(Clone, Default)]
pub struct Files {
    /// Writes plan files.
    pub saver: Option<Saver>,
    /// Writes exports.
    pub exporter: Option<Exporter>,
    /// Finds lessons.
    pub lessons: Option<Lessons>,
    /// Saves sessions.
    pub keeper: Option<Rc<dyn Keeper>>,
}

/// Finds the lesson with this name, or returns its errors.
pub type Lessons = Rc<dyn Fn(&str) -> Result<Prepared, String>>;

/// The number of events to make at a time before the start position is reached.
const BIT: u64 = 4_096;

/// The options of the debugger.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// The initial position of the cursor; that of the session if absent.
    pub start_at: Option<Place>,
    /// The colour theme, if one was requested.
    pub theme: Option<ThemeName>,
    /// Whether no colours were requested. `theme` takes precedence.
    pub no_color: bool,
    /// Whether to draw only with ASCII characters.
    pub ascii: bool,
}

impl Options {
    fn settings(&self, has_picker: bool) -> Settings {
        let fallback = if self.no_color { ThemeName::Mono } else { ThemeName::Dark };
        let theme = self.theme.unwrap_or(fallback);
        Settings { theme, is_ascii: self.ascii, has_picker, has_mouse: true }
    }
}

/// Why the debugger did not open or had to close.
#[derive(Debug, thiserror::Error)]
pub enum UiError {
    /// The output is not a terminal.
    #[error(
        "the debugger needs a terminal, and the output goes elsewhere: `orrery run` reports in text"
    )]
    NotATerminal,
    /// The run does not have the requested start position.
    #[error("cannot start at `{place}`: {reason}")]
    Place {
        /// The requested position.
        place: Place,
        /// Why it does not exist, and the possible ones.
        reason: String,
    },
    /// The run cannot be made.
    #[error("{0}")]
    Run(String),
    /// The file does not belong to a sweep.
    #[error(transparent)]
    Sweep(#[from] ProgressError),
    /// The terminal failed.
    #[error("the terminal failed: {0}")]
    Terminal(#[from] io::Error),
}

/// Opens what has that name, or says why not.
pub type Open<'a> = dyn FnMut(&str) -> Result<Box<dyn Session>, String> + 'a;

/// Shows the list and the runs that are opened from it, in turn.
///
/// # Errors
/// If the terminal fails.
pub fn choose(
    picker: &mut Picker,
    options: &Options,
    console: &mut dyn Console,
    (open, files): (&mut Open<'_>, Files),
) -> io::Result<()> {
    choose_with(picker, options, console, (open, files), &|_| {})
}

/// Like [`choose`]. `prepare` first sets up the debugger for each run.
fn choose_with(
    picker: &mut Picker,
    options: &Options,
    console: &mut dyn Console,
    (open, files): (&mut Open<'_>, Files),
    prepare: &dyn Fn(&mut Model),
) -> io::Result<()> {
    loop {
        if drive(picker, console)? == Command::Leave {
            return Ok(());
        }
        let look = Options { theme: Some(picker.settings.theme), ..options.clone() };
        let opened = |session| {
            let mut model = Model::new(session, look.settings(true)).with_files(files.clone());
            prepare(&mut model);
            at_start(model, &look).map_err(|error| error.to_string())
        };
        if picker.is_editing() {
            let model = picker.open_experiment(opened);
            // The command line may have written a note to the terminal.
            console.perform(&Command::Redraw)?;
            if let Some(model) = model
                && visit(model, picker, console)? == Command::Leave
            {
                return Ok(());
            }
            continue;
        }
        let Some(entry) = picker.entry().cloned() else { continue };
        let name = entry.name;
        picker.message = Some((Tone::Story, format!("opening {name} ...")));
        console.draw(&mut |area, buffer| app::App::paint(picker, area, buffer))?;
        let command = if let Some(lessons) = files.lessons.as_ref().filter(|_| entry.is_lesson) {
            let lesson = lessons(&name).and_then(|lesson| {
                LessonApp::new(lesson, look.settings(true), |model| model.with_files(files.clone()))
            });
            let Some(mut lesson) = unless_refused(lesson, &name, picker) else { continue };
            lesson.model.opened_from = Some(OpenedFrom::List);
            let command = drive(&mut lesson, console)?;
            picker.settings.theme = lesson.model.settings.theme;
            command
        } else if is_progress(Path::new(&name)) {
            let sweep = Follower::open(Path::new(&name), FAILURES).map_err(|it| it.to_string());
            let Some(sweep) = unless_refused(sweep, &name, picker) else { continue };
            let mut dashboard = Dashboard::new(Box::new(sweep), look.settings(true));
            let with = (&mut *open, files.clone());
            let command = dashboard::watch(&mut dashboard, &look, console, with)?;
            picker.settings.theme = dashboard.settings.theme;
            command
        } else {
            let model = open(&name).and_then(opened);
            let Some(model) = unless_refused(model, &name, picker) else { continue };
            visit(model, picker, console)?
        };
        if command == Command::Leave {
            return Ok(());
        }
    }
}

/// What was opened. Otherwise the list says why it does not open.
fn unless_refused<T>(opened: Result<T, String>, name: &str, picker: &mut Picker) -> Option<T> {
    let problem = opened.as_ref().err();
    picker.message = problem.map(|problem| (Tone::Bad, format!("{name} does not open: {problem}")));
    opened.ok()
}

/// Shows a run that was opened from the list, until the user closes it.
fn visit(mut model: Model, picker: &mut Picker, console: &mut dyn Console) -> io::Result<Command> {
    model.opened_from = Some(OpenedFrom::List);
    let driven = drive(&mut model, console);
    model.keep();
    picker.settings.theme = model.settings.theme;
    driven
}

fn model(
    session: Box<dyn Session>,
    options: &Options,
    has_picker: bool,
    files: Files,
) -> Result<Model, UiError> {
    at_start(Model::new(session, options.settings(has_picker)).with_files(files), options)
}

/// Restores the saved session, and moves the cursor to the requested position.
fn at_start(mut model: Model, options: &Options) -> Result<Model, UiError> {
    let opened = model.branches.here().id();
    model.choose_first_view(options.start_at);
    model.resume();
    if let Some(place) = options.start_at {
        model.turn_to(opened);
        // The position may be anywhere in a run that has not been made yet.
        while !model.session().is_complete() && !model.has_made(place) {
            model.make(if model.is_predicting() { 1 } else { BIT });
        }
        let event = model.resolve(place).map_err(|reason| UiError::Place { place, reason })?;
        // A time is only known to be over at the next event, which is then no longer hidden.
        model.go(if model.is_predicting() { model.last() } else { event });
        model.status = None;
    } else if model.is_free_play() && !model.is_hiding() && model.last_change() > 0 {
        let event = model.last_change();
        model.make(event.saturating_sub(model.last()));
        model.go(event);
    } else if model.cursor() == 0 && model.source().is_some() {
        model.go_to_started();
    }
    Ok(model)
}
