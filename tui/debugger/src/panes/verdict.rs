//! The verdict in the first line.
//!
//! It is about the run up to the cursor, so it gives nothing away. With the details, the line
//! adds an *outlook*: how the run ends, or why that is not known yet.

use orrery_explain::report::Standing;
use orrery_run::verdict::{PropertyResult, PropertyStatus};

use super::words;
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// The verdict on the run up to the cursor, such as "✓ Safe so far".
pub(super) fn at_cursor(model: &Model, theme: &Theme) -> Line {
    if model.is_solved {
        return theme.line(Tone::Good, format!("{} task solved", theme.signs.good));
    }
    if let Some(failure) = &model.session().report().violation
        && model.reached_violation().is_some()
    {
        return violated(&failure.rule, theme);
    }
    // Free play has no end. It is judged whenever the nodes can make no progress.
    let is_stalled_play = model.is_free_play() && model.session().stall().is_some();
    if is_at_end(model) || is_stalled_play {
        return at_end(model, theme);
    }
    let results = model.shown_safety();
    match results.iter().find(|result| result.status == PropertyStatus::Violated) {
        // A lesson may be asking about the violation.
        Some(_) if model.is_held => theme.line(Tone::Key, "hidden"),
        Some(result) => violated(&result.name, theme),
        None if any_held(&results) => {
            theme.line(Tone::Good, format!("{} Safe so far", theme.signs.good))
        }
        None => theme.line(Tone::Faint, "nothing checked so far"),
    }
}

/// How the run ends, or why that is not shown. There is no outlook where [`at_cursor`] says it all.
pub(super) fn outlook(model: &Model, theme: &Theme) -> Option<Line> {
    if model.is_solved || model.is_free_play() {
        return None;
    }
    if model.is_hiding() {
        return Some(theme.line(Tone::Key, "the rest is hidden"));
    }
    if !model.session().is_complete() {
        return Some(progress(model));
    }
    if is_at_end(model) || model.reached_violation().is_some() {
        return None;
    }
    let ending = match model.standing() {
        // The name of the rule would leave no room for the title.
        Standing::Violated(_) => {
            theme.line(Tone::Violation, format!("{} Violated", theme.signs.bad))
        }
        _ => at_end(model, theme),
    };
    Some(theme.line(Tone::Plain, "ends ").and(ending))
}

/// Whether the run ends otherwise than its scenario expects. The scenario expects nothing of a run
/// that the user has changed, or has planted a bug in.
pub(super) fn is_unexpected(model: &Model) -> bool {
    let session = model.session();
    let is_changed = model.branches.here().origin.is_some()
        || !session.header().bugs.is_empty()
        || !model.changed_settings().is_empty();
    model.story_end().is_some() && !is_changed && !session.report().as_expected
}

fn is_at_end(model: &Model) -> bool {
    model.story_end() == Some(model.cursor())
}

/// The verdict on the whole run. A run without any rule of safety is called "pass", not "Safe".
fn at_end(model: &Model, theme: &Theme) -> Line {
    let standing = model.standing();
    if standing == Standing::Safe && !any_held(&model.shown_safety()) {
        let (sign, tone, word) = words::ending(model.session(), theme);
        return theme.line(tone, format!("{sign} {word}"));
    }
    words::standing(&standing, theme)
}

fn any_held(results: &[PropertyResult]) -> bool {
    results.iter().any(|result| result.status == PropertyStatus::Held)
}

fn violated(rule: &str, theme: &Theme) -> Line {
    theme.line(Tone::Violation, format!("{} Violated: {rule}", theme.signs.bad))
}

/// How far an incomplete run has been made, or a recording has been read.
fn progress(model: &Model) -> Line {
    let work = match (model.is_making(), model.session().recorded()) {
        (true, None) => "making the run",
        (true, Some(_)) => "reading",
        (false, None) => "stopped making it",
        (false, Some(_)) => "stopped reading",
    };
    Line::of(Tone::Key, format!("{work} {} %", percent_made(model)))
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
