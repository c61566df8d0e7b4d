//! The text and the place of a lesson's pane.

use orrery_scenarios::lesson::{Answer, Attempt, Choice, Kind, Question, Step, Stop, paragraphs};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::{Given, LessonApp};
use crate::input::keys::Context;
use crate::panes::header::{hint_line, message};
use crate::render::frame::{self, Caption};
use crate::render::layout::SMALLEST;
use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::{Theme, Tone};
use crate::render::view::arrangement_now;

/// The smallest width at which the lesson is beside the run.
const BESIDE: u16 = 118;
/// The width that the run needs at least, and the width that it needs for wires.
const RUN: (u16, u16) = (80, 110);
/// The width of the lesson, at most, in either case.
const WIDEST: (u16, u16) = (46, 60);
/// The height of the lesson below the run: at least the first, and the second if the run has room.
const LOW: (u16, u16) = (6, 12);
/// The smallest height with blank lines between paragraphs.
const AIRY: usize = 16;

/// The areas of the run and of the lesson.
pub(super) fn places(area: Rect) -> (Rect, Rect) {
    if BESIDE <= area.width {
        let rest = area.width - RUN.0;
        let beside_wires = area.width.saturating_sub(RUN.1);
        let width =
            if 38 <= beside_wires { beside_wires.min(WIDEST.1) } else { rest.min(WIDEST.0) };
        let run = Rect { width: area.width - width, ..area };
        return (run, Rect { x: run.right(), width, ..area });
    }
    let height = (area.height * 2 / 5).max(LOW.1).min(area.height.saturating_sub(SMALLEST.1));
    let height = height.max(LOW.0).min(area.height);
    let run = Rect { height: area.height - height, ..area };
    (run, Rect { y: run.bottom(), height, ..area })
}

/// How many lines of text are seen on a screen of that size, and how many there are.
pub(super) fn extent(app: &LessonApp, (width, height): (u16, u16)) -> (usize, usize) {
    let theme = theme(app);
    let text = Text::of(app, &theme, places(Rect::new(0, 0, width, height)).1);
    (text.seen(), text.lines.len())
}

/// The first line of what changed last.
pub(super) fn news_line(app: &LessonApp, (width, height): (u16, u16)) -> usize {
    Text::of(app, &theme(app), places(Rect::new(0, 0, width, height)).1).news
}

fn theme(app: &LessonApp) -> Theme {
    Theme::new(app.model.settings.theme, app.model.settings.is_ascii)
}

/// Draws the lesson into `area`.
pub(super) fn draw(app: &LessonApp, area: Rect, buffer: &mut Buffer) {
    let theme = theme(app);
    let text = Text::of(app, &theme, area);
    let height = text.seen();
    let (step, steps) = (app.step + 1, app.lesson.stops.len() + 1);
    let title = Line::of(Tone::Plain, format!("{step} of {steps} "))
        .then(Tone::Focus, format!("{} ", app.lesson.lesson.title));
    let offset = app.top.min(text.lines.len().saturating_sub(height));
    let position = frame::position(offset, height, text.lines.len());
    let room = usize::from(area.width).saturating_sub(position.len() + 6);
    let inner = frame::draw(&Caption { title, position, is_focused: true }, &theme, area, buffer);
    let edge = Rect { y: inner.bottom(), height: 1, width: room as u16, ..inner };
    let hints = hints(app, offset + height < text.lines.len());
    draw_footer(app, hints, edge.intersection(area), buffer);
    let inner = Rect { x: inner.x + 1, width: inner.width.saturating_sub(1), ..inner };
    let lines: Vec<Line> =
        text.verdict.into_iter().chain(text.lines.into_iter().skip(offset)).collect();
    draw_lines(&mut Pen::new(buffer, inner, &theme), &lines, 0);
}

