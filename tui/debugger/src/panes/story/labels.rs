//! The words and signs of the screen: for an event that no headline tells, and for the parts of a scene.

use orrery_check::text::clip;
use orrery_explain::events::words::arrival;
use orrery_explain::events::{Fate, Row, RowKind};
use orrery_run::notation::NoteRow;
use orrery_sim::internal::{grouped, span};
use orrery_sim::text::in_seconds;
use orrery_sim::{NodeId, SimTime};

use super::drawn::DrawnMessage;
use super::scene::{Arrow, Meaning, MilestoneKind, Scene};
use crate::panes::{message_tone, words};
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// The most letters of the notes in a sentence.
const MAX_NOTES: usize = 90;
/// A kind of message with so many letters leaves no room for the facts of its label.
const MIN_LONG_KIND: usize = 16;

/// The sentence for an event that the scenario does not tell: its fault, or the new role and the notes of its node.
pub(crate) fn sentence(model: &Model, row: &Row) -> Option<String> {
    if let Some(words) = fault(model, row) {
        return Some(words);
    }
    let node = row.node?;
    let notes = row.notes.iter().filter(|note| is_prose(note)).map(|note| note.text.as_str());
    let notes = clip(&notes.collect::<Vec<&str>>().join("; "), MAX_NOTES, "..");
    match &row.new_role {
        Some(role) if notes.is_empty() => Some(format!("{node} is now {role}")),
        Some(role) => Some(format!("{node} is now {role}: {notes}")),
        None if notes.is_empty() => None,
        None => Some(format!("{node}: {notes}")),
    }
}

/// Whether a note is in words, as `takes the lock` or a printed line is. One such as `Exited` or `Stale(1)` is left to the details.
fn is_prose(note: &NoteRow) -> bool {
    let text = &note.text;
    note.printed_line.is_some() || text.contains(' ') && !text.contains(['(', '{', '='])
}

/// A fault of nodes or links in plain words.
fn fault(model: &Model, row: &Row) -> Option<String> {
    let fault = model.session().fault(row.number)?;
    if fault.kind.is_lasting() { Some(fault.sentence()) } else { None }
}

/// The words for an event that is no headline: the protocol's general sentence, or else what the engine knows.
pub(super) fn event(model: &Model, row: &Row, theme: &Theme) -> Line {
    if !row.narration.is_empty() {
        return theme.line(Tone::Title, row.narration.join("; "));
    }
    if let RowKind::Arrive { message, fate, .. } = row.kind {
        let label = row.payload.as_ref().unwrap_or(&row.title);
        return theme.line(Tone::Title, arrival(message, label, fate));
    }
    plain_row(model, row, theme, false)
}

/// An event without the raw notes of its node. If its message `is_far` from the lanes, its sender and its receiver are named.
pub(super) fn plain_row(model: &Model, row: &Row, theme: &Theme, is_far: bool) -> Line {
    if let Some(words) = fault(model, row) {
        return theme.line(Tone::Fault, words);
    }
    let mut row = Row { violation: None, title: row.title_with_sides(), ..row.clone() };
    // The label of a variant, such as `BecameCandidate t1`, only repeats the headline.
    let is_variant =
        |note: &NoteRow| note.printed_line.is_none() && note.text.starts_with(char::is_uppercase);
    row.notes.retain(|note| is_prose(note) && !is_variant(note));
    if let Some(timer) = &row.timer {
        row.title = format!("timeout: {timer}");
    }
    words::row_line(&row, model.session().header().nodes, theme, is_far)
}

/// The label of the messages in one row, such as `Prepare 1.n1`.
pub(super) fn of_arrows<'a>(arrows: &[&'a Arrow]) -> &'a str {
    // Only a message that has arrived has its whole label.
    let labels = arrows.iter().map(|arrow| arrow.label.as_str());
    labels.max_by_key(|label| label.len()).unwrap_or_default()
}

/// What has become of those messages in one row that were not handled: `; 2 lost`.
pub(super) fn fates(arrows: &[&Arrow], theme: &Theme) -> Line {
    let mut line = theme.empty_line();
    let mut fates: Vec<Fate> = arrows.iter().map(|arrow| arrow.fate).collect();
    fates.sort_by_key(|fate| fate_name(*fate));
    fates.retain(|fate| *fate != Fate::Handled);
    for alike in fates.chunk_by(|one, other| fate_name(*one) == fate_name(*other)) {
        let tone = message_tone::of(alike[0], Meaning::Request);
        if arrows.iter().all(|arrow| arrow.fate == alike[0]) {
            line.add(tone, format!(" {}", fate_with_reason(alike[0])));
        } else {
            line.add(tone, format!("; {} {}", alike.len(), fate_name(alike[0])));
        }
    }
    line
}

/// A sign of one cell, with its colour.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Sign {
    pub text: &'static str,
    pub tone: Tone,
}

