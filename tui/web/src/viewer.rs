//! The open run or lesson: the debugger, and the input that it gets from the page.

use std::rc::Rc;
use std::time::Duration;

use orrery_debugger::action::Action;
use orrery_debugger::app::{App, press};
use orrery_debugger::export::page;
use orrery_debugger::lesson::LessonApp;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::mouse::{Gesture, Mouse};
use orrery_debugger::update::Command;
use orrery_debugger::{Files, Saved};
use orrery_harness::Registry;
use orrery_run::spec::Case;
use orrery_scenarios::lesson::Prepared;
use orrery_scenarios::{PlanFile, Token};
use orrery_sim::plan::Action as Intervention;
use orrery_sim::{NodeId, SimTime};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::boundary::{now, tell};
use crate::input::Input;
use crate::link::{LessonLink, PLAN, Run, planned};
use crate::traffic::Traffic;
use crate::{changes, headline, panels, picture, travel};

/// How long a tick may make and search events.
const WORKING: Duration = Duration::from_millis(20);
/// The number of events that a frame searches for requests to offer.
const SURVEY: u64 = 2_000;
/// The time line of free play grows by this many events.
const GROWTH: u64 = 200;

/// The user's input, and the optional parts of a frame that the page has open.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Wanted {
    inputs: Vec<Input>,
    /// The size of the terminal.
    size: Option<(u16, u16)>,
    /// The node of the card.
    node: Option<u32>,
    has_diagram: bool,
    is_playing: bool,
}

enum Screen {
    Run(Box<Model>),
    Lesson(Box<LessonApp>),
}

pub(crate) struct Viewer {
    screen: Screen,
    /// `None` for a lesson.
    pub(crate) run: Option<Run>,
    traffic: Traffic,
    /// The furthest event that the cursor has reached.
    reach: u64,
    /// The plan file of a branch. Writing it takes too long for each frame.
    plan: Option<(u32, Option<String>)>,
    /// Whether playing has reached a violation or a breakpoint since the last reply.
    has_stopped: bool,
}

impl Viewer {
    pub(crate) fn of_run(run: Run, registry: &Registry, predicts: bool) -> Result<Self, String> {
        let session = run.subject.begin(&run.case).map_err(|error| error.to_string())?;
        let (scenario, seed, overrides, bugs) = run.unplanned.clone();
        let saver = move |case: &Case| {
            let text = PlanFile::write_run(&scenario, case, &overrides, &bugs)
                .map_err(|error| error.to_string())?;
            let token =
                Token::of(&planned(&scenario, Some((PLAN, &text)))?, seed, &overrides, &bugs);
            Ok(Saved { path: download(PLAN, &text), token: token.to_string() })
        };
        let mut model =
            Model::new(session, settings()).with_files(files()).saving(Some(Rc::new(saver)));
        if predicts {
            model.predict();
        }
        let (scenario, _, overrides, bugs) = run.unplanned.clone();
        model.set_scenario(scenario, overrides, bugs, registry.clone());
        model.go_to_started();
        Ok(Self::of(Screen::Run(Box::new(model)), Some(run)))
    }

    pub(crate) fn of_lesson(
        lesson: Prepared,
        link: &LessonLink,
        registry: &Registry,
    ) -> Result<Self, String> {
        let changes = link.changes(&lesson, registry)?;
        let mut app = LessonApp::new(lesson, settings(), |model| model.with_files(files()))?;
        app.resume(&link.progress());
        app.go_to_step(link.step);
        app.go_to_moment(&changes, link.at)?;
        Ok(Self::of(Screen::Lesson(Box::new(app)), None))
    }

    fn of(screen: Screen, run: Option<Run>) -> Self {
        Self { screen, run, traffic: Traffic::default(), reach: 0, plan: None, has_stopped: false }
    }

    fn app(&mut self) -> &mut dyn App {
        match &mut self.screen {
            Screen::Run(model) => &mut **model,
            Screen::Lesson(lesson) => &mut **lesson,
        }
    }

    pub(crate) fn model(&mut self) -> &mut Model {
        self.screen.model()
    }

