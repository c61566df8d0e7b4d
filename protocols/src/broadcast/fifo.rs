//! FIFO order: a broadcast waits for the earlier ones of its sender.

use std::collections::BTreeSet;

use serde::Serialize;

use orrery_sim::{NodeId, bug};

use super::Ctx;
use super::bugs::FIFO_SKIPS_GAP;
use super::messages::Id;
use crate::shared::clocks::VectorClock;

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Fifo {
    pub delivered: VectorClock<NodeId>,
    pub pending: BTreeSet<Id>,
}

impl Fifo {
    pub(super) fn deliver(&mut self, ctx: &Ctx<'_>) -> Option<Id> {
        let id = *self.pending.iter().find(|id| {
            let next = self.delivered.get(id.sender) + 1;
            let mut is_next = id.number == next;
            bug!(ctx, FIFO_SKIPS_GAP, is_next = id.number >= next);
            is_next
        })?;
        self.delivered.raise(id.sender, id.number);
        self.pending.take(&id)
    }
}
