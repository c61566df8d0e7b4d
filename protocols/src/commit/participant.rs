//! A participant: its work and locks, its vote, the outcome, and recovery.

use std::collections::{BTreeMap, VecDeque};
use std::num::NonZeroU32;

use serde::Serialize;

use orrery_sim::{DurationRange, NodeId, OperationId, Start, bug};

use crate::shared::bank::{Bank, Posting, TxId, accounts_at};

use super::bugs::{
    ABORTS_WHILE_COMMITTABLE, ABORTS_WHILE_UNCERTAIN, CHECKPOINT_OMITS_IN_DOUBT,
    COMMITS_WHILE_UNCERTAIN, NO_INQUIRY_AFTER_RESTART, READER_UNLOCKS_EARLY,
    UNCERTAIN_PEER_MEANS_ABORT, UNFORCED_PHASE_2A, UNFORCED_YES, UNLOCKS_AT_VOTE,
};
use super::context::{Ctx, Write};
use super::message::{State, Vote};
use super::sites::CHANGE_OF_MIND;
use super::three_phase::Termination;
use super::work::{Work, Worked};
use super::{Commit, Form, Message, Note, Outcome, Record, Timer};

/// A participant's part of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Branch {
    /// The transaction.
    pub tx: TxId,
    /// The client's operation.
    pub operation: OperationId,
    /// The changes to its accounts.
    pub postings: Vec<Posting>,
}

/// A transaction in doubt: the participant voted yes and does not know the outcome.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Prepared {
    /// Its part.
    pub branch: Branch,
    /// All participants that have something to commit.
    pub peers: Vec<NodeId>,
    /// Three-phase commit: whether it knows that all voted yes.
    pub(super) is_committable: bool,
    /// Whether it has crashed since it voted.
    pub(super) has_crashed: bool,
    /// How often it has asked for the outcome.
    pub(super) asked: u32,
}

/// A finished transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Finished {
    /// The outcome.
    pub outcome: Outcome,
    /// The client's operation, if it is known.
    pub operation: Option<OperationId>,
}

/// The participant of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Participant {
    /// Accounts and locks.
    pub bank: Bank,
    /// Its restart count, if it has restarted.
    #[serde(skip_serializing_if = "Option::is_none")]
    restarts: Option<NonZeroU32>,
    /// Work that waits for locks, in order.
    pub(super) waiting: VecDeque<Branch>,
    /// Work that is done and not voted on.
    pub(super) active: BTreeMap<TxId, Branch>,
    /// Work whose locks it has released without voting yes. This grows with the run.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub(super) dropped: BTreeMap<TxId, OperationId>,
    /// Transactions in doubt: it voted yes and does not know the outcome.
    pub(super) prepared: BTreeMap<TxId, Prepared>,
    /// The outcomes of all other transactions. This grows with the run.
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub(super) finished: BTreeMap<TxId, Finished>,
    /// The finished transactions that it decided heuristically, and whose true outcome it has not heard.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) guesses: BTreeMap<TxId, OperationId>,
    /// Decentralised commit: the votes received.
    pub(super) votes: BTreeMap<TxId, BTreeMap<NodeId, bool>>,
    /// Three-phase commit: transactions for which it has taken over from a coordinator that is down.
    pub(super) terminations: BTreeMap<TxId, Termination>,
    /// Faster Paxos Commit: the acceptors' messages.
    pub(super) tallies: BTreeMap<TxId, super::paxos_commit::Tally>,
    /// Whether the scenario makes it vote no on every transaction.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) votes_no: bool,
}

