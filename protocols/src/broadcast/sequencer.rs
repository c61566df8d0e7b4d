//! Total order by a fixed sequencer. The sender broadcasts the message, and the sequencer broadcasts its position.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{NodeId, bug};

use super::Ctx;
use super::bugs::SKIPS_POSITION;
use super::messages::{Id, Message};
use super::process::Outbox;

pub(super) const SEQUENCER: NodeId = NodeId(1);

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Sequencer {
    assigned: u64,
    delivered: u64,
    pending: BTreeSet<Id>,
    positions: BTreeMap<u64, Id>,
}

impl Sequencer {
    pub(super) fn receive(&mut self, message: &Message, outbox: &mut Outbox, ctx: &mut Ctx<'_>) {
        match *message {
            Message::Data { id, .. } => {
                self.pending.insert(id);
                if ctx.id() == SEQUENCER {
                    self.assigned += 1;
                    outbox.broadcast(&Message::Order { id, position: self.assigned }, ctx);
                }
            }
            Message::Order { id, position } if self.delivered < position => {
                self.positions.insert(position, id);
            }
            _ => {}
        }
    }

    pub(super) fn deliver(&mut self, ctx: &Ctx<'_>) -> Option<Id> {
        let first = self.positions.first_entry()?;
        let mut is_next = *first.key() == self.delivered + 1;
        bug!(ctx, SKIPS_POSITION, is_next = true);
        if !is_next {
            return None;
        }
        self.pending.take(first.get())?;
        self.delivered += 1;
        Some(first.remove())
    }
}
