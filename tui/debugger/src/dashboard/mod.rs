//! The dashboard of a running sweep. It shows the speed, the progress, the results, the coverage, and the unexpected
//! runs, which can be opened.

mod pace;
mod view;

use std::io;
use std::time::Duration;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use orrery_search::sweep::{FailedSeed, Follower, ProgressError, SweepHeader, SweepReport};

use crate::input::action::Action;
use crate::input::key::Key;
use crate::input::keys::Context;
use crate::render::theme::{Theme, Tone};
use crate::state::model::{OpenedFrom, Settings};
use crate::state::update::Command;
use crate::terminal::app::{App, Console, drive};
use crate::{Files, Open, Options, Place};

pub use pace::Pace;

/// The number of runs to read before each redraw.
const BIT: u64 = 10_000;
/// The largest number of failures in the list.
pub const FAILURES: usize = 10_000;

/// A sweep that the dashboard can show.
pub trait Sweeping {
    /// What is swept.
    fn header(&self) -> &SweepHeader;
    /// The results of its runs so far.
    fn report(&self) -> &SweepReport;
    /// How many runs are known.
    fn runs(&self) -> u64;
    /// Reads up to `most` more runs. Returns how many were new.
    ///
    /// # Errors
    /// If they cannot be read.
    fn read(&mut self, most: u64) -> Result<u64, ProgressError>;
    /// Whether runs are being made.
    fn is_running(&self) -> bool;
}

impl Sweeping for Follower {
    fn header(&self) -> &SweepHeader {
        Self::header(self)
    }

    fn report(&self) -> &SweepReport {
        Self::report(self)
    }

    fn runs(&self) -> u64 {
        Self::runs(self)
    }

    fn read(&mut self, most: u64) -> Result<u64, ProgressError> {
        Self::read(self, most)
    }

    fn is_running(&self) -> bool {
        Self::is_running(self)
    }
}

/// A pane.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    /// The runs that were not as expected.
    Failures,
    /// What was reached.
    Coverage,
}

/// The state of a sweep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Running,
    Stopped,
    Complete,
}

/// The state of the screen.
pub struct Dashboard {
    sweep: Box<dyn Sweeping>,
    pace: Pace,
    is_running: bool,
    /// Whether unread runs were left after the last read.
    is_behind: bool,
    focus: Part,
    /// The failure that is chosen.
    chosen: usize,
    /// The first line of the coverage that is seen.
    scroll: usize,
    /// Whether the selected failure should be opened.
    is_opening: bool,
    message: Option<(Tone, String)>,
    /// How it looks.
    pub settings: Settings,
    size: (u16, u16),
    #[expect(
        clippy::disallowed_types,
        reason = "how fast a sweep goes is told by the clock of who looks on"
    )]
    opened: std::time::Instant,
}

impl Dashboard {
    /// A dashboard of `sweep`.
    #[expect(
        clippy::disallowed_types,
        reason = "how fast a sweep goes is told by the clock of who looks on"
    )]
    pub fn new(sweep: Box<dyn Sweeping>, settings: Settings) -> Self {
        Self {
            sweep,
            pace: Pace::default(),
            is_running: false,
            is_behind: true,
            focus: Part::Failures,
            chosen: 0,
            scroll: 0,
            is_opening: false,
            message: None,
            settings,
            size: (0, 0),
            opened: std::time::Instant::now(),
        }
    }

    /// Reads new runs. `now` is the time since the dashboard was opened. Returns whether there is anything new to show.
    pub fn look(&mut self, now: Duration) -> bool {
        let was_behind = std::mem::take(&mut self.is_behind);
        let is_running = self.sweep.runs() < self.sweep.header().runs() && self.sweep.is_running();
        let has_changed = is_running != std::mem::replace(&mut self.is_running, is_running);
        match self.sweep.read(BIT) {
            Ok(new) => {
                self.is_behind = new == BIT;
                // The runs that existed before say nothing about the current speed.
                if !self.is_behind && (0 < new || was_behind) {
                    self.pace.heard(now, self.sweep.runs());
                }
                0 < new || has_changed || was_behind != self.is_behind
            }
            Err(problem) => {
                let said = Some((Tone::Bad, problem.0));
                has_changed || said != std::mem::replace(&mut self.message, said.clone())
            }
        }
    }

    /// The failure that is chosen.
    pub fn failure(&self) -> Option<&FailedSeed> {
        self.sweep.report().failures.get(self.chosen)
    }

    /// Shows a message in the last line until the next key.
    pub fn say(&mut self, tone: Tone, text: String) {
        self.message = Some((tone, text));
    }

    fn state(&self) -> State {
        match (self.sweep.runs() < self.sweep.header().runs(), self.is_running || self.is_behind) {
            (false, _) => State::Complete,
            (true, true) => State::Running,
            (true, false) => State::Stopped,
        }
    }

    /// Moves by this many lines in the focused pane.
    fn go(&mut self, lines: isize) {
        let (place, last) = match self.focus {
            Part::Failures => {
                let count = self.sweep.report().failures.len();
                (&mut self.chosen, count.saturating_sub(1))
            }
            Part::Coverage => {
                let theme = Theme::new(self.settings.theme, self.settings.is_ascii);
                let count = view::coverage(self, &theme, self.size.0.into()).len();
                let last = count.saturating_sub(view::page(Part::Coverage, self.size));
                (&mut self.scroll, last)
            }
        };
        *place = place.saturating_add_signed(lines).min(last);
    }
}