impl Participant {
    /// Restores the state from the journal. A prepared transaction without an outcome is in doubt, and holds its locks
    /// again.
    pub(super) fn recover(start: &Start<'_, Commit>, ctx: &mut Ctx<'_, '_>) -> Self {
        let settings = ctx.settings;
        let hosted = accounts_at(start.id, settings.accounts, &settings.participants);
        let mut participant = Self {
            bank: Bank::new(hosted, settings.balance),
            restarts: NonZeroU32::new(start.incarnation),
            waiting: VecDeque::new(),
            active: BTreeMap::new(),
            dropped: BTreeMap::new(),
            prepared: BTreeMap::new(),
            finished: BTreeMap::new(),
            guesses: BTreeMap::new(),
            votes: BTreeMap::new(),
            terminations: BTreeMap::new(),
            tallies: BTreeMap::new(),
            votes_no: settings.votes_no.contains(&start.id),
        };
        for record in start.journal.records() {
            participant.replay(record);
        }
        for (tx, prepared) in &participant.prepared {
            participant.bank.lock(*tx, &prepared.branch.postings);
        }
        let mut to_inquire: Vec<TxId> = participant.prepared.keys().copied().collect();
        bug!(ctx, NO_INQUIRY_AFTER_RESTART, to_inquire.clear());
        for tx in to_inquire {
            participant.wait_for_outcome(tx, ctx);
        }
        participant
    }

    fn replay(&mut self, record: &Record) {
        match record {
            Record::Checkpoint { balances, finished } => {
                self.bank = Bank::restored(balances.clone());
                self.finished.clone_from(finished);
                self.prepared.clear();
            }
            Record::Prepared { branch, peers } => {
                let (branch, peers) = (branch.clone(), peers.clone());
                let (is_committable, has_crashed, asked) = (false, true, 0);
                let prepared = Prepared { branch, peers, is_committable, has_crashed, asked };
                self.finished.remove(&prepared.branch.tx);
                self.prepared.insert(prepared.branch.tx, prepared);
            }
            Record::PreCommitted { tx } => {
                if let Some(prepared) = self.prepared.get_mut(tx) {
                    prepared.is_committable = true;
                }
            }
            Record::Concluded { tx, operation, outcome } => {
                let known = self.prepared.get(tx).map(|prepared| prepared.branch.operation);
                let known = known.or_else(|| self.finished.get(tx)?.operation);
                // A record that omits a known operation marks a heuristic decision.
                match (operation, known) {
                    (None, Some(known)) => self.guesses.insert(*tx, known),
                    _ => self.guesses.remove(tx),
                };
                if let Some(prepared) = self.prepared.remove(tx)
                    && *outcome == Outcome::Commit
                {
                    self.bank.apply(&prepared.branch.postings);
                }
                self.finished
                    .insert(*tx, Finished { outcome: *outcome, operation: operation.or(known) });
            }
            Record::Collecting { .. }
            | Record::Decided { .. }
            | Record::End { .. }
            | Record::Accepted { .. } => {}
        }
    }
}

/// Work.
impl Participant {
    /// Its restart count.
    pub(super) fn incarnation(&self) -> u32 {
        self.restarts.map_or(0, NonZeroU32::get)
    }

    /// Locks the accounts, now or when they are available. Refuses work that an earlier incarnation may have done.
    pub(super) fn work(&mut self, work: Work, ctx: &mut Ctx<'_, '_>) {
        let tx = work.tx;
        let branch = Branch { tx, operation: work.operation, postings: work.postings };
        let restarts = self.incarnation();
        if work.restarts != restarts {
            let refusal = Worked { tx, read: vec![], restarts, is_refused: true };
            return ctx.send(tx.coordinator, Message::Worked(refusal));
        }
        let is_old = self.finished.get(&tx).is_some_and(|finished| {
            finished.operation.is_none_or(|operation| operation == branch.operation)
        });
        let is_known = self.active.contains_key(&tx)
            || self.prepared.contains_key(&tx)
            || self.waiting.iter().any(|waiting| waiting.tx == tx);
        // Two-phase locking: a transaction that has released a lock must not take it again.
        let is_dropped = self.dropped.get(&tx) == Some(&branch.operation);
        if is_old || is_known || is_dropped {
            return ctx.probe("work-twice");
        }
        ctx.set_timer(Timer::Idle(tx), ctx.settings.idle);
        self.waiting.push_back(branch);
        self.grant(ctx);
        if self.waiting.iter().any(|waiting| waiting.tx == tx) {
            ctx.note(Note::Waits { tx });
        }
    }

