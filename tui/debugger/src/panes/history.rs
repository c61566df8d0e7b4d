//! The result of the run, and the operations of clients up to the cursor.

use std::ops::Range;

use orrery_check::text::clip;
use orrery_explain::events::OperationView;
use orrery_run::verdict::{Failure, GoalReport, PropertyKind, PropertyStatus};
use orrery_sim::SimTime;
use unicode_width::UnicodeWidthStr as _;

use crate::input::action::Action;
use crate::input::keys::key_of;
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

use super::words;

/// The narrowest bar that shows when an operation was open.
const NARROWEST_BAR: usize = 20;

/// The text of the pane. Before a violation the operations come first, and after it the facts.
pub(crate) fn lines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let report = model.session().report();
    let wrapped = |lines: Vec<Line>| {
        lines.into_iter().flat_map(|line| line.wrap(width, 2)).collect::<Vec<_>>()
    };
    let mut lines = vec![verdict(model, theme)];
    lines.extend(words::stall(model));
    let mut facts = Vec::new();
    if let Some(failure) = &report.violation {
        lines.extend((!failure.is_goal()).then(|| broken(model, failure, theme)));
        facts = details(failure, theme);
        if failure.event <= model.cursor() {
            lines.append(&mut facts);
        }
    }
    let mut lines = wrapped(lines);
    lines.extend(operations(model, theme, width));
    // Whether a goal is missed is only known at the end.
    let is_complete = model.session().is_complete();
    let is_known = |goal: &&GoalReport| {
        goal.reached_at_event.map_or(is_complete, |event| event <= model.last())
    };
    facts.extend(report.goals.iter().filter(is_known).map(|goal| goal_line(model, goal, theme)));
    lines.extend(wrapped(facts));
    if !model.is_hiding() {
        lines.extend(rules(model, theme, width));
    }
    if let Some(picture) = report.violation.as_ref().and_then(|failure| failure.picture.as_ref()) {
        lines.push(Line::default());
        lines.extend(picture.lines().map(|line| theme.line(Tone::Plain, line)));
    }
    lines
}

/// All rules that were watched, as many on a line as fit.
pub(super) fn rules(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let invariants = &model.session().report().invariants;
    let mut lines = Vec::new();
    let mut line = theme.line(Tone::Faint, "rules ");
    for (name, holds) in invariants {
        let (sign, tone) =
            if *holds { (theme.signs.good, Tone::Good) } else { (theme.signs.bad, Tone::Bad) };
        let next = line.clone().then(tone, sign).then(Tone::Plain, format!(" {name}  "));
        if next.width() <= width + 2 {
            line = next;
            continue;
        }
        lines.push(line);
        line = theme
            .line(Tone::Plain, "      ")
            .then(tone, sign)
            .then(Tone::Plain, format!(" {name}  "));
    }
    if !invariants.is_empty() {
        lines.push(line);
    }
    let skipped = not_checked(model, |kind, _| kind != PropertyKind::Goal);
    lines.extend(skipped.into_iter().flat_map(|line| line.wrap(width, 2)));
    lines
}

/// A line for each property that was not checked, among those that are wanted by kind and name.
fn not_checked(model: &Model, is_wanted: impl Fn(PropertyKind, &str) -> bool) -> Vec<Line> {
    let theme = &model.theme();
    let mut lines = Vec::new();
    for result in model.session().properties() {
        if result.status == PropertyStatus::NotChecked && is_wanted(result.kind, &result.name) {
            let reason = result.reason.unwrap_or_default();
            lines
                .push(theme.line(Tone::Plain, format!("? not checked: {}: {reason}", result.name)));
        }
    }
    lines
}

/// The verdict on the whole run.
pub(super) fn verdict(model: &Model, theme: &Theme) -> Line {
    let report = model.session().report();
    if model.is_free_play() {
        return theme.line(Tone::Plain, "so far: ").and(words::standing(&model.standing(), theme));
    }
    if model.is_held {
        return theme.line(Tone::Plain, "the whole run: hidden until you have answered");
    }
    if model.is_hiding() {
        return theme.line(Tone::Plain, "the whole run: hidden until you reach its end");
    }
    if !model.session().is_complete() {
        let is_recorded = model.session().recorded().is_some();
        let word = if is_recorded { "not read yet" } else { "not made yet" };
        return theme.line(Tone::Plain, format!("the whole run: {word}"));
    }
    let (sign, tone, ending) = words::ending(model.session(), theme);
    let expected = if model.is_solved {
        String::from(" by the scenario's checks; your task is solved")
    } else if model.branches.here().origin.is_some() {
        String::from(", with your changes")
    } else if report.as_expected {
        String::from(", as the scenario expects")
    } else if !model.session().header().bugs.is_empty() {
        String::from(", with the planted bug")
    } else {
        format!(", but the scenario expects {}", report.expected)
    };
    theme
        .line(Tone::Plain, "the whole run: ")
        .then(tone, format!("{sign} {ending}"))
        .then(Tone::Plain, expected)
}

