//! Describes one message or one node more fully than a view does. A view is made at every event, and these only on request.

use orrery_run::notation::words::change;
use orrery_sim::erased::AnyNode;
use orrery_sim::plan::MessageAddress;
use orrery_sim::step::Outcome;
use orrery_sim::{Labelled, Value, World};

use super::traveller::Traveller;
use crate::events::snapshot::NodeView;

/// The fields of a message that the last event has sent, or that is in the network.
pub(super) fn message(world: &World<AnyNode>, address: MessageAddress) -> Option<Value> {
    // A message that its link loses at once is never in the network.
    for outcome in &world.last().outcomes {
        if let Outcome::Sent { message, payload, .. } = outcome
            && *message == address
        {
            return Some(Value::of(payload));
        }
    }
    let in_flight = world.in_flight().into_iter().map(|(_, message, payload)| (message, payload));
    let (_, payload) =
        in_flight.chain(world.kept_back()).find(|(message, _)| *message == address)?;
    Some(Value::of(payload))
}

/// `node` with labels in place of the whole values of its records and of its waiting effects.
pub(super) fn node(run: &Traveller, node: &NodeView) -> NodeView {
    let world = run.runner.world();
    let words = run.words(true);
    let journal = world.journal(node.id);
    let durable = journal.entries_from(node.older_records as usize).map(|entry| match entry {
        Ok(record) => words.of(Labelled::Record(record)),
        Err(damage) => format!("a damaged record ({damage})"),
    });
    let unsynced =
        journal.unsynced().map(|write| change(write, |record| words.of(Labelled::Record(record))));
    let waiting = world.waiting_for_disk(node.id).map(|effect| words.effect(effect).to_string());
    NodeView {
        journal: durable.collect(),
        unsynced: unsynced.collect(),
        waiting: waiting.collect(),
        ..node.clone()
    }
}
