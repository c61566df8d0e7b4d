//! The words at the top of the screen. From top to bottom, they are:
//!
//! 1. The *headline*: a sentence about what has happened, with its time, and a line `why`.
//! 2. At a violation, the rule and its facts. At the end of the run, the report's answers to
//!    questions such as "Safe?". Elsewhere, what the monitors remark.
//! 3. A line `now` with the faults that are in effect, and the user's note on the event.
//!
//! Before the first headline, the title and the description of the scenario stand here. Each line
//! has a *label* in its first columns, as in a printed report.

use orrery_explain::report::{Explained, lasting_faults};
use orrery_run::verdict::{Answer, Verdict};
use orrery_scenarios::lesson::paragraphs;
use orrery_sim::Duration;

use super::{labels, safety};
use crate::navigation::sentences::Sentence;
use crate::panes::{figure, words};
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// The columns that a label takes.
const LABEL_WIDTH: usize = 12;
/// Longer lines are hard to read, so a wider terminal leaves the rest empty.
const MAX_WIDTH: usize = 120;
/// The first screen cuts a longer description off, to leave room for the nodes.
const MAX_DESCRIPTION_LINES: usize = 4;
/// An older headline no longer stands above an event, where it would look as if a jump had failed.
const RECENT: Duration = Duration::from_secs(1);

/// All lines above the picture, wrapped to `width`.
pub(super) fn lines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let width = width.min(MAX_WIDTH);
    // The words stay while messages fly. The next headline is not true before they have arrived.
    let event = model.animation.origin().unwrap_or(model.cursor());
    if is_before_first_headline(model, event) {
        return opening(model, theme, width);
    }
    let here = model.cursor();
    let is_end = model.story_end() == Some(here) && !model.is_animating();
    let violation = safety::violation(model);

    let mut lines = headline(model, event);
    let has_conclusion = is_end || !violation.is_empty();
    if lines.is_empty() && !has_conclusion {
        lines = between_headlines(model, theme, width);
    }
    if !violation.is_empty() {
        lines.extend(violation.into_iter().map(|(label, text)| with_label(label, text)));
    } else if is_end {
        lines.extend(answers(model, theme));
    } else {
        lines.extend(remarks(model));
    }
    lines.extend(faults_in_effect(model));
    if let Some(note) = model.note(here) {
        lines.push(labelled("your note", theme.line(Tone::Key, note)));
    }
    lines.into_iter().flat_map(|line| line.wrap(width, LABEL_WIDTH)).collect()
}

/// A preview of the headline that Enter leads to.
pub(super) fn next(model: &Model) -> Line {
    let theme = &model.theme();
    if model.is_animating() {
        return Line::default();
    }
    let Some(event) = model.landmark(true) else { return Line::default() };
    // Only the end of the run is a stop without a sentence.
    let text = match model.sentences_at(event).into_iter().next() {
        Some(sentence) => sentence.text,
        None => String::from("The answers"),
    };
    labelled("next", theme.line(Tone::Plain, text))
}

/// Whether the picture is that of the start of the run, before any headline.
pub(super) fn is_opening(model: &Model) -> bool {
    !model.is_animating() && is_before_first_headline(model, model.cursor())
}

fn is_before_first_headline(model: &Model, event: u64) -> bool {
    event <= model.drawing.start && model.told_within(0..event + 1).next().is_none()
}

/// The title and the description, which stand in for the first headline.
fn opening(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let title = match model.source() {
        Some(source) => source.scenario.title_with(&source.overrides),
        None => model.session().header().title.clone(),
    };
    let text = match scenario_description(model) {
        Some(description) => description,
        None if model.cursor() == 0 => String::from("The run begins."),
        None => String::from("The nodes have started."),
    };
    let mut description = theme.line(Tone::Plain, text).wrap(width, 0);
    if description.len() > MAX_DESCRIPTION_LINES {
        description.truncate(MAX_DESCRIPTION_LINES - 1);
        description.push(theme.line(Tone::Faint, format!("{} a shows all", theme.signs.ellipsis)));
    }
    let mut lines = theme.line(Tone::Title, title).wrap(width, 0);
    lines.extend(description);
    lines.extend(faults_in_effect(model));
    lines
}

/// The first paragraph of the scenario's description, if it may be shown.
///
/// A description says what will happen ("the old leader answers with a stale value"). That spoils
/// a prediction, and may be false once the user has changed a setting.
fn scenario_description(model: &Model) -> Option<String> {
    if model.hides_future() || !model.changed_settings().is_empty() {
        return None;
    }
    let first = paragraphs(model.source()?.scenario.about()).into_iter().next();
    first.filter(|paragraph| !paragraph.is_empty())
}

