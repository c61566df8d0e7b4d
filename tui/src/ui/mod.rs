//! The debugger in the terminal: a cursor over a run, and panes that show the world at the cursor.

// One table (`keys::KEYS`) maps keys to actions, `update` applies them to the `Model`, and `view` draws the model into a
// buffer. Only `screen` and `signals` use a terminal, so everything else works alike in a test and on a screen.
// The modules are public because they were released, and for the tests.

#[doc(hidden)]
pub mod action;
#[doc(hidden)]
pub mod app;
#[doc(hidden)]
pub mod branches;
#[doc(hidden)]
pub mod choose;
#[doc(hidden)]
pub mod completion;
#[doc(hidden)]
pub mod dashboard;
#[doc(hidden)]
pub mod difference;
mod drawing;
#[doc(hidden)]
pub mod endings;
#[doc(hidden)]
pub mod exploration;
#[doc(hidden)]
pub mod find;
#[doc(hidden)]
pub mod frame;
#[doc(hidden)]
pub mod index;
#[doc(hidden)]
pub mod interventions;
pub mod keep;
#[doc(hidden)]
pub mod key;
#[doc(hidden)]
pub mod keys;
#[doc(hidden)]
pub mod landmarks;
#[doc(hidden)]
pub mod layout;
#[doc(hidden)]
pub mod lesson;
mod lesson_pane;
mod limited_session;
#[doc(hidden)]
pub mod menu;
#[doc(hidden)]
pub mod model;
#[doc(hidden)]
pub mod mouse;
#[doc(hidden)]
pub mod panes;
mod phrase;
#[doc(hidden)]
pub mod picker;
pub mod place;
mod predict;
#[doc(hidden)]
pub mod prompt;
#[doc(hidden)]
pub mod screen;
#[doc(hidden)]
pub mod signals;
#[doc(hidden)]
pub mod signs;
#[doc(hidden)]
pub mod text;
pub mod theme;
#[doc(hidden)]
pub mod update;
#[doc(hidden)]
pub mod view;
#[doc(hidden)]
pub mod watches;

use std::io::{self, IsTerminal as _};
use std::path::Path;
use std::rc::Rc;

use orrery_harness::session::Session;
use orrery_harness::sweep::{Follower, ProgressError, is_progress};
use orrery_scenarios::lesson::Prepared;

use crate::terminal;

use app::{Console, drive};
use dashboard::{Dashboard, FAILURES};
use lesson::LessonApp;
use model::{Model, Settings};
use picker::Picker;
use screen::{Screen, guarded};
use theme::{ThemeName, Tone};
use update::Command;

#[doc(inline)]
pub use model::{Exporter, Saved, Saver};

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
pub use keep::Keeper;
#[doc(inline)]
pub use picker::PickerEntry;
pub use place::Place;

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
    /// The options that the environment determines: colours, and whether the terminal and its locale support the
    /// symbols.
    #[expect(
        clippy::disallowed_methods,
        reason = "it decides how a run looks, not what happens in it"
    )]
    pub fn from_environment() -> Self {
        let of = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
        let locale = of("LC_ALL").or_else(|| of("LC_CTYPE")).or_else(|| of("LANG"));
        let is_plain = of("TERM").as_deref() == Some("linux");
        let has_signs =
            locale.is_none_or(|locale| locale.to_lowercase().replace('-', "").contains("utf8"));
        Self { no_color: terminal::is_plain(), ascii: is_plain || !has_signs, ..Self::default() }
    }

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

/// Opens the debugger on `session`, and returns when the user closes it.
///
/// # Errors
/// If the output is not a terminal, if the terminal fails, or if the start position does not exist.
pub fn run(session: Box<dyn Session>, options: &Options, files: Files) -> Result<(), UiError> {
    run_beside(session, vec![], options, files)
}

/// Like [`run`], with other runs for comparison.
///
/// # Errors
/// As [`run`].
pub fn run_beside(
    session: Box<dyn Session>,
    beside: Vec<Box<dyn Session>>,
    options: &Options,
    files: Files,
) -> Result<(), UiError> {
    present(session, beside, options, files, |_| {})
}

/// Like [`run_beside`]. `prepare` first sets the debugger up, for example with [`Model::predict`].
pub(crate) fn present(
    session: Box<dyn Session>,
    beside: Vec<Box<dyn Session>>,
    options: &Options,
    files: Files,
    prepare: impl FnOnce(&mut Model),
) -> Result<(), UiError> {
    let mut model = Model::new(session, options.settings(false)).with_files(files);
    prepare(&mut model);
    let mut model = at_start(model, options)?;
    for session in beside {
        model.open_beside(session);
    }
    check_terminal()?;
    guarded(move || {
        let mut screen = Screen::take()?;
        let driven = drive(&mut model, &mut screen);
        model.keep();
        driven?;
        Ok(())
    })
}