impl Sign {
    /// The sign, followed by words in the same colour.
    pub(super) fn with(self, words: &str, theme: &Theme) -> Line {
        theme.line(self.tone, format!("{} {words}", self.text))
    }
}

/// The sign for what has become of a message. Only an answer that has arrived, and that does not say no, is green.
pub(super) const fn arrow_sign(arrow: &Arrow, theme: &Theme) -> Sign {
    let signs = &theme.signs;
    let text = match (arrow.fate, arrow.meaning) {
        (Fate::Handled, Meaning::Refusal) => signs.refusal,
        (Fate::Handled, _) => signs.arrived,
        (Fate::InFlight, _) => signs.ellipsis,
        (Fate::Held | Fate::InInbox, _) => signs.paused,
        (Fate::Lost | Fate::NoLink | Fate::CutOff | Fate::ReceiverDown, _) => signs.lost,
    };
    Sign { text, tone: message_tone::of(arrow.fate, arrow.meaning) }
}

pub(super) const fn milestone_sign(kind: MilestoneKind, theme: &Theme) -> Sign {
    let signs = &theme.signs;
    match kind {
        MilestoneKind::Timeout => {
            Sign { text: if theme.is_ascii() { "T" } else { "◆" }, tone: Tone::Role }
        }
        MilestoneKind::Request => Sign { text: signs.client, tone: Tone::Client },
        MilestoneKind::Crash | MilestoneKind::Wipe => Sign { text: signs.crash, tone: Tone::Fault },
        MilestoneKind::Success(_) => Sign { text: signs.star, tone: Tone::Good },
        MilestoneKind::Failure(_) => Sign { text: signs.star, tone: Tone::Violation },
    }
}

/// The word beside the sign of a milestone. The sign of a crash needs none.
pub(super) const fn milestone_name(kind: MilestoneKind) -> Option<&'static str> {
    match kind {
        MilestoneKind::Timeout => Some("timer"),
        MilestoneKind::Request => Some("request"),
        MilestoneKind::Crash => None,
        MilestoneKind::Wipe => Some("wiped"),
        MilestoneKind::Success(name) | MilestoneKind::Failure(name) => Some(name),
    }
}

/// The label of a message with a long kind, cut down to the last word of that kind: `…Response no, t1`.
///
/// In free play no report says which answers are refusals. The kind alone would then make a no look like a yes.
pub(super) fn short_label(arrow: &Arrow, theme: &Theme) -> Option<String> {
    let kind = arrow.logged.kind;
    let facts = arrow.label.strip_prefix(kind)?;
    if kind.len() < MIN_LONG_KIND || facts.is_empty() || arrow.meaning != Meaning::Request {
        return None;
    }
    let last_word = &kind[kind.rfind(char::is_uppercase)?..];
    Some(format!("{}{last_word}{facts}", theme.signs.ellipsis))
}

/// A fate in one or two words.
pub(super) const fn fate_name(fate: Fate) -> &'static str {
    match fate {
        Fate::Handled => "arrived",
        Fate::InFlight => "under way",
        Fate::Held | Fate::InInbox => "held up",
        Fate::Lost | Fate::NoLink | Fate::CutOff | Fate::ReceiverDown => "lost",
    }
}

/// A fate with its reason, if one is known.
pub(crate) const fn fate_with_reason(fate: Fate) -> &'static str {
    match fate {
        Fate::CutOff => "lost in the partition",
        Fate::ReceiverDown => "lost: node is down",
        _ => fate_name(fate),
    }
}

/// How long the messages that have arrived were under way: `latency 8 to 12 ms`.
pub(super) fn latency(scene: &Scene) -> Option<String> {
    let arrived = scene.arrows().filter(|arrow| arrow.fate == Fate::Handled);
    let latencies =
        arrived.filter_map(|arrow| Some(arrow.logged.arrives?.since(arrow.logged.sent_at)));
    Some(format!("latency {}", span(latencies)?))
}

/// The sign that a picture with the `drawn` messages leaves others out: `9 of 21 messages`. `None` if it has all.
pub(super) fn share_drawn(scene: &Scene, drawn: &[DrawnMessage]) -> Option<String> {
    let all = scene.arrows().count() + scene.other_messages;
    let drawn = drawn.len();
    if drawn < all { Some(format!("{drawn} of {} messages", grouped(all as u64))) } else { None }
}

/// A time that tells the messages of one exchange apart, in at most six letters.
pub(crate) fn time(time: SimTime) -> String {
    match time.as_nanos() / 1_000_000 {
        100..10_000 => in_seconds(time.as_nanos(), 3) + "s",
        10_000..100_000 => in_seconds(time.as_nanos(), 2) + "s",
        _ => words::short_time(time),
    }
}

/// The words of a text, without its punctuation.
pub(super) fn words_of(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty())
}

/// The nodes that a text names, such as `n3`.
pub(super) fn named_nodes(text: &str) -> impl Iterator<Item = NodeId> {
    words_of(text).filter(|word| word.starts_with('n')).filter_map(|word| word.parse().ok())
}