/// Runs the dashboard, and the runs that are opened from it, until the user closes it or quits. Returns which.
///
/// # Errors
/// If the terminal fails.
pub fn watch(
    dashboard: &mut Dashboard,
    options: &Options,
    console: &mut dyn Console,
    (open, files): (&mut Open<'_>, Files),
) -> io::Result<Command> {
    loop {
        let command = drive(dashboard, console)?;
        let failure = dashboard.failure().filter(|_| dashboard.is_opening);
        let Some(token) = failure.map(|failure| failure.token.clone()) else { return Ok(command) };
        dashboard.is_opening = false;
        dashboard.say(Tone::Story, format!("opening {token} ..."));
        console.draw(&mut |area, buffer| dashboard.paint(area, buffer))?;
        let look = Options {
            theme: Some(dashboard.settings.theme),
            start_at: Some(Place::Violation),
            ..options.clone()
        };
        let opened = open(&token).and_then(|session| {
            crate::model(session, &look, true, files.clone()).map_err(|error| error.to_string())
        });
        dashboard.message = None;
        match opened {
            Err(problem) => dashboard.say(Tone::Bad, format!("{token} does not open: {problem}")),
            Ok(mut model) => {
                model.opened_from = Some(OpenedFrom::List);
                let driven = drive(&mut model, console);
                model.keep();
                dashboard.settings.theme = model.settings.theme;
                if driven? == Command::Leave {
                    return Ok(Command::Leave);
                }
            }
        }
    }
}

impl App for Dashboard {
    fn context(&self) -> Context {
        Context::Sweep
    }

    fn act(&mut self, action: Action) -> Option<Command> {
        if !matches!(action, Action::Resize(..) | Action::Tick) {
            self.message = None;
        }
        let page = view::page(self.focus, self.size).cast_signed();
        match action {
            Action::Next => self.go(1),
            Action::Previous => self.go(-1),
            Action::PageDown => self.go(page),
            Action::PageUp => self.go(-page),
            Action::Start => self.go(isize::MIN),
            Action::End => self.go(isize::MAX),
            Action::NextPane | Action::PreviousPane => {
                self.focus =
                    if self.focus == Part::Failures { Part::Coverage } else { Part::Failures };
            }
            Action::Theme => self.settings.theme = self.settings.theme.next(),
            Action::Resize(width, height) => self.size = (width, height),
            Action::Accept if self.failure().is_some() => {
                self.is_opening = true;
                return Some(Command::Close);
            }
            Action::Accept => self.say(Tone::Plain, String::from("there is no failure to open")),
            Action::Quit => return Some(Command::Close),
            Action::Leave => return Some(Command::Leave),
            Action::Suspend => return Some(Command::Suspend),
            Action::Redraw => return Some(Command::Redraw),
            _ => {}
        }
        None
    }

    fn paint(&self, area: Rect, buffer: &mut Buffer) {
        view::draw(self, area, buffer);
    }

    fn is_playing(&self) -> bool {
        self.is_behind
    }

    fn refresh(&mut self) -> bool {
        self.look(self.opened.elapsed())
    }

    fn puzzle(&mut self, key: Key) {
        self.say(Tone::Plain, format!("{key} does nothing here"));
    }
}
