//! Who gets a message: best-effort, eager reliable and majority-ack uniform broadcast (Cachin, Guerraoui and Rodrigues).

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{NodeId, bug};

use super::bugs::{DELIVERS_EVERY_COPY, DELIVERS_WITHOUT_MAJORITY, NO_RELAY};
use super::messages::{Id, Message, Stamp};
use super::process::Outbox;
use super::{Algorithm, Ctx};

/// The processes from which each broadcast has arrived.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Diffusion(
    #[serde(serialize_with = "orrery_sim::internal::long_map")] BTreeMap<Id, BTreeSet<NodeId>>,
);

impl Diffusion {
    pub(super) fn knows(&self, id: Id) -> bool {
        self.0.contains_key(&id)
    }

    /// Whether the sender's own copy has arrived.
    pub(super) fn is_from_sender(&self, id: Id) -> bool {
        self.0.get(&id).is_some_and(|copies| copies.contains(&id.sender))
    }

    /// Handles a copy of a broadcast. Returns whether the ordering layer gets the broadcast now.
    pub(super) fn receive(
        &mut self,
        algorithm: Algorithm,
        from: NodeId,
        (id, stamp): (Id, &Stamp),
        outbox: &mut Outbox,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        let copies = self.0.entry(id).or_default();
        let is_new_copy = copies.insert(from);
        let is_first = is_new_copy && copies.len() == 1;
        // The sender may have crashed before it reached everybody.
        let mut relays = is_first && algorithm.relays() && id.sender != ctx.id();
        bug!(ctx, NO_RELAY, relays = false);
        if relays {
            outbox.broadcast(&Message::Data { id, stamp: stamp.clone() }, ctx);
        }
        let mut awaits_majority = algorithm == Algorithm::Uniform;
        bug!(ctx, DELIVERS_WITHOUT_MAJORITY, awaits_majority = false);
        if awaits_majority {
            // A majority includes a correct process, whose relay reaches everybody.
            return is_new_copy && copies.len() == ctx.node_count() as usize / 2 + 1;
        }
        let mut delivers = is_first;
        bug!(ctx, DELIVERS_EVERY_COPY, delivers = true);
        delivers
    }
}
