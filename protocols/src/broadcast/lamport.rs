//! Total order by logical timestamps and acknowledgements (Lamport 1978).
//!
//! The paper assumes FIFO links. Here an acknowledgement says how many broadcasts preceded it, and counts only once these
//! have arrived.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{NodeId, bug};

use super::Ctx;
use super::bugs::MAJORITY_OF_ACKS;
use super::messages::{Id, Message, Stamp};
use super::process::Outbox;
use crate::shared::clocks::VectorClock;

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Lamport {
    clock: u64,
    sent: u64,
    /// Sorted by timestamp, then by sender.
    queue: BTreeSet<(u64, Id)>,
    acks: BTreeMap<Id, BTreeMap<NodeId, u64>>,
    /// The number of broadcasts of each process that have arrived without a gap.
    received: VectorClock<NodeId>,
    behind_gap: BTreeSet<Id>,
}

impl Lamport {
    pub(super) fn stamp(&mut self) -> Stamp {
        self.clock += 1;
        self.sent += 1;
        Stamp::Lamport(self.clock)
    }

    pub(super) fn receive(
        &mut self,
        from: NodeId,
        message: &Message,
        outbox: &mut Outbox,
        ctx: &mut Ctx<'_>,
    ) {
        let (id, sent) = match *message {
            Message::Data { id, stamp: Stamp::Lamport(time) } => {
                self.clock = self.clock.max(time);
                self.queue.insert((time, id));
                self.behind_gap.insert(id);
                while self.behind_gap.remove(&Id { number: self.received.get(from) + 1, ..id }) {
                    self.received.tick(from);
                }
                if from != ctx.id() {
                    outbox.broadcast(&Message::Ack { id, sent: self.sent }, ctx);
                }
                // A broadcast is its sender's acknowledgement.
                (id, id.number)
            }
            Message::Ack { id, sent } => (id, sent),
            _ => return,
        };
        self.acks.entry(id).or_default().insert(from, sent);
    }

    /// Once all have acknowledged the head of the queue, no broadcast with a smaller timestamp can arrive.
    pub(super) fn deliver(&mut self, ctx: &Ctx<'_>) -> Option<Id> {
        let (_, id) = *self.queue.first()?;
        let acks = self.acks.get(&id)?.iter();
        let acks = acks.filter(|(from, sent)| **sent <= self.received.get(**from)).count();
        let mut needed = ctx.node_count() as usize;
        bug!(ctx, MAJORITY_OF_ACKS, needed = needed / 2 + 1);
        if acks < needed {
            return None;
        }
        self.queue.pop_first();
        self.acks.remove(&id);
        Some(id)
    }
}