    fn lesson(&mut self) -> Result<&mut LessonApp, &'static str> {
        match &mut self.screen {
            Screen::Lesson(lesson) => Ok(lesson),
            Screen::Run(_) => Err("no lesson is open"),
        }
    }

    /// Handles the inputs, and describes all that the page shows.
    pub(crate) fn show(&mut self, mut wanted: Wanted, registry: &Registry) -> Result<Json, String> {
        self.model().follows_picture = wanted.is_playing;
        if let Some((width, height)) = wanted.size {
            self.app().act(Action::Resize(width, height));
        }
        let (mut is_closed, mut copied, mut problem) = (false, None, None);
        for input in std::mem::take(&mut wanted.inputs) {
            match self.handle(input) {
                Ok(Some(Command::Close | Command::Leave)) => is_closed = true,
                Ok(Some(Command::Copy(text))) => copied = Some(text),
                Ok(_) => {}
                Err(why) => problem = Some(why),
            }
        }
        let about = self.follow_settings(registry)?;
        self.catch_up()?;
        let mut frame = self.describe(&wanted);
        frame["about"] = about.into();
        frame["lesson"] = self.lesson().ok().map(LessonApp::describe).into();
        frame["screen"] = wanted.size.map(|size| self.paint(size)).into();
        frame["isClosed"] = is_closed.into();
        frame["copied"] = copied.into();
        frame["problem"] = problem.into();
        Ok(frame)
    }

    /// Describes the run again if the debugger has changed its settings.
    fn follow_settings(&mut self, registry: &Registry) -> Result<Option<Json>, String> {
        let overrides = self.screen.model().overrides();
        let Some(run) = self.run.as_mut().filter(|run| run.unplanned.2 != overrides) else {
            return Ok(None);
        };
        let (scenario, seed, _, bugs) = run.unplanned.clone();
        *run = Run::new(registry, (scenario, seed, overrides.to_vec(), bugs), None)?;
        Ok(Some(run.describe()))
    }

    /// Brings what is kept between frames to the cursor.
    fn catch_up(&mut self) -> Result<(), String> {
        let model = self.screen.model();
        if model.follows_picture && model.cursor() == model.last() {
            model.make(1);
        }
        let needs_requests = 0 < model.session().header().clients && !model.is_free_play();
        if needs_requests && model.watches.words().operations.is_empty() {
            model.survey();
            model.look_on(SURVEY);
        }
        let branch = model.branches.here().id();
        if self.plan.as_ref().is_none_or(|(known, _)| *known != branch) {
            let case = model.session().case();
            let changed = case.filter(|case| {
                case.only_interventions
                    || !case.interventions.is_empty()
                    || case.runs_until.is_some()
            });
            let plan = changed.map(|case| plan_of(self.run.as_ref(), case)).transpose()?;
            self.plan = Some((branch, plan));
            self.reach = 0;
        }
        self.reach = self.reach.max(model.cursor());
        self.traffic.follow(model);
        Ok(())
    }

    fn describe(&mut self, wanted: &Wanted) -> Json {
        let model = &*self.screen.model();
        let session = model.session();
        let figure = session.figure().annotated(session.view());
        let (here, is_endless) = (model.cursor(), model.is_free_play());
        let horizon = if is_endless { (self.reach + 1).next_multiple_of(GROWTH) } else { u64::MAX };
        let last = model.last().min(horizon);
        let time = |event| model.mark(event).map(|mark| mark.time.as_nanos());
        let ended = self.run.as_ref().filter(|_| session.is_complete() && !is_endless);
        json!({
            "picture": picture::describe(model, &figure, &self.traffic),
            "table": picture::table(model, &figure),
            "chart": panels::chart(model, &figure),
            "diagram": wanted.has_diagram.then(|| self.traffic.diagram(model)),
            "card": wanted.node.and_then(|node| panels::card(model, &figure, NodeId(node))),
            "menu": panels::menu(model),
            "history": panels::history(model),
            "requests": panels::requests(model),
            "narration": headline::describe(model),
            "standing": panels::standing_here(model),
            "timeline": panels::timeline(model, last),
            "cursor": here,
            "time": session.view().time.as_nanos(),
            "last": last,
            "next": time(here + 1),
            "wake": travel::wake(model).and_then(time),
            "isAtEnd": session.is_complete() && here == model.last(),
            "canRunOn": model.can_run_on() && !model.is_hiding(),
            "isEndless": is_endless,
            "hasLeaders": session.vocabulary().is_some_and(|words| words.roles.contains(&"leader")),
            "outcome": ended.map(|run| run.outcome(session)),
            "plan": self.plan.as_ref().map(|(_, plan)| plan),
            "canUndo": model.branches.here().origin.is_some() || self.run.is_some() && !model.interventions().is_empty(),
            "needsTicks": model.is_playing(),
            "isDebuggerPlaying": model.play.is_on,
            "hasMouse": model.settings.has_mouse,
            "hasStopped": std::mem::take(&mut self.has_stopped),
        })
    }

    fn paint(&mut self, (width, height): (u16, u16)) -> String {
        let area = Rect::new(0, 0, width, height);
        let mut buffer = Buffer::empty(area);
        self.app().paint(area, &mut buffer);
        page::screen(&buffer)
    }

    fn handle(&mut self, input: Input) -> Result<Option<Command>, String> {
        match input {
            Input::Key { key } => return Ok(press(self.app(), key.parse()?)),
            Input::Mouse { x, y, button } => {
                let mouse = gesture(button).map(|gesture| Mouse { x, y, gesture });
                return Ok(mouse.and_then(|mouse| self.app().act(Action::Point(mouse))));
            }
            Input::Paste { text } => self.app().paste(&text.trim().replace(char::is_control, " ")),
            Input::Tick => self.tick(),
            Input::Go { to } => travel::go_to(self.model(), to.parse()?)?,
            Input::Play { nanos } => {
                self.has_stopped |= travel::play_to(self.model(), SimTime::from_nanos(nanos));
            }
            Input::Landmark { forward } => travel::leap(self.model(), forward),
            Input::Event { forward } => travel::step(self.model(), forward),
            Input::Halt => travel::halt(self.model()),
            Input::RunOn => travel::run_on(self.model())?,
            Input::Undo => self.model().take_back()?,
            Input::Heal { cut: Some(place) } => self.model().heal_one(place)?,
            Input::Heal { cut: None } => self.model().try_intervene(&Intervention::Heal(None))?,
            Input::Change(change) => {
                let action = change.action(self.model())?;
                changes::intervene(self.model(), &action)?;
            }
            Input::Menu { node } => changes::open_menu(self.model(), node.map(NodeId)),
            Input::Choose { entry } => changes::choose(self.model(), entry)?,
            Input::Step { to } => self.lesson()?.go_to_step(to),
            Input::Answer { reply } => self.lesson()?.give(reply),
            Input::Hint => self.lesson()?.hint(),
        }
        Ok(None)
    }

    fn tick(&mut self) {
        let end = now() + WORKING;
        self.app().act(Action::Tick);
        // More ticks would make a playing debugger play faster.
        while self.model().is_busy() && !self.model().play.is_on && now() < end {
            self.app().act(Action::Tick);
        }
    }
}

