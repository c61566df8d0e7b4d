//! The coordinator: the work of a transaction, phase 1, phase 2, and recovery.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{NodeId, OperationId, Start, bug};

use crate::shared::bank::{Operation, Output, Posting, TxId, home};

use super::bugs::{
    FORGETS_BEFORE_ACKS, MISSING_VOTE_IS_YES, REUSES_TRANSACTION_IDS, UNFORCED_COLLECTING,
    UNFORCED_COMMIT, WRONG_PRESUMPTION,
};
use super::context::{Ctx, Write};
use super::message::{State, Vote};
use super::work::{Work, Worked};
use super::{Commit, Form, Message, Note, Outcome, Record, Timer};

/// A transaction that the coordinator has not forgotten.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Open {
    /// The client's operation.
    pub(super) operation: OperationId,
    /// The work of each participant. After a crash, only the participants are known.
    pub(super) parts: BTreeMap<NodeId, Vec<Posting>>,
    /// What each participant read.
    pub(super) read: BTreeMap<NodeId, Vec<Posting>>,
    /// Its phase.
    pub(super) phase: Phase,
}

/// The phase of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Phase {
    /// Participants do their work, and these are done.
    Working { worked: BTreeSet<NodeId> },
    /// Participants vote, and these have.
    Voting { votes: BTreeMap<NodeId, Vote> },
    /// Three-phase commit: participants are told that all voted yes, and these have acknowledged it.
    PreCommitting { acks: BTreeSet<NodeId> },
    /// Some participants have not acknowledged the outcome.
    Telling { outcome: Outcome, unacked: BTreeSet<NodeId> },
    /// Other nodes decide and announce the outcome.
    Waiting,
}

/// The coordinator of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Coordinator {
    incarnation: u32,
    /// The number of transactions it has started since its last restart.
    number: u64,
    pub(super) open: BTreeMap<TxId, Open>,
    /// The outcomes that the coordinator must never forget, in protocols that require this.
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub(super) known: BTreeMap<TxId, Outcome>,
    /// The restart counts that participants have reported.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    restarts: BTreeMap<NodeId, u32>,
}

impl Coordinator {
    /// Recovery. If a transaction has an outcome but no end record, its outcome is sent again. Presumed commit: if it
    /// has a collecting record but no outcome, it is aborted (Mohan, Lindsay & Obermarck 1986, §3 and §4).
    pub(super) fn recover(start: &Start<'_, Commit>, ctx: &mut Ctx<'_, '_>) -> Self {
        let mut incarnation = start.incarnation;
        bug!(ctx, REUSES_TRANSACTION_IDS, incarnation = 0);
        let (open, known) = (BTreeMap::new(), BTreeMap::new());
        let mut coordinator =
            Self { incarnation, number: 0, open, known, restarts: BTreeMap::new() };
        let form = ctx.settings.protocol;
        for record in start.journal.records() {
            match record {
                Record::Collecting { tx, operation, participants } => {
                    coordinator.reopen(*tx, *operation, Outcome::Abort, participants);
                }
                Record::Decided { tx, operation, outcome, participants } => {
                    coordinator.open.remove(tx);
                    if form.acks(*outcome) {
                        coordinator.reopen(*tx, *operation, *outcome, participants);
                    } else if form.keeps(*outcome) {
                        coordinator.known.insert(*tx, *outcome);
                    }
                }
                Record::End { tx } => drop(coordinator.open.remove(tx)),
                Record::Prepared { .. }
                | Record::PreCommitted { .. }
                | Record::Concluded { .. }
                | Record::Checkpoint { .. }
                | Record::Accepted { .. } => {}
            }
        }
        let txs: Vec<TxId> = coordinator.open.keys().copied().collect();
        for tx in txs {
            coordinator.resend(tx, ctx);
        }
        coordinator
    }