/// The sentences at `event` with their causes.
fn headline(model: &Model, event: u64) -> Vec<Line> {
    let theme = &model.theme();
    model
        .sentences_at(event)
        .iter()
        .flat_map(|sentence| sentence_and_cause(sentence, theme))
        .collect()
}

fn sentence_and_cause(sentence: &Sentence, theme: &Theme) -> Vec<Line> {
    let tone = if sentence.is_fault { Tone::Fault } else { Tone::Title };
    let mut lines = vec![labelled(&sentence.when, theme.line(tone, &sentence.text))];
    if !sentence.cause.is_empty() {
        lines.push(labelled("why", theme.line(Tone::Plain, &sentence.cause)));
    }
    lines
}

/// What an event without a headline shows: the last headline, and below it the event itself.
/// Each gets one line, so that the picture keeps still while the user steps through events.
fn between_headlines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let mut lines = vec![];
    let now = model.session().view().time;
    let is_recent = |event| model.mark(event).is_some_and(|mark| now.since(mark.time) <= RECENT);
    if let Some((_, earlier)) = model.last_sentence().filter(|(event, _)| is_recent(*event)) {
        lines.push(labelled(&earlier.when, theme.line(Tone::Plain, earlier.text)));
    }
    // In a motion, the events pass too fast to be read.
    if !model.is_animating()
        && let Some(row) = model.here()
        && (lines.is_empty() || model.cursor() != model.drawing.start)
    {
        lines.push(labelled(&labels::time(row.time), labels::event(model, &row, theme)));
    }
    lines.into_iter().map(|line| line.clipped(width, theme.signs.ellipsis)).collect()
}

/// What the monitors remark, and in free play why nothing advances.
fn remarks(model: &Model) -> Vec<Line> {
    let mut remarks = vec![];
    // A report has headlines of its own for the remarks of monitors.
    if !model.follows_report() {
        remarks.extend(figure::remarks(model));
    }
    if model.is_free_play() {
        remarks.extend(figure::stall(model));
    }
    remarks.into_iter().map(|remark| labelled("", remark)).collect()
}

/// The answers of the report, and the verdict if the screen would not show it otherwise.
///
/// A run that misses a goal fails without a violation, although each answer may be "Yes".
fn answers(model: &Model, theme: &Theme) -> Vec<Line> {
    let mut lines = vec![];
    if let Some(walkthrough) = model.walkthrough() {
        lines.extend(walkthrough.answers().iter().map(|explained| answer(explained, theme)));
    }
    let verdict = model.session().report().verdict;
    let fails_without_violation = verdict != Verdict::Pass && model.reached_violation().is_none();
    if lines.is_empty() || fails_without_violation {
        let (sign, tone) = words::verdict_sign(verdict, theme);
        let line = theme.line(tone, format!("{sign} {}. ", verdict.word()));
        let why =
            words::stall(model).unwrap_or_else(|| theme.line(Tone::Plain, "Press ! to see why."));
        lines.push(with_label(theme.line(Tone::Title, "Verdict"), line.and(why)));
    }
    lines
}

fn answer(explained: &Explained, theme: &Theme) -> Line {
    let tone = match explained.answer {
        Answer::Yes => Tone::Good,
        Answer::No => Tone::Violation,
        _ => Tone::Role,
    };
    let text =
        theme.line(tone, format!("{}. ", explained.headline)).then(Tone::Plain, &explained.text);
    with_label(theme.line(Tone::Title, explained.question.label()), text)
}

/// The line `now`, such as "n1 is down". There is none while no fault is in effect.
fn faults_in_effect(model: &Model) -> Option<Line> {
    let theme = &model.theme();
    // Free play forgets its oldest events, so its timeline may lack the beginning of a fault.
    let faults: Vec<String> = if model.is_free_play() {
        lasting_faults(model.session().view()).iter().map(ToString::to_string).collect()
    } else {
        model.timeline().faults_at(model.cursor()).map(String::from).collect()
    };
    if faults.is_empty() {
        return None;
    }
    Some(labelled("now", theme.line(Tone::Fault, faults.join(". "))))
}

fn labelled(label: &str, text: Line) -> Line {
    with_label(Line::of(Tone::Faint, label), text)
}

fn with_label(label: Line, text: Line) -> Line {
    label.then(Tone::Plain, " ").pad_to(LABEL_WIDTH).and(text)
}
