//! Shows a lesson beside its run: steps in order, questions that must be answered before the run continues, and a task
//! at the end.
//!
//! This [`App`] contains the debugger's own [`Model`], which does not know about lessons. So everything that is
//! possible in a run is possible here too, as far as the run has been made. The part after an unanswered question has
//! not been made yet (`limited_session.rs`).

#[cfg(target_family = "wasm")]
mod data;
mod pane;

#[cfg(target_family = "wasm")]
pub use data::{Progress, Reply};

use std::cell::Cell;
use std::rc::Rc;

use orrery_scenarios::lesson::{Answer, At, Attempt, Kind, Prepared, Rule, Step, Stop};
use orrery_sim::NodeId;
use orrery_sim::plan::Item;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use serde_json::Value as Json;

use crate::input::action::Action;
use crate::input::key::Key;
use crate::input::keys::{self, Context};
use crate::input::mouse::Gesture;
use crate::state::limited_session::{Limit, LimitedSession};
use crate::state::model::{Model, Settings};
use crate::state::update::Command;
use crate::terminal::app::App;

/// The message if only the lesson can continue the run.
const GOES_ON: &str = "Enter continues the lesson and the run";

/// A lesson in progress.
pub struct LessonApp {
    /// The debugger on the lesson's run.
    pub model: Model,
    pub(super) lesson: Prepared,
    limit: Limit,
    /// The current step. The task comes after the last one.
    pub(super) step: usize,
    /// The answer to each step.
    pub(super) given: Vec<Option<Given>>,
    /// The answer that is being entered.
    pub(super) open: Option<Open>,
    /// The first visible line of the text.
    pub(super) top: usize,
    /// The number of visible hints.
    pub(super) hints: usize,
    /// The result of the last attempt at the task.
    pub(super) attempt: Option<Attempt>,
    tried: Vec<Item<Json>>,
    size: (u16, u16),
}

/// The user's answer to a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Given {
    /// None: the user only had the answer shown.
    Seen,
    /// This.
    Answer(Answer),
}

/// An answer that is being entered.
#[derive(Clone, Debug, Default)]
pub(super) struct Open {
    /// The typed text, for questions that need one.
    pub typed: String,
    /// The selected choice. The entry after the last choice shows the answer.
    pub chosen: usize,
    /// What is wrong with it.
    pub problem: Option<String>,
}

impl LessonApp {
    /// The lesson at its first step.
    ///
    /// # Errors
    /// If its run cannot be made: the reason.
    pub fn new(
        lesson: Prepared,
        settings: Settings,
        finish: impl FnOnce(Model) -> Model,
    ) -> Result<Self, String> {
        let session = lesson.begin().map_err(|error| error.to_string())?;
        let limit: Limit = Rc::new(Cell::new(0));
        let session = Box::new(LimitedSession::new(session, Rc::clone(&limit)));
        let mut app = Self {
            model: finish(Model::new(session, settings)),
            given: vec![None; lesson.stops.len()],
            lesson,
            limit,
            step: 0,
            open: None,
            top: 0,
            hints: 0,
            attempt: None,
            tried: Vec::new(),
            size: (80, 24),
        };
        app.model.drawing.is_lesson = true;
        app.enter(0);
        Ok(app)
    }

    /// The current step; `None` at the task.
    pub(super) fn told(&self) -> Option<(&Step, &Stop)> {
        self.lesson.lesson.steps.get(self.step).zip(self.lesson.stops.get(self.step))
    }

    /// The answer to the current step.
    pub(super) fn answered(&self) -> Option<Given> {
        self.given.get(self.step).copied().flatten()
    }

    /// The kind of the current step's question, if it is unanswered.
    fn asking(&self) -> Option<&Kind> {
        let question = self.told()?.0.question.as_ref()?;
        self.answered().is_none().then_some(&question.kind)
    }

    /// Whether the answer to the step `place` is correct; `None` if there is no incorrect answer.
    pub(super) fn is_right(&self, place: usize) -> Option<bool> {
        let Given::Answer(given) = self.given.get(place).copied().flatten()? else { return None };
        let question = self.lesson.lesson.steps.get(place)?.question.as_ref()?;
        let answer = self.lesson.stops.get(place)?.answer?;
        Some(match (&question.kind, given, answer) {
            (Kind::Count(_, _, near), Answer::Number(given), Answer::Number(right)) => {
                given.abs_diff(right) <= *near
            }
            _ => given == answer,
        })
    }

