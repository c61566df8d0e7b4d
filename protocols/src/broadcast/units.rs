//! Lets a report tell a run as broadcasts. `commit/units.rs` explains units, steps and their sentences.

use orrery_sim::base::Base;
use orrery_sim::units::{Fact, Key, Moment, Need, Purpose, TakenStep, Topic, UnitKind, UnitStep};

use super::causal::Causal;
use super::messages::{Id, Message, Note, Stamp};
use super::process::{Order, Process};
use super::sequencer::SEQUENCER;
use super::{Algorithm, Broadcast};
use crate::shared::clocks::vector_time;

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base
};

const UNITS: &[UnitKind] =
    &[UnitKind::new("broadcast", "the broadcast {key}", Purpose::Round, broadcast)
        .told_in_full()
        .with_key(|key| Id { sender: key.node, number: key.group }.to_string())
        .or_else("[is|are] delivered by {only}")
        .with_moments(&[
            Moment::new("sending", "the first copy of a broadcast has left", "send Data"),
            Moment::new("delivered", "one process has delivered a broadcast", "note Delivered"),
        ])];

const fn key(id: Id) -> Key {
    Key::group(id.number).of(id.sender)
}

static BEGINS: UnitStep = UnitStep::new("begun")
    .says("{who} broadcasts the message {key}")
    .opens()
    .waits_for("its delivery");
static SENDS: UnitStep = UnitStep::new("sent").says("{who} sends {key}{text} to {nodes}");
static RELAYS: UnitStep =
    UnitStep::new("relayed").says("{who} [relays|relay] {key}, in case its sender has crashed");
static ORDERS: UnitStep = UnitStep::new("ordered")
    .says("{who}, the sequencer, gives {key} the position {text}, and sends that to {nodes}");
static ACKNOWLEDGES: UnitStep = UnitStep::new("acknowledged")
    .says("{who} [queues|queue] {key} by its timestamp, and [acknowledges|acknowledge] it to all");
static PROPOSES: UnitStep = UnitStep::new("proposed")
    .says("{who} [queues|queue] {key}, and [proposes the priority|propose the priorities] {texts}");
static AGREES: UnitStep = UnitStep::new("agreed").says(
    "{who} takes the highest proposal for {key}, including its own, and sends the priority {text} to {nodes}",
);
static AWAITS_MAJORITY: UnitStep =
    UnitStep::new("held").says("{who} [holds|hold] {key} back until a majority has sent it");
static AWAITS_POSITION: UnitStep =
    UnitStep::new("held").says("{who} [holds|hold] {key} back until its position is next");
static AWAITS_EARLIER: UnitStep = UnitStep::new("held")
    .says("{who} [holds|hold] {key} back, because {text}")
    .counted_as("held back");
static DELIVERS: UnitStep = UnitStep::new("delivered")
    .says("{who} [delivers|deliver] {key}{text}")
    .needs(Need::All)
    .succeeds("[is|are] delivered by {all} after {took}");

/// The step that a process takes by this message or note, if any.
fn broadcast(fact: &Fact<'_>) -> Option<TakenStep> {
    if let Some(message) = fact.sent() {
        return Some(sending(message, fact).nodes(fact.receiver.as_slice()));
    }
    let algorithm = fact.config::<Broadcast>()?.algorithm;
    match *fact.note()? {
        Note::Broadcast { id } => Some(BEGINS.of(key(id))),
        Note::HeldBack { id } => holding_back(id, algorithm, fact),
        Note::Delivered { id } => Some(DELIVERS.of(key(id)).text(manner(id, algorithm, fact))),
    }
}

/// What sets a delivery apart from the others, so that it needs its own line. Some come before their process's messages have left.
fn manner(id: Id, algorithm: Algorithm, fact: &Fact<'_>) -> &'static str {
    let is_sender = id.sender == fact.node;
    let is_from_sender = || fact.state::<Process>().is_none_or(|it| it.copies.is_from_sender(id));
    match algorithm {
        Algorithm::Sequencer if fact.node == SEQUENCER => " as it orders it",
        Algorithm::Isis if is_sender => ", for which it has all proposals",
        Algorithm::Sequencer | Algorithm::Isis | Algorithm::Lamport | Algorithm::Uniform => "",
        _ if is_sender => " to itself",
        _ if is_from_sender() => "",
        _ => ", which has come only by a relay",
    }
}

fn sending(message: &Message, fact: &Fact<'_>) -> TakenStep {
    let unit = key(message.id());
    match message {
        Message::Data { id, .. } if id.sender != fact.node => RELAYS.of(unit),
        Message::Data { stamp: Stamp::None, .. } => SENDS.of(unit),
        Message::Data { stamp: Stamp::Lamport(time), .. } => {
            SENDS.of(unit).text(format!(" with the timestamp {time}"))
        }
        Message::Data { stamp: Stamp::Vector(vector), .. } => {
            SENDS.of(unit).text(format!(" with the vector {}", vector_time(vector, fact.nodes)))
        }
        Message::Order { position, .. } => ORDERS.of(unit).text(position.to_string()),
        Message::Ack { .. } => ACKNOWLEDGES.of(unit),
        Message::Propose { priority, .. } => PROPOSES.of(unit).text(priority.to_string()),
        Message::Agreed { priority, .. } => AGREES.of(unit).text(priority.to_string()),
    }
}

/// Why a process may not deliver a broadcast yet. With priorities or acknowledgements, the line about these says so.
fn holding_back(id: Id, algorithm: Algorithm, fact: &Fact<'_>) -> Option<TakenStep> {
    let reason = match &fact.state::<Process>()?.order {
        Order::Any(_) if algorithm == Algorithm::Uniform => {
            return Some(AWAITS_MAJORITY.of(key(id)));
        }
        Order::Sequencer(_) => return Some(AWAITS_POSITION.of(key(id))),
        Order::Fifo(fifo) => {
            let missing = Id { number: fifo.delivered.get(id.sender) + 1, ..id };
            format!("{missing} of the same sender must come first")
        }
        Order::Causal(causal) => {
            format!("its vector shows that {} must come first", missing_cause(causal, id)?)
        }
        _ => return None,
    };
    Some(AWAITS_EARLIER.of(key(id)).text(reason))
}

/// A broadcast that happened before `id`, and that this process has not delivered.
fn missing_cause(causal: &Causal, id: Id) -> Option<Id> {
    causal.pending.get(&id)?.entries().find_map(|(sender, count)| {
        let next = Id { sender, number: causal.delivered.get(sender) + 1 };
        (next.number <= count && next != id).then_some(next)
    })
}

fn topic(fact: &Fact<'_>) -> Option<Topic> {
    let message: &Message = fact.sent()?;
    let topic = Topic::of(key(message.id()));
    Some(if matches!(message, Message::Propose { .. }) { topic.answered() } else { topic })
}
