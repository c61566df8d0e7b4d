//! Paxos Commit: one instance of Paxos for the vote of each resource manager, so that no single failure blocks the
//! decision.
//!
//! **Source:** J. Gray and L. Lamport, *Consensus on Transaction Commit*, ACM TODS 2006, §4, and §4.3 for Faster Paxos
//! Commit.
//!
//! - Each resource manager (here: participant) proposes *prepared* or *aborted* in ballot 0 of its own instance, with a
//!   phase 2a message to F + 1 acceptors. No other process uses ballot 0, so it needs no phase 1.
//! - An acceptor answers for all instances at once, after it has received a message from every resource manager, or
//!   from one that aborts. A value is chosen if F + 1 of 2F + 1 acceptors have accepted it in the same ballot. If
//!   *prepared* is chosen in every instance, the transaction commits.
//! - If the leader or a resource manager does not answer, another leader starts a ballot of its own. It proposes
//!   *aborted* where phase 1 reports no value.
//! - Faster Paxos Commit: acceptors inform the resource managers directly, which saves one message delay.
//!
//! With F = 0, the single acceptor is the coordinator of two-phase commit.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{NodeId, Start, bug};

use crate::shared::bank::{Output, TxId};

use super::bugs::PROPOSES_UNHEARD_YES;
use super::context::Ctx;
use super::coordinator::{Coordinator, Phase};
use super::participant::Participant;
use super::{Commit, Form, Message, Note, Outcome, Record, Settings, Timer};

/// The number of a ballot. Ballot 0, which has no leader, belongs to the resource managers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Ballot {
    /// The round; 0 for the ballot of the resource managers.
    pub round: u32,
    /// The leader of the ballot.
    pub leader: Option<NodeId>,
    /// The leader's restart count, so that no ballot is used twice.
    pub life: u32,
}

impl Ballot {
    /// The ballot of the resource managers.
    pub const ZERO: Self = Self { round: 0, leader: None, life: 0 };
}

/// An acceptor's promise and accepted values, for all instances of one transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Instance {
    /// It ignores lower ballots.
    pub(super) promised: Ballot,
    /// What it accepted for each resource manager, and in which ballot.
    pub(super) accepted: BTreeMap<NodeId, (Ballot, bool)>,
    /// Whether it has reported what it accepted in ballot 0.
    pub(super) has_told: bool,
}

impl Default for Instance {
    fn default() -> Self {
        Self { promised: Ballot::ZERO, accepted: BTreeMap::new(), has_told: false }
    }
}

/// The acceptor of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Acceptor {
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub(super) instances: BTreeMap<TxId, Instance>,
}

/// The accepted values that acceptors reported, by ballot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Tally {
    pub(super) heard: BTreeMap<(Ballot, NodeId), BTreeMap<NodeId, bool>>,
}

impl Tally {
    /// Adds a phase 2b message. Returns the outcome of the whole transaction, if it is now decided.
    fn hear(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        values: BTreeMap<NodeId, bool>,
        peers: &[NodeId],
        quorum: usize,
    ) -> Option<Outcome> {
        self.heard.insert((ballot, from), values);
        let of_ballot = self.heard.iter().filter(|((of, _), _)| *of == ballot);
        let of_ballot: Vec<&BTreeMap<NodeId, bool>> = of_ballot.map(|(_, values)| values).collect();
        let chosen = |rm: &NodeId, value: bool| {
            quorum <= of_ballot.iter().filter(|values| values.get(rm) == Some(&value)).count()
        };
        if peers.iter().any(|rm| chosen(rm, false)) {
            Some(Outcome::Abort)
        } else if peers.iter().all(|rm| chosen(rm, true)) {
            Some(Outcome::Commit)
        } else {
            None
        }
    }
}