    /// The event up to which the run may be made: that of the first unanswered question. After a step about the
    /// violation or the end, only questions that the run answers hide it. A link can skip questions, and these hide nothing.
    fn horizon(&self) -> u64 {
        let steps = &self.lesson.lesson.steps;
        let mut told = steps.iter().take(self.step + 1);
        let is_over = told.any(|step| matches!(step.at, At::Violation(_) | At::End));
        let all = steps.iter().zip(&self.lesson.stops).zip(&self.given);
        let open = all.skip(self.step).find(|((step, _), given)| {
            let question = step.question.as_ref().filter(|_| given.is_none());
            question.is_some_and(|question| !is_over || is_answered_by_run(&question.kind))
        });
        open.map_or(u64::MAX, |((_, stop), _)| stop.event)
    }

    /// Whether a part of the run is still hidden.
    fn is_held(&self) -> bool {
        self.limit.get() <= self.model.last()
    }

    fn raise_limit(&mut self) {
        self.limit.set(self.horizon().max(self.limit.get()));
        self.model.is_making = true;
        self.model.is_held = self.limit.get() != u64::MAX;
    }

    /// Goes to the step `place`.
    pub(super) fn enter(&mut self, place: usize) {
        (self.step, self.top, self.open) = (place, 0, None);
        self.return_to_run();
        (self.attempt, self.model.is_solved) = (None, false);
        self.tried.clear();
        self.raise_limit();
        let event = match self.told() {
            Some((_, stop)) => stop.event,
            None => self.lesson.task_start(),
        };
        self.choose_view();
        self.travel(event);
        // The figure is empty until the nodes have started.
        if event == 0 && self.told().is_some() {
            self.model.go_to_started();
        }
        self.model.point_at(self.lesson.lesson.points(place));
    }

    /// Shows the details if the step names one of their panes. `figure` and `space-time` name parts that are always shown.
    fn choose_view(&mut self) {
        let pane = self.told().and_then(|(step, _)| step.pane.as_ref());
        let action = pane.and_then(|pane| format!("pane-{pane}").parse().ok());
        self.model.is_zoomed = false;
        self.model.act(action.unwrap_or(Action::Picture));
    }

    /// Makes the run up to `event` and goes there.
    fn travel(&mut self, event: u64) {
        self.model.play.is_on = false;
        while self.model.last() < event && !self.model.session().is_complete() {
            self.model.make(event - self.model.last());
        }
        let event = event.min(self.model.last());
        if event > self.model.cursor() {
            self.model.tell(event);
        } else {
            self.model.go(event);
        }
    }

    /// Returns from runs with interventions to the run of the lesson.
    fn return_to_run(&mut self) {
        let done = |model: &Model| model.session().header().interventions.len();
        let given = self.lesson.case.interventions.len();
        let mut before = usize::MAX;
        while given < done(&self.model) && done(&self.model) < before {
            before = done(&self.model);
            self.model.undo();
        }
        self.model.status = None;
    }

    /// The function of Enter: shows the rest of the text, opens a question, goes to the next step, or gives a hint.
    fn go_on(&mut self) -> Option<Command> {
        let (seen, all) = pane::extent(self, self.size);
        if self.top + seen < all {
            self.top = (self.top + seen.saturating_sub(1).max(1)).min(all - seen);
        } else if matches!(self.asking(), Some(Kind::Thought)) {
            self.settle(Given::Seen);
        } else if let Some(kind) = self.asking() {
            // Enter alone must give no answer, so it begins at "show me".
            let chosen = if let Kind::Choice(choices, _) = kind { choices.len() } else { 0 };
            self.open = Some(Open { chosen, ..Open::default() });
            self.show_news();
        } else if self.told().is_some() {
            self.enter(self.step + 1);
        } else if matches!(self.attempt, Some(Attempt::Done(_))) {
            return Some(Command::Close);
        } else if self.hints < self.lesson.lesson.task.hints.len() {
            self.hints += 1;
            self.attempt = None;
            self.show_news();
        } else {
            self.model.say("that was the last hint: i intervenes, q leaves");
        }
        None
    }

    /// Scrolls to what has just changed: the selected answer, the explanation, a hint or the result of an attempt.
    fn show_news(&mut self) {
        let (seen, all) = pane::extent(self, self.size);
        self.top = pane::news_line(self, self.size).min(all.saturating_sub(seen));
    }