impl Screen {
    fn model(&mut self) -> &mut Model {
        match self {
            Self::Run(model) => model,
            Self::Lesson(lesson) => &mut lesson.model,
        }
    }
}

const fn gesture(button: u8) -> Option<Gesture> {
    match button {
        0 => Some(Gesture::Press),
        32 => Some(Gesture::Drag),
        64 => Some(Gesture::WheelUp),
        65 => Some(Gesture::WheelDown),
        _ => None,
    }
}

fn settings() -> Settings {
    Settings { has_mouse: true, has_picker: true, ..Settings::default() }
}

/// Exports become downloads.
fn files() -> Files {
    let exporter =
        |stem: &str, ending: &str, text: &str| Ok(download(&format!("{stem}.{ending}"), text));
    Files { exporter: Some(Rc::new(exporter)), ..Files::default() }
}

/// Returns the name.
fn download(name: &str, text: &str) -> String {
    tell(&json!({"do": "download", "name": name, "text": text}));
    name.into()
}

/// A link has the settings and the bugs itself.
fn plan_of(run: Option<&Run>, case: &Case) -> Result<String, String> {
    let text = match run {
        Some(Run { unplanned: (scenario, ..), .. }) => {
            PlanFile::write_run(scenario, case, &[], &[])
        }
        None => PlanFile::write(&case.scenario, case.only_interventions, &case.interventions),
    };
    text.map_err(|error| error.to_string())
}
