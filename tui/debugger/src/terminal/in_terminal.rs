//! Opens the debugger's screens in the terminal.

use std::io::{self, IsTerminal as _};
use std::path::Path;

use orrery_explain::session::Session;
use orrery_scenarios::lesson::Prepared;
use orrery_search::sweep::Follower;

use super::app::drive;
use super::environment;
use super::screen::{Screen, guarded};
use crate::dashboard::{self, Dashboard, FAILURES};
use crate::lesson::LessonApp;
use crate::menus::picker::Picker;
use crate::render::theme::ThemeName;
use crate::state::model::{Model, Settings};
use crate::state::{model::OpenedFrom, update::Command};
use crate::{Files, Options, Place, UiError, at_start, choose_with};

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
        Self { no_color: environment::is_plain(), ascii: is_plain || !has_signs, ..Self::default() }
    }
}

/// Opens the debugger on `session`, and returns when the user closes it.
///
/// # Errors
/// If the output is not a terminal, if the terminal fails, or if the start position does not exist.
pub fn run(session: Box<dyn Session>, options: &Options, files: Files) -> Result<(), UiError> {
    run_beside(session, vec![], options, files)
}

/// Opens the debugger where a property test has failed. The test program may print its own lines at any time.
///
/// # Errors
/// If the output is not a terminal, or if the terminal fails.
pub fn show_failure(mut session: Box<dyn Session>) -> Result<(), UiError> {
    session.complete();
    // A failed assertion of the test itself violates no rule of the run.
    let has_violation = session.report().violation.is_some();
    let place = if has_violation { Place::Violation } else { Place::End };
    let options = &Options { start_at: Some(place), ..Options::from_environment() };
    let mut model = at_start(Model::new(session, options.settings(false)), options)?;
    on_screen(options, move |screen, theme| {
        screen.expect_foreign_output();
        model.settings.theme = theme;
        drive(&mut model, screen)?;
        Ok(model.settings.theme)
    })
}

/// Like [`run`], with other runs for comparison.
///
/// # Errors
/// As [`run`].
pub(crate) fn run_beside(
    session: Box<dyn Session>,
    beside: Vec<Box<dyn Session>>,
    options: &Options,
    files: Files,
) -> Result<(), UiError> {
    present(session, beside, options, files, |_| {})
}

/// Like [`run`], with other runs for comparison. `prepare` first sets the debugger up, for example with [`Model::predict`].
///
/// # Errors
/// If the output is not a terminal, if the terminal fails, or if the start position does not exist.
pub fn present(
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
    on_screen(options, move |screen, theme| {
        model.settings.theme = theme;
        let driven = drive(&mut model, screen);
        model.keep();
        driven.map(|_| model.settings.theme)
    })
}

/// Opens the debugger on the run of a lesson, with the lesson beside it.
///
/// # Errors
/// If the output is not a terminal, if the terminal fails, or if the run cannot be made.
pub fn take_lesson(lesson: Prepared, options: &Options, files: Files) -> Result<(), UiError> {
    let app = LessonApp::new(lesson, options.settings(false), |model| model.with_files(files));
    let mut app = app.map_err(UiError::Run)?;
    on_screen(options, move |screen, theme| {
        app.model.settings.theme = theme;
        drive(&mut app, screen)?;
        Ok(app.model.settings.theme)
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
    on_screen(options, move |screen, theme| {
        let mut dashboard = Dashboard::new(Box::new(sweep), options.settings(false));
        dashboard.settings.theme = theme;
        dashboard::watch(&mut dashboard, options, screen, (&mut open, files))?;
        Ok(dashboard.settings.theme)
    })
}

/// Shows the list of `picker` and opens the chosen run. Closing it returns to the list. `prepare` first sets up the debugger for each run.
///
/// # Errors
/// If the output is not a terminal, or if the terminal fails. If a run does not open, the list says why.
pub fn pick(
    mut picker: Picker,
    options: &Options,
    with: (&mut crate::Open<'_>, Files),
    prepare: &dyn Fn(&mut Model),
) -> Result<(), UiError> {
    on_screen(options, move |screen, theme| {
        picker.settings = Settings { theme, ..options.settings(true) };
        choose_with(&mut picker, options, screen, with, prepare)?;
        Ok(picker.settings.theme)
    })
}

/// Like [`pick`], but it begins with a run. There a command of `:` leads to the list, and `q` quits.
///
/// # Errors
/// If the output is not a terminal, if the terminal fails, or if the start position does not exist.
pub fn present_before(
    session: Box<dyn Session>,
    mut picker: Picker,
    options: &Options,
    with: (&mut crate::Open<'_>, Files),
    prepare: &dyn Fn(&mut Model),
) -> Result<(), UiError> {
    let mut model = Model::new(session, options.settings(true)).with_files(with.1.clone());
    prepare(&mut model);
    let mut model = at_start(model, options)?;
    model.opened_from = Some(OpenedFrom::Shell);
    on_screen(options, move |screen, theme| {
        model.settings.theme = theme;
        let driven = drive(&mut model, screen);
        model.keep();
        picker.settings = Settings { theme: model.settings.theme, ..options.settings(true) };
        if driven? != Command::Leave {
            choose_with(&mut picker, options, screen, with, prepare)?;
        }
        Ok(picker.settings.theme)
    })
}

/// Gives the terminal to `show`, which gets the first theme and returns the last one.
fn on_screen(
    options: &Options,
    show: impl FnOnce(&mut Screen, ThemeName) -> io::Result<ThemeName>,
) -> Result<(), UiError> {
    check_terminal()?;
    guarded(move || {
        let mut screen = Screen::take()?;
        if options.theme.is_some() || options.no_color {
            show(&mut screen, options.settings(false).theme)?;
            return Ok(());
        }
        let background = screen.background()?;
        let first = background.theme();
        let last = show(&mut screen, first)?;
        if last != first {
            background.remember(last);
        }
        Ok(())
    })
}

fn check_terminal() -> Result<(), UiError> {
    match (io::stdout().is_terminal(), environment::has_screen()) {
        (false, _) => Err(UiError::NotATerminal),
        (true, true) => Ok(()),
        (true, false) => Err(UiError::Terminal(io::Error::other(
            "a dumb terminal (`TERM=dumb`) cannot show the debugger: `orrery run` reports in text",
        ))),
    }
}
