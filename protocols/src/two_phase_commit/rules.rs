//! Two-phase commit of one transaction, with cooperative termination.
//!
//! **Source:** P. A. Bernstein, V. Hadzilacos and N. Goodman, *Concurrency Control and Recovery in
//! Database Systems*, 1987, §7.4. The steps, messages and records have the book's names.
//!
//! **System model:** sites crash, and restart with their logs. Links lose, duplicate, delay and
//! reorder messages. A timeout of any length is safe.
//!
//! **Differences:** all sites take part, so no message or record lists the participants. Every
//! record is forced to disk, also where the book allows a later write.
//!
//! **Left out:** the transaction's data and locks, and the garbage collection of the log.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, Duration, Labelled, Node, NodeId, Position, Sketch, Start, bug};

use super::TwoPhaseCommit;
use super::bugs::{ABORTS_AFTER_RESTART, ABORTS_ON_TIMEOUT, MAJORITY_COMMITS};

type Ctx<'a> = Context<'a, TwoPhaseCommit>;

/// All other sites are participants.
pub(super) const COORDINATOR: NodeId = NodeId(1);

/// Whether a site can commit its part of the transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub enum Vote {
    Yes,
    No,
}

/// The outcome of the transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub enum Decision {
    Commit,
    Abort,
}

/// A record of the distributed transaction log (DT log). Only this log survives a crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub enum Record {
    /// The coordinator has requested the votes.
    Start2pc,
    /// The participant votes Yes.
    Yes,
    /// A commit record or an abort record. The site has decided once this is on disk.
    Decided(Decision),
}

/// How far a site has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) enum State {
    /// It has not voted, so it may abort on its own.
    Initial,
    /// The coordinator waits for votes. It may still abort on its own.
    Collecting,
    /// The participant has voted Yes. It may neither commit nor abort on its own.
    Uncertain,
    Decided(Decision),
}

/// The state of the coordinator or of a participant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Site {
    pub(super) state: State,
    /// The vote that this site will cast.
    own_vote: Vote,
    /// The votes that the coordinator has, with its own.
    pub(super) votes: BTreeMap<NodeId, Vote>,
    /// The last record, until it is on disk. Only the debugger's figure and the role use this.
    pub(super) unsynced: Option<Position>,
    timeout: Duration,
}

/// The messages, in the order of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
#[non_exhaustive]
pub enum Message {
    /// VOTE-REQ, from the coordinator.
    VoteReq,
    /// YES or NO, to the coordinator.
    Vote { vote: Vote },
    /// COMMIT or ABORT, to an uncertain participant.
    Decision { decision: Decision },
    /// DECISION-REQ, from an uncertain participant to all other sites.
    DecisionReq,
}

/// A site has waited too long. Its state says for which message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub struct Timeout;

impl Node for Site {
    type Protocol = TwoPhaseCommit;

    fn on_start(start: Start<'_, TwoPhaseCommit>, ctx: &mut Ctx<'_>) -> Self {
        let mut site = Self {
            state: State::Initial,
            own_vote: if start.config.vote_no.contains(&start.id) { Vote::No } else { Vote::Yes },
            votes: BTreeMap::new(),
            unsynced: None,
            timeout: start.config.timeout,
        };
        if 0 < start.incarnation {
            site.recover(start.journal.records().next_back().copied(), ctx);
        } else if start.id == COORDINATOR {
            site.request_votes(ctx);
        } else {
            ctx.set_timer(Timeout, site.timeout);
        }
        site
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match (self.state, message) {
            (State::Initial, Message::VoteReq) => self.vote(ctx),
            (State::Collecting, Message::Vote { vote }) => self.collect(from, vote, ctx),
            (State::Uncertain, Message::Decision { decision }) => self.decide(decision, ctx),
            (_, Message::DecisionReq) => self.respond(from, ctx),
            _ => {} // The message is late, or a duplicate.
        }
    }

    fn on_timer(&mut self, Timeout: Timeout, ctx: &mut Ctx<'_>) {
        self.time_out(ctx);
    }

    fn on_synced(&mut self, through: Position, _ctx: &mut Ctx<'_>) {
        self.unsynced.take_if(|last| *last <= through);
    }

    fn role(&self) -> &'static str {
        super::figure::role(self)
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, TwoPhaseCommit>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

/// The protocol without failures. Steps 1 and 2 are the voting phase, 3 and 4 the decision phase.
impl Site {
    /// Step 1: the coordinator requests the votes of all participants.
    fn request_votes(&mut self, ctx: &mut Ctx<'_>) {
        ctx.broadcast(&Message::VoteReq);
        self.force(Record::Start2pc, ctx);
        self.state = State::Collecting;
        self.votes.insert(COORDINATOR, self.own_vote);
        ctx.set_timer(Timeout, self.timeout);
    }

