//! Lets a report tell a run as the clients' operations, with the logical time of each event. `commit/units.rs` explains units, steps
//! and their sentences.

use orrery_sim::NodeId;
use orrery_sim::base::Base;
use orrery_sim::units::{Fact, Key, Purpose, TakenStep, Topic, UnitKind, UnitStep};

use super::message::{Body, Message};
use super::process::{Note, Process};
use crate::shared::clocks::vector_time;

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base
};

const UNITS: &[UnitKind] =
    &[UnitKind::new("operation", "{key} of {subject}", Purpose::Round, operation)
        .told_in_full()
        .with_key(name)
        .or_else("[gets|get] no answer")];

/// A client writes and reads in turn: its first write is operation 1, and its first read is operation 2.
const fn write(client: NodeId, value: u64) -> Key {
    Key::group(2 * value - 1).of(client)
}

const fn read(client: NodeId, number: u64) -> Key {
    Key::group(2 * number).of(client)
}

fn name(key: Key) -> String {
    let kind = if key.group.is_multiple_of(2) { "read" } else { "write" };
    format!("{kind} {}", key.group.div_ceil(2))
}

static ASKS: UnitStep = UnitStep::new("asked")
    .says("{who} ticks its clocks, and sends {key} to {nodes} with {text}")
    .opens()
    .waits_for("an answer");
static STORES: UnitStep =
    UnitStep::new("stored").says("{who} merges these times into its own, and answers with {text}");
static DELAYS: UnitStep = UnitStep::new("delayed")
    .says("{who} lacks a write that {subject} knows of, and delays the read at {text}");
static FINDS: UnitStep = UnitStep::new("found").says("{who} answers the read with {text}");
static IS_ANSWERED: UnitStep = UnitStep::new("answered")
    .says("{who} gets the answer, and is now at {text}")
    .succeeds("[is|are] answered after {took}");

/// The step that a node takes by this message or note, if any. Its text is the logical time of that event.
fn operation(fact: &Fact<'_>) -> Option<TakenStep> {
    let process = fact.state::<Process>()?;
    let taken = if let Some(Message { body, .. }) = fact.sent() {
        let step = match body {
            Body::Write { .. } | Body::Read { .. } => &ASKS,
            Body::Written { .. } => &STORES,
            _ => &FINDS,
        };
        step.of(key_of_message(fact)?).nodes(fact.receiver.as_slice())
    } else {
        match *fact.note()? {
            Note::Wrote { value, .. } => IS_ANSWERED.of(write(fact.node, value)),
            Note::Read { read: number, .. } => IS_ANSWERED.of(read(fact.node, number)),
            Note::Waits { reader, .. } => DELAYS.of(read(reader, process.delayed_read(reader)?)),
            Note::Happened { .. } | Note::Asks { .. } => return None,
        }
    };
    let vector = vector_time(&process.stamps.vector, fact.nodes);
    Some(taken.text(format!("Lamport time {} and vector {vector}", process.stamps.lamport.0)))
}

/// The operation that a sent message belongs to. Replication belongs to none.
fn key_of_message(fact: &Fact<'_>) -> Option<Key> {
    match fact.sent::<Message>()?.body {
        Body::Write { value } => Some(write(fact.node, value)),
        Body::Read { read: number, .. } => Some(read(fact.node, number)),
        Body::Written { value, .. } => Some(write(fact.receiver?, value)),
        Body::Found { read: number, .. } => Some(read(fact.receiver?, number)),
        Body::Append { .. } | Body::Applied { .. } => None,
    }
}

fn topic(fact: &Fact<'_>) -> Option<Topic> {
    let key = key_of_message(fact)?;
    let topic = Topic::of(key);
    Some(if key.node == fact.node { topic } else { topic.answered() })
}
