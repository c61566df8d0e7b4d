//! The proposer: phases 1a and 2a ("Paxos Made Simple", §2.2), and when to try again (§2.4).

use serde::Serialize;

use orrery_sim::{Context, NodeId, OperationId, bug};

use super::ballot::{Ballot, Proposal};
use super::bugs::{
    BALLOTS_NOT_UNIQUE, COUNTS_DUPLICATES, FIRST_REPORT_WINS, FIXED_BACKOFF, OWN_VALUE_WINS,
};
use super::message::Message;
use super::process::{Note, Output, Paxos, Process, Record, Timer};

/// The state of a proposer. Only `tried` is durable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Proposer {
    /// The highest number that it has tried (§2.5): it never uses one twice.
    pub tried: Option<Ballot>,
    /// The highest number that it knows of. Lower numbers would be refused.
    pub seen: Option<Ballot>,
    /// The value that it proposes: that of its first waiting client.
    pub wish: Option<String>,
    /// The operations that wait for the chosen value.
    pub clients: Vec<OperationId>,
    /// Where it stands.
    pub phase: Phase,
}

/// The phase of a proposer's current number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Phase {
    /// It proposes nothing.
    Idle,
    /// It learned of a higher number, and waits before it tries again.
    GivingWay,
    /// Phase 1: it waits for promises.
    Preparing {
        /// Its number.
        ballot: Ballot,
        /// Who has promised.
        promises: Vec<NodeId>,
        /// The highest-numbered proposal that these reported.
        highest: Option<Proposal>,
    },
    /// Phase 1 is over, nothing was reported, and no client has a wish: a distinguished proposer
    /// ahead of its time.
    Prepared {
        /// Its number.
        ballot: Ballot,
        /// How many promised.
        promises: usize,
    },
    /// Phase 2: its proposal is out.
    Accepting {
        /// What it proposes.
        proposal: Proposal,
        /// How many promised.
        promises: usize,
    },
}

impl Phase {
    /// The number under which it works.
    pub(crate) const fn ballot(&self) -> Option<Ballot> {
        match self {
            Self::Idle | Self::GivingWay => None,
            Self::Preparing { ballot, .. } | Self::Prepared { ballot, .. } => Some(*ballot),
            Self::Accepting { proposal, .. } => Some(proposal.ballot),
        }
    }
}

impl Proposer {
    /// One that is idle, and has tried this number before.
    pub(crate) const fn new(tried: Option<Ballot>) -> Self {
        Self { tried, seen: tried, wish: None, clients: vec![], phase: Phase::Idle }
    }
}

impl Process {
    /// A client proposes a value. If another value has been chosen, the client gets that one.
    pub(super) fn propose(&mut self, id: OperationId, value: String, ctx: &mut Context<'_, Paxos>) {
        let only = self.settings.distinguished.filter(|only| *only != ctx.id());
        let Some(proposer) = self.proposer.as_mut().filter(|_| only.is_none()) else {
            return ctx.redirect(id, only);
        };
        let known = self.learner.as_ref().and_then(|learner| learner.learned.as_ref());
        if let Some(chosen) = known.filter(|_| self.settings.remembers) {
            return ctx.complete(id, Output::Chosen { value: chosen.value.clone() });
        }
        if !proposer.clients.contains(&id) {
            proposer.clients.push(id);
        }
        let wish = proposer.wish.get_or_insert(value).clone();
        match proposer.phase {
            Phase::Idle => self.prepare(ctx),
            Phase::Prepared { ballot, promises } => {
                self.accept(&Proposal { ballot, value: wish }, promises, ctx);
            }
            Phase::GivingWay | Phase::Preparing { .. } | Phase::Accepting { .. } => {}
        }
    }

    /// Phase 1a: chooses a number above all known ones and asks the acceptors to promise. The number is durable before
    /// it is sent.
    pub(super) fn prepare(&mut self, ctx: &mut Context<'_, Paxos>) {
        let Some(proposer) = &mut self.proposer else { return };
        let last = proposer.tried.max(proposer.seen);
        let round = last.map_or(1, |last| last.round + 1);
        let mut ballot = Ballot { round, proposer: ctx.id() };
        bug!(ctx, BALLOTS_NOT_UNIQUE, ballot.proposer = NodeId(1));
        proposer.tried = Some(ballot);
        proposer.phase = Phase::Preparing { ballot, promises: vec![], highest: None };
        ctx.set_timer_between(Timer::Retry, self.settings.timeout);
        self.write(Record::Tried { ballot }, ctx);
        self.note_when_durable(Note::Began { ballot }, ctx);
        let message = Message::Prepare { ballot };
        // Its own acceptor's promise goes to the disk in the same write.
        if self.acceptor.is_some() {
            self.handle_prepare(ctx.id(), ballot, ctx);
        }
        self.sync(ctx);
        Self::send_to(&self.settings.acceptors, &message, ctx);
    }

