//! The words of the story for what the engine knows about an event.

use orrery_harness::session::{Row, RowKind};
use orrery_harness::tell::{UnitOutcome, UnitView};
use orrery_harness::words::{arrival, span};
use orrery_sim::text::in_seconds;
use orrery_sim::{NodeId, SimTime};

use crate::ui::navigation::exchange::{Exchange, Message};
use crate::ui::panes::words;
use crate::ui::render::text::{Line, clip};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;
use orrery_harness::internal::Fate;

/// The most letters of the notes in a sentence.
const NOTES: usize = 90;
/// The most letters of a unit's name in a heading.
const UNIT_NAME: usize = 24;

/// The sentence for an event that the scenario does not tell: its fault, or the new role and the notes of its node.
pub(in crate::ui) fn sentence(model: &Model, row: &Row) -> Option<String> {
    if let Some(words) = fault(model, row) {
        return Some(words);
    }
    let node = row.node?;
    let notes = clip(&row.notes.join("; "), NOTES, "..");
    match &row.new_role {
        Some(role) if notes.is_empty() => Some(format!("{node} is now {role}")),
        Some(role) => Some(format!("{node} is now {role}: {notes}")),
        None => (!notes.is_empty()).then(|| format!("{node}: {notes}")),
    }
}

/// A fault of nodes or links in plain words.
fn fault(model: &Model, row: &Row) -> Option<String> {
    let fault = model.session().fault(row.number)?;
    fault.kind.is_lasting().then(|| fault.sentence())
}

/// The words for an event that is no headline: the protocol's general sentence, or else what the engine knows.
pub(super) fn event(model: &Model, row: &Row, theme: &Theme) -> Line {
    if !row.narration.is_empty() {
        return Line::of(Tone::Title, row.narration.join("; "));
    }
    if let Some(words) = fault(model, row) {
        return Line::of(Tone::Fault, words);
    }
    if let RowKind::Arrive { message, fate, .. } = row.kind {
        let label = row.payload.as_ref().unwrap_or(&row.title);
        return Line::of(Tone::Title, arrival(message, label, fate));
    }
    let mut row = Row { violation: None, title: row.title_with_sides(), ..row.clone() };
    if let Some(timer) = row.timer() {
        row.title = format!("timeout: {timer}");
    }
    words::row_line(&row, model.session().header().nodes, theme, false)
}

/// The heading of the messages.
pub(super) fn unit(model: &Model, exchange: &Exchange) -> String {
    match unit_of(model, exchange) {
        Some(unit) if unit.name.len() <= UNIT_NAME => unit.name.clone(),
        Some(unit) => format!("this {}", unit.noun),
        None => String::from("messages"),
    }
}

fn unit_of<'a>(model: &'a Model, exchange: &Exchange) -> Option<&'a UnitView> {
    model.walkthrough()?.units().get(exchange.unit?)
}

/// The node with which most of the messages begin or end. Of several, it is the one that has acted last.
pub(super) fn hub(model: &Model, exchange: &Exchange) -> Option<NodeId> {
    let last = model.mark(model.animation.target().unwrap_or(model.cursor()));
    let nodes = exchange.messages.iter().map(|message| message.logged.address.from);
    nodes.max_by_key(|node| {
        let own = exchange
            .messages
            .iter()
            .filter(|it| it.logged.address.from == *node || it.logged.address.to == *node);
        let has_ended_it = all_outcomes(model, exchange).any(|it| it.node == *node);
        let has_begun_it = exchange
            .origins
            .iter()
            .any(|it| model.mark(*it).is_some_and(|it| it.node == Some(*node)));
        (has_ended_it && has_begun_it, own.count(), last.is_some_and(|it| it.node == Some(*node)))
    })
}

/// The outcomes of the unit, also the later ones.
pub(super) fn all_outcomes<'a>(
    model: &'a Model,
    exchange: &Exchange,
) -> impl Iterator<Item = &'a UnitOutcome> + use<'a> {
    unit_of(model, exchange).into_iter().flat_map(|unit| &unit.outcomes)
}

/// Each outcome up to the cursor: its event, its node, and a sign with its words.
pub(super) fn outcomes(
    model: &Model,
    theme: &Theme,
    exchange: &Exchange,
) -> Vec<(u64, NodeId, Line)> {
    let reached = all_outcomes(model, exchange).filter(|it| it.event <= model.cursor());
    let line = |outcome: &UnitOutcome| {
        let tone = if outcome.is_success { Tone::Good } else { Tone::Violation };
        Line::of(tone, format!("{} {}", theme.signs.star, outcome.name))
    };
    reached.map(|outcome| (outcome.event, outcome.node, line(outcome))).collect()
}

/// A fate in one or two words, and with its reason.
pub(super) const fn fate(fate: Fate) -> [&'static str; 2] {
    match fate {
        Fate::Handled => ["", ""],
        Fate::InFlight => ["under way"; 2],
        Fate::Held | Fate::InInbox => ["held up"; 2],
        Fate::Lost | Fate::NoLink => ["lost"; 2],
        Fate::CutOff => ["lost", "lost in the partition"],
        Fate::ReceiverDown => ["lost", "lost: receiver down"],
    }
}

pub(super) const fn fate_sign(
    message: &Message,
    fate: Fate,
    theme: &Theme,
) -> (&'static str, Tone) {
    let signs = &theme.signs;
    match fate {
        Fate::Handled if message.refusal.is_some() => {
            (if theme.is_ascii() { "N" } else { "○" }, Tone::Bad)
        }
        Fate::Handled if message.is_answer => (signs.good, Tone::Good),
        Fate::Handled => (signs.good, Tone::Plain),
        Fate::InFlight => (signs.ellipsis, Tone::Plain),
        Fate::Held | Fate::InInbox => (signs.paused, Tone::Fault),
        Fate::Lost | Fate::NoLink | Fate::CutOff | Fate::ReceiverDown => (signs.lost, Tone::Fault),
    }
}

/// How long the messages have taken that have arrived by `event`.
pub(super) fn latency(exchange: &Exchange, event: u64) -> Option<String> {
    let arrived =
        exchange.messages.iter().filter(|it| it.logged.fate_at(event) == Some(Fate::Handled));
    let times =
        arrived.filter_map(|message| Some(message.logged.arrives?.since(message.logged.sent_at)));
    Some(format!("latency {}", span(times)?))
}

/// A time that tells the messages of one exchange apart, in at most six letters.
pub(in crate::ui) fn time(time: SimTime) -> String {
    match time.as_nanos() / 1_000_000 {
        100..10_000 => in_seconds(time.as_nanos(), 3) + "s",
        10_000..100_000 => in_seconds(time.as_nanos(), 2) + "s",
        _ => words::short_time(time),
    }
}

pub(super) fn words_of(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty())
}

pub(super) fn named_nodes(text: &str) -> impl Iterator<Item = NodeId> {
    words_of(text).filter(|word| word.starts_with('n')).filter_map(|word| word.parse().ok())
}