    /// Scrolls the text, if `action` asks for that and it is too long. Returns whether the
    /// action was meant for the lesson.
    fn scroll(&mut self, action: &Action) -> bool {
        let (seen, all) = pane::extent(self, self.size);
        let (most, page) = (all.saturating_sub(seen), seen.saturating_sub(1).max(1));
        let (_, pane) = pane::places(Rect::new(0, 0, self.size.0, self.size.1));
        let top = self.top.min(most);
        self.top = match action {
            Action::PageDown if 0 < most => top + page,
            Action::PageUp if 0 < most => top.saturating_sub(page),
            Action::Point(mouse) if pane.contains((mouse.x, mouse.y).into()) => {
                match mouse.gesture {
                    Gesture::WheelDown => top + 1,
                    Gesture::WheelUp => top.saturating_sub(1),
                    Gesture::Press | Gesture::Drag => top,
                }
            }
            _ => return false,
        };
        true
    }

    /// Accepts an answer and shows the correct one.
    pub(super) fn settle(&mut self, given: Given) {
        let Some(shown) = self.told().map(|(step, stop)| answer_event(step, stop)) else { return };
        self.open = None;
        if let Some(place) = self.given.get_mut(self.step) {
            *place = Some(given);
        }
        self.return_to_run();
        self.raise_limit();
        self.travel(shown);
        self.show_news();
    }

    /// Handles typing and selection while an answer is being entered.
    fn answer(&mut self, action: &Action) {
        let Some(mut open) = self.open.take() else { return };
        let question = self.told().and_then(|(step, _)| step.question.as_ref());
        let Some(kind) = question.map(|question| &question.kind) else { return };
        open.problem = None;
        let choices = match kind {
            Kind::Choice(choices, _) => Some(choices.len()),
            Kind::Thought | Kind::Node(_) | Kind::Count(..) => None,
        };
        match (choices, action) {
            (_, Action::Back) => return,
            (Some(last), Action::Next | Action::Type('j')) => {
                open.chosen = (open.chosen + 1) % (last + 1);
            }
            (Some(_), Action::Previous | Action::Type('k')) => {
                open.chosen = open.chosen.saturating_sub(1);
            }
            (Some(last), Action::Type(letter)) => {
                let number = letter.to_digit(10).map_or(0, |digit| digit as usize);
                if (1..=last + 1).contains(&number) {
                    open.chosen = number - 1;
                } else {
                    open.problem =
                        Some(format!("choose 1 to {}, or press Esc to look around", last + 1));
                }
            }
            (None, Action::Type(letter)) if !letter.is_control() => open.typed.push(*letter),
            (None, Action::Erase) => drop(open.typed.pop()),
            (None, Action::EraseAll) => open.typed.clear(),
            (_, Action::Accept) => match given(kind, &open, self.model.session().header().nodes) {
                Ok(given) => return self.settle(given),
                Err(problem) => open.problem = Some(problem),
            },
            _ => {}
        }
        self.open = Some(open);
        self.show_news();
    }

    /// Checks whether the task is complete, if there were new interventions.
    pub(super) fn try_task(&mut self) {
        let done = self.model.session().case().map(|case| case.interventions.clone());
        let Some(done) = done.filter(|_| self.told().is_none()) else { return };
        if done == self.tried {
            return;
        }
        let is_changed = self.lesson.case.interventions.len() < done.len();
        self.attempt = self.model.session().case().filter(|_| is_changed).map(|case| {
            let attempt = self.lesson.attempt(case);
            attempt.unwrap_or_else(|error| Attempt::NotYet(error.to_string()))
        });
        self.tried = done;
        self.model.is_solved = matches!(self.attempt, Some(Attempt::Done(_)));
        self.show_news();
    }
}

/// The event whose picture stands beside the answer.
fn answer_event(step: &Step, stop: &Stop) -> u64 {
    // The pending timers explain what happens next, and are gone when it has happened.
    if step.pane.as_deref() == Some("pending") {
        return stop.event;
    }
    // If nothing happens until some event, that event would show the opposite.
    let is_nothing = match (step.question.as_ref().map(|question| &question.kind), stop.answer) {
        (Some(Kind::Count(_, Some(_), _)), Some(Answer::Number(0))) => true,
        (Some(Kind::Choice(choices, Some(_))), Some(Answer::Choice(place))) => {
            matches!(choices[place].rule, Rule::Otherwise)
        }
        _ => false,
    };
    stop.shown.saturating_sub(is_nothing.into()).max(stop.event)
}

/// Whether the run shows the answer to such a question.
fn is_answered_by_run(kind: &Kind) -> bool {
    match kind {
        Kind::Thought => false,
        Kind::Node(_) | Kind::Count(..) => true,
        Kind::Choice(choices, _) => {
            !choices.iter().any(|choice| matches!(choice.rule, Rule::Right))
        }
    }
}

/// Whether `action` would go forward in the run.
const fn goes_on(action: &Action) -> bool {
    matches!(
        action,
        Action::Next
            | Action::NextOnNode
            | Action::Forward
            | Action::PageDown
            | Action::NextLandmark
            | Action::End
            | Action::Play
    )
}

