//! The open run or lesson: the debugger, and the input that it gets from the page.

use std::rc::Rc;
use std::time::Duration;

use orrery::export::page;
use orrery::harness::Case;
use orrery::scenarios::lesson::Prepared;
use orrery::scenarios::{PlanFile, Token};
use orrery::sim::plan::{Action as Intervention, Cut, Target};
use orrery::sim::{ClientId, NodeId, SimTime};
use orrery::ui::action::Action;
use orrery::ui::app::{App, press};
use orrery::ui::index::last_by;
use orrery::ui::lesson::LessonApp;
use orrery::ui::model::{Model, Settings};
use orrery::ui::mouse::{Gesture, Mouse};
use orrery::ui::prompt::Question;
use orrery::ui::update::Command;
use orrery::ui::{Files, Place, Saved};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::boundary::{now, tell};
use crate::link::{PLAN, Run, planned};
use crate::picture::Picture;

/// The number of events to make at a time before a place is reached.
const BIT: u64 = 4_096;
/// How long a tick may make and search events.
const WORKING: Duration = Duration::from_millis(20);

/// What the user did in the terminal or in the picture. Nodes are numbers from 1.
#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub(crate) enum Input {
    Key {
        key: String,
    },
    Paste {
        text: String,
    },
    /// `button` is its number in the mouse reports of xterm.
    Mouse {
        x: u16,
        y: u16,
        button: u8,
    },
    Tick,
    Go {
        to: String,
    },
    /// Plays on to this time.
    Play {
        nanos: u64,
    },
    Undo,
    Crash {
        node: u32,
    },
    Restart {
        node: u32,
    },
    Cut {
        one: u32,
        other: u32,
    },
    Heal,
    Drop {
        message: String,
    },
    Ask {
        node: u32,
        operation: String,
    },
}

enum Screen {
    Run(Box<Model>),
    Lesson(Box<LessonApp>),
}

pub(crate) struct Viewer {
    screen: Screen,
    picture: Picture,
    /// Whether playing has reached a violation or a breakpoint since the last reply.
    has_stopped: bool,
}

impl Viewer {
    pub(crate) fn of_run(run: &Run, place: Place) -> Result<Self, String> {
        let session = run.subject.begin(&run.case).map_err(|error| error.to_string())?;
        let (scenario, seed, overrides, bugs) = run.unplanned.clone();
        let saver = move |case: &Case| {
            let text = plan_of(case)?;
            let token =
                Token::of(&planned(&scenario, Some((PLAN, &text)))?, seed, &overrides, &bugs);
            Ok(Saved { path: download(PLAN, &text), token: token.to_string() })
        };
        let model =
            Model::new(session, settings()).with_files(files()).saving(Some(Rc::new(saver)));
        let mut viewer = Self::of(Screen::Run(Box::new(model)));
        viewer.go_to(place)?;
        Ok(viewer)
    }

    pub(crate) fn of_lesson(lesson: Prepared) -> Result<Self, String> {
        let app = LessonApp::new(lesson, settings(), |model| model.with_files(files()))?;
        Ok(Self::of(Screen::Lesson(Box::new(app))))
    }

