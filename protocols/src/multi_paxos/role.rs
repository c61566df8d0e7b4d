//! The state of a process as a leader (PMMC, §2.3 to §2.5, figures 6 and 7): passive, scouting, or active.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::Serialize;

use orrery_sim::{ClientId, LocalTime, NodeId, OperationId, Position};

use crate::shared::kv::Operation;

use super::message::{Command, PValue};
use super::numbers::{Ballot, Round, Slot};

/// The role of a process as a leader. As an acceptor and as a replica, its role never changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[expect(clippy::large_enum_variant, reason = "a process has one")]
pub(super) enum Role {
    /// Passive: another process leads, or there is no leader.
    Follower {
        /// The leader of the highest ballot, as far as is known. Clients are redirected to it.
        leader: Option<NodeId>,
    },
    /// It has a scout in progress: phase 1.
    Candidate(Scout),
    /// Active: its ballot was adopted by a quorum, and it proposes.
    Leader(Leadership),
}

/// Phase 1 for all slots at once (PMMC, figure 6 (b)).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Scout {
    /// The ballot that is to be adopted.
    pub ballot: Ballot,
    /// Who has promised.
    pub promises: Vec<NodeId>,
    /// The accepted pvalues: for each slot, the one with the highest ballot.
    pub pvalues: BTreeMap<Slot, PValue>,
}

/// An active leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Leadership {
    /// Its ballot.
    pub ballot: Ballot,
    /// The next slot to propose a command for.
    pub slot_in: Slot,
    /// The acceptors that have promised this ballot.
    pub promises: Vec<NodeId>,
    /// Commands that predecessors may have had chosen, for slots from `slot_in` on.
    pub pvalues: BTreeMap<Slot, PValue>,
    /// The slot after all those in which a predecessor may have had something chosen.
    pub takeover: Slot,
    /// Phase 2 in progress, by slot.
    pub commanders: BTreeMap<Slot, Commander>,
    /// Commands that no slot was found for yet.
    pub requests: VecDeque<Command>,
    /// The operations that clients requested here and that are not performed yet.
    pub asked: BTreeSet<OperationId>,
    /// Slots in which our own acceptance is not known to be on our disk, with its place in the journal.
    pub unsynced: VecDeque<(Position, Slot)>,
    /// The latest round of heartbeats.
    pub round: Round,
    /// For each acceptor, the latest round that it answered.
    pub acknowledged: BTreeMap<NodeId, Round>,
    /// Rounds that no quorum has answered yet, with the moment at which each began.
    pub rounds: VecDeque<(Round, LocalTime)>,
    /// Until then, by this process's clock, no other process can have become leader.
    pub lease: Option<LocalTime>,
    /// Reads that wait for us to know all that our predecessors had chosen.
    pub parked: Vec<(OperationId, Operation)>,
    /// Reads that wait for a round, in the order of their rounds.
    pub reads: VecDeque<Read>,
    /// For each session, the number of its last operation and since when that is so, by our clock.
    pub sessions: BTreeMap<ClientId, (u64, LocalTime)>,
}

/// Phase 2 for one slot (PMMC, figure 6 (a)).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Commander {
    /// What is proposed.
    pub command: Command,
    /// The acceptors that have accepted it, in the order of arrival.
    pub accepted_by: Vec<NodeId>,
    /// When it was sent last.
    pub sent: LocalTime,
}

/// A read under way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Read {
    /// Who asks.
    pub id: OperationId,
    /// The operation.
    pub operation: Operation,
    /// The round that proves that we still led after the read began.
    pub round: Round,
}

impl Leadership {
    /// The state of a leader whose scout was successful. Its proposals begin at `slot_out`.
    pub(crate) fn new(scout: Scout, slot_out: Slot) -> Self {
        let mut leadership = Self {
            ballot: scout.ballot,
            slot_in: slot_out,
            promises: scout.promises,
            takeover: slot_out,
            pvalues: scout.pvalues,
            commanders: BTreeMap::new(),
            requests: VecDeque::new(),
            asked: BTreeSet::new(),
            unsynced: VecDeque::new(),
            round: Round(0),
            acknowledged: BTreeMap::new(),
            rounds: VecDeque::new(),
            lease: None,
            parked: vec![],
            reads: VecDeque::new(),
            sessions: BTreeMap::new(),
        };
        leadership.expect_predecessors();
        leadership
    }

    /// In the slots of which something was reported, predecessors may have had something chosen.
    pub(crate) fn expect_predecessors(&mut self) {
        let last = self.pvalues.last_key_value().map(|(slot, _)| slot.next());
        self.takeover = self.takeover.max(last.unwrap_or(self.takeover));
    }
}

/// PMMC's *pmax* and ◁, a report at a time: of what was accepted in a slot, what has the highest ballot counts. If
/// anything was chosen there, then it is this (P2c).
pub(crate) fn pmax(
    pvalues: &mut BTreeMap<Slot, PValue>,
    reported: impl IntoIterator<Item = (Slot, PValue)>,
) {
    for (slot, pvalue) in reported {
        let known = pvalues.entry(slot).or_insert_with(|| pvalue.clone());
        if known.ballot < pvalue.ballot {
            *known = pvalue;
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::shared::kv;

    use super::*;

    #[test]
    fn the_highest_ballot_counts_slot_by_slot() {
        let pvalue = |round, of| PValue {
            ballot: Ballot { round, leader: NodeId(1) },
            command: Command::Store(kv::Command::ExpireSession {
                client: ClientId(of),
                through: 1,
            }),
        };
        let mut all = BTreeMap::new();
        pmax(&mut all, [(Slot(1), pvalue(2, 2)), (Slot(2), pvalue(1, 1))]);
        pmax(&mut all, [(Slot(1), pvalue(1, 1)), (Slot(2), pvalue(3, 3))]);
        assert_eq!(all[&Slot(1)], pvalue(2, 2));
        assert_eq!(all[&Slot(2)], pvalue(3, 3));
    }
}
