//! The first line (the title and the position of the cursor) and the last lines (messages, prompts and keys).

use orrery_sim::text::plural;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::ui::editor::COMMAND;
use crate::ui::input::action::Pane;
use crate::ui::input::prompt::{Prompt, Question, Remark};
use crate::ui::render::text::{Line, Pen, clip, draw_lines};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::render::view;
use crate::ui::state::free_play::END_KEYS;
use crate::ui::state::model::{Model, SPEEDS, Weight};
use crate::ui::state::shortcuts::Shortcut;

use super::story::safety;
use super::words;

/// Draws the first line, with as many details as fit.
pub fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let width = usize::from(area.width);
    if model.is_projecting() {
        Pen::new(buffer, area, theme).line(0, 0, &story_line(model, theme, width));
        return;
    }
    let wordings = [Wording::Full, Wording::Short, Wording::Shortest];
    // Free play ignores the end with which it was saved.
    let ignored = if model.is_free_play() { &END_KEYS[..] } else { &[] };
    let settings =
        model.overrides().iter().filter(|change| !ignored.contains(&change.key.as_str()));
    let settings = settings.map(|change| [" ", &change.to_string()].concat());
    let settings: String = settings.collect();
    let mut lines =
        wordings.into_iter().map(|wording| first_line(model, theme, wording, &settings));
    let fitting = lines.find(|line| line.width() <= width).unwrap_or_else(|| {
        let shortest = |settings| first_line(model, theme, Wording::Shortest, settings);
        let room = width.saturating_sub(shortest("").width());
        first_line(model, theme, Wording::Shortest, &clip(&settings, room, theme.signs.ellipsis))
    });
    Pen::new(buffer, area, theme).line(0, 0, &fitting);
}

/// The first line of the story view: the experiment, the number of interventions, and the standing at the cursor.
fn story_line(model: &Model, theme: &Theme, width: usize) -> Line {
    let header = model.session().header();
    let mut right = Line::default();
    if !header.bugs.is_empty() && model.source().is_none() {
        right.add(Tone::Fault, format!("  bug {}", header.bugs.join(",")));
    }
    if model.play.is_on {
        right.add(Tone::Key, format!("  {}", play_words(model, theme, false)));
    }
    // The verdict would give the story away.
    let is_at_end = model.cursor() == model.last() && model.session().is_complete();
    let has_verdict = if model.is_free_play() {
        model.session().stall().is_some()
    } else {
        // The answers of a report say more than its verdict.
        is_at_end && !model.is_hiding() && model.walkthrough().is_none()
    };
    let standing = if model.is_solved || has_verdict && model.reached_violation().is_none() {
        outcome(model, theme, Wording::Shortest)
    } else {
        safety::headline(model, theme)
    };
    right = right.then(Tone::Plain, "  ").and(standing).then(Tone::Plain, " ");
    let changes = match header.interventions.len() {
        0 => Line::default(),
        count => Line::of(Tone::Fault, format!("  +{}", plural(count, "change"))),
    };
    let room = width.saturating_sub(right.width() + 1);
    let name = run_name(model, theme, room.saturating_sub(changes.width()));
    name.and(changes).pad_to(room).and(right)
}

/// The command of the run in at most `width` cells, or its title if it has none.
fn run_name(model: &Model, theme: &Theme, width: usize) -> Line {
    let mut line = Line::of(Tone::Plain, " ");
    if let Some(arguments) = model.arguments() {
        let arguments = Line::verbatim(Tone::Title, &arguments);
        if line.width() + COMMAND.len() + arguments.width() <= width {
            line.add(Tone::Faint, COMMAND);
        }
        line = line.and(arguments);
    } else {
        line.add(Tone::Title, &model.session().header().title);
    }
    line.clipped(width, theme.signs.ellipsis)
}

/// No scenario of the catalogue has a longer name.
const LONG_NAME: usize = 44;

/// How much the first line says.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Wording {
    Shortest,
    Short,
    Full,
}

fn first_line(model: &Model, theme: &Theme, wording: Wording, settings: &str) -> Line {
    let session = model.session();
    let header = session.header();
    let (is_full, is_short) = (wording == Wording::Full, Wording::Short <= wording);
    let bar = format!(" {} ", theme.signs.bar);
    let mut line = Line::of(Tone::Title, if is_full { " orrery " } else { " " });
    // The path of a saved failure would leave no room for the verdict.
    let is_long = !is_short && header.scenario.len() > LONG_NAME;
    let name = if is_long { header.scenario.rsplit(['/', '\\']).next() } else { None };
    line.add(Tone::Title, name.unwrap_or(&header.scenario));
    line.add(
        Tone::Plain,
        match wording {
            Wording::Full => format!(" seed {} {}", header.seed, header.protocol),
            Wording::Short => format!("@{}", header.seed),
            Wording::Shortest => String::new(),
        },
    );
    line.add(Tone::Story, settings);
    if session.recorded().is_some() {
        let word = if is_full { " a recording, read-only" } else { " recorded" };
        line.add(Tone::Story, word);
    }
    if !header.bugs.is_empty() && is_short {
        line.add(Tone::Fault, format!(" bug {}", header.bugs.join(",")));
    }
    let done = header.interventions.len();
    if 0 < done {
        line.add(
            Tone::Fault,
            if is_full { format!(" changed {done}x") } else { format!(" +{done}") },
        );
    }
    line.add(Tone::Frame, bar.clone());
    let time = session.view().time;
    let time = if is_full { time.to_string() } else { words::short_time(time) };
    let word = if is_short { "event " } else { "" };
    let more = if session.is_complete() { "" } else { "+" };
    let all = if model.is_free_play() { String::new() } else { format!("/{}{more}", model.last()) };
    line.add(Tone::Plain, format!("{word}{}{all} {time}", model.cursor()));
    if is_short {
        line.add(Tone::Frame, bar.clone());
        line.add(Tone::Key, play_words(model, theme, is_full));
    }
    line.then(Tone::Frame, bar).and(outcome(model, theme, wording))
}

