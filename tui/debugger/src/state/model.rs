//! The complete state of the debugger: a cursor over a run, and the state of the display.

use std::collections::BTreeSet;
use std::rc::Rc;

use orrery_explain::events::{Mark, NodeView, Row};
use orrery_explain::session::{Session, SessionError};
use orrery_run::spec::Case;
use orrery_sim::{NodeId, SimTime};

use crate::export::{self, Format};

use super::animation::Animation;
use super::branches::Branches;
use super::drawing::Drawing;
use super::predict::Prediction;
use super::reading::Reading;
use crate::Files;
use crate::analysis::difference::Difference;
use crate::analysis::endings::Drawn;
use crate::analysis::exploration::Round;
use crate::analysis::question::Sought;
use crate::editor::Editor;
use crate::editor::experiments::Experiments;
use crate::input::action::Pane;
use crate::input::keys::Context;
use crate::input::prompt::Prompt;
use crate::menus::menu::{List, Menu};
use crate::navigation::find::Search;
use crate::navigation::index::Index;
use crate::navigation::landmarks::Landmarks;
use crate::navigation::place::Place;
use crate::navigation::watches::Watches;
use crate::render::theme::ThemeName;

/// The playback speeds, in events per second.
pub(crate) const SPEEDS: [u64; 10] = [1, 2, 4, 8, 16, 32, 64, 128, 256, 1_000];

/// Whether and how fast the run plays.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Play {
    /// Whether it plays now.
    pub is_on: bool,
    /// Its place in `SPEEDS`.
    pub speed: usize,
    /// The accumulated fraction of the next event, in thousandths.
    pub saved: u64,
}

/// A page that covers the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sheet {
    /// The keys and signs.
    Help,
    /// The explanation of the run's verdict.
    Explanation,
}

/// The severity of a message to the user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Weight {
    /// Good to know.
    Info,
    /// It did not work.
    Problem,
}

/// A message in the last line. It disappears at the next key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// What it says.
    pub text: String,
    /// How urgent it is.
    pub weight: Weight,
}

/// The appearance of the debugger, and its environment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// Whether the debugger, rather than the terminal, uses the mouse.
    pub has_mouse: bool,
    /// The colours.
    pub theme: ThemeName,
    /// Whether to draw only with ASCII characters, for terminals and fonts without the symbols.
    pub is_ascii: bool,
    /// Whether closing the run leads back to the list of scenarios.
    pub has_picker: bool,
}

/// Where the user has opened a run. That decides where `q` leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OpenedFrom {
    /// The list of scenarios, or a sweep's list of failures. `q` goes back there.
    List,
    /// The shell. `q` ends the program, even if a command of `:` leads to a list.
    Shell,
}

/// Saves the interventions in a run to a plan file.
pub type Saver = Rc<dyn Fn(&Case) -> Result<Saved, String>>;

/// Writes a file with this stem, extension and content. Returns its path, or why it failed.
pub type Exporter = Rc<dyn Fn(&str, &str, &str) -> Result<String, String>>;

type Callback = Box<dyn Fn(&Model)>;

/// A plan file that was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Saved {
    /// Its path.
    pub path: String,
    /// The token that reproduces the run.
    pub token: String,
}