    fn reopen(
        &mut self,
        tx: TxId,
        operation: OperationId,
        outcome: Outcome,
        participants: &[NodeId],
    ) {
        let unacked = participants.iter().copied().collect();
        let phase = Phase::Telling { outcome, unacked };
        let (parts, read) = (BTreeMap::new(), BTreeMap::new());
        self.open.insert(tx, Open { operation, parts, read, phase });
    }

    /// A client requests a transaction, and the participants receive their work.
    pub(super) fn begin(&mut self, id: OperationId, operation: &Operation, ctx: &mut Ctx<'_, '_>) {
        if self.open.values().any(|open| open.operation == id) {
            return; // The client asks again; it is on its way.
        }
        if !ctx.inner.is_first_attempt() {
            ctx.probe("asked-again");
            return ctx.inner.give_up(id); // It may have committed: what was done is forgotten.
        }
        let Some(postings) = operation.postings(ctx.settings.accounts) else {
            return ctx.inner.fail(id);
        };
        self.number += 1;
        let tx = TxId { coordinator: ctx.id(), incarnation: self.incarnation, number: self.number };
        let mut parts: BTreeMap<NodeId, Vec<Posting>> = BTreeMap::new();
        for posting in postings {
            let to = home(posting.account, &ctx.settings.participants);
            parts.entry(to).or_default().push(posting);
        }
        for (to, postings) in &parts {
            let restarts = self.restarts_of(*to);
            let work = Work { tx, operation: id, postings: postings.clone(), restarts };
            ctx.send(*to, Message::Work(work));
        }
        ctx.set_timer(Timer::Work(tx), ctx.settings.work_timeout);
        let phase = Phase::Working { worked: BTreeSet::new() };
        self.open.insert(tx, Open { operation: id, parts, read: BTreeMap::new(), phase });
    }

    fn restarts_of(&self, participant: NodeId) -> u32 {
        self.restarts.get(&participant).copied().unwrap_or(0)
    }

    /// A participant has restarted, and has lost its locks. It may take them again in transactions that have not begun
    /// to commit, because these have released no other lock.
    fn restarted(&mut self, from: NodeId, restarts: u32, ctx: &mut Ctx<'_, '_>) {
        if restarts <= self.restarts_of(from) {
            return;
        }
        self.restarts.insert(from, restarts);
        for (tx, Open { operation, parts, phase, .. }) in &mut self.open {
            if let (Phase::Working { worked }, Some(postings)) = (phase, parts.get(&from)) {
                worked.remove(&from);
                let postings = postings.clone();
                let work = Work { tx: *tx, operation: *operation, postings, restarts };
                ctx.send(from, Message::Work(work));
            }
        }
    }

    /// A participant has its locks. When all have, the commit protocol begins.
    pub(super) fn worked(&mut self, from: NodeId, reply: Worked, ctx: &mut Ctx<'_, '_>) {
        let Worked { tx, read, restarts, is_refused } = reply;
        if is_refused {
            return self.restarted(from, restarts, ctx);
        }
        if restarts != self.restarts_of(from) {
            return; // These locks were lost in a crash.
        }
        let Some(open) = self.open.get_mut(&tx) else { return };
        let Phase::Working { worked } = &mut open.phase else { return };
        worked.insert(from);
        open.read.insert(from, read);
        if worked.len() == open.parts.len() {
            ctx.cancel_timer(Timer::Work(tx));
            self.prepare(tx, ctx);
        }
    }

    /// The work took too long. No participant was asked to prepare, so the cancellation need not be reliable.
    pub(super) fn work_timeout(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.remove(&tx) else { return };
        ctx.probe("work-timeout");
        for to in open.parts.keys() {
            ctx.send(*to, Message::Cancel { tx });
        }
        ctx.inner.fail(open.operation);
    }