/// How the run ends, or why that is not shown.
fn outcome(model: &Model, theme: &Theme, wording: Wording) -> Line {
    let (session, report) = (model.session(), model.session().report());
    let (is_full, is_short) = (wording == Wording::Full, Wording::Short <= wording);
    let mut line = Line::default();
    if model.is_solved {
        return line.then(Tone::Good, format!("{} task solved", theme.signs.good));
    }
    if model.is_free_play() {
        return words::standing(&model.standing(), theme);
    }
    if model.is_hiding() {
        return line.then(Tone::Key, if is_short { "the rest is hidden" } else { "hidden" });
    }
    if !session.is_complete() {
        let word = match (model.is_making(), session.recorded()) {
            (true, None) => "making the run",
            (true, Some(_)) => "reading",
            (false, None) => "stopped making it",
            (false, Some(_)) => "stopped reading",
        };
        line.add(Tone::Key, format!("{word} {} %", percent_made(model)));
        return line;
    }
    let (sign, tone, ending) = words::ending(session, theme);
    // The scenario expects nothing of a run that the user has changed, or has planted a bug in.
    let is_changed = model.branches.here().origin.is_some()
        || !session.header().bugs.is_empty()
        || !model.changed_settings().is_empty();
    let expected = if report.as_expected || is_changed || !is_short { "" } else { " (unexpected)" };
    line.add(Tone::Plain, if is_full { "the run ends: " } else { "" });
    line.add(tone, format!("{sign} {ending}{expected}"));
    line
}

/// How much of an incomplete run has been made, in percent of its time or of its event budget.
fn percent_made(model: &Model) -> u64 {
    if let Some(percent) = model.session().percent_made() {
        return percent;
    }
    let Some(case) = model.session().case() else { return 0 };
    let share = |part: u64, whole: u64| u128::from(part) * 100 / u128::from(whole.max(1));
    let by_time = share(model.end().as_nanos(), case.stop_at.as_nanos());
    let by_events = share(model.last(), case.event_budget);
    u64::try_from(by_time.max(by_events)).map_or(100, |percent| percent.min(100))
}

fn play_words(model: &Model, theme: &Theme, is_full: bool) -> String {
    let speed = SPEEDS[model.play.speed];
    match (model.play.is_on, is_full) {
        (true, true) => format!("{} {speed} events/s", theme.signs.is_playing),
        (true, false) => format!("{} {speed}/s", theme.signs.is_playing),
        (false, _) if model.follows_picture => format!("{} playing", theme.signs.is_playing),
        (false, true) => format!("{} paused", theme.signs.is_paused),
        (false, false) => String::from("paused"),
    }
}

/// Draws the last line or the last two: the message and the keys. If there is only one line, a message replaces the
/// keys.
pub fn draw_foot(
    model: &Model,
    theme: &Theme,
    status: Option<Rect>,
    hints: Rect,
    buffer: &mut Buffer,
) {
    let message = message(model, theme);
    if let Some(area) = status {
        draw_message(model, message.unwrap_or_default(), theme, area, buffer);
        draw_hints(model, theme, hints, buffer);
    } else if let Some(message) =
        message.filter(|_| model.help.is_none() || model.is_in_about() && model.status.is_some())
    {
        draw_message(model, message, theme, hints, buffer);
    } else {
        draw_hints(model, theme, hints, buffer);
    }
}

/// Draws a message in the line `area`. A long response, such as a token, also covers the lines above it.
fn draw_message(model: &Model, message: Line, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let may_grow =
        model.prompt.as_ref().map_or(model.status.is_some(), |prompt| prompt.offers.is_empty());
    let lines = if may_grow { message.wrap(area.width.into(), 1) } else { vec![message] };
    let more = u16::try_from(lines.len().saturating_sub(1)).unwrap_or(u16::MAX).min(area.y / 2);
    let mut pen =
        Pen::new(buffer, Rect { y: area.y - more, height: area.height + more, ..area }, theme);
    pen.clear();
    draw_lines(&mut pen, &lines, 0);
}