/// Replaces the run's footer with the lesson's. That is in the last line of the screen: below the run if there is room, or else
/// on the `edge` of the lesson.
fn draw_footer(
    app: &LessonApp,
    hints: Vec<(String, &'static str)>,
    edge: Rect,
    buffer: &mut Buffer,
) {
    // An open list, a prompt or a selection has the keys, and its own footer.
    if app.model.context() != Context::Run || app.model.selection().is_some() {
        return;
    }
    let theme = theme(app);
    let mut place = edge;
    if let Some(run) = arrangement_now(&app.model)
        && message(&app.model, &theme).is_none()
    {
        Pen::new(buffer, run.footer, &theme).clear();
        if run.footer.y == edge.y {
            place = run.footer;
        }
    }
    let line = hint_line(hints, &theme, usize::from(place.width).saturating_sub(1));
    Pen::new(buffer, place, &theme).line(0, 0, &line.then(Tone::Plain, " "));
}

/// The keys of the lesson at this moment. The first one is always shown.
fn hints(app: &LessonApp, has_more: bool) -> Vec<(String, &'static str)> {
    let enter = match (&app.open, app.told(), &app.attempt) {
        (Some(_), ..) => return vec![("Enter".into(), "confirm"), ("Esc".into(), "look around")],
        _ if has_more => "more",
        (_, Some((step, _)), _) if step.question.is_some() && app.answered().is_none() => "answer",
        (_, Some(_), _) => "go on",
        (_, None, Some(Attempt::Done(_))) => "finish",
        (_, None, _) => "hint",
    };
    let hints = [
        ("?", "help"),
        ("Enter", enter),
        ("Backspace", "back"),
        ("P", "details"),
        ("q", "quit"),
        ("i", "faults"),
        ("j/k", "step"),
    ];
    let mut hints = hints.map(|(keys, words)| (keys.into(), words));
    app.model.say_where_q_leads(&mut hints);
    hints.into()
}

/// The text of a step.
struct Text<'t> {
    theme: &'t Theme,
    width: usize,
    height: usize,
    /// The correct answer, if the text is too long. It then stays above the lines that scroll.
    verdict: Vec<Line>,
    lines: Vec<Line>,
    /// The first line of what changed last.
    news: usize,
}

impl<'t> Text<'t> {
    /// The text for a pane in `area`.
    fn of(app: &LessonApp, theme: &'t Theme, area: Rect) -> Self {
        let (width, height) =
            (area.width.saturating_sub(4).into(), area.height.saturating_sub(2).into());
        let mut text = Self { theme, width, height, verdict: vec![], lines: vec![], news: 0 };
        match app.told() {
            Some((step, stop)) => text.step(app, step, stop),
            None => text.task(app),
        }
        text
    }

    /// The number of visible lines that scroll.
    fn seen(&self) -> usize {
        self.height.saturating_sub(self.verdict.len())
    }

    /// Adds a paragraph, in which text in backquotes is highlighted.
    fn add(&mut self, tone: Tone, text: &str) {
        if AIRY <= self.height && !self.lines.is_empty() {
            self.lines.push(Line::default());
        }
        self.add_close(tone, text, 0);
    }

    fn add_close(&mut self, tone: Tone, text: &str, indent: usize) {
        let mut line = Line::default();
        for (place, piece) in text.split('`').enumerate() {
            line.add(if place % 2 == 0 { tone } else { Tone::Key }, piece);
        }
        self.lines.extend(line.wrap(self.width, indent));
    }

    fn add_all(&mut self, tone: Tone, text: &str) {
        for paragraph in paragraphs(text) {
            self.add(tone, &paragraph);
        }
    }

    fn step(&mut self, app: &LessonApp, step: &Step, stop: &Stop) {
        self.add_all(Tone::Plain, &step.text);
        let Some(question) = &step.question else { return };
        self.add_all(Tone::Title, &question.ask);
        let given = app.answered();
        self.news = usize::MAX;
        if let Kind::Choice(choices, _) = &question.kind {
            self.choices(app, choices, given, stop);
        }
        match given {
            Some(given) => self.answered(app, question, given, stop),
            None => self.asked(app, question),
        }
    }

    fn choices(&mut self, app: &LessonApp, choices: &[Choice], given: Option<Given>, stop: &Stop) {
        let signs = &self.theme.signs;
        for (place, choice) in choices.iter().enumerate() {
            let this_answer = Some(Answer::Choice(place));
            let is_chosen = app.open.as_ref().is_some_and(|open| open.chosen == place);
            if is_chosen {
                self.news = self.lines.len();
            }
            let (sign, tone) = match given {
                None if is_chosen => (signs.cursor, Tone::Selected),
                None => (" ", Tone::Plain),
                Some(_) if stop.answer == this_answer => (signs.good, Tone::Good),
                Some(Given::Answer(answer)) if Some(answer) == this_answer => {
                    (signs.bad, Tone::Bad)
                }
                Some(_) => (" ", Tone::Faint),
            };
            self.add_close(tone, &format!("{sign} {} {}", place + 1, choice.text), 4);
        }
        if let Some(open) = &app.open {
            let is_chosen = open.chosen == choices.len();
            let (sign, tone) =
                if is_chosen { (signs.cursor, Tone::Selected) } else { (" ", Tone::Faint) };
            self.add_close(tone, &format!("{sign} {} show me", choices.len() + 1), 4);
        }
    }