/// The answer that `open` contains, or a description of a valid one.
fn given(kind: &Kind, open: &Open, nodes: u32) -> Result<Given, String> {
    let typed = open.typed.trim();
    match kind {
        Kind::Choice(choices, _) if open.chosen < choices.len() => {
            Ok(Given::Answer(Answer::Choice(open.chosen)))
        }
        Kind::Choice(..) | Kind::Thought => Ok(Given::Seen),
        Kind::Node(_) | Kind::Count(..) if typed.is_empty() => Ok(Given::Seen),
        Kind::Node(_) => {
            let number = typed.strip_prefix('n').unwrap_or(typed).parse::<u32>().ok();
            let node = number.filter(|number| (1..=nodes).contains(number));
            node.map(|number| Given::Answer(Answer::Node(NodeId(number))))
                .ok_or_else(|| format!("write a node, n1 to n{nodes}"))
        }
        Kind::Count(..) => {
            let number = typed.replace('_', "").parse().ok();
            number
                .map(|number| Given::Answer(Answer::Number(number)))
                .ok_or_else(|| String::from("write a number"))
        }
    }
}

impl App for LessonApp {
    fn context(&self) -> Context {
        match self.model.context() {
            Context::Run if self.open.is_some() => Context::Palette,
            Context::Run => Context::Lesson,
            other => other,
        }
    }

    fn action_of(&self, key: Key) -> Option<Action> {
        match (self.context(), self.asking(), key) {
            (
                Context::Lesson,
                Some(Kind::Choice(..) | Kind::Count(..)),
                Key::Char(letter @ '0'..='9'),
            )
            | (Context::Lesson, Some(Kind::Node(_)), Key::Char(letter @ ('0'..='9' | 'n'))) => {
                Some(Action::Type(letter))
            }
            (Context::Lesson, ..)
                if key != Key::Enter
                    && let Some(action) = self.model.selection_action(key) =>
            {
                Some(action)
            }
            (Context::Menu | Context::Help, ..) => self.model.action_of(key),
            (context, ..) => keys::action_of(context, key),
        }
    }

    fn paste(&mut self, text: &str) {
        let is_typed = matches!(self.asking(), Some(Kind::Node(_) | Kind::Count(..)));
        if is_typed && self.model.context() == Context::Run {
            self.open.get_or_insert_default().typed.push_str(text);
            self.show_news();
        } else {
            self.model.paste(text);
        }
    }

    fn act(&mut self, action: Action) -> Option<Command> {
        if let Action::Resize(width, height) = action {
            self.size = (width, height);
            let (run, _) = pane::places(Rect::new(0, 0, width, height));
            return self.model.act(Action::Resize(run.width, run.height));
        }
        // A digit answers a question that is already on the screen.
        if self.model.skip_animation(&action) && !matches!(action, Action::Type(_)) {
            return None;
        }
        let is_loop =
            matches!(action, Action::Tick | Action::Leave | Action::Suspend | Action::Redraw);
        if !is_loop && self.model.context() == Context::Run {
            if self.scroll(&action) {
                return None;
            }
            if matches!(action, Action::Type('0'..='9' | 'n')) && self.asking().is_some() {
                self.open.get_or_insert_default();
            }
            if self.open.is_some() {
                self.answer(&action);
                return None;
            }
            match action {
                Action::Accept => return self.go_on(),
                Action::LessonBack if self.step == 0 => {
                    self.model.say("this is the first step");
                    return None;
                }
                Action::LessonBack => {
                    self.enter(self.step - 1);
                    return None;
                }
                _ => {}
            }
        }
        let (here, was_playing) = (self.model.cursor(), self.model.play.is_on);
        let is_at_end = self.is_held() && here == self.model.last();
        let goes_on = goes_on(&action);
        let command = self.model.act(action);
        let has_stopped = was_playing && !self.model.play.is_on && self.is_held();
        if (is_at_end && goes_on && self.model.cursor() == here) || has_stopped {
            self.model.say(GOES_ON);
        }
        self.try_task();
        command
    }

    fn paint(&self, area: Rect, buffer: &mut Buffer) {
        let (run, pane) = pane::places(area);
        self.model.paint(run, buffer);
        pane::draw(self, pane, buffer);
    }

    fn is_playing(&self) -> bool {
        self.model.is_playing()
    }

    fn allow_animation(&mut self) {
        self.model.allow_animation();
    }

    fn puzzle(&mut self, key: Key) {
        self.model.puzzle(key);
    }
}