/// The whole state of the debugger.
#[expect(clippy::struct_excessive_bools, reason = "each is a switch of its own")]
pub struct Model {
    /// The open runs.
    pub branches: Branches,
    /// The searches that run along the whole run.
    pub watches: Watches,
    /// Other endings of the run.
    pub drawn: Drawn,
    /// The exploration in progress.
    pub exploration: Option<Round>,
    /// What explorations look for.
    pub(crate) sought: Sought,
    /// How often a run has been reseeded.
    pub(crate) reseeds: u64,
    /// The functions that access files.
    pub(crate) files: Files,
    /// The text of the saved session, if all of it has been restored.
    pub(crate) restored_session: std::cell::RefCell<Option<String>>,
    /// Where the run was opened. Without it, `q` closes the run, and the caller decides what follows.
    pub(crate) opened_from: Option<OpenedFrom>,
    /// What is called when free play is closed.
    pub on_leaving_play: Option<Callback>,
    /// The command line, if the program has one.
    pub experiments: Option<Rc<dyn Experiments>>,
    /// The editor of the first line, while it is open.
    pub(crate) editor: Option<Editor>,
    /// Whether the rest of an incomplete run is being made.
    pub is_making: bool,
    /// Whether a lesson hides the rest of the run.
    pub is_held: bool,
    /// Whether this run solves the task of a lesson.
    pub(crate) is_solved: bool,
    /// Whether the rest of the run is hidden until the cursor reaches it.
    pub(crate) prediction: Prediction,
    /// The open lists. The last one is in front.
    pub menus: Vec<Menu>,
    /// Whether the first of them is the list of interventions.
    pub(crate) has_fault_menu: bool,
    /// The node of the event at the cursor, as it was before that event.
    before: Option<NodeView>,
    /// How the figure is shown.
    pub(crate) drawing: Drawing,
    /// The way of the cursor to the next sentence.
    pub(crate) animation: Animation,
    /// The selected node.
    pub selected: NodeId,
    /// Whether it stays selected when the cursor moves.
    pub is_pinned: bool,
    /// Whether the user wants the details beside the picture.
    pub has_details: bool,
    /// The pane of the details.
    pub pane: Pane,
    /// Whether the details, or else the diagram, have the whole screen.
    pub is_zoomed: bool,
    /// How far the details are scrolled, in lines.
    pub scroll: usize,
    /// Playing.
    pub play: Play,
    /// Whether the picture of a web page plays the run, and so moves the cursor.
    pub follows_picture: bool,
    /// The question that is open.
    pub prompt: Option<Prompt>,
    /// The scroll position of the page that covers the screen, if one is open. Usually this is the help.
    pub help: Option<usize>,
    /// Which page that is.
    pub sheet: Sheet,
    /// Whether it is the scenario's description instead.
    pub(crate) has_about: bool,
    /// The message or the node that the details show in place of their pane.
    pub(crate) reading: Option<Reading>,
    /// The comparison with another run, while it is open.
    pub difference: Option<Difference>,
    /// At which landmarks to stop.
    pub landmarks: Landmarks,
    /// The nodes without a lane.
    pub hidden: BTreeSet<NodeId>,
    /// The message in the last line.
    pub status: Option<Status>,
    /// The last search.
    pub search: Option<Search>,
    /// How it looks.
    pub settings: Settings,
    /// The width and height of the screen.
    pub size: (u16, u16),
}

impl Model {
    /// The debugger on `session`, at its cursor.
    pub fn new(session: Box<dyn Session>, settings: Settings) -> Self {
        let mut model = Self {
            branches: Branches::new(session),
            watches: Watches::default(),
            drawn: Drawn::default(),
            exploration: None,
            sought: Sought::default(),
            reseeds: 0,
            files: Files::default(),
            opened_from: None,
            restored_session: std::cell::RefCell::default(),
            on_leaving_play: None,
            experiments: None,
            editor: None,
            is_making: true,
            is_held: false,
            is_solved: false,
            prediction: Prediction::default(),
            menus: Vec::new(),
            has_fault_menu: false,
            before: None,
            drawing: Drawing::default(),
            animation: Animation::default(),
            selected: NodeId(1),
            is_pinned: false,
            has_details: true,
            pane: Pane::Event,
            is_zoomed: false,
            scroll: 0,
            play: Play { is_on: false, speed: 2, saved: 0 },
            follows_picture: false,
            prompt: None,
            help: None,
            sheet: Sheet::Help,
            has_about: false,
            reading: None,
            difference: None,
            landmarks: Landmarks::default(),
            hidden: BTreeSet::new(),
            status: None,
            search: None,
            settings,
            size: (80, 24),
        };
        let here = model.cursor();
        model.go(here);
        model.status = None;
        model
    }

