//! Opens the debugger's screens in the terminal.

use std::io::{self, IsTerminal as _};
use std::path::Path;

use orrery_harness::session::Session;
use orrery_harness::sweep::Follower;
use orrery_scenarios::lesson::Prepared;

use super::app::drive;
use super::screen::{Screen, guarded};
use crate::terminal;
use crate::ui::dashboard::{self, Dashboard, FAILURES};
use crate::ui::lesson::LessonApp;
use crate::ui::menus::picker::{Picker, PickerEntry};
use crate::ui::render::theme::ThemeName;
use crate::ui::state::model::{Model, Settings};
#[cfg(feature = "cli")]
use crate::ui::state::{model::OpenedFrom, update::Command};
use crate::ui::{Files, Options, UiError, at_start, choose_with};

impl Options {
    /// The options that the environment determines: colours, and whether the terminal and its locale support the
    /// symbols.
    #[expect(
        clippy::disallowed_methods,
        reason = "it decides how a run looks, not what happens in it"
    )]
    pub(crate) fn from_environment() -> Self {
        let of = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
        let locale = of("LC_ALL").or_else(|| of("LC_CTYPE")).or_else(|| of("LANG"));
        let is_plain = of("TERM").as_deref() == Some("linux");
        let has_signs =
            locale.is_none_or(|locale| locale.to_lowercase().replace('-', "").contains("utf8"));
        Self { no_color: terminal::is_plain(), ascii: is_plain || !has_signs, ..Self::default() }
    }
}

/// Opens the debugger on `session`, and returns when the user closes it.
///
/// # Errors
/// If the output is not a terminal, if the terminal fails, or if the start position does not exist.
pub fn run(session: Box<dyn Session>, options: &Options, files: Files) -> Result<(), UiError> {
    run_beside(session, vec![], options, files)
}

/// Like [`run`], inside a test program. That may print its own lines at any time.
pub(crate) fn run_in_test(session: Box<dyn Session>, options: &Options) -> Result<(), UiError> {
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
    pick_with(Picker::new(entries, options.settings(true)), options, (&mut open, files), &|_| {})
}

/// Like [`pick`]. `prepare` first sets up the debugger for each run.
pub(crate) fn pick_with(
    mut picker: Picker,
    options: &Options,
    with: (&mut crate::ui::Open<'_>, Files),
    prepare: &dyn Fn(&mut Model),
) -> Result<(), UiError> {
    on_screen(options, move |screen, theme| {
        picker.settings = Settings { theme, ..options.settings(true) };
        choose_with(&mut picker, options, screen, with, prepare)?;
        Ok(picker.settings.theme)
    })
}

/// Like [`pick_with`], but it begins with a run. There a command of `:` leads to the list, and `q` quits.
#[cfg(feature = "cli")]
pub(crate) fn present_before(
    session: Box<dyn Session>,
    mut picker: Picker,
    options: &Options,
    with: (&mut crate::ui::Open<'_>, Files),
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
    match (io::stdout().is_terminal(), terminal::has_screen()) {
        (false, _) => Err(UiError::NotATerminal),
        (true, true) => Ok(()),
        (true, false) => Err(UiError::Terminal(io::Error::other(
            "a dumb terminal (`TERM=dumb`) cannot show the debugger: `orrery run` reports in text",
        ))),
    }
}