/// Which rule was violated, and where.
fn broken(model: &Model, failure: &Failure, theme: &Theme) -> Line {
    let here = model.cursor();
    let place = match failure.event.abs_diff(here) {
        0 => String::from("here"),
        far if here < failure.event => format!("{far} ahead"),
        far => format!("{far} back"),
    };
    let way = if failure.event == here {
        String::new()
    } else {
        format!(" ({} violation)", key_of(&Action::AskGoTo))
    };
    theme
        .line(Tone::Violation, format!("{} {}", theme.signs.bad, failure.headline()))
        .then(Tone::Plain, format!(" at event {}, {place}", failure.event))
        .then(Tone::Faint, way)
}

/// What found the violation, the facts, and the source of the rule.
fn details(failure: &Failure, theme: &Theme) -> Vec<Line> {
    let mut lines: Vec<Line> = failure
        .plain_facts()
        .iter()
        .map(|fact| theme.line(Tone::Plain, format!("  {fact}")))
        .collect();
    if failure.is_goal() {
        return lines;
    }
    if failure.found_by != failure.rule && !failure.found_by.is_empty() {
        lines.push(theme.line(Tone::Faint, format!("  found by {}", failure.found_by)));
    }
    if !failure.source.is_empty() {
        lines.push(theme.line(Tone::Faint, format!("  stated in {}", failure.source)));
    }
    lines
}

/// Whether a goal was reached, and where or why not.
pub(super) fn goal_line(model: &Model, goal: &GoalReport, theme: &Theme) -> Line {
    let is_this = |kind, name: &str| kind == PropertyKind::Goal && name == goal.name;
    if let Some(line) = not_checked(model, is_this).pop() {
        return line;
    }
    if let Some(event) = goal.reached_at_event {
        return theme
            .line(Tone::Good, format!("{} ", theme.signs.good))
            .then(Tone::Plain, format!("goal: {} (event {event})", goal.name));
    }
    let reason = goal.reason.as_deref().unwrap_or("the run ended first");
    theme
        .line(Tone::Bad, format!("{} ", theme.signs.bad))
        .then(Tone::Plain, format!("goal not reached: {}: {reason}", goal.name))
}

/// The operations so far, the newest first.
fn operations(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let operations = &model.session().view().operations;
    if operations.is_empty() {
        let words = if model.session().header().clients == 0 {
            "no clients take part in this run"
        } else {
            "no client has sent a request yet"
        };
        return vec![theme.line(Tone::Faint, words)];
    }
    let open = operations.iter().filter(|operation| operation.ending.is_none()).count();
    let count = operations.len() as u64 + model.session().view().older_operations;
    let title = format!("operations so far: {count}, of which {open} open; the newest first");
    let mut lines = vec![theme.line(Tone::Title, title)];
    let texts: Vec<(String, String)> =
        operations.iter().rev().map(|each| texts(each, theme)).collect();
    let longest = |of: fn(&(String, String)) -> &String| {
        texts.iter().map(|each| of(each).width()).max().unwrap_or(0)
    };
    let ended = longest(|(_, ended)| ended).min(width / 2);
    let asked = longest(|(asked, _)| asked).min(width.saturating_sub(ended + 2));
    let bar = width.saturating_sub(asked + ended + 4);
    for (operation, (what, ending)) in operations.iter().rev().zip(texts) {
        let tone = if operation.ending.is_none() { Tone::Faint } else { Tone::Plain };
        let what = clip(&what, asked, theme.signs.ellipsis);
        let mut line = theme.line(Tone::Client, what).pad_to(asked + 2);
        line.add(tone, clip(&ending, ended, theme.signs.ellipsis));
        if NARROWEST_BAR <= bar {
            line = line.pad_to(asked + ended + 4);
            line.add(
                Tone::Message,
                span(operation, SimTime::ZERO..model.session().view().time, theme, bar),
            );
        }
        lines.push(line);
    }
    lines
}

fn texts(operation: &OperationView, theme: &Theme) -> (String, String) {
    let ending = match (&operation.ending, operation.ended) {
        (None, _) => String::from("open"),
        (Some(ending), Some(ended)) => {
            format!(
                "{} {ending} in {}",
                theme.signs.to,
                words::rounded(ended.since(operation.invoked))
            )
        }
        (Some(ending), None) => format!("{} {ending}", theme.signs.to),
    };
    (format!("{} {}", operation.id, operation.asked), ending)
}

/// When an operation was open, on a bar that stands for these `times`.
pub(super) fn span(
    operation: &OperationView,
    times: Range<SimTime>,
    theme: &Theme,
    width: usize,
) -> String {
    let length = u128::from(times.end.since(times.start).as_nanos().max(1));
    let last = width.saturating_sub(1);
    let place = |nanos: u64| {
        (u128::from(nanos.saturating_sub(times.start.as_nanos())) * last as u128 / length) as usize
    };
    let [start, within, end, open] = theme.signs.span;
    let from = place(operation.invoked.as_nanos()).min(last.saturating_sub(1));
    let to = operation.ended.map_or(last, |ended| place(ended.as_nanos()).min(last));
    let inside = to.saturating_sub(from + 1);
    let (within, end) = if operation.ended.is_some() { (within, end) } else { (open, open) };
    format!("{}{start}{}{end}", " ".repeat(from), within.repeat(inside))
}