    /// Grants available locks to waiting work, in order. Readers hold them until they vote.
    fn grant(&mut self, ctx: &mut Ctx<'_, '_>) {
        for branch in std::mem::take(&mut self.waiting) {
            if !self.bank.lock(branch.tx, &branch.postings) {
                self.waiting.push_back(branch);
                continue;
            }
            let tx = branch.tx;
            let read = self.bank.read(&branch.postings);
            bug!(
                ctx,
                READER_UNLOCKS_EARLY,
                if ctx.settings.is_read_only(&branch.postings) {
                    self.bank.unlock(tx);
                }
            );
            self.active.insert(tx, branch);
            let reply = Worked { tx, read, restarts: self.incarnation(), is_refused: false };
            ctx.send(tx.coordinator, Message::Worked(reply));
        }
    }

    /// Cancels work on which it has not voted, because the coordinator cancelled it or does not answer.
    pub(super) fn drop_work(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        self.waiting.retain(|waiting| waiting.tx != tx);
        if let Some(branch) = self.active.remove(&tx) {
            self.dropped.insert(tx, branch.operation);
            self.bank.unlock(tx);
        }
        ctx.cancel_timer(Timer::Idle(tx));
        self.grant(ctx);
    }
}

/// The vote.
impl Participant {
    /// Phase 1. The participant votes yes if it can commit, after making this durable. It keeps its locks.
    pub(super) fn prepare(
        &mut self,
        from: NodeId,
        tx: TxId,
        peers: &[NodeId],
        ctx: &mut Ctx<'_, '_>,
    ) {
        if self.prepared.contains_key(&tx) {
            return; // Asked twice, and answered once.
        }
        let Some(branch) = self.active.get(&tx) else { return self.refuse(tx, None, peers, ctx) };
        let (postings, operation) = (branch.postings.clone(), branch.operation);
        if self.votes_no {
            return self.refuse(tx, Some(operation), peers, ctx);
        }
        if ctx.settings.is_read_only(&postings) {
            let vote = Vote::ReadOnly { read: self.bank.read(&postings) };
            ctx.note(Note::Voted { tx, operation, vote: vote.clone() });
            self.drop_work(tx, ctx);
            return ctx.send(from, Message::Vote { tx, vote });
        }
        if !self.bank.covers(&postings) || ctx.buggify(CHANGE_OF_MIND) {
            return self.refuse(tx, Some(operation), peers, ctx);
        }
        ctx.cancel_timer(Timer::Idle(tx));
        let Some(branch) = self.active.remove(&tx) else { return };
        let mut write = Write::Forced;
        bug!(ctx, UNFORCED_YES, write = Write::Lazy);
        bug!(
            ctx,
            UNFORCED_PHASE_2A,
            if ctx.settings.protocol.is_paxos() {
                write = Write::Lazy;
            }
        );
        ctx.write_as(write, Record::Prepared { branch: branch.clone(), peers: peers.to_vec() });
        let (is_committable, has_crashed, asked) = (false, false, 0);
        let prepared =
            Prepared { branch, peers: peers.to_vec(), is_committable, has_crashed, asked };
        self.prepared.insert(tx, prepared);
        ctx.note(Note::Voted { tx, operation, vote: Vote::Yes });
        ctx.note_when_durable(Note::Prepared { tx, operation });
        Self::tell_vote(tx, true, peers, ctx);
        bug!(ctx, UNLOCKS_AT_VOTE, {
            self.bank.unlock(tx);
            self.grant(ctx);
        });
        if let Some(heuristic) = ctx.settings.heuristic {
            ctx.set_timer(Timer::Heuristic(tx), heuristic.after);
        }
        self.wait_for_outcome(tx, ctx);
    }

    /// Votes no and aborts, whatever the others do.
    fn refuse(
        &mut self,
        tx: TxId,
        operation: Option<OperationId>,
        peers: &[NodeId],
        ctx: &mut Ctx<'_, '_>,
    ) {
        match self.finished.get(&tx).map(|finished| finished.outcome) {
            Some(Outcome::Commit) => return,
            Some(Outcome::Abort) if self.hides_guess(tx, ctx.settings.protocol) => return,
            Some(Outcome::Abort) => {}
            None => self.abort_alone(tx, operation, ctx),
        }
        if let Some(operation) = operation {
            ctx.note(Note::Voted { tx, operation, vote: Vote::No });
        }
        Self::tell_vote(tx, false, peers, ctx);
    }

