//! A node: its roles, and the dispatch of messages to their rules.

use serde::Serialize;

use orrery_sim::{Context, Labelled, Node, NodeId, OperationId, Position, Sketch, Start};

use crate::shared::bank::Operation;

use super::context::{Ctx, Deferred, LogState};
use super::coordinator::Coordinator;
use super::message::{State, Vote};
use super::participant::Participant;
use super::paxos_commit::{Acceptor, Leader};
use super::{Commit, Form, Message, Outcome, Settings, Timer};

/// A node, which may have several roles at once: coordinator, participant and acceptor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Site {
    settings: Settings,
    #[serde(rename = "desk")] // Recordings and predicates have this name.
    pub(super) log: LogState,
    /// Its coordinator role.
    pub coordinator: Option<Coordinator>,
    /// Its participant role.
    pub participant: Option<Participant>,
    /// Its acceptor role.
    pub acceptor: Option<Acceptor>,
    /// Its role as a leader of ballots, which every acceptor has.
    pub leader: Option<Leader>,
}

impl Node for Site {
    type Protocol = Commit;

    fn on_start(start: Start<'_, Commit>, ctx: &mut Context<'_, Commit>) -> Self {
        let settings = start.config.clone();
        let records = start.journal.records().len() as u64;
        let mut log = LogState::new(start.journal.written(), records);
        let site_ctx = &mut Ctx { settings: &settings, log: &mut log, inner: ctx };
        let id = start.id;
        let coordinates = settings.coordinators.contains(&id);
        let coordinator = coordinates.then(|| Coordinator::recover(&start, site_ctx));
        let participates = settings.participants.contains(&id);
        let participant = participates.then(|| Participant::recover(&start, site_ctx));
        let accepts = settings.acceptors.contains(&id);
        let acceptor = accepts.then(|| Acceptor::recover(&start));
        let leader = accepts.then(|| Leader::new(start.incarnation));
        let mut site = Self { settings, log, coordinator, participant, acceptor, leader };
        site.settle(ctx);
        site
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Commit>) {
        self.dispatch(from, message, ctx);
        self.settle(ctx);
    }

    fn on_timer(&mut self, timer: Timer, inner: &mut Context<'_, Commit>) {
        let Self { settings, log, coordinator, participant, leader, .. } = self;
        let ctx = &mut Ctx { settings, log, inner };
        match (timer, coordinator, participant) {
            (Timer::Work(tx), Some(coordinator), _) => coordinator.work_timeout(tx, ctx),
            (Timer::Vote(tx), Some(coordinator), _) => {
                coordinator.vote_timeout(tx, ctx);
                if let (Some(leader), Some(peers)) = (leader, coordinator.undecided(tx)) {
                    leader.begin_ballot(tx, &peers, ctx);
                }
            }
            (Timer::Resend(tx), Some(coordinator), _) => coordinator.resend(tx, ctx),
            (Timer::Idle(tx), _, Some(participant)) => participant.drop_work(tx, ctx),
            (Timer::Outcome(tx), _, Some(participant)) => participant.outcome_timeout(tx, ctx),
            (Timer::Heuristic(tx), _, Some(participant)) => participant.heuristic(tx, ctx),
            (Timer::Poll(tx), _, Some(participant)) => participant.poll(tx, ctx),
            (Timer::Ballot(tx), _, _) => {
                if let Some(leader) = leader {
                    leader.ballot_timeout(tx);
                }
            }
            (Timer::Work(_) | Timer::Vote(_) | Timer::Resend(_), None, _)
            | (
                Timer::Idle(_) | Timer::Outcome(_) | Timer::Heuristic(_) | Timer::Poll(_),
                _,
                None,
            ) => {}
        }
        self.settle(inner);
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        inner: &mut Context<'_, Commit>,
    ) {
        let Self { settings, log, coordinator, .. } = self;
        let ctx = &mut Ctx { settings, log, inner };
        match coordinator {
            Some(coordinator) => coordinator.begin(id, &operation, ctx),
            None => ctx.inner.redirect(id, None),
        }
        self.settle(inner);
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, Commit>) {
        self.log.synced(through);
        self.settle(ctx);
    }