/// Opens the debugger on the run of a lesson, with the lesson beside it.
///
/// # Errors
/// If the output is not a terminal, if the terminal fails, or if the run cannot be made.
pub fn take_lesson(lesson: Prepared, options: &Options, files: Files) -> Result<(), UiError> {
    let app = LessonApp::new(lesson, options.settings(false), |model| model.with_files(files));
    let mut app = app.map_err(UiError::Run)?;
    check_terminal()?;
    guarded(move || {
        let mut screen = Screen::take()?;
        drive(&mut app, &mut screen)?;
        Ok(())
    })
}

/// Shows the sweep that writes the progress file `path`, until the user closes it. `open` opens its runs by their
/// tokens.
///
/// # Errors
/// If the output is not a terminal, if the terminal fails, or if the file does not belong to a sweep.
pub fn follow(
    path: &Path,
    options: &Options,
    files: Files,
    mut open: impl FnMut(&str) -> Result<Box<dyn Session>, String>,
) -> Result<(), UiError> {
    let sweep = Follower::open(path, FAILURES)?;
    check_terminal()?;
    guarded(move || {
        let mut screen = Screen::take()?;
        let mut dashboard = Dashboard::new(Box::new(sweep), options.settings(false));
        dashboard::watch(&mut dashboard, options, &mut screen, (&mut open, files))?;
        Ok(())
    })
}

/// Shows the list of `entries` and opens the chosen one with `open`. Closing it returns to the list.
///
/// # Errors
/// If the output is not a terminal, or if the terminal fails. Errors of `open` are shown to the user.
pub fn pick(
    entries: Vec<PickerEntry>,
    options: &Options,
    files: Files,
    mut open: impl FnMut(&str) -> Result<Box<dyn Session>, String>,
) -> Result<(), UiError> {
    check_terminal()?;
    guarded(move || {
        let mut screen = Screen::take()?;
        let mut picker = Picker::new(entries, options.settings(true));
        Ok(choose(&mut picker, options, &mut screen, (&mut open, files))?)
    })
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
    loop {
        if drive(picker, console)? == Command::Leave {
            return Ok(());
        }
        let Some(entry) = picker.entry().cloned() else { continue };
        let name = entry.name;
        picker.message = Some((Tone::Story, format!("opening {name} ...")));
        console.draw(&mut |area, buffer| app::App::paint(picker, area, buffer))?;
        let look = Options { theme: Some(picker.settings.theme), ..options.clone() };
        if let Some(lessons) = files.lessons.as_ref().filter(|_| entry.is_lesson) {
            let opened = lessons(&name).and_then(|lesson| {
                let files = files.clone();
                LessonApp::new(lesson, look.settings(true), |model| model.with_files(files))
            });
            picker.message = None;
            match opened {
                Err(problem) => {
                    picker.message = Some((Tone::Bad, format!("{name} does not open: {problem}")));
                }
                Ok(mut lesson) => {
                    if drive(&mut lesson, console)? == Command::Leave {
                        return Ok(());
                    }
                    picker.settings.theme = lesson.model.settings.theme;
                }
            }
            continue;
        }
        if is_progress(Path::new(&name)) {
            match Follower::open(Path::new(&name), FAILURES) {
                Err(problem) => picker.message = Some((Tone::Bad, problem.to_string())),
                Ok(sweep) => {
                    picker.message = None;
                    let mut dashboard = Dashboard::new(Box::new(sweep), look.settings(true));
                    let with = (&mut *open, files.clone());
                    if dashboard::watch(&mut dashboard, &look, console, with)? == Command::Leave {
                        return Ok(());
                    }
                    picker.settings.theme = dashboard.settings.theme;
                }
            }
            continue;
        }
        let files = files.clone();
        let opened = open(&name).and_then(|session| {
            model(session, &look, true, files).map_err(|error| error.to_string())
        });
        picker.message = None;
        match opened {
            Err(problem) => {
                picker.message = Some((Tone::Bad, format!("{name} does not open: {problem}")));
            }
            Ok(mut model) => {
                let driven = drive(&mut model, console);
                model.keep();
                if driven? == Command::Leave {
                    return Ok(());
                }
                picker.settings.theme = model.settings.theme;
            }
        }
    }
}

fn check_terminal() -> Result<(), UiError> {
    match (io::stdout().is_terminal(), terminal::has_screen()) {
        (false, _) => Err(UiError::NotATerminal),
        (true, true) => Ok(()),
        (true, false) => Err(UiError::Terminal(io::Error::other(
            "a dumb terminal (`TERM=dumb`) cannot show the debugger: `orrery run` reports in text",
        ))),
    }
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
    }
    Ok(model)
}