    /// Phase 1b arrives. With the promises of a majority, no proposal that is numbered less can be
    /// chosen any more but one that these have reported.
    pub(super) fn handle_promise(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        accepted: Option<Proposal>,
        ctx: &mut Context<'_, Paxos>,
    ) {
        let quorum = self.quorum();
        let Some(proposer) = &mut self.proposer else { return };
        let Phase::Preparing { ballot: current, promises, highest } = &mut proposer.phase else {
            return;
        };
        if *current != ballot {
            return; // An answer to an earlier try.
        }
        let mut is_duplicate = promises.contains(&from);
        bug!(ctx, COUNTS_DUPLICATES, is_duplicate = false);
        if is_duplicate {
            return ctx.probe("second-promise");
        }
        promises.push(from);
        if let Some(report) = accepted {
            ctx.probe("value-reported");
            let mut is_higher = highest.as_ref().is_none_or(|known| known.ballot < report.ballot);
            bug!(ctx, FIRST_REPORT_WINS, is_higher = highest.is_none());
            if is_higher {
                *highest = Some(report);
            }
        }
        if quorum <= promises.len() {
            let (promises, highest) = (promises.len(), highest.take());
            self.choose_value(ballot, promises, highest, ctx);
        }
    }

    /// The rule that makes it safe, P2c: the value of the highest-numbered proposal that was
    /// reported, since it may have been chosen. Only if there is none, any value, such as its own.
    fn choose_value(
        &mut self,
        ballot: Ballot,
        promises: usize,
        highest: Option<Proposal>,
        ctx: &mut Context<'_, Paxos>,
    ) {
        let Some(proposer) = &mut self.proposer else { return };
        let reported = highest.map(|proposal| proposal.value);
        let mut value = reported.or_else(|| proposer.wish.clone());
        bug!(ctx, OWN_VALUE_WINS, value = proposer.wish.clone().or(value));
        if let Some(value) = value {
            return self.accept(&Proposal { ballot, value }, promises, ctx);
        }
        proposer.phase = Phase::Prepared { ballot, promises };
        ctx.cancel_timer(Timer::Retry);
    }

    /// Phase 2a: asks the acceptors to accept.
    fn accept(&mut self, proposal: &Proposal, promises: usize, ctx: &mut Context<'_, Paxos>) {
        let Some(proposer) = &mut self.proposer else { return };
        proposer.phase = Phase::Accepting { proposal: proposal.clone(), promises };
        ctx.note(Note::Proposed { proposal: proposal.clone() });
        ctx.set_timer_between(Timer::Retry, self.settings.timeout);
        let message = Message::Accept { proposal: proposal.clone() };
        Self::send_to(&self.settings.acceptors, &message, ctx);
        // Its own acceptor's disk works while the message travels.
        if self.acceptor.is_some() {
            self.handle_accept(ctx.id(), proposal, ctx);
        }
    }

    /// An acceptor refuses, because it has promised a higher number.
    pub(super) fn handle_nack(
        &mut self,
        ballot: Ballot,
        promised: Ballot,
        ctx: &mut Context<'_, Paxos>,
    ) {
        if ballot < promised {
            self.hear_of(promised, ctx);
        }
    }

    /// "It is probably a good idea to abandon a proposal if some proposer has begun trying to issue a higher-numbered
    /// one" (§2.2, end). It tries again after a random time. Two proposers that tried again at once might obstruct each
    /// other forever (§2.4).
    pub(super) fn hear_of(&mut self, other: Ballot, ctx: &mut Context<'_, Paxos>) {
        let Some(proposer) = &mut self.proposer else { return };
        proposer.seen = proposer.seen.max(Some(other));
        let Some(ballot) = proposer.phase.ballot().filter(|current| *current < other) else {
            return;
        };
        ctx.note(Note::GaveWay { ballot, to: other });
        proposer.phase = Phase::GivingWay;
        let backoff = self.settings.backoff;
        bug!(ctx, FIXED_BACKOFF, return ctx.set_timer(Timer::Retry, backoff.min));
        ctx.set_timer_between(Timer::Retry, backoff);
    }

    /// Neither chosen nor refused for too long, or back after giving way: a higher number may have
    /// more luck, and never does harm.
    pub(super) fn retry(&mut self, ctx: &mut Context<'_, Paxos>) {
        let is_distinguished = self.settings.distinguished == Some(ctx.id());
        let is_over = self.learned().is_some();
        let Some(proposer) = &mut self.proposer else { return };
        match proposer.phase {
            Phase::Idle | Phase::Prepared { .. } => {}
            Phase::GivingWay | Phase::Preparing { .. } | Phase::Accepting { .. } => {
                proposer.phase = Phase::Idle;
                if !proposer.clients.is_empty() || (is_distinguished && !is_over) {
                    self.prepare(ctx);
                }
            }
        }
    }

    /// The chosen value is known. The waiting clients get it, and there is nothing left to propose.
    pub(super) fn tell_clients(&mut self, value: &str, ctx: &mut Context<'_, Paxos>) {
        let Some(proposer) = &mut self.proposer else { return };
        for id in proposer.clients.drain(..) {
            ctx.complete(id, Output::Chosen { value: value.to_owned() });
        }
        proposer.wish = None;
        proposer.phase = Phase::Idle;
        ctx.cancel_timer(Timer::Retry);
    }
}