/// A leader's ballot, after the resource managers' ballot 0 was not decided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Recovery {
    pub(super) ballot: Ballot,
    peers: Vec<NodeId>,
    pub(super) promises: BTreeMap<NodeId, BTreeMap<NodeId, (Ballot, bool)>>,
    has_proposed: bool,
}

/// The leader of a node. It learns outcomes and runs ballots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Leader {
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub(super) tallies: BTreeMap<TxId, Tally>,
    pub(super) recoveries: BTreeMap<TxId, Recovery>,
    /// The highest round that it knows of.
    pub(super) round: u32,
    /// How often it has started before.
    life: u32,
    /// The participants of each transaction that it leads.
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    peers: BTreeMap<TxId, Vec<NodeId>>,
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub(super) outcomes: BTreeMap<TxId, Outcome>,
}

impl Settings {
    /// The F + 1 acceptors that receive the resource managers' messages in ballot 0: the coordinator's own and the next
    /// ones.
    pub(super) fn active(&self, tx: TxId) -> Vec<NodeId> {
        let first = self.acceptors.iter().position(|id| *id == tx.coordinator).unwrap_or(0);
        let ring = self.acceptors.iter().cycle().skip(first);
        ring.take(self.quorum()).copied().collect()
    }

    /// A majority of the acceptors: F + 1 of 2F + 1.
    pub(super) fn quorum(&self) -> usize {
        self.acceptors.len() / 2 + 1
    }

    /// The leader that an uncertain resource manager asks after `asked` earlier attempts. Leaders are asked in turn.
    pub(super) fn candidate(&self, tx: TxId, asked: u32) -> NodeId {
        let first = self.acceptors.iter().position(|id| *id == tx.coordinator).unwrap_or(0);
        let place = first + asked.saturating_sub(1) as usize;
        self.acceptors[place % self.acceptors.len()]
    }
}

/// A resource manager.
impl Participant {
    /// Phase 2a of ballot 0 in its own instance.
    pub(super) fn phase_2a(tx: TxId, is_yes: bool, peers: &[NodeId], ctx: &mut Ctx<'_, '_>) {
        let values = BTreeMap::from([(ctx.id(), is_yes)]);
        let (ballot, peers) = (Ballot::ZERO, peers.to_vec());
        let message = Message::Phase2a { tx, ballot, values, peers };
        let active = ctx.settings.active(tx);
        ctx.send_all(&active, &message);
    }

    /// Faster Paxos Commit: acceptors tell it directly.
    pub(super) fn phase_2b(
        &mut self,
        from: NodeId,
        (tx, ballot): (TxId, Ballot),
        values: BTreeMap<NodeId, bool>,
        ctx: &mut Ctx<'_, '_>,
    ) {
        let Some(prepared) = self.prepared.get(&tx) else { return };
        let tally = self.tallies.entry(tx).or_default();
        let quorum = ctx.settings.quorum();
        let Some(outcome) = tally.hear(from, ballot, values, &prepared.peers, quorum) else {
            return;
        };
        let is_first = prepared.peers.first() == Some(&ctx.id());
        self.conclude(tx, outcome, ctx);
        if is_first {
            ctx.send(tx.coordinator, Message::Finished { tx, outcome });
        }
    }
}

impl Acceptor {
    /// Restores its state from disk.
    pub(super) fn recover(start: &Start<'_, Commit>) -> Self {
        let mut acceptor = Self::default();
        for record in start.journal.records() {
            let Record::Accepted { tx, promised, accepted } = record else { continue };
            let (promised, accepted) = (*promised, accepted.clone());
            acceptor.instances.insert(*tx, Instance { promised, accepted, has_told: true });
        }
        acceptor
    }

    fn write(tx: TxId, instance: &Instance, ctx: &mut Ctx<'_, '_>) {
        let (promised, accepted) = (instance.promised, instance.accepted.clone());
        ctx.write(Record::Accepted { tx, promised, accepted });
        ctx.force();
    }

