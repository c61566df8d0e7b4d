//! The words at the top of the story view: what has happened and why, the faults that last, and at the end the answers.

use orrery_harness::Verdict;
use orrery_harness::progress::Answer;
use orrery_harness::standing::lasting_faults;
use orrery_harness::tell::Explained;
use orrery_harness::words::seconds;
use orrery_scenarios::lesson::paragraphs;

use super::{labels, safety};
use crate::ui::navigation::sentences::Sentence;
use crate::ui::panes::{figure, words};
use crate::ui::render::text::Line;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// The columns before the texts, as in a report.
const LABEL: usize = 12;
/// The longest line of a text.
const LONGEST: usize = 120;
/// The most lines of the description on the first screen.
const DESCRIPTION: usize = 4;

/// The lines, wrapped to `width`.
pub(super) fn lines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let width = width.min(LONGEST);
    if is_opening(model) {
        return opening(model, theme, width);
    }
    let mut lines = vec![];
    let here = model.cursor();
    let is_end = model.story_end() == Some(here) && !model.is_animating();
    let violation = safety::violation(model);
    if model.is_animating() {
        lines.push(labelled(&seconds(model.shown_time()), Line::default()));
    } else {
        lines.extend(model.sentences_at(here).iter().flat_map(sentence));
        if lines.is_empty() && !is_end && violation.is_empty() {
            lines = between_sentences(model, theme, width);
        }
    }
    if !violation.is_empty() {
        lines.extend(violation.into_iter().map(|(label, text)| with_label(label, text)));
    } else if is_end {
        lines.extend(answers(model, theme));
    } else {
        let stall = if model.is_free_play() { figure::stall(model) } else { None };
        // The report has its own line for what the monitors remark.
        let remarks = if model.follows_report() { vec![] } else { figure::remarks(model) };
        let facts = remarks.into_iter().chain(stall);
        lines.extend(facts.map(|line| labelled("", line)));
    }
    lines.extend(faults(model));
    lines.extend(model.note(here).map(|note| labelled("your note", Line::of(Tone::Key, note))));
    lines.into_iter().flat_map(|line| line.wrap(width, LABEL)).collect()
}

/// The headline that Enter leads to.
pub(super) fn next(model: &Model) -> Line {
    if model.is_animating() {
        return Line::default();
    }
    let Some(event) = model.landmark(true) else { return Line::default() };
    let first = model.sentences_at(event).into_iter().next();
    labelled(
        "next",
        Line::of(Tone::Plain, first.map_or_else(|| "The answers".into(), |it| it.text)),
    )
}

/// Whether the story has not begun.
pub(super) fn is_opening(model: &Model) -> bool {
    model.cursor() <= model.drawing.start
        && !model.is_animating()
        && model.told_within(0..model.cursor() + 1).next().is_none()
}

/// The title and the description stand in for the first headline.
fn opening(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let title = model.source().map(|source| source.scenario.title_with(&source.overrides));
    let title = title.unwrap_or_else(|| model.session().header().title.clone());
    let mut lines = Line::of(Tone::Title, title).wrap(width, 0);
    // It says what will happen with the scenario's own settings.
    let is_true = !model.hides_future() && model.changed_settings().is_empty();
    let source = if is_true { model.source() } else { None };
    let about = source.and_then(|it| paragraphs(it.scenario.about()).into_iter().next());
    let text = about.filter(|text| !text.is_empty());
    let text = text.unwrap_or_else(|| {
        String::from(if model.cursor() == 0 {
            "The run begins."
        } else {
            "The nodes have started."
        })
    });
    let mut description = Line::of(Tone::Plain, text).wrap(width, 0);
    if description.len() > DESCRIPTION {
        description.truncate(DESCRIPTION - 1);
        description.push(Line::of(Tone::Faint, format!("{} a shows all", theme.signs.ellipsis)));
    }
    lines.extend(description);
    lines.extend(faults(model));
    lines
}

fn sentence(sentence: &Sentence) -> Vec<Line> {
    let tone = if sentence.is_fault { Tone::Fault } else { Tone::Title };
    let mut lines = vec![labelled(&sentence.when, Line::of(tone, &sentence.text))];
    if !sentence.cause.is_empty() {
        lines.push(labelled("why", Line::of(Tone::Plain, &sentence.cause)));
    }
    lines
}

/// The event at the cursor, and the last headline before it.
fn between_sentences(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let mut lines = vec![];
    if let Some(row) = model.here() {
        lines.push(labelled(&labels::time(row.time), labels::event(model, &row, theme)));
    }
    if let Some((_, earlier)) = model.last_sentence() {
        lines.push(labelled(&earlier.when, Line::of(Tone::Plain, earlier.text)));
        lines.reverse();
    }
    lines.into_iter().map(|line| line.clipped(width, theme.signs.ellipsis)).collect()
}

/// The answers of the report, and the verdict if they do not show it.
fn answers(model: &Model, theme: &Theme) -> Vec<Line> {
    let answers = model.walkthrough().map_or(&[][..], |it| it.answers());
    let mut lines: Vec<Line> = answers.iter().map(answer).collect();
    let verdict = model.session().report().verdict;
    if lines.is_empty() || (verdict != Verdict::Pass && model.reached_violation().is_none()) {
        let (sign, tone) = words::verdict_sign(verdict, theme);
        let line = Line::of(tone, format!("{sign} {}. ", verdict.word()));
        let why =
            words::stall(model).unwrap_or_else(|| Line::of(Tone::Plain, "Press ! to see why."));
        lines.push(with_label(Line::of(Tone::Title, "Verdict"), line.and(why)));
    }
    lines
}

fn answer(explained: &Explained) -> Line {
    let tone = match explained.answer {
        Answer::Yes => Tone::Good,
        Answer::No => Tone::Violation,
        _ => Tone::Role,
    };
    let text =
        Line::of(tone, format!("{}. ", explained.headline)).then(Tone::Plain, &explained.text);
    with_label(Line::of(Tone::Title, explained.question.label()), text)
}

/// The faults that are in effect.
fn faults(model: &Model) -> Option<Line> {
    // Free play forgets its oldest events, and with them the beginning of a fault.
    let faults: Vec<String> = if model.is_free_play() {
        lasting_faults(model.session().view()).iter().map(ToString::to_string).collect()
    } else {
        model.timeline().faults_at(model.cursor()).map(String::from).collect()
    };
    (!faults.is_empty()).then(|| labelled("now", Line::of(Tone::Fault, faults.join(". "))))
}

fn labelled(label: &str, text: Line) -> Line {
    with_label(Line::of(Tone::Faint, label), text)
}

fn with_label(label: Line, text: Line) -> Line {
    label.then(Tone::Plain, " ").pad_to(LABEL).and(text)
}