    /// The current run.
    pub fn session(&self) -> &dyn Session {
        &*self.branches.here().session
    }

    /// The current run, for code that moves its cursor and moves it back.
    pub fn session_mut(&mut self) -> &mut dyn Session {
        &mut *self.branches.here_mut().session
    }

    /// Where things are in the run.
    pub fn index(&self) -> &Index {
        &self.branches.here().index
    }

    /// Whether the event is an intervention rather than a part of the scenario.
    pub fn is_by_hand(&self, event: u64) -> bool {
        let done = self.session().case().map_or(&[][..], |case| &case.interventions);
        done.iter().any(|item| item.behind().is_some_and(|behind| behind + 1 == event))
    }

    /// Adds the functions that access files, and restores the saved session.
    #[must_use]
    pub fn with_files(mut self, files: Files) -> Self {
        self.files = files;
        self
    }

    /// Lets `saver` write plan files.
    #[must_use]
    pub fn saving(mut self, saver: Option<Saver>) -> Self {
        self.files.saver = saver;
        self
    }

    /// Exports the events that have been made, or as many up to the cursor as fit.
    pub fn export(&mut self, format: Format) {
        let Some(exporter) = self.files.exporter.clone() else {
            return self.problem("nothing can be written from here");
        };
        let is_whole = self.has_made(Place::End);
        if format == Format::Rust && !is_whole {
            return self
                .problem("a test needs the verdict, and the run has not ended: G continues it");
        }
        let header = self.session().header();
        let stem = format!("{}-{}", header.scenario.trim_end_matches(".toml"), header.seed);
        let stem = stem.replace(['/', '\\'], "-");
        let range = format.range_around(self.session());
        let mut file = vec![];
        let written = export::export_made(self, format, Some(range.clone()), &mut file)
            .map_err(|error| error.to_string())
            .and_then(|()| exporter(&stem, format.extension(), &String::from_utf8_lossy(&file)));
        match written {
            Ok(path) => {
                let rest = if is_whole { "" } else { "; the run has not ended" };
                self.say(format!(
                    "written to {path}, events {} to {}{rest}",
                    range.start(),
                    range.end()
                ));
            }
            Err(problem) => self.problem(problem),
        }
    }

    /// Whether the rest of the run is being made.
    pub fn is_making(&self) -> bool {
        self.is_making && !self.prediction.is_on && !self.has_made(Place::End)
    }

    /// Whether there is work to do between keys.
    pub fn is_busy(&self) -> bool {
        self.is_making()
            || self.needs_walkthrough()
            || self.is_revealing()
            || self.is_looking()
            || self.drawn.is_under_way()
            || self.exploration.is_some()
            || self.is_comparing()
            || self.unmeasured().is_some()
    }

    /// Generates this many more events of an incomplete run.
    pub fn make(&mut self, events: u64) {
        let branch = self.branches.here_mut();
        if branch.session.is_complete() {
            return;
        }
        branch.session.advance(events);
        branch.index.extend(&*branch.session);
        if self.cursor() < self.session().oldest() {
            self.go(self.session().oldest());
        }
    }

    /// The number of the event at the cursor; 0 before the first.
    pub fn cursor(&self) -> u64 {
        self.session().cursor()
    }

    /// The number of the last event.
    pub fn last(&self) -> u64 {
        self.session().events()
    }

    /// The event of that number.
    pub fn row(&self, event: u64) -> Option<Rc<Row>> {
        self.session().row(event)
    }

    /// The mark of the event of that number.
    pub fn mark(&self, event: u64) -> Option<&Mark> {
        self.session().mark_of(event)
    }

    /// The time of the last event.
    pub fn end(&self) -> SimTime {
        self.session().marks().last().map_or(SimTime::ZERO, |mark| mark.time)
    }

    /// The event at the cursor.
    pub fn here(&self) -> Option<Rc<Row>> {
        self.row(self.cursor())
    }