    /// Phase 1b: promises to ignore lower ballots.
    pub(super) fn phase_1a(
        &mut self,
        from: NodeId,
        tx: TxId,
        ballot: Ballot,
        ctx: &mut Ctx<'_, '_>,
    ) {
        let instance = self.instances.entry(tx).or_default();
        if ballot <= instance.promised {
            ctx.probe("ballot-refused");
            let promised = instance.promised;
            return ctx.send(from, Message::Nack { tx, promised });
        }
        instance.promised = ballot;
        Self::write(tx, instance, ctx);
        let accepted = instance.accepted.clone();
        ctx.send(from, Message::Phase1b { tx, ballot, accepted });
    }

    /// Phase 2b. In ballot 0 it waits until it can answer for all instances with one write and one message.
    pub(super) fn phase_2a(
        &mut self,
        from: NodeId,
        (tx, ballot): (TxId, Ballot),
        values: &BTreeMap<NodeId, bool>,
        peers: &[NodeId],
        ctx: &mut Ctx<'_, '_>,
    ) {
        let instance = self.instances.entry(tx).or_default();
        if ballot < instance.promised {
            return ctx.probe("ballot-refused");
        }
        instance.promised = ballot;
        instance.accepted.extend(values.iter().map(|(rm, value)| (*rm, (ballot, *value))));
        let is_own = ballot == Ballot::ZERO;
        let is_whole = instance.accepted.len() == peers.len()
            || instance.accepted.values().any(|(_, value)| !value);
        if is_own && (!is_whole || instance.has_told) {
            return;
        }
        instance.has_told = true;
        let values = instance.accepted.iter().map(|(rm, (_, value))| (*rm, *value)).collect();
        Self::write(tx, instance, ctx);
        let message = Message::Phase2b { tx, ballot, values };
        if !is_own {
            ctx.send(from, message);
        } else if ctx.settings.protocol == Form::FasterPaxosCommit {
            ctx.send_all(peers, &message);
        } else {
            ctx.send(tx.coordinator, message);
        }
    }
}

impl Leader {
    pub(super) fn new(life: u32) -> Self {
        Self { life, ..Self::default() }
    }

    /// An acceptor has promised a higher ballot, so the next ballot must be higher than that.
    pub(super) fn nack(&mut self, promised: Ballot) {
        self.round = self.round.max(promised.round);
    }

    /// The first phase 2a message of a transaction reaches its leader, which asks all others to prepare.
    pub(super) fn begin_commit(
        &mut self,
        from: NodeId,
        tx: TxId,
        peers: &[NodeId],
        ctx: &mut Ctx<'_, '_>,
    ) {
        let is_first = self.peers.insert(tx, peers.to_vec()).is_none();
        if tx.coordinator != ctx.id() || !is_first {
            return;
        }
        let others = peers.iter().filter(|id| **id != from);
        ctx.send_all(others, &Message::Prepare { tx, peers: peers.to_vec() });
    }

    /// An acceptor has accepted values. A majority in the same ballot chooses them.
    pub(super) fn phase_2b(
        &mut self,
        from: NodeId,
        (tx, ballot): (TxId, Ballot),
        values: BTreeMap<NodeId, bool>,
        ctx: &mut Ctx<'_, '_>,
    ) -> Option<Outcome> {
        let peers = self.peers.get(&tx)?.clone();
        let tally = self.tallies.entry(tx).or_default();
        let outcome = tally.hear(from, ballot, values, &peers, ctx.settings.quorum())?;
        if self.outcomes.insert(tx, outcome).is_some() {
            return None;
        }
        self.recoveries.remove(&tx);
        // Faster Paxos Commit: in ballot 0, the resource managers learn the outcome themselves.
        let is_told = ballot == Ballot::ZERO && ctx.settings.protocol == Form::FasterPaxosCommit;
        if !is_told {
            ctx.send_all(&peers, &outcome.message(tx));
        }
        Some(outcome)
    }

