//! The first line (the title, the position of the cursor and the verdict) and the last lines (messages, prompts and keys).

use orrery_sim::internal::seconds;
use orrery_sim::text::plural;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::editor::COMMAND;
use crate::input::prompt::{Prompt, Question, Remark};
use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::{Theme, Tone};
use crate::state::model::{Model, SPEEDS, Weight};
use crate::state::shortcuts::Shortcut;

use super::story::footer;
use super::{verdict, words};

/// The line gives up its outlook rather than cut the title to fewer cells than this.
const MIN_TITLE_WIDTH: usize = 16;

/// How much the first line says about the cursor.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wording {
    Full,
    Short,
    Shortest,
}

/// Draws the first line. With the details, it also has the event at the cursor and the end of the run.
pub(crate) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let width = usize::from(area.width);
    let right = if model.has_details {
        detailed_words(model, theme, width)
    } else {
        flight_words(model, theme).and(verdict::at_cursor(model, theme))
    };
    let room = width.saturating_sub(right.width() + 1);
    let line = title(model, theme, room.saturating_sub(2)).pad_to(room).and(right);
    Pen::new(buffer, area, theme).line(0, 0, &line);
}

/// The command of the run and the number of the user's changes, in at most `width` cells.
fn title(model: &Model, theme: &Theme, width: usize) -> Line {
    let changes = changes(model);
    let room = width.saturating_sub(changes.width());
    let name = run_name(model);
    let mut line = theme.line(Tone::Plain, " ");
    if model.source().is_some() && line.width() + COMMAND.len() + name.width() <= room {
        line.add(Tone::Faint, COMMAND);
    }
    line.and(name).clipped(room, theme.signs.ellipsis).and(changes)
}

/// The arguments that open the run. A recording or the run of a test has none, and gets its name and seed.
fn run_name(model: &Model) -> Line {
    let theme = &model.theme();
    if let Some(arguments) = model.arguments() {
        return Line::of(Tone::Title, &arguments);
    }
    let header = model.session().header();
    let mut line = theme.line(Tone::Title, format!("{}@{}", header.scenario, header.seed));
    if !header.bugs.is_empty() {
        line.add(Tone::Fault, format!(" bug {}", header.bugs.join(",")));
    }
    if model.session().recorded().is_some() {
        line.add(Tone::Story, " recorded");
    }
    line
}

fn changes(model: &Model) -> Line {
    match model.session().header().interventions.len() {
        0 => Line::default(),
        count => Line::of(Tone::Fault, format!("  +{}", plural(count, "change"))),
    }
}

/// The time of the picture while the story plays or is frozen. The headline keeps its own time.
fn flight_words(model: &Model, theme: &Theme) -> Line {
    let sign = if model.animation.is_frozen() {
        theme.signs.is_paused
    } else if model.play.is_on || model.is_animating() {
        theme.signs.is_playing
    } else {
        return Line::default();
    };
    theme.line(Tone::Key, format!("{sign} {}  ", seconds(model.shown_time())))
}

/// The position of the cursor, the verdict and the outlook, in the fullest words that leave the title whole.
fn detailed_words(model: &Model, theme: &Theme, width: usize) -> Line {
    let verdict = verdict::at_cursor(model, theme);
    let mut judgement = verdict.clone();
    if let Some(outlook) = verdict::outlook(model, theme) {
        judgement = judgement.then(Tone::Plain, ", ").and(outlook);
    }
    if verdict::is_unexpected(model) {
        judgement.add(Tone::Plain, " (unexpected)");
    }
    // A blank stands on each side of the line, and two behind the title.
    let title_width = run_name(model).width() + changes(model).width() + 4;
    for (wording, for_title) in [
        (Wording::Full, title_width + COMMAND.len()),
        (Wording::Short, title_width),
        (Wording::Shortest, title_width.min(MIN_TITLE_WIDTH)),
    ] {
        let line = position(model, theme, wording).and(judgement.clone());
        if for_title + line.width() <= width {
            return line;
        }
    }
    position(model, theme, Wording::Shortest).and(verdict)
}

