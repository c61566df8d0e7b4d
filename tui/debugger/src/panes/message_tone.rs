//! The colour of a message, which the diagram and the wires share.

use orrery_explain::events::{Fate, Row, RowKind};

use super::story::scene::Meaning;
use crate::render::theme::Tone;
use crate::state::model::Model;

/// The colour of a message with this fate. Only an answer that has arrived shows whether it says yes or no.
pub(super) const fn of(fate: Fate, meaning: Meaning) -> Tone {
    match (fate, meaning) {
        (Fate::Handled, Meaning::Refusal) => Tone::Bad,
        (Fate::Handled, Meaning::Answer) => Tone::Good,
        (Fate::Handled, Meaning::Request) | (Fate::InFlight, _) => Tone::Message,
        (Fate::Held | Fate::InInbox, _) => Tone::Fault,
        (Fate::Lost | Fate::NoLink | Fate::CutOff | Fate::ReceiverDown, _) => Tone::Lost,
    }
}

/// The colour, at the cursor, of the message that arrives in `row`. `None` for any other event.
pub(super) fn of_arrival(model: &Model, row: &Row) -> Option<Tone> {
    let RowKind::Arrive { fate, .. } = row.kind else { return None };
    let has_arrived = row.number <= model.cursor();
    let fate = if has_arrived { Fate::of_arrival(fate) } else { Fate::InFlight };
    Some(of(fate, meaning(model, row).unwrap_or(Meaning::Request)))
}

/// What the message of an arrival means. Only the walkthrough knows that.
fn meaning(model: &Model, arrival: &Row) -> Option<Meaning> {
    let RowKind::Arrive { message, .. } = arrival.kind else { return None };
    let walkthrough = model.walkthrough()?;
    // A message that has had to wait arrives twice, and the first arrival is the cause of the second.
    let is_earlier_arrival = |event: u64| {
        let Some(row) = model.row(event) else { return false };
        matches!(row.kind, RowKind::Arrive { message: earlier, .. } if earlier == message)
    };
    let mut sent = arrival.cause?;
    while is_earlier_arrival(sent) {
        sent = model.mark(sent)?.cause()?;
    }
    let topic = walkthrough.topic(message, sent)?;
    Some(Meaning::new(topic.is_answer, topic.refusal))
}