    /// A resource manager is uncertain. It is told the outcome, or a ballot begins that determines it.
    pub(super) fn inquiry(
        &mut self,
        from: NodeId,
        tx: TxId,
        peers: &[NodeId],
        ctx: &mut Ctx<'_, '_>,
    ) {
        if let Some(outcome) = self.outcomes.get(&tx) {
            return ctx.send(from, outcome.message(tx));
        }
        self.begin_ballot(tx, peers, ctx);
    }

    /// Phase 1a for all instances of a transaction, unless such a ballot is in progress.
    pub(super) fn begin_ballot(&mut self, tx: TxId, peers: &[NodeId], ctx: &mut Ctx<'_, '_>) {
        if self.recoveries.contains_key(&tx) || self.outcomes.contains_key(&tx) {
            return;
        }
        self.peers.insert(tx, peers.to_vec());
        self.round += 1;
        let ballot = Ballot { round: self.round, leader: Some(ctx.id()), life: self.life };
        ctx.note(Note::BallotBegan { tx, ballot });
        let (peers, promises) = (peers.to_vec(), BTreeMap::new());
        self.recoveries.insert(tx, Recovery { ballot, peers, promises, has_proposed: false });
        let acceptors = ctx.settings.acceptors.clone();
        ctx.send_all(&acceptors, &Message::Phase1a { tx, ballot });
        ctx.set_timer(Timer::Ballot(tx), ctx.settings.vote_timeout);
    }

    /// A ballot took too long. The next inquiry starts another one.
    pub(super) fn ballot_timeout(&mut self, tx: TxId) {
        self.recoveries.remove(&tx);
    }

    /// Phase 2a of its ballot. It proposes the latest values that a majority reported, and *aborted* where there is
    /// none.
    pub(super) fn phase_1b(
        &mut self,
        from: NodeId,
        (tx, ballot): (TxId, Ballot),
        accepted: BTreeMap<NodeId, (Ballot, bool)>,
        ctx: &mut Ctx<'_, '_>,
    ) {
        let Some(recovery) = self.recoveries.get_mut(&tx) else { return };
        if recovery.ballot != ballot || recovery.has_proposed {
            return;
        }
        recovery.promises.insert(from, accepted);
        if recovery.promises.len() < ctx.settings.quorum() {
            return;
        }
        recovery.has_proposed = true;
        let mut is_prepared_by_default = false;
        bug!(ctx, PROPOSES_UNHEARD_YES, is_prepared_by_default = true);
        let value = |rm: &NodeId| {
            let reported = recovery.promises.values().filter_map(|accepted| accepted.get(rm));
            reported.max().map_or(is_prepared_by_default, |(_, value)| *value)
        };
        let values = recovery.peers.iter().map(|rm| (*rm, value(rm))).collect();
        let peers = recovery.peers.clone();
        let acceptors = ctx.settings.acceptors.clone();
        ctx.send_all(&acceptors, &Message::Phase2a { tx, ballot, values, peers });
    }
}

impl Coordinator {
    /// The outcome is known, and the client gets its response.
    pub(super) fn learned(&mut self, tx: TxId, outcome: Outcome, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get(&tx) else { return };
        if !matches!(open.phase, Phase::Waiting) {
            return;
        }
        let Some(open) = self.open.remove(&tx) else { return };
        ctx.cancel_timer(Timer::Vote(tx));
        let operation = open.operation;
        ctx.note(Note::Decided { tx, operation, outcome });
        let read = open.read.into_values().flatten().collect();
        ctx.answer(operation, outcome, Output::Committed { read });
        self.known.insert(tx, outcome);
    }

    /// The participants of a transaction whose outcome is not known yet.
    pub(super) fn undecided(&self, tx: TxId) -> Option<Vec<NodeId>> {
        let open = self.open.get(&tx)?;
        let waits = matches!(open.phase, Phase::Waiting);
        waits.then(|| open.parts.keys().copied().collect())
    }
}