    /// Phase 1. With presumed commit, the coordinator first records whose votes it collects (§4).
    fn prepare(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        let operation = open.operation;
        let participants: Vec<NodeId> = open.parts.keys().copied().collect();
        let writers = open.parts.iter().filter(|(_, part)| !ctx.settings.is_read_only(part));
        let peers: Vec<NodeId> = writers.map(|(id, _)| *id).collect();
        let form = ctx.settings.protocol;
        if form == Form::PresumedCommit {
            let participants = participants.clone();
            let mut write = Write::Forced;
            bug!(ctx, UNFORCED_COLLECTING, write = Write::Lazy);
            ctx.write_as(write, Record::Collecting { tx, operation, participants });
        }
        ctx.note(Note::Began { tx, operation, participants: participants.clone() });
        open.phase = Phase::Voting { votes: BTreeMap::new() };
        match form {
            Form::TwoPhase
            | Form::PresumedAbort
            | Form::PresumedCommit
            | Form::ThreePhase
            | Form::Decentralised => {
                ctx.send_all(&participants, &Message::Prepare { tx, peers });
            }
            Form::InitiatedTwoPhase => {
                ctx.send(peers[0], Message::Initiate { tx, peers: peers.clone() });
            }
            Form::Linear => {
                open.phase = Phase::Waiting;
                ctx.send(peers[0], Message::Prepare { tx, peers: peers.clone() });
            }
            Form::PaxosCommit | Form::FasterPaxosCommit => {
                open.phase = Phase::Waiting;
                ctx.send(peers[0], Message::Initiate { tx, peers: peers.clone() });
            }
        }
        ctx.set_timer(Timer::Vote(tx), ctx.settings.vote_timeout);
    }

    /// A vote arrives. A single no decides the transaction, and so does the last yes.
    pub(super) fn vote(&mut self, from: NodeId, tx: TxId, vote: Vote, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        let Phase::Voting { votes } = &mut open.phase else { return };
        ctx.note(Note::Counted { tx, from, vote: vote.clone() });
        if let Vote::ReadOnly { read } = &vote {
            open.read.insert(from, read.clone());
        }
        let is_no = vote == Vote::No;
        let is_first = votes.insert(from, vote).is_none() && votes.len() == 1;
        if is_no {
            self.decide(tx, Outcome::Abort, ctx);
        } else if votes.len() == open.parts.len() {
            self.all_yes(tx, ctx);
        } else if is_first && ctx.settings.protocol == Form::InitiatedTwoPhase {
            self.ask_the_others(from, tx, ctx);
        }
    }

    /// The initiating participant is prepared, so all others are asked (Gray & Lamport 2006, §3.1).
    fn ask_the_others(&self, first: NodeId, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get(&tx) else { return };
        let peers: Vec<NodeId> = open.parts.keys().copied().collect();
        let others = peers.iter().filter(|id| **id != first);
        ctx.send_all(others, &Message::Prepare { tx, peers: peers.clone() });
        ctx.set_timer(Timer::Vote(tx), ctx.settings.vote_timeout);
    }

    fn all_yes(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        if ctx.settings.protocol != Form::ThreePhase {
            return self.decide(tx, Outcome::Commit, ctx);
        }
        // Skeen 1981: no process commits while another one is uncertain.
        open.phase = Phase::PreCommitting { acks: BTreeSet::new() };
        ctx.send_all(open.parts.keys(), &Message::PreCommit { tx });
        ctx.set_timer(Timer::Vote(tx), ctx.settings.vote_timeout);
    }

    /// Three-phase commit: a participant has learned that all voted yes.
    pub(super) fn pre_commit_ack(&mut self, from: NodeId, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        let Phase::PreCommitting { acks } = &mut open.phase else { return };
        acks.insert(from);
        if acks.len() == open.parts.len() {
            self.decide(tx, Outcome::Commit, ctx);
        }
    }