    fn of(screen: Screen) -> Self {
        Self { screen, picture: Picture::default(), has_stopped: false }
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

    /// Handles the inputs, and describes all that the page shows.
    pub(crate) fn show(&mut self, inputs: Vec<Input>, size: (u16, u16)) -> Result<Json, String> {
        self.app().act(Action::Resize(size.0, size.1));
        let (mut is_closed, mut copied, mut problem) = (false, None, None);
        for input in inputs {
            match self.handle(input) {
                Ok(Some(Command::Close | Command::Leave)) => is_closed = true,
                Ok(Some(Command::Copy(text))) => copied = Some(text),
                Ok(_) => {}
                Err(why) => problem = Some(why),
            }
        }
        let area = Rect::new(0, 0, size.0, size.1);
        let mut buffer = Buffer::empty(area);
        self.app().paint(area, &mut buffer);
        let model = self.screen.model();
        let picture = self.picture.describe(model);
        let (session, next) = (model.session(), model.mark(model.cursor() + 1));
        let changed =
            session.case().filter(|case| case.only_interventions || !case.interventions.is_empty());
        let outcome = (session.is_complete() && !model.is_held).then(|| session.report());
        Ok(json!({
            "screen": page::screen(&buffer),
            "picture": picture,
            "figures": page::figures(model),
            "narration": page::narration(model),
            "violation": model.here().and_then(|row| row.violation.clone()),
            "cursor": model.cursor(),
            "time": session.view().time.as_nanos(),
            "last": model.last(),
            "next": next.map(|mark| mark.time.as_nanos()),
            "outcome": outcome.map(|report| json!({"verdict": report.verdict.to_string(), "digest": report.digest})),
            "plan": changed.map(plan_of).transpose()?,
            "canUndo": model.branches.here().origin.is_some(),
            "needsTicks": model.is_playing(),
            "hasMouse": model.settings.has_mouse,
            "hasStopped": std::mem::take(&mut self.has_stopped),
            "isClosed": is_closed,
            "copied": copied,
            "problem": problem,
        }))
    }

    fn handle(&mut self, input: Input) -> Result<Option<Command>, String> {
        let target = |node| Target::Node(NodeId(node));
        match input {
            Input::Key { key } => return Ok(press(self.app(), key.parse()?)),
            Input::Mouse { x, y, button } => {
                let mouse = gesture(button).map(|gesture| Mouse { x, y, gesture });
                return Ok(mouse.and_then(|mouse| self.app().act(Action::Point(mouse))));
            }
            Input::Paste { text } => self.app().paste(&text.trim().replace(char::is_control, " ")),
            Input::Tick => self.tick(),
            Input::Go { to } => self.go_to(to.parse()?)?,
            Input::Play { nanos } => self.play_to(SimTime::from_nanos(nanos)),
            Input::Undo => self.model().undo(),
            Input::Crash { node } => {
                self.intervene(&Intervention::Crash { node: target(node), after_effects: None })?;
            }
            Input::Restart { node } => self.intervene(&Intervention::Restart(target(node)))?,
            Input::Cut { one, other } => {
                let cut = Cut::Between(vec![target(one)], vec![target(other)]);
                self.intervene(&Intervention::Cut(cut))?;
            }
            Input::Heal => self.intervene(&Intervention::Heal(None))?,
            Input::Drop { message } => {
                let address = message.parse().map_err(|_| format!("`{message}` is no message"))?;
                self.intervene(&Intervention::Drop(address))?;
            }
            Input::Ask { node, operation } => self.ask(NodeId(node), operation)?,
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

    pub(crate) fn go_to(&mut self, place: Place) -> Result<(), String> {
        let model = self.model();
        while !model.has_made(place) {
            let made = model.last();
            model.make(BIT);
            // A lesson holds its run at a question.
            if model.last() == made {
                break;
            }
        }
        let event = model.resolve(place)?;
        (model.play.is_on, model.status) = (false, None);
        model.go(event);
        Ok(())
    }

    /// Goes forward by one event at least. Stops at a violation and at a breakpoint.
    fn play_to(&mut self, time: SimTime) {
        let model = self.model();
        let here = model.cursor();
        let target = last_by(model.session().marks(), time).max(here + 1);
        let target = target.min(model.watches.known_to().max(here));
        let broken = model.index().violation().filter(|event| (here + 1..=target).contains(event));
        let breakpoint = model.watches.stop_within(here, broken.unwrap_or(target));
        let stop = breakpoint.map(|(event, _)| event).or(broken);
        model.play.is_on = false;
        model.go(stop.unwrap_or(target));
        self.has_stopped |= stop.is_some();
    }

    fn intervene(&mut self, intervention: &Intervention<Json>) -> Result<(), String> {
        self.model().try_intervene(intervention)?;
        self.tick();
        Ok(())
    }

    /// Lets a client ask `node`. A client without an open operation is preferred, because it asks at once.
    fn ask(&mut self, node: NodeId, operation: String) -> Result<(), String> {
        let model = self.model();
        let operations = &model.session().view().operations;
        let is_free = |client: &ClientId| {
            operations.iter().all(|asked| asked.client != *client || asked.ended.is_some())
        };
        let client = (1..=model.session().header().clients).map(ClientId).find(is_free);
        model.ask(Question::Operation(client.unwrap_or(ClientId(1)), Some(node)), operation);
        model.in_prompt(&Action::Accept);
        let problem = model.prompt.take().and_then(|prompt| prompt.problem);
        self.tick();
        problem.map_or(Ok(()), Err)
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

fn plan_of(case: &Case) -> Result<String, String> {
    PlanFile::write(&case.scenario, case.only_interventions, &case.interventions)
        .map_err(|error| error.to_string())
}
