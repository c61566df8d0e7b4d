//! Writes a run as a story, one event in a line. This file has the wording, and the others select the events.

mod details;
mod episode;
mod highlights;
mod ranked;
mod setting;
mod suspect;

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::NodeId;
use orrery_sim::plan::MessageAddress;
use orrery_sim::step::Arrival;

use crate::run::case::Case;
use crate::run::report::{Failure, Report};
use crate::support::text::one_line;
use crate::view::session::{EffectKind::Answer, Row, RowKind, Session};
use crate::view::why::{self, Cone};

use details::Details;
pub use highlights::Highlights;
pub(crate) use setting::{changed_parameters, setting};

/// The most characters of one part of a line, such as the message or the notes.
const WIDTH: usize = 240;
/// The most lines that are added for the last checkpoints and transfers.
const ORIGIN_LINES: usize = 6;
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
    let cone = why::cone(&*session, last);
    let cited = why::grounds(&*session, last).into_keys().collect();
    let step = if suspect.is_some() { "suspect step" } else { "first suspect step" };
    let (suspected, why) = suspect.or_else(|| suspect::first(session.rerun()?, last)).unzip();
    let end = last.max(suspected.unwrap_or(0));
    let details = session.rerun().map(|run| Details::of(run, end)).unwrap_or_default();
    let is_goal = failure.is_some_and(Failure::is_goal);
    let mut origins = details.origins();
    origins.retain(|event| is_goal || cone.events.contains(event));
    let in_full =
        origins.iter().chain(details.restarts.values()).chain(&suspected).copied().collect();
    let story = Story { session, last, cone, cited, is_goal, details, in_full };

    let mut lines = if case.is_episode() { episode::lines(&story) } else { ranked::lines(&story) };
    let untold = origins.into_iter().rev().filter(|event| !lines.contains_key(event));
    story.add(untold.take(ORIGIN_LINES).chain(suspected).collect(), &mut lines);
    story.add(lines.keys().filter_map(|event| story.referred_to(*event)).collect(), &mut lines);
    let mark = |event: u64| {
        let text = why.as_ref().filter(|_| suspected == Some(event))?;
        let indent = " ".repeat(stamped(&*story.session.row(event)?, "").len());
        Some(format!("{indent}^ {step}: {}", one_line(text)))
    };
    lines.into_iter().flat_map(|(event, line)| [Some(line), mark(event)]).flatten().collect()
}

/// The lines of a story, by event.
type Lines = BTreeMap<u64, String>;

/// A failing run, from which events are selected.
struct Story {
    session: Box<dyn Session>,
    /// The event at which it fails.
    last: u64,
    cone: Cone,
    /// The events that the facts of the failure name.
    cited: BTreeSet<u64>,
    is_goal: bool,
    details: Details,
    /// The events whose checkpoints are shown with their records.
    in_full: BTreeSet<u64>,
}

impl Story {
    fn add(&self, events: Vec<u64>, lines: &mut Lines) {
        for row in events.into_iter().filter_map(|event| self.session.row(event)) {
            lines.entry(row.number).or_insert_with(|| self.line(&row));
        }
    }

    /// The checkpoint of a restart, or the sending of a late request.
    fn referred_to(&self, event: u64) -> Option<u64> {
        self.details.restarts.get(&event).or(self.details.late_requests.get(&event)).copied()
    }

    /// Whether a crash fell into the event or destroyed writes, or a request arrived late.
    fn is_disturbed(&self, event: u64) -> bool {
        self.details.losses.contains_key(&event) || self.details.late_requests.contains_key(&event)
    }

    fn has_new_epoch(&self, row: &Row) -> bool {
        row.kind != RowKind::Start && self.details.epochs.contains_key(&row.number)
    }

    /// A line with all that an event did. Each part is clipped alone, so that a long message hides no consequence.
    fn line(&self, row: &Row) -> String {
        let (Details { epochs, checkpoints, restarts, losses, late_requests, .. }, event) =
            (&self.details, &row.number);
        let from = restarts.get(event).map(|from| format!(" from the checkpoint of #{from}"));
        let state = match (new_role(row), epochs.get(event).cloned()) {
            (Some(role), Some(epoch)) => Some(format!("{role} in {epoch}")),
            (role, epoch) => role.or(epoch),
        };
        let checkpoint = checkpoints.get(event).map(|records| {
            if self.in_full.contains(event) {
                format!("checkpoint [{}]", listed(records))
            } else {
                String::from("checkpoint")
            }
        });
        let parts = [Some(listed(&row.notes)), state, checkpoint, Some(listed(&answers(row)))];
        let lost = losses.get(event).filter(|lost| !lost.is_empty());
        let text = [
            followed(clipped(input(row)) + &from.unwrap_or_default(), parts.into_iter().flatten()),
            lost.map(|lost| format!(" [lost in the crash: {}]", listed(lost))).unwrap_or_default(),
            self.lateness(late_requests.get(event).copied()),
        ];
        stamped(row, &text.concat())
    }

    /// The remark on a late message or request, which the event `sent` has sent.
    fn lateness(&self, sent: Option<u64>) -> String {
        let sent = sent.and_then(|sent| self.session.marks().get(sent as usize - 1));
        sent.map(|sent| format!(" [late: sent at {}]", sent.time)).unwrap_or_default()
    }
}

/// The highest number of a message that has arrived on each link.
#[derive(Default)]
struct Arrivals(BTreeMap<(NodeId, NodeId), u64>);

impl Arrivals {
    /// Adds the message of `row`. Returns whether a later one of its link, or a copy, has arrived before it.
    fn is_overtaken(&mut self, row: &Row) -> bool {
        let Some((message, sent)) = arrival(row) else { return false };
        let highest = self.0.entry((message.from, message.to)).or_default();
        let is_late = message.number <= *highest;
        *highest = message.number.max(*highest);
        is_late && 0 < sent
    }
}

/// The message that a node handled in this event, and the event that sent it.
fn arrival(row: &Row) -> Option<(MessageAddress, u64)> {
    let RowKind::Arrive { message, sent_at, fate, .. } = row.kind else { return None };
    (fate == Arrival::Handled).then_some((message, sent_at))
}

fn has_answer(row: &Row) -> bool {
    row.effects_of(Answer).next().is_some()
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
        RowKind::Fault { .. } => row.title.clone(),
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

fn clipped(mut text: String) -> String {
    if let Some((end, _)) = text.char_indices().nth(WIDTH) {
        text.replace_range(end.., " ..");
    }
    text
}

/// The items that begin within the width, and the number of the others.
fn listed(items: &[String]) -> String {
    let mut text = String::new();
    for (place, item) in items.iter().enumerate() {
        if WIDTH <= text.len() {
            return format!("{text}; and {} more", items.len() - place);
        }
        text.extend([if place == 0 { "" } else { "; " }, &clipped(item.clone())]);
    }
    text
}

/// A line with the narration of an event, or else with its main point.
fn brief_line(row: &Row) -> String {
    let is_fault = matches!(row.kind, RowKind::Fault { .. });
    let node = row.node.map_or(String::new(), |node| format!("{node} "));
    let told = match (row.narration.first(), &row.new_role) {
        (Some(told), _) if is_fault => format!("{}: {told}", row.title),
        (Some(told), _) => told.clone(),
        (None, _) if is_fault => row.title.clone(),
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