    /// Aborts a transaction on which it has not voted. With presumed abort, the record will never be needed (§3).
    pub(super) fn abort_alone(
        &mut self,
        tx: TxId,
        operation: Option<OperationId>,
        ctx: &mut Ctx<'_, '_>,
    ) {
        self.drop_work(tx, ctx);
        let outcome = Outcome::Abort;
        ctx.write(Record::Concluded { tx, operation, outcome });
        self.finished.insert(tx, Finished { outcome, operation });
        if ctx.settings.protocol.forgets_own_aborts() {
            return;
        }
        ctx.force();
        if let Some(operation) = operation {
            ctx.note_when_durable(Note::Decided { tx, operation, outcome });
        }
    }

    /// Sends its vote to the nodes that count it.
    fn tell_vote(tx: TxId, is_yes: bool, peers: &[NodeId], ctx: &mut Ctx<'_, '_>) {
        let vote = if is_yes { Vote::Yes } else { Vote::No };
        match ctx.settings.protocol {
            Form::TwoPhase
            | Form::PresumedAbort
            | Form::PresumedCommit
            | Form::InitiatedTwoPhase
            | Form::ThreePhase => {
                ctx.send(tx.coordinator, Message::Vote { tx, vote });
            }
            Form::Linear => Self::pass_on(tx, is_yes, peers, ctx),
            Form::Decentralised => Self::tell_everybody(tx, &vote, peers, ctx),
            Form::PaxosCommit | Form::FasterPaxosCommit => {
                Self::phase_2a(tx, is_yes, peers, ctx);
            }
        }
    }
}

/// The outcome.
impl Participant {
    /// Another node reports the outcome.
    pub(super) fn hear(&mut self, from: NodeId, tx: TxId, outcome: Outcome, ctx: &mut Ctx<'_, '_>) {
        if ctx.settings.protocol == Form::Linear {
            self.told_in_chain(from, tx, outcome, ctx);
        } else {
            self.told(tx, outcome, ctx);
        }
    }

    /// Phase 2: finishes the transaction, and makes this durable before acknowledging it.
    pub(super) fn told(&mut self, tx: TxId, outcome: Outcome, ctx: &mut Ctx<'_, '_>) {
        let form = ctx.settings.protocol;
        if self.prepared.contains_key(&tx) {
            return self.conclude(tx, outcome, ctx);
        }
        match (self.finished.get(&tx).map(|finished| finished.outcome), self.guesses.remove(&tx)) {
            // Only the first report is certain. After the acknowledgement, a late inquiry gets a presumption.
            (Some(did), Some(operation)) => {
                if did != outcome {
                    ctx.note(Note::HeuristicDamage { tx, operation, did, should: outcome });
                }
                // Peers that ask from now on must get the true outcome. The accounts stay as they are.
                let outcome = if ctx.settings.cooperative { outcome } else { did };
                self.finished.entry(tx).and_modify(|finished| finished.outcome = outcome);
                ctx.write(Record::Concluded { tx, operation: Some(operation), outcome });
                ctx.force();
            }
            (None, _) if outcome == Outcome::Abort => {
                let branch = self.active.get(&tx);
                let operation = branch.map(|branch| branch.operation);
                self.abort_alone(tx, operation, ctx);
            }
            // The participant knows the outcome already. Or this is a repeated commit of a transaction that its disk
            // has lost.
            (Some(_) | None, _) => {}
        }
        if form.acks(outcome) {
            ctx.send(tx.coordinator, Message::Ack { tx });
        }
    }

    /// Applies the outcome of a transaction in doubt.
    pub(super) fn conclude(&mut self, tx: TxId, outcome: Outcome, ctx: &mut Ctx<'_, '_>) {
        let Some(Prepared { branch, .. }) = self.prepared.remove(&tx) else { return };
        let (form, operation) = (ctx.settings.protocol, branch.operation);
        if outcome == Outcome::Commit {
            self.bank.apply(&branch.postings);
        }
        self.bank.unlock(tx);
        self.finished.insert(tx, Finished { outcome, operation: Some(operation) });
        self.votes.remove(&tx);
        self.tallies.remove(&tx);
        self.terminations.remove(&tx);
        let is_guess = self.guesses.contains_key(&tx);
        ctx.write(Record::Concluded { tx, operation: (!is_guess).then_some(operation), outcome });
        if form.participant_forces(outcome) {
            ctx.force();
        }
        ctx.note(Note::Decided { tx, operation, outcome });
        for timer in [Timer::Outcome(tx), Timer::Heuristic(tx), Timer::Poll(tx)] {
            ctx.cancel_timer(timer);
        }
        if form.acks(outcome) && !is_guess {
            ctx.send(tx.coordinator, Message::Ack { tx });
        }
        self.grant(ctx);
        self.checkpoint(ctx);
    }

