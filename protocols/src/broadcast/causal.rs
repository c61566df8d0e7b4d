//! Causal order by vector timestamps (Birman, Schiper and Stephenson 1991).

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{NodeId, bug};

use super::Ctx;
use super::bugs::CAUSAL_SKIPS_GAP;
use super::messages::{Id, Stamp};
use crate::shared::clocks::VectorClock;

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Causal {
    pub delivered: VectorClock<NodeId>,
    pub pending: BTreeMap<Id, VectorClock<NodeId>>,
}

impl Causal {
    pub(super) fn stamp(&self, id: Id) -> Stamp {
        let mut vector = self.delivered.clone();
        vector.raise(id.sender, id.number);
        Stamp::Vector(vector)
    }

    /// A broadcast must be the next of its sender, and all that its sender had delivered must be delivered here.
    pub(super) fn deliver(&mut self, ctx: &Ctx<'_>) -> Option<Id> {
        let (&id, _) = self.pending.iter().find(|(id, vector)| {
            vector.entries().all(|(process, count)| {
                let delivered = self.delivered.get(process);
                if process == id.sender {
                    let mut is_next = count == delivered + 1;
                    bug!(ctx, CAUSAL_SKIPS_GAP, is_next = count > delivered);
                    is_next
                } else {
                    count <= delivered
                }
            })
        })?;
        self.pending.remove(&id);
        self.delivered.raise(id.sender, id.number);
        Some(id)
    }
}