    /// Describes how to answer, or shows what was typed so far.
    fn asked(&mut self, app: &LessonApp, question: &Question) {
        let what = match question.kind {
            Kind::Thought => "Think, look around, then press Enter.",
            Kind::Choice(..) => "Look around, then press the number of your answer.",
            Kind::Node(_) => "Look around, then type the node.",
            Kind::Count(..) => "Look around, then type the number.",
        };
        match &app.open {
            None => self.add_close(Tone::Faint, what, 0),
            Some(open) if matches!(question.kind, Kind::Choice(..)) => {
                if let Some(problem) = &open.problem {
                    self.add_close(Tone::Bad, problem, 0);
                }
            }
            Some(open) => {
                let line = Line::of(Tone::Key, "> ")
                    .then(Tone::Plain, open.typed.clone())
                    .then(Tone::Key, self.theme.signs.caret);
                let (tone, words) = match &open.problem {
                    Some(problem) => (Tone::Bad, problem.as_str()),
                    None if open.typed.is_empty() => (Tone::Faint, "or nothing: show me"),
                    None => (Tone::Faint, ""),
                };
                self.lines.push(line.then(tone, format!(" {words}")));
            }
        }
    }

    fn answered(&mut self, app: &LessonApp, question: &Question, given: Given, stop: &Stop) {
        let signs = &self.theme.signs;
        let start = self.lines.len();
        if let Some(right) = stop.answer {
            let is_exact = given == Given::Answer(right);
            let right = match (right, &question.kind) {
                (Answer::Choice(place), Kind::Choice(choices, _)) => {
                    format!("{} ({})", place + 1, choices[place].text)
                }
                _ => words(right),
            };
            let (tone, verdict) = match (app.is_right(app.step), given) {
                (Some(true), _) if is_exact => (Tone::Good, format!("{} Right:", signs.good)),
                (Some(true), _) => (Tone::Good, format!("{} Near enough:", signs.good)),
                (_, Given::Answer(answer)) => {
                    (Tone::Bad, format!("{} Not {}. The answer is", signs.bad, words(answer)))
                }
                (_, Given::Seen) => (Tone::Title, format!("{} The answer is", signs.to)),
            };
            self.add(tone, &format!("{verdict} {right}."));
        }
        let verdict = start..self.lines.len();
        if let (Kind::Choice(choices, _), Given::Answer(Answer::Choice(place))) =
            (&question.kind, given)
            && Some(Answer::Choice(place)) != stop.answer
            && let Some(choice) = choices.get(place)
        {
            self.add_all(Tone::Plain, &choice.why);
        }
        self.add_all(Tone::Plain, &question.why);
        self.source(&question.source);
        self.news = start;
        if self.height < self.lines.len() && verdict.len() < self.height {
            self.verdict = self.lines.drain(verdict).filter(|line| 0 < line.width()).collect();
        }
    }

    fn source(&mut self, source: &str) {
        if !source.is_empty() {
            self.add_close(Tone::Faint, source, 0);
        }
    }

    fn task(&mut self, app: &LessonApp) {
        let task = &app.lesson.lesson.task;
        self.score(app);
        self.add(Tone::Title, "Now break it yourself");
        self.add_all(Tone::Plain, &task.text);
        for hint in task.hints.iter().take(app.hints) {
            self.news = self.lines.len();
            self.add(Tone::Story, &format!("{} {hint}", self.theme.signs.story));
        }
        if app.attempt.is_some() {
            self.news = self.lines.len();
        }
        let signs = &self.theme.signs;
        match &app.attempt {
            None => {
                let start = app.lesson.task_start();
                self.add_close(
                    Tone::Faint,
                    &format!("Start at event {start}: `h` and `l` select a node, `i` intervenes."),
                    0,
                );
            }
            Some(Attempt::NotYet(why)) => {
                self.add(
                    Tone::Bad,
                    &format!("{} Not yet: {why}. `u` undoes your last change.", signs.bad),
                );
            }
            Some(Attempt::Done(event)) => {
                let place =
                    event.map(|event| format!(" It shows at event {event}: `g` goes there."));
                let place = place.unwrap_or_default();
                self.add(Tone::Good, &format!("{} Done.{place}", signs.good));
                self.add_all(Tone::Plain, &task.why);
                self.source(&task.source);
            }
        }
    }

    /// The number of correct answers.
    fn score(&mut self, app: &LessonApp) {
        let places = 0..app.lesson.stops.len();
        let judged: Vec<bool> = places.filter_map(|place| app.is_right(place)).collect();
        let right = judged.iter().filter(|is_right| **is_right).count();
        if !judged.is_empty() {
            self.add(Tone::Faint, &format!("{right} of {} answers were right.", judged.len()));
        }
    }
}

/// An answer as people type it.
fn words(answer: Answer) -> String {
    match answer {
        Answer::Node(node) => node.to_string(),
        Answer::Number(number) => number.to_string(),
        Answer::Choice(place) => (place + 1).to_string(),
    }
}