    /// The selected node as it is at the cursor.
    pub(crate) fn selected_node(&self) -> Option<&NodeView> {
        self.session().view().nodes.iter().find(|node| node.id == self.selected)
    }

    /// `node` before the event at the cursor, if that event happened on it.
    pub fn before(&self, node: NodeId) -> Option<&NodeView> {
        self.before.as_ref().filter(|before| before.id == node)
    }

    /// The context in which keys are currently interpreted.
    pub fn context(&self) -> Context {
        if self.prompt.is_some() || self.editor.is_some() {
            Context::Prompt
        } else if let Some(menu) = self.menus.last() {
            match menu.list {
                Some(List::Branches) => Context::Branches,
                Some(List::Stops) => Context::Stops,
                Some(List::Marks) => Context::Marks,
                None if menu.typed.is_some() => Context::Palette,
                None => Context::Menu,
            }
        } else if self.difference.is_some() {
            Context::Difference
        } else if self.help.is_some() {
            Context::Help
        } else {
            Context::Run
        }
    }

    /// Moves the cursor to `event`, or to the last event if there are fewer. Reports errors in the status line.
    pub fn go(&mut self, event: u64) {
        self.animation.cancel();
        let oldest = self.session().oldest();
        if event < oldest {
            self.say(format!("free play has forgotten the events before #{oldest}"));
        }
        if let Err(error) = self.try_go(event.clamp(oldest, self.last())) {
            self.play.is_on = false;
            return self.problem(format!("cannot go to event {event}: {error}"));
        }
        self.look_ahead();
    }

    fn try_go(&mut self, event: u64) -> Result<(), SessionError> {
        let node = self.mark(event).and_then(|mark| mark.node);
        // Changes are shown relative to the previous event, so the session stops there first.
        let session = self.session_mut();
        if let Some(earlier) = event.checked_sub(1)
            && session.cursor() != earlier
        {
            session.seek(earlier)?;
        }
        let nodes = &session.view().nodes;
        let before = node.and_then(|id| nodes.iter().find(|node| node.id == id).cloned());
        let figure = (0 < event).then(|| session.figure());
        session.seek(event)?;
        self.drawing.before = figure;
        self.drawing.since = event.saturating_sub(1);
        self.drawing.selection = None;
        self.drawing.is_stepping = false;
        self.reading = None;
        self.before = before;
        // The other panes keep their lines from event to event.
        if self.pane == Pane::Event {
            self.scroll = 0;
        }
        if let Some(node) = node.filter(|_| !self.is_pinned) {
            self.selected = node;
        }
        Ok(())
    }

    /// Whether the run has been made far enough to contain `place`.
    pub fn has_made(&self, place: Place) -> bool {
        self.session().is_complete()
            || match place {
                Place::Start => true,
                Place::Event(number) => number <= self.last(),
                Place::Time(time) => time <= self.end(),
                Place::End | Place::Violation => self.is_free_play(),
            }
    }

    /// The event that `place` names.
    ///
    /// # Errors
    /// If this run does not have the place: the reason, and the possible ones.
    pub fn resolve(&self, place: Place) -> Result<u64, String> {
        match place {
            Place::Start => Ok(0),
            Place::End => Ok(self.last()),
            Place::Violation => self
                .index()
                .violation()
                // A checker that can blame no single answer names event 0.
                .map(|event| if event == 0 { self.last() } else { event })
                .ok_or_else(|| String::from("no rule was violated in this run")),
            Place::Event(number) if number <= self.last() => Ok(number),
            Place::Event(number) => {
                Err(format!("there is no event {number}: this run ends with event {}", self.last()))
            }
            Place::Time(time) => Ok(self.session().last_by(time)),
        }
    }

    /// Shows a message in the last line.
    pub fn say(&mut self, text: impl Into<String>) {
        self.status = Some(Status { text: text.into(), weight: Weight::Info });
    }

    /// Shows an error in the last line.
    pub fn problem(&mut self, text: impl Into<String>) {
        self.status = Some(Status { text: text.into(), weight: Weight::Problem });
    }
}
