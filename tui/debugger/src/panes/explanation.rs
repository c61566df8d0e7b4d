//! Explains the verdict of the run: the violated rule, the conflicting facts, the smallest history that shows the
//! violation, and its causes.

use orrery_explain::events::RowKind;
use orrery_explain::session::why;
use orrery_run::verdict::{Failure, Verdict};

use crate::input::action::Action;
use crate::input::keys::key_of;
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

use super::{history, words};

/// The number of causes to show.
const CHAIN: usize = 12;

/// The text.
pub(crate) fn lines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let session = model.session();
    let report = session.report();
    if model.is_hiding() {
        return history::verdict(model, theme).wrap(width, 0);
    }
    if model.is_free_play() && report.violation.is_none() {
        let lines = [history::verdict(model, theme)].into_iter().chain(words::stall(model));
        let lines = lines.flat_map(|line| line.wrap(width, 2)).chain([Line::default()]);
        return lines.chain(history::rules(model, theme, width)).collect();
    }
    if !session.is_complete() {
        let words = "The run has not finished yet, so it has no verdict.";
        return theme.line(Tone::Plain, words).wrap(width, 0);
    }
    let mut lines = vec![history::verdict(model, theme), Line::default()];
    match &report.violation {
        Some(failure) => lines.extend(broken(model, failure, theme)),
        None if report.verdict == Verdict::Pass => {
            lines.push(theme.line(
                Tone::Plain,
                "Every rule held after every event, and every goal was reached.",
            ));
            lines.push(Line::default());
        }
        None => {}
    }
    let mut lines: Vec<Line> = lines.into_iter().flat_map(|line| line.wrap(width, 2)).collect();
    if let Some(picture) = report.violation.as_ref().and_then(|failure| failure.picture.as_ref()) {
        lines.push(theme.line(Tone::Title, "The smallest history that shows it"));
        // A picture is never wrapped.
        lines.extend(picture.lines().map(|line| theme.line(Tone::Plain, line)));
        lines.push(Line::default());
    }
    if let Some(failure) = report.violation.as_ref().filter(|failure| !failure.is_goal()) {
        lines.extend(
            led_there(model, failure.event).into_iter().flat_map(|line| line.wrap(width, 8)),
        );
    }
    let goals = report.goals.iter().map(|goal| history::goal_line(model, goal, theme));
    lines.extend(goals.flat_map(|line| line.wrap(width, 2)));
    lines.extend(history::rules(model, theme, width));
    lines.push(Line::default());
    lines.extend(next_steps(model).into_iter().flat_map(|line| line.wrap(width, 6)));
    lines
}

fn broken(model: &Model, failure: &Failure, theme: &Theme) -> Vec<Line> {
    if failure.is_goal() {
        let title =
            words::stall(model).unwrap_or_else(|| theme.line(Tone::Fault, failure.headline()));
        let facts =
            failure.plain_facts().iter().map(|fact| theme.line(Tone::Plain, format!("  {fact}")));
        return std::iter::once(title).chain(facts).chain([Line::default()]).collect();
    }
    let time =
        model.mark(failure.event).map(|mark| format!(" at {}", words::short_time(mark.time)));
    let place = format!(" is violated by event {}{}", failure.event, time.unwrap_or_default());
    let mut lines = vec![
        theme
            .line(Tone::Violation, format!("{} {}", theme.signs.bad, failure.rule))
            .then(Tone::Plain, place),
    ];
    if !failure.source.is_empty() {
        lines.push(theme.line(Tone::Plain, format!("  stated in {}", failure.source)));
    }
    if failure.found_by != failure.rule && !failure.found_by.is_empty() {
        lines.push(theme.line(Tone::Plain, format!("  found by {}", failure.found_by)));
    }
    lines.push(Line::default());
    if !failure.facts.is_empty() {
        lines.push(theme.line(Tone::Title, "The facts that conflict"));
        lines.extend(
            failure.plain_facts().iter().map(|fact| theme.line(Tone::Plain, format!("  {fact}"))),
        );
        lines.extend(why::grounds(model.session(), failure.event).into_keys().map(|event| {
            theme.line(Tone::Fault, format!("  it rests on {}", words::reference(model, event)))
        }));
        lines.push(Line::default());
    }
    lines
}

/// The last causes of `event`.
fn led_there(model: &Model, event: u64) -> Vec<Line> {
    let theme = &model.theme();
    let cone = why::cone(model.session(), event);
    // A timer that only sets itself again explains nothing. All goroutines of a program share one.
    let timer = |event: u64| {
        let row = model.session().row(event)?;
        (row.kind == RowKind::Timer).then(|| (row.node, row.title.clone()))
    };
    let first_shown = cone.chain.len().saturating_sub(CHAIN);
    let timers: Vec<_> = cone.chain[first_shown..].iter().map(|event| timer(*event)).collect();
    let repeated =
        timers.windows(3).rposition(|run| run[0].is_some() && run[0] == run[1] && run[1] == run[2]);
    let skipped = first_shown + repeated.map_or(0, |start| start + 2);
    if cone.chain.len() - skipped < 2 {
        return vec![];
    }
    let mut lines = vec![theme.line(Tone::Title, "The chain of causes that led there")];
    if 0 < skipped {
        lines.push(theme.line(
            Tone::Faint,
            format!("  ({skipped} earlier ones: key {})", key_of(&Action::Why)),
        ));
    }
    let told = |event: &u64| {
        let time = model.mark(*event).map(|mark| words::short_time(mark.time)).unwrap_or_default();
        let node = model.mark(*event).and_then(|mark| mark.node);
        let node = node.map(|node| node.to_string()).unwrap_or_default();
        theme
            .line(Tone::Faint, format!("  {time:>8} {node:<4}"))
            .then(Tone::Plain, words::reference(model, *event))
    };
    lines.extend(cone.chain[skipped..].iter().map(told));
    lines.push(Line::default());
    lines
}

/// Suggestions for finding out more.
fn next_steps(model: &Model) -> Vec<Line> {
    let is_failing = model.session().report().verdict == Verdict::Fail;
    let steps: &[(Action, &str)] = if is_failing {
        &[
            (Action::AskGoTo, "and `violation`: go to the event that broke the rule"),
            (Action::Why, "there: all that led to it"),
            (Action::Inquire, "when it became inevitable"),
            (Action::Intervene, "before that: intervene, and see whether it still fails"),
            (Action::Export, "write it as a picture or a page"),
        ]
    } else {
        &[
            (Action::NextLandmark, "go from one landmark to the next"),
            (Action::Intervene, "intervene in the run, and see what changes"),
        ]
    };
    let line = |(action, text): &(Action, &str)| {
        Line::of(Tone::Key, format!("  {:<3} ", key_of(action))).then(Tone::Plain, *text)
    };
    std::iter::once(Line::of(Tone::Title, "Go on")).chain(steps.iter().map(line)).collect()
}