    /// Replaces a long journal by a checkpoint: the accounts, the finished transactions, and those in doubt.
    fn checkpoint(&mut self, ctx: &mut Ctx<'_, '_>) {
        let every = u64::from(ctx.settings.checkpoint);
        // On a node that is also a coordinator or an acceptor, the journal contains other records too.
        let is_alone = !ctx.settings.coordinators.contains(&ctx.id());
        if every == 0 || !is_alone || ctx.log.records < every + self.prepared.len() as u64 {
            return;
        }
        let (balances, finished) = (self.bank.balances().clone(), self.finished.clone());
        let mut records = vec![Record::Checkpoint { balances, finished }];
        for (tx, Finished { outcome, .. }) in self.guesses.keys().map(|tx| (*tx, self.finished[tx]))
        {
            records.push(Record::Concluded { tx, operation: None, outcome });
        }
        let mut in_doubt: Vec<&Prepared> = self.prepared.values().collect();
        bug!(ctx, CHECKPOINT_OMITS_IN_DOUBT, in_doubt.clear());
        for Prepared { branch, peers, is_committable, .. } in in_doubt {
            records.push(Record::Prepared { branch: branch.clone(), peers: peers.clone() });
            if *is_committable {
                records.push(Record::PreCommitted { tx: branch.tx });
            }
        }
        ctx.probe("checkpoint");
        ctx.checkpoint(records);
    }
}

/// In doubt.
impl Participant {
    /// Sets the timer after which an uncertain participant acts.
    pub(super) fn wait_for_outcome(&self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(prepared) = self.prepared.get(&tx) else { return };
        let settings = ctx.settings;
        match settings.protocol {
            Form::ThreePhase => ctx.set_timer(Timer::Outcome(tx), prepared.turn(ctx)),
            Form::TwoPhase
            | Form::PresumedAbort
            | Form::PresumedCommit
            | Form::InitiatedTwoPhase
            | Form::Linear
            | Form::Decentralised => ctx.set_timer(Timer::Outcome(tx), settings.inquiry),
            Form::PaxosCommit | Form::FasterPaxosCommit => {
                let most = settings.inquiry.saturating_add(settings.inquiry);
                let range = DurationRange::new(settings.inquiry, most);
                ctx.set_timer_between(Timer::Outcome(tx), range);
            }
        }
    }

    /// The participant has been uncertain for too long. In two-phase commit it may neither commit nor abort, only ask.
    pub(super) fn outcome_timeout(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let Some(prepared) = self.prepared.get_mut(&tx) else { return };
        prepared.asked += 1;
        let mut decision = prepared.unilateral_decision(ctx.settings);
        bug!(
            ctx,
            ABORTS_WHILE_COMMITTABLE,
            if prepared.is_committable {
                decision = Some(Outcome::Abort);
            }
        );
        bug!(ctx, COMMITS_WHILE_UNCERTAIN, decision = Some(Outcome::Commit));
        bug!(ctx, ABORTS_WHILE_UNCERTAIN, decision = Some(Outcome::Abort));
        if let Some(outcome) = decision {
            return self.conclude(tx, outcome, ctx);
        }
        let (operation, peers) = (prepared.branch.operation, prepared.peers.clone());
        // After a crash, its own vote is the one on its disk. Without a crash, the vote counts when its sync completes.
        let (asked, has_crashed) = (prepared.asked, prepared.has_crashed);
        let me = ctx.id();
        let others = peers.iter().filter(|id| **id != me);
        let request = Message::DecisionRequest { tx, operation };
        match ctx.settings.protocol {
            Form::TwoPhase
            | Form::PresumedAbort
            | Form::PresumedCommit
            | Form::InitiatedTwoPhase => {
                ctx.send(tx.coordinator, Message::Inquiry { tx, peers: peers.clone() });
                if ctx.settings.cooperative {
                    ctx.send_all(others, &request);
                }
            }
            Form::Decentralised => {
                ctx.send_all(others, &request);
                if has_crashed {
                    self.hear_vote(me, tx, true, ctx);
                }
            }
            Form::Linear => {
                let place = peers.iter().position(|id| *id == me);
                match place.and_then(|place| peers.get(place + 1)) {
                    Some(next) => ctx.send(*next, request),
                    None if has_crashed => {
                        return self.told_in_chain(me, tx, Outcome::Commit, ctx);
                    }
                    None => {}
                }
            }
            Form::ThreePhase => return self.terminate(tx, ctx),
            Form::PaxosCommit | Form::FasterPaxosCommit => {
                let candidate = ctx.settings.candidate(tx, asked);
                ctx.send(candidate, Message::Inquiry { tx, peers: peers.clone() });
            }
        }
        self.wait_for_outcome(tx, ctx);
    }

