//! The exchange of deltas: A. Shoker, P. Almeida and C. Baquero, *Delta state replicated data types*, J. Parallel
//! Distrib. Comput. 111, 2018, algorithm 2, the causal anti-entropy. An interval of deltas starts where its receiver's
//! acknowledgements ended. A replica that restarts without state sends its empty state, which tells the others that its
//! earlier acknowledgements are void.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, NodeId, bug};

use super::bugs::SENT_IS_ACKNOWLEDGED;
use super::dot::{ReplicaId, Versions};
use super::message::Message;
use super::parameters::Exchange;
use super::registration::Crdt;
use super::replica::Replica;
use super::state::State;

/// The deltas that a replica keeps for others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Deltas {
    /// The deltas that were joined to its state, its own and others', by their number from 1. Old ones are dropped.
    pub(super) kept: BTreeMap<u64, (State, Versions)>,
    /// The number of deltas so far.
    count: u64,
    /// For each other node, the last delta that it has acknowledged, and the replica that did so.
    pub(super) acks: BTreeMap<NodeId, (ReplicaId, u64)>,
    /// For each other node that has restarted, the highest restart count that it has sent with a state.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    restarts: BTreeMap<NodeId, u32>,
}

impl Deltas {
    /// The place of the last one.
    pub(super) const fn last(&self) -> u64 {
        self.count
    }

    /// The highest restart count that a node has sent with a state.
    pub(super) fn restarts_of(&self, node: NodeId) -> u32 {
        self.restarts.get(&node).copied().unwrap_or(0)
    }
}

impl Replica {
    /// Records a delta that was joined to the state, because others will need it.
    pub(super) fn keep_delta(&mut self, delta: State, known: Versions) {
        if self.settings.exchange != Exchange::Delta {
            return;
        }
        let Deltas { kept, count, .. } = &mut self.deltas;
        *count += 1;
        kept.insert(*count, (delta, known));
        while self.settings.window < kept.len() as u64 {
            kept.pop_first();
        }
    }

    /// Sends a partner the deltas that it has not acknowledged. If some of them were dropped, sends the whole state.
    pub(super) fn send_delta(&mut self, partner: NodeId, ctx: &mut Context<'_, Crdt>) {
        let last = self.deltas.count;
        let ack = self.deltas.acks.get(&partner).copied();
        let has_all = |through: u64| {
            self.deltas.kept.first_key_value().is_none_or(|(first, _)| *first <= through + 1)
        };
        let Some((replica, through)) = ack.filter(|(_, through)| has_all(*through)) else {
            ctx.probe("whole-state");
            return self.send_state(partner, ctx);
        };
        if through == last {
            return;
        }
        let mut state = State::empty(self.settings.kind);
        let mut known = Versions::default();
        for (delta, versions) in self.deltas.kept.range(through + 1..).map(|(_, delta)| delta) {
            state.join(delta);
            known.join(versions);
        }
        ctx.probe("delta");
        let (sender, base) = (self.id, Some(replica));
        ctx.send(partner, Message::State { state, known, sender, through: last, base });
        bug!(ctx, SENT_IS_ACKNOWLEDGED, self.deltas.acks.insert(partner, (replica, last)));
    }

    /// Checks the sender of a message. If it is not the replica that acknowledged deltas earlier, those
    /// acknowledgements are void.
    pub(super) fn look_at_sender(&mut self, from: NodeId, sender: ReplicaId) {
        if self.settings.exchange != Exchange::Delta {
            return;
        }
        if self.deltas.restarts_of(from) < sender.incarnation {
            self.deltas.restarts.insert(from, sender.incarnation);
        }
        let acks = &mut self.deltas.acks;
        if acks.get(&from).is_some_and(|(replica, _)| *replica != sender) {
            acks.remove(&from);
        }
    }

    /// Another replica has all deltas up to a number, or has lost its state.
    pub(super) fn on_ack(
        &mut self,
        from: NodeId,
        replica: ReplicaId,
        of: ReplicaId,
        through: Option<u64>,
    ) {
        // A late acknowledgement of a crashed replica would keep the deltas from its successor.
        if of != self.id || replica.incarnation < self.deltas.restarts_of(from) {
            return;
        }
        let acks = &mut self.deltas.acks;
        let before = acks.get(&from).filter(|(known, _)| *known == replica);
        let before = before.map_or(0, |(_, through)| *through);
        match through {
            Some(through) => acks.insert(from, (replica, through.max(before))),
            None => acks.remove(&from),
        };
    }
}