    /// Votes, or acknowledgements of a pre-commit, are missing. A participant that has not answered counts as down.
    pub(super) fn vote_timeout(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        match &open.phase {
            Phase::Voting { .. } if ctx.settings.protocol == Form::Decentralised => {
                self.ask_participants(tx, ctx);
            }
            Phase::Voting { .. } => {
                ctx.probe("vote-missing");
                let mut outcome = Outcome::Abort;
                bug!(ctx, MISSING_VOTE_IS_YES, outcome = Outcome::Commit);
                self.decide(tx, outcome, ctx);
            }
            Phase::PreCommitting { acks } if acks.is_empty() => {
                // No live participant knows yet that all voted yes. If the coordinator failed now, the decision would
                // be lost.
                ctx.send_all(open.parts.keys(), &Message::PreCommit { tx });
                ctx.set_timer(Timer::Vote(tx), ctx.settings.vote_timeout);
            }
            Phase::PreCommitting { .. } => self.decide(tx, Outcome::Commit, ctx),
            Phase::Waiting => self.ask_participants(tx, ctx),
            Phase::Working { .. } | Phase::Telling { .. } => {}
        }
    }

    /// Asks the participants for the outcome, in protocols where the coordinator does not decide.
    fn ask_participants(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get(&tx) else { return };
        let operation = open.operation;
        if !ctx.settings.protocol.is_paxos() {
            // In a chain, the first participant learns the outcome from the next one.
            let first = if ctx.settings.protocol == Form::Linear { 1 } else { open.parts.len() };
            let asked = open.parts.keys().take(first);
            ctx.send_all(asked, &Message::DecisionRequest { tx, operation });
        }
        ctx.set_timer(Timer::Vote(tx), ctx.settings.vote_timeout);
    }

    /// Phase 2.
    pub(super) fn decide(&mut self, tx: TxId, outcome: Outcome, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        let form = ctx.settings.protocol;
        let operation = open.operation;
        ctx.cancel_timer(Timer::Vote(tx));
        let told = open.told();
        let read: Vec<Posting> = open.read.values().flatten().copied().collect();
        let note = Note::Decided { tx, operation, outcome };
        let has_record = Self::write_decision(tx, operation, outcome, &told, ctx);
        match outcome {
            Outcome::Commit => ctx.note_when_durable(note),
            Outcome::Abort => ctx.note(note),
        }
        let message = outcome.message(tx);
        if form != Form::Decentralised && form != Form::Linear {
            ctx.send_all(&told, &message);
        }
        ctx.answer(operation, outcome, Output::Committed { read });
        let mut awaits_acks = form.acks(outcome) && !told.is_empty();
        bug!(ctx, FORGETS_BEFORE_ACKS, awaits_acks &= outcome == Outcome::Abort);
        if awaits_acks {
            let unacked = told.into_iter().collect();
            open.phase = Phase::Telling { outcome, unacked };
            ctx.set_timer(Timer::Resend(tx), ctx.settings.resend);
            return;
        }
        self.open.remove(&tx);
        if has_record && form.acks(outcome) {
            ctx.write(Record::End { tx });
        }
        if form.keeps(outcome) {
            self.known.insert(tx, outcome);
        }
    }

    /// Writes the record of a decision. It is forced if a participant could otherwise be told another outcome after a
    /// crash. Returns whether there is a record.
    fn write_decision(
        tx: TxId,
        operation: OperationId,
        outcome: Outcome,
        told: &[NodeId],
        ctx: &mut Ctx<'_, '_>,
    ) -> bool {
        let form = ctx.settings.protocol;
        if !form.coordinator_decides() {
            return false;
        }
        if told.is_empty() && outcome == Outcome::Commit {
            // All participants were readers, and none will ask for the outcome. Only a collecting record needs an end
            // record.
            if form == Form::PresumedCommit {
                ctx.write(Record::End { tx });
            }
            return false;
        }
        ctx.write(Record::Decided { tx, operation, outcome, participants: told.to_vec() });
        let mut must_force = form.coordinator_forces(outcome);
        bug!(ctx, UNFORCED_COMMIT, must_force &= outcome == Outcome::Abort);
        if must_force {
            ctx.force();
        }
        true
    }