    /// Another participant is uncertain. If this one has not voted yet, it aborts, so that the other can too
    /// (Bernstein, Hadzilacos & Goodman 1987, §7.4, cooperative termination).
    pub(super) fn decision_request(
        &mut self,
        from: NodeId,
        tx: TxId,
        operation: OperationId,
        ctx: &mut Ctx<'_, '_>,
    ) {
        let form = ctx.settings.protocol;
        if self.prepared.contains_key(&tx) || self.hides_guess(tx, form) {
            let vote = Message::Vote { tx, vote: Vote::Yes };
            let reply = Message::DecisionReply { tx, state: State::Uncertain };
            return ctx.send(from, if form == Form::Decentralised { vote } else { reply });
        }
        if !self.finished.contains_key(&tx) {
            ctx.probe("aborted-for-another");
            self.abort_alone(tx, Some(operation), ctx);
        }
        let state = match self.finished.get(&tx).map(|finished| finished.outcome) {
            Some(Outcome::Commit) => State::Committed,
            Some(Outcome::Abort) | None => State::Aborted,
        };
        if state == State::Aborted && form.forgets_own_aborts() {
            // The other participant relies on this abort, so a crash must not undo it.
            ctx.force();
        }
        ctx.send(from, Message::DecisionReply { tx, state });
    }

    /// Another participant answers. If it is uncertain too, both stay blocked.
    pub(super) fn decision_reply(&mut self, tx: TxId, state: State, ctx: &mut Ctx<'_, '_>) {
        let mut outcome = state.outcome();
        bug!(ctx, UNCERTAIN_PEER_MEANS_ABORT, outcome = outcome.or(Some(Outcome::Abort)));
        match outcome {
            Some(outcome) => self.conclude(tx, outcome, ctx),
            None => ctx.probe("both-uncertain"),
        }
    }

    /// Whether it still acts towards others as if it were uncertain. It does not pass a heuristic decision off as a
    /// vote or an outcome while a coordinator can report the true one.
    pub(super) fn hides_guess(&self, tx: TxId, form: Form) -> bool {
        self.guesses.contains_key(&tx) && form.is_presuming()
    }

    /// A person or a policy makes the decision that no other node makes. It is not acknowledged, so that the
    /// coordinator still reports the true outcome.
    pub(super) fn heuristic(&mut self, tx: TxId, ctx: &mut Ctx<'_, '_>) {
        let (Some(prepared), Some(heuristic)) = (self.prepared.get(&tx), ctx.settings.heuristic)
        else {
            return;
        };
        let operation = prepared.branch.operation;
        let outcome = heuristic.outcome;
        ctx.note(Note::Heuristic { tx, operation, outcome });
        self.guesses.insert(tx, operation);
        self.conclude(tx, outcome, ctx);
    }
}

/// Accessors for monitors and tests.
impl Participant {
    /// What is in doubt.
    pub const fn in_doubt(&self) -> &BTreeMap<TxId, Prepared> {
        &self.prepared
    }

    /// Whether it remembers its vote on a transaction, or the outcome.
    pub(crate) fn remembers(&self, tx: TxId) -> bool {
        self.prepared.contains_key(&tx) || self.finished.contains_key(&tx)
    }
}
