//! Linear and decentralised commit: the same two phases with other routes for the votes.
//!
//! **Source:** P. A. Bernstein, V. Hadzilacos and N. Goodman, *Concurrency Control and Recovery in Database Systems*,
//! 1987, §7.4, communication topologies; J. Gray, *Notes on Data Base Operating Systems*, 1978, nested two-phase
//! commit.

use orrery_sim::NodeId;

use crate::shared::bank::TxId;

use super::context::Ctx;
use super::message::Vote;
use super::participant::Participant;
use super::{Message, Outcome};

/// Linear commit: the participants form a chain. The request to prepare passes through each participant that can
/// commit, and the last one decides.
impl Participant {
    /// Tells the next participant in the chain that all before it can commit. After a no, informs both neighbours of
    /// the abort.
    pub(super) fn pass_on(tx: TxId, is_yes: bool, peers: &[NodeId], ctx: &mut Ctx<'_, '_>) {
        let (before, next) = neighbours(tx, peers, ctx.id());
        if is_yes {
            return match next {
                Some(next) => ctx.send(next, Message::Prepare { tx, peers: peers.to_vec() }),
                // The last participant's prepare record is the decision. When it is durable, all are prepared.
                None => ctx.send(ctx.id(), Message::Commit { tx }),
            };
        }
        for to in [Some(before), next].into_iter().flatten() {
            ctx.send(to, Message::Abort { tx });
        }
    }

    /// The outcome arrives along the chain, and is passed on.
    pub(super) fn told_in_chain(
        &mut self,
        from: NodeId,
        tx: TxId,
        outcome: Outcome,
        ctx: &mut Ctx<'_, '_>,
    ) {
        let Some(prepared) = self.prepared.get(&tx) else {
            return self.told(tx, outcome, ctx);
        };
        let peers = prepared.peers.clone();
        self.conclude(tx, outcome, ctx);
        let (before, next) = neighbours(tx, &peers, ctx.id());
        for to in [Some(before), next].into_iter().flatten() {
            // Participants after one that aborted were never asked. Those after one that committed already know the
            // outcome.
            if to != from && (to == before || outcome == Outcome::Abort) {
                ctx.send(to, outcome.message(tx));
            }
        }
    }
}

/// The neighbours of a node in the chain from the coordinator to the last participant.
fn neighbours(tx: TxId, peers: &[NodeId], me: NodeId) -> (NodeId, Option<NodeId>) {
    let place = peers.iter().position(|id| *id == me).unwrap_or(0);
    let before = place.checked_sub(1).map_or(tx.coordinator, |before| peers[before]);
    (before, peers.get(place + 1).copied())
}

/// Decentralised commit: every participant sends its vote to all others, and each decides on its own.
impl Participant {
    pub(super) fn tell_everybody(tx: TxId, vote: &Vote, peers: &[NodeId], ctx: &mut Ctx<'_, '_>) {
        let message = Message::Vote { tx, vote: vote.clone() };
        // Its own vote counts like the others', once it is durable.
        ctx.send_all(peers, &message);
        ctx.send(tx.coordinator, message);
    }

    /// A vote arrives, possibly before the request to prepare.
    pub(super) fn hear_vote(
        &mut self,
        from: NodeId,
        tx: TxId,
        is_yes: bool,
        ctx: &mut Ctx<'_, '_>,
    ) {
        if self.finished.contains_key(&tx) {
            return;
        }
        self.votes.entry(tx).or_default().insert(from, is_yes);
        self.count_votes(tx, ctx);
    }

    /// Decides after a single no, or when all votes, including its own, are yes.
    fn count_votes(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let (Some(votes), Some(prepared)) = (self.votes.get(&tx), self.prepared.get(&tx)) else {
            return;
        };
        let mut peers = prepared.peers.iter();
        if votes.values().any(|is_yes| !is_yes) {
            self.conclude(tx, Outcome::Abort, ctx);
        } else if peers.all(|id| votes.get(id).copied().unwrap_or(false)) {
            self.conclude(tx, Outcome::Commit, ctx);
        }
    }
}