    /// A participant has made the outcome durable. When all have, the transaction can be forgotten.
    pub(super) fn ack(&mut self, from: NodeId, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get_mut(&tx) else { return };
        let Phase::Telling { unacked, .. } = &mut open.phase else { return };
        unacked.remove(&from);
        if unacked.is_empty() {
            self.open.remove(&tx);
            ctx.cancel_timer(Timer::Resend(tx));
            ctx.write(Record::End { tx });
        }
    }

    /// Sends the outcome again to those who have not acknowledged it.
    pub(super) fn resend(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(open) = self.open.get(&tx) else { return };
        let Phase::Telling { outcome, unacked } = &open.phase else { return };
        ctx.send_all(unacked, &outcome.message(tx));
        ctx.set_timer(Timer::Resend(tx), ctx.settings.resend);
    }

    /// An uncertain participant asks. For a forgotten transaction, the response is the presumed outcome (§3, §4).
    pub(super) fn inquiry(&mut self, from: NodeId, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let form = ctx.settings.protocol;
        let mut presumed = form.presumption();
        bug!(
            ctx,
            WRONG_PRESUMPTION,
            if form == Form::TwoPhase {
                presumed = Some(Outcome::Commit);
            }
        );
        let outcome = match self.open.get(&tx).map(|open| &open.phase) {
            Some(Phase::Telling { outcome, .. }) => Some(*outcome),
            Some(_) => None,
            None => self.known.get(&tx).copied().or(presumed),
        };
        if let Some(outcome) = outcome {
            ctx.send(from, outcome.message(tx));
        }
    }

    /// Another node reports the outcome.
    pub(super) fn learn(&mut self, tx: TxId, outcome: Outcome, ctx: &mut Ctx<'_, '_>) {
        if ctx.settings.protocol.is_paxos() {
            return self.learned(tx, outcome, ctx);
        }
        let Some(open) = self.open.get(&tx) else { return };
        match open.phase {
            Phase::Voting { .. } | Phase::PreCommitting { .. } | Phase::Waiting => {
                self.decide(tx, outcome, ctx);
            }
            Phase::Working { .. } | Phase::Telling { .. } => {}
        }
    }

    /// Whether a transaction is in its commit protocol without an outcome.
    pub(super) fn is_undecided(&self, tx: TxId) -> bool {
        match self.open.get(&tx).map(|open| &open.phase) {
            Some(Phase::Voting { .. } | Phase::PreCommitting { .. } | Phase::Waiting) => true,
            Some(Phase::Working { .. } | Phase::Telling { .. }) | None => false,
        }
    }

    /// Three-phase commit: the coordinator's state, for a participant that has taken over.
    pub(super) fn state(&self, tx: TxId) -> Option<State> {
        match (self.known.get(&tx), self.open.get(&tx).map(|open| &open.phase)) {
            (Some(Outcome::Commit), _) => Some(State::Committed),
            (Some(Outcome::Abort), _) => Some(State::Aborted),
            (None, Some(Phase::PreCommitting { .. })) => Some(State::Committable),
            (None, Some(_)) => Some(State::Uncertain),
            (None, None) => None,
        }
    }
}

impl Open {
    /// The participants that must be told the outcome: all except those that left or aborted when they voted.
    fn told(&self) -> Vec<NodeId> {
        let votes = match &self.phase {
            Phase::Voting { votes } => Some(votes),
            Phase::Working { .. }
            | Phase::PreCommitting { .. }
            | Phase::Telling { .. }
            | Phase::Waiting => None,
        };
        let is_done = |id: &NodeId| match votes.and_then(|votes| votes.get(id)) {
            Some(Vote::No | Vote::ReadOnly { .. }) => true,
            Some(Vote::Yes) | None => false,
        };
        self.parts.keys().copied().filter(|id| !is_done(id)).collect()
    }
}