/// The current message: the open prompt, otherwise a response, otherwise the narration of this event.
pub(in crate::ui) fn message(model: &Model, theme: &Theme) -> Option<Line> {
    if model.editor.is_some() {
        return None;
    }
    if let Some(prompt) = &model.prompt {
        return Some(prompt_line(model, prompt, theme));
    }
    if let Some(status) = &model.status {
        let tone = match status.weight {
            Weight::Info => Tone::Plain,
            Weight::Problem => Tone::Bad,
        };
        return Some(Line::of(tone, format!(" {}", status.text)));
    }
    // The figure has the narration below it.
    let has_figure =
        view::arrangement_now(model).is_some_and(|all| all.place(Pane::Figure).is_some());
    let here = model.here().filter(|_| !has_figure);
    let story = here.as_ref().and_then(|row| row.narration.first());
    story.map(|story| Line::of(Tone::Story, format!(" {} {story}", theme.signs.story)))
}

fn prompt_line(model: &Model, prompt: &Prompt, theme: &Theme) -> Line {
    let (name, help) = match prompt.question {
        Question::GoTo => {
            ("go to: ", "18, 1.2s, start, end, violation, or where something holds: note Elected")
        }
        Question::Search => ("search: ", "a text in titles, payloads, effects; n2 finds that node"),
        Question::StopWhere if model.sought.is_typed => {
            ("can it happen that: ", "a predicate; Enter alone: any rule is violated")
        }
        Question::StopWhere => {
            ("stop where: ", "words of the screen, or: crash leader then note Elected")
        }
        Question::NameOf(_) => ("name: ", "the new name of this run"),
        Question::NoteOn(_) => ("note: ", "a note on this event"),
        Question::Operation(..) => ("request: ", "choose one, or type your own"),
    };
    let line = Line::of(Tone::Key, format!(" {name}"))
        .and(Line::verbatim(Tone::Plain, &prompt.text))
        .then(Tone::Key, theme.signs.caret);
    if let Some(problem) = &prompt.problem {
        return line.then(Tone::Bad, format!(" {problem}"));
    }
    // Text from the screen is not a predicate, but is accepted once it is found.
    let is_found = model.watches.typed.as_ref().is_some_and(|typed| !typed.hits().is_empty());
    let (tone, text) = match if is_found { &Some(Remark::Fine) } else { &prompt.remark } {
        Some(Remark::Fine) => (Tone::Good, format!("{} {}", theme.signs.good, found(model))),
        Some(Remark::Doubtful(doubt)) => (Tone::Fault, format!("? {doubt}")),
        Some(Remark::Unfinished(text)) => (Tone::Faint, format!("{} {text}", theme.signs.ellipsis)),
        Some(Remark::Wrong(text)) => (Tone::Bad, format!("{} {text}", theme.signs.bad)),
        None if prompt.text.is_empty() => (Tone::Faint, format!(" {help}")),
        None => (Tone::Faint, String::from(" Enter goes, Esc cancels")),
    };
    line.then(tone, format!(" {text}"))
}

/// The number of matches so far for what is being typed.
fn found(model: &Model) -> String {
    let Some(watch) = &model.watches.typed else { return String::new() };
    let more = if watch.passed() < model.last() { " so far" } else { "" };
    match watch.hits().len() {
        0 => format!("nowhere{more}"),
        count => plural(count, "place") + more,
    }
}

fn draw_hints(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let line = hint_line(model.hints(), theme, area.width.into());
    Pen::new(buffer, area, theme).line(0, 0, &line);
}

/// Draws the keys of free play, after the node on which they act. A key without an effect is faint.
pub(in crate::ui) fn draw_shortcuts(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let mut line = Line::of(Tone::Plain, " ").then(Tone::Selected, model.target().to_string());
    for shortcut in Shortcut::ALL {
        let Some(label) = model.label_of(shortcut) else { continue };
        let (key, words) = match model.intervention_of(shortcut) {
            Ok(_) => (Tone::Key, Tone::Plain),
            Err(_) => (Tone::Faint, Tone::Faint),
        };
        line.add(key, format!("  {}", model.key_for(shortcut)));
        line.add(words, format!(" {label}"));
    }
    Pen::new(buffer, area, theme).line(0, 0, &line);
}

/// As many hints as fit. The first one is always shown, at the end.
pub fn hint_line(hints: Vec<(String, &'static str)>, theme: &Theme, width: usize) -> Line {
    let dot = format!(" {} ", theme.signs.dot);
    let piece = |line: Line, (keys, words): &(String, &str)| {
        line.then(Tone::Key, keys.clone()).then(Tone::Plain, format!(" {words}"))
    };
    let mut hints = hints.into_iter();
    let Some(always) = hints.next() else { return Line::default() };
    let last = piece(Line::default(), &always);
    let mut line = Line::of(Tone::Plain, " ");
    for hint in hints {
        let next = piece(line.clone(), &hint).then(Tone::Faint, dot.clone());
        if width < next.width() + last.width() {
            break;
        }
        line = next;
    }
    piece(line, &always)
}
