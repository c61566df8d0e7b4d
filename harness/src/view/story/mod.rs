//! Writes a failing run as a story, one event in a line.
//!
//! `trace` records what each event changed. `slice` follows that data from the failure, `select` chooses the nearest events, and
//! `line` words them.

mod changes;
mod event;
mod highlights;
mod line;
mod select;
mod setting;
mod slice;
mod suspect;
mod trace;

use std::collections::BTreeSet;

use orrery_sim::step::Arrival;

use crate::compat::failure::Citations;
use crate::run::case::Case;
use crate::run::report::{Failure, Report};
use crate::run::words::Words;
use crate::support::text::one_line;
use crate::view::session::{EffectKind::Answer, Row, RowKind, Session};
use crate::view::why;

use event::Input;
pub use highlights::Highlights;
use line::Writer;
pub(crate) use select::EVENTS;
use select::Selection;
pub(crate) use setting::{changed_parameters, setting};
use slice::Slice;
use trace::Trace;

/// The most characters of one part of a line, such as the message or the notes.
const WIDTH: usize = 240;
/// The longest message that a brief line quotes. Of longer ones, only the kind is named.
const LABEL: usize = 64;

/// The events that led to the failure in `report`. `session` is the run of `case`. The event of `suspect` is marked with
/// its text. Without it, the first suspect step is marked.
pub(crate) fn of_failure(
    mut session: Box<dyn Session>,
    case: &Case,
    report: &Report,
    suspect: Option<(u64, String)>,
) -> Vec<String> {
    session.use_labels(true);
    let failure = report.violation.as_ref();
    let failed = failure.map_or(0, |failure| failure.event);
    let last = if failed == 0 { session.events() } else { failed };
    let Some(mut runner) = session.rerun() else { return chain_of_causes(&*session, last) };
    let is_example = suspect.is_some();
    let (suspected, doubt) = suspect.or_else(|| suspect::first(session.rerun()?, last)).unzip();
    let trace = Trace::of(&mut runner, last.max(suspected.unwrap_or(0)));

    let mut evidence = evidence(&*session, failure, last);
    evidence.extend(suspected);
    evidence.retain(|event| (1..=trace.last()).contains(event));
    evidence.retain(|event| *event == last || trace.event(*event).input != Input::Implied);
    let slice = Slice::of(&trace, failure, evidence);
    let selection = Selection::new(&trace, &slice, case.is_episode());
    let words = Words::new(runner.world(), true);
    let writer = Writer::new(&trace, &selection, words, case.is_episode());

    let mut lines = vec![];
    let all = trace.events.len();
    let left_out = all - selection.shown.len();
    // The example of a suspect has no token, so the debugger cannot show it.
    if left_out > 0 && !is_example {
        lines.push(format!(
            "  Left out: {left_out} of {all} events. The debugger (`tui`) shows them all."
        ));
    }
    for row in selection.shown.iter().filter_map(|event| session.row(*event)) {
        lines.push(writer.line(&row));
        if let Some(doubt) = &doubt
            && suspected == Some(row.number)
        {
            let indent = " ".repeat(stamped(&row, "").len());
            let step = if is_example { "suspect step" } else { "first suspect step" };
            lines.push(format!("{indent}^ {step}: {}", one_line(doubt)));
        }
    }
    lines
}

/// The events that show the failure: the last one, and those that its facts name. A missed goal has none.
fn evidence(session: &dyn Session, failure: Option<&Failure>, last: u64) -> BTreeSet<u64> {
    if failure.is_some_and(Failure::is_goal) {
        return BTreeSet::new();
    }
    let mut events: BTreeSet<u64> = why::grounds(session, last).into_keys().collect();
    for fact in failure.iter().flat_map(|failure| &failure.facts) {
        events.extend(Citations::numbers(fact));
    }
    events.insert(last);
    events
}

/// The story of a run that cannot be repeated, so that its states are unknown.
fn chain_of_causes(session: &dyn Session, last: u64) -> Vec<String> {
    let chain = why::cone(session, last).chain;
    let rows = chain[chain.len().saturating_sub(EVENTS)..].iter().filter_map(|it| session.row(*it));
    rows.map(|row| stamped(&row, &event_line(&row))).collect()
}

/// An event in one line: who told whom what, and the notes, roles and answers that followed.
pub fn event_line(row: &Row) -> String {
    followed(input(row), row.notes.iter().cloned().chain(new_role(row)).chain(answers(row)))
}

/// What happened to a node: who told it what, or the timer or fault.
fn input(row: &Row) -> String {
    let node = row.node.map_or_else(String::new, |node| node.to_string());
    let payload = row.payload.as_ref().unwrap_or(&row.title);
    match &row.kind {
        RowKind::Arrive { message, fate, .. } => {
            let fate = match fate {
                Arrival::Handled => "",
                Arrival::Waits => " (waits)",
                Arrival::Damaged => " (damaged)",
                Arrival::Down | Arrival::CutOff | Arrival::Clogged => " (not delivered)",
            };
            format!("{} -> {} {payload}{fate}", message.from, message.to)
        }
        RowKind::Ask { client, .. } => format!("{client} -> {node} {}", row.title),
        RowKind::Fault { .. } => row.title_with_sides(),
        RowKind::Panic => format!("{node} panics: {}", row.title),
        _ => format!("{node} {}", row.title),
    }
}

fn new_role(row: &Row) -> Option<String> {
    row.new_role.as_ref().map(|role| format!("is now {role}"))
}

fn answers(row: &Row) -> Vec<String> {
    row.effects_of(Answer).map(|detail| Answer.line(detail)).collect()
}

fn followed(input: String, consequences: impl Iterator<Item = String>) -> String {
    let more: Vec<String> = consequences.filter(|text| !text.is_empty()).collect();
    if more.is_empty() { input } else { format!("{input}: {}", more.join("; ")) }
}

fn clipped(mut text: String, width: usize) -> String {
    if let Some((end, _)) = text.char_indices().nth(width) {
        text.replace_range(end.., " ..");
    }
    text
}

/// A line with the narration of an event, or else with its main point.
fn brief_line(row: &Row) -> String {
    let is_fault = matches!(row.kind, RowKind::Fault { .. });
    let node = row.node.map_or(String::new(), |node| format!("{node} "));
    let told = match (row.narration.first(), &row.new_role) {
        (Some(told), _) if is_fault => format!("{}: {told}", row.title_with_sides()),
        (Some(told), _) => told.clone(),
        (None, _) if is_fault => row.title_with_sides(),
        (None, Some(role)) => format!("{node}is now {role}"),
        (None, None) => match (&row.kind, &row.payload) {
            (RowKind::Arrive { message, .. }, Some(label)) if label.len() <= LABEL => {
                format!("{} -> {node}{label}", message.from)
            }
            _ => format!("{node}{}", row.title),
        },
    };
    stamped(row, &told)
}

/// `text` after the time and the number of an event.
fn stamped(row: &Row, text: &str) -> String {
    format!("{:>12}  #{:<5} {}", row.time.to_string(), row.number, one_line(text))
}