    /// Step 2: a participant votes. Yes is a promise that must survive a crash, so it is logged
    /// before it is sent. After a No, the only possible decision is Abort.
    fn vote(&mut self, ctx: &mut Ctx<'_>) {
        match self.own_vote {
            Vote::Yes => {
                self.force(Record::Yes, ctx);
                self.state = State::Uncertain;
                ctx.set_timer(Timeout, self.timeout);
            }
            Vote::No => self.decide(Decision::Abort, ctx),
        }
        ctx.send(COORDINATOR, Message::Vote { vote: self.own_vote });
    }

    /// Step 3: the coordinator collects all votes. It commits only if each of them is Yes.
    fn collect(&mut self, from: NodeId, vote: Vote, ctx: &mut Ctx<'_>) {
        self.votes.insert(from, vote);
        let sites = ctx.node_count() as usize;
        if self.votes.len() < sites {
            return;
        }
        let yes_votes = self.votes.values().filter(|vote| **vote == Vote::Yes).count();
        let mut can_commit = yes_votes == sites;
        bug!(ctx, MAJORITY_COMMITS, can_commit = sites / 2 < yes_votes);
        self.announce(if can_commit { Decision::Commit } else { Decision::Abort }, ctx);
    }

    /// The coordinator logs its decision, and then sends it to the participants that voted Yes.
    fn announce(&mut self, decision: Decision, ctx: &mut Ctx<'_>) {
        self.decide(decision, ctx);
        for participant in ctx.others().filter(|id| self.votes.get(id) == Some(&Vote::Yes)) {
            ctx.send(participant, Message::Decision { decision });
        }
    }

    /// Step 4, and every other decision: the site logs it and stops waiting.
    fn decide(&mut self, decision: Decision, ctx: &mut Ctx<'_>) {
        self.force(Record::Decided(decision), ctx);
        self.state = State::Decided(decision);
        ctx.cancel_timer(Timeout);
    }

    /// Writes a record to the DT log. Later messages leave the site only when it is on disk.
    fn force(&mut self, record: Record, ctx: &mut Ctx<'_>) {
        self.unsynced = Some(ctx.append(record));
        ctx.sync();
    }
}

/// Failures.
impl Site {
    /// The timeout actions. A site that has promised nothing aborts. An uncertain one can only ask.
    fn time_out(&mut self, ctx: &mut Ctx<'_>) {
        match self.state {
            State::Initial => self.decide(Decision::Abort, ctx),
            State::Collecting => self.announce(Decision::Abort, ctx),
            State::Uncertain => {
                self.request_decision(ctx);
                bug!(ctx, ABORTS_ON_TIMEOUT, self.decide(Decision::Abort, ctx));
            }
            State::Decided(_) => {}
        }
    }

    /// Cooperative termination, the initiator: it asks all other sites, until one of them responds.
    /// It is *blocked* while it reaches only sites that are uncertain too.
    fn request_decision(&self, ctx: &mut Ctx<'_>) {
        ctx.broadcast(&Message::DecisionReq);
        ctx.set_timer(Timeout, self.timeout);
    }

    /// Cooperative termination, the responder: it sends its decision. If it has promised nothing,
    /// it aborts first, so that it cannot vote Yes or commit later.
    fn respond(&mut self, initiator: NodeId, ctx: &mut Ctx<'_>) {
        let decision = match self.state {
            State::Decided(decision) => decision,
            State::Initial | State::Collecting => {
                self.decide(Decision::Abort, ctx);
                Decision::Abort
            }
            State::Uncertain => return ctx.probe("both-uncertain"),
        };
        ctx.send(initiator, Message::Decision { decision });
    }

    /// Recovery: the last record of the DT log says what the site may have sent before its crash.
    fn recover(&mut self, last: Option<Record>, ctx: &mut Ctx<'_>) {
        match last {
            Some(Record::Decided(decision)) => self.state = State::Decided(decision),
            // It has sent neither YES nor COMMIT, so no site can have committed.
            None | Some(Record::Start2pc) => self.decide(Decision::Abort, ctx),
            // The others may have decided either way, so it cannot recover independently.
            Some(Record::Yes) => {
                self.state = State::Uncertain;
                self.request_decision(ctx);
                bug!(ctx, ABORTS_AFTER_RESTART, self.decide(Decision::Abort, ctx));
            }
        }
    }
}