/// The event and the time at the cursor, and whether the run plays. A bar follows each.
fn position(model: &Model, theme: &Theme, wording: Wording) -> Line {
    let session = model.session();
    let bar = format!(" {} ", theme.signs.bar);
    let word = if wording == Wording::Shortest { "#" } else { "event " };
    let more = if session.is_complete() { "" } else { "+" };
    let all = if model.is_free_play() { String::new() } else { format!("/{}{more}", model.last()) };
    let time = session.view().time;
    let time = if wording == Wording::Full { time.to_string() } else { words::short_time(time) };
    let mut line = theme.line(Tone::Plain, format!("{word}{}{all} {time}", model.cursor()));
    line.add(Tone::Frame, bar.clone());
    // Only the fullest line has room to say that nothing moves.
    if wording == Wording::Full || model.play.is_on || model.follows_picture {
        line.add(Tone::Key, play_words(model, theme, wording));
        line.add(Tone::Frame, bar);
    }
    line
}

fn play_words(model: &Model, theme: &Theme, wording: Wording) -> String {
    let signs = &theme.signs;
    if model.play.is_on {
        let unit = if wording == Wording::Full { " events/s" } else { "/s" };
        format!("{} {}{unit}", signs.is_playing, SPEEDS[model.play.speed])
    } else if model.follows_picture {
        format!("{} playing", signs.is_playing)
    } else {
        format!("{} paused", signs.is_paused)
    }
}

/// Draws the last line: the keys, or a message in their place.
pub(crate) fn draw_foot(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let has_room = model.help.is_none() || model.is_in_about() && model.status.is_some();
    match message(model, theme) {
        Some(message) if has_room => draw_message(model, message, theme, area, buffer),
        _ => draw_hints(model, theme, area, buffer),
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

/// The current message: the open prompt, or else the response to the last key.
pub(crate) fn message(model: &Model, theme: &Theme) -> Option<Line> {
    if model.editor.is_some() {
        return None;
    }
    if let Some(prompt) = &model.prompt {
        return Some(prompt_line(model, prompt, theme));
    }
    let status = model.status.as_ref()?;
    let tone = match status.weight {
        Weight::Info => Tone::Plain,
        Weight::Problem => Tone::Bad,
    };
    Some(theme.line(tone, format!(" {}", status.text)))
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
    let line = theme
        .line(Tone::Key, format!(" {name}"))
        .and(Line::of(Tone::Plain, &prompt.text))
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
    let line = if model.is_in_run() {
        footer::line(model, theme, area.width.into())
    } else {
        hint_line(model.hints(), theme, area.width.into())
    };
    Pen::new(buffer, area, theme).line(0, 0, &line);
}

/// Draws the keys of free play, after the node on which they act. A key without an effect is faint.
pub(crate) fn draw_shortcuts(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let mut line = theme.line(Tone::Plain, " ").then(Tone::Selected, model.target().to_string());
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
pub(crate) fn hint_line(hints: Vec<(String, &'static str)>, theme: &Theme, width: usize) -> Line {
    let dot = format!(" {} ", theme.signs.dot);
    let piece = |line: Line, (keys, words): &(String, &str)| {
        line.then(Tone::Key, keys.clone()).then(Tone::Plain, format!(" {words}"))
    };
    let mut hints = hints.into_iter();
    let Some(always) = hints.next() else { return Line::default() };
    let last = piece(theme.empty_line(), &always);
    let mut line = theme.line(Tone::Plain, " ");
    for hint in hints {
        let next = piece(line.clone(), &hint).then(Tone::Faint, dot.clone());
        if width < next.width() + last.width() {
            break;
        }
        line = next;
    }
    piece(line, &always)
}