    fn role(&self) -> &'static str {
        match (&self.coordinator, &self.participant, &self.acceptor) {
            (_, Some(participant), _) if !participant.prepared.is_empty() => "uncertain",
            (Some(_), _, _) => "coordinator",
            (None, Some(_), _) => "participant",
            (None, None, Some(_)) => "acceptor",
            (None, None, None) => "idle",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Commit>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Site {
    /// Announces everything whose sync has completed, to the world and to other roles of this node.
    fn settle(&mut self, ctx: &mut Context<'_, Commit>) {
        while let Some(deferred) = self.log.next_ready() {
            match deferred {
                Deferred::Note(note) => ctx.note(note),
                Deferred::Own(message) => self.dispatch(ctx.id(), message, ctx),
            }
        }
    }

    /// Passes a message to each role of the node. A role ignores the messages that are for others.
    fn dispatch(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Commit>) {
        self.hand_to_coordinator(from, &message, ctx);
        self.hand_to_participant(from, &message, ctx);
        self.hand_to_paxos(from, message, ctx);
    }

    fn hand_to_coordinator(
        &mut self,
        from: NodeId,
        message: &Message,
        inner: &mut Context<'_, Commit>,
    ) {
        let Self { settings, log, coordinator: Some(coordinator), leader, .. } = self else {
            return;
        };
        let ctx = &mut Ctx { settings, log, inner };
        match *message {
            Message::Worked(ref reply) => coordinator.worked(from, reply.clone(), ctx),
            Message::Vote { tx, ref vote } => coordinator.vote(from, tx, vote.clone(), ctx),
            Message::PreCommitAck { tx } => coordinator.pre_commit_ack(from, tx, ctx),
            Message::Ack { tx } => coordinator.ack(from, tx, ctx),
            Message::Inquiry { tx, .. } if leader.is_none() => coordinator.inquiry(from, tx, ctx),
            Message::Finished { tx, outcome } => coordinator.learned(tx, outcome, ctx),
            Message::Commit { tx } | Message::DecisionReply { tx, state: State::Committed } => {
                coordinator.learn(tx, Outcome::Commit, ctx);
            }
            Message::Abort { tx } | Message::DecisionReply { tx, state: State::Aborted } => {
                coordinator.learn(tx, Outcome::Abort, ctx);
            }
            Message::StateRequest { tx, .. } => {
                if let Some(state) = coordinator.state(tx) {
                    ctx.send(from, Message::StateReport { tx, state, has_crashed: false });
                }
            }
            _ => {}
        }
    }

    fn hand_to_participant(
        &mut self,
        from: NodeId,
        message: &Message,
        inner: &mut Context<'_, Commit>,
    ) {
        let Self { settings, log, participant: Some(participant), .. } = self else { return };
        let ctx = &mut Ctx { settings, log, inner };
        match *message {
            Message::Work(ref work) => participant.work(work.clone(), ctx),
            Message::Cancel { tx } => participant.drop_work(tx, ctx),
            // A participant initiates a commit by being the first to vote (Gray & Lamport 2006, §3.1 and §4.2).
            Message::Initiate { tx, ref peers } | Message::Prepare { tx, ref peers } => {
                participant.prepare(from, tx, peers, ctx);
            }
            Message::Vote { tx, ref vote } if settings.protocol == Form::Decentralised => {
                participant.hear_vote(from, tx, *vote == Vote::Yes, ctx);
            }
            Message::PreCommit { tx } => participant.pre_commit(from, tx, ctx),
            Message::Commit { tx } => participant.hear(from, tx, Outcome::Commit, ctx),
            Message::Abort { tx } => participant.hear(from, tx, Outcome::Abort, ctx),
            Message::DecisionRequest { tx, operation } => {
                participant.decision_request(from, tx, operation, ctx);
            }
            Message::DecisionReply { tx, state } => participant.decision_reply(tx, state, ctx),
            Message::StateRequest { tx, operation } => {
                participant.state_request(from, tx, operation, ctx);
            }
            Message::StateReport { tx, state, has_crashed } => {
                participant.state_report(from, tx, (state, has_crashed), ctx);
            }
            _ => {}
        }
    }

    /// Paxos Commit: passes a message to the acceptor, the leader, or a resource manager that learns the outcome
    /// itself.
    fn hand_to_paxos(&mut self, from: NodeId, message: Message, inner: &mut Context<'_, Commit>) {
        let Self { settings, log, coordinator, participant, acceptor, leader } = self;
        let ctx = &mut Ctx { settings, log, inner };
        match (message, acceptor, leader) {
            (Message::Inquiry { tx, peers }, _, Some(leader)) => {
                leader.inquiry(from, tx, &peers, ctx);
            }
            (Message::Phase1a { tx, ballot }, Some(acceptor), _) => {
                acceptor.phase_1a(from, tx, ballot, ctx);
            }
            (Message::Phase1b { tx, ballot, accepted }, _, Some(leader)) => {
                leader.phase_1b(from, (tx, ballot), accepted, ctx);
            }
            (Message::Nack { promised, .. }, _, Some(leader)) => leader.nack(promised),
            (Message::Phase2a { tx, ballot, values, peers }, Some(acceptor), Some(leader)) => {
                if ballot == super::Ballot::ZERO {
                    leader.begin_commit(from, tx, &peers, ctx);
                }
                acceptor.phase_2a(from, (tx, ballot), &values, &peers, ctx);
            }
            (Message::Phase2b { tx, ballot, values }, _, leader) => {
                let is_faster = settings.protocol == Form::FasterPaxosCommit;
                if let (Some(participant), true) = (participant, is_faster) {
                    participant.phase_2b(from, (tx, ballot), values.clone(), ctx);
                }
                let Some(leader) = leader else { return };
                let Some(outcome) = leader.phase_2b(from, (tx, ballot), values, ctx) else {
                    return;
                };
                if let Some(coordinator) = coordinator {
                    coordinator.learned(tx, outcome, ctx);
                }
            }
            (_, _, _) => {}
        }
    }
}
