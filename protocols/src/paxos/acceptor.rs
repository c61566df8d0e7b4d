//! The acceptor: phases 1b and 2b ("Paxos Made Simple", §2.2). It is the memory of the algorithm.

use serde::Serialize;

use orrery_sim::{Context, NodeId, bug};

use super::ballot::{Ballot, Proposal};
use super::bugs::{
    ACCEPTANCE_NOT_DURABLE, ACCEPTS_WITHOUT_PROMISING, IGNORES_PROMISE, PROMISE_NOT_DURABLE,
};
use super::message::Message;
use super::process::{Learning, Note, Paxos, Process, Record};

/// The state that an acceptor must never lose (§2.5). It is durable before any message that depends on it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Acceptor {
    /// The highest number that it has promised: it accepts nothing below.
    pub promised: Option<Ballot>,
    /// The highest-numbered proposal that it has accepted.
    pub accepted: Option<Proposal>,
}

impl Acceptor {
    /// To accept a proposal is to promise its number as well.
    pub(super) fn accept(&mut self, proposal: &Proposal, ctx: &Context<'_, Paxos>) {
        let mut promised = self.promised.max(Some(proposal.ballot));
        bug!(ctx, ACCEPTS_WITHOUT_PROMISING, promised = self.promised);
        self.promised = promised;
        self.accepted = Some(proposal.clone());
    }
}

impl Process {
    /// Phase 1b: promises never again to accept a proposal that is numbered less, unless it has
    /// promised a higher number already, and reports the highest-numbered proposal that it has
    /// accepted.
    pub(super) fn handle_prepare(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        ctx: &mut Context<'_, Paxos>,
    ) {
        let Some(acceptor) = &mut self.acceptor else { return };
        if let Some(promised) = acceptor.promised.filter(|promised| ballot < *promised) {
            return self.ignore(from, ballot, promised, ctx);
        }
        let accepted = acceptor.accepted.clone();
        if acceptor.promised < Some(ballot) {
            acceptor.promised = Some(ballot);
            let mut record = Some(Record::Promised { ballot });
            bug!(ctx, PROMISE_NOT_DURABLE, record = None);
            self.persist(record, Note::Promised { ballot }, ctx);
        }
        self.answer(from, Message::Promise { ballot, accepted }, ctx);
        self.hear_of(ballot, ctx);
    }

    /// Phase 2b: accepts the proposal unless it has promised a higher number (P1a).
    pub(super) fn handle_accept(
        &mut self,
        from: NodeId,
        proposal: &Proposal,
        ctx: &mut Context<'_, Paxos>,
    ) {
        let Some(acceptor) = &mut self.acceptor else { return };
        let ballot = proposal.ballot;
        let mut higher_promise = acceptor.promised.filter(|promised| ballot < *promised);
        if higher_promise.is_some() {
            ctx.probe("accept-refused");
        }
        bug!(ctx, IGNORES_PROMISE, higher_promise = None);
        if let Some(promised) = higher_promise {
            return self.ignore(from, ballot, promised, ctx);
        }
        if acceptor.accepted.as_ref() != Some(proposal) {
            acceptor.accept(proposal, ctx);
            let mut record = Some(Record::Accepted { proposal: proposal.clone() });
            bug!(ctx, ACCEPTANCE_NOT_DURABLE, record = None);
            self.persist(record, Note::Accepted { proposal: proposal.clone() }, ctx);
        }
        self.report(from, proposal, ctx);
        self.hear_of(ballot, ctx);
    }

    /// Writes to stable storage (§2.5). The note and all later answers wait until the write is durable.
    fn persist(&mut self, record: Option<Record>, note: Note, ctx: &mut Context<'_, Paxos>) {
        if let Some(record) = record {
            self.write(record, ctx);
        }
        self.note_when_durable(note, ctx);
    }

    /// Reports an accepted proposal to the learners (§2.3).
    fn report(&mut self, proposer: NodeId, proposal: &Proposal, ctx: &mut Context<'_, Paxos>) {
        let mut listeners = vec![proposer];
        if self.settings.learning == Learning::Everybody {
            listeners.extend(self.settings.learners.iter().filter(|id| **id != proposer));
        }
        for to in listeners {
            self.answer(to, Message::Accepted { proposal: proposal.clone() }, ctx);
        }
    }

    /// A request that comes too late is ignored; to say so only saves time.
    fn ignore(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        promised: Ballot,
        ctx: &mut Context<'_, Paxos>,
    ) {
        if self.settings.nacks {
            self.answer(from, Message::Nack { ballot, promised }, ctx);
        }
    }
}
