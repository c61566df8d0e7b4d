//! A store whose master holds a lease and answers reads alone. It decides batches of writes by Paxos, one instance at a
//! time. A node that has missed an instance copies the whole database.
//!
//! Source: M. Trencseni and A. Gazso, *Keyspace: A Consistently Replicated, Highly-Available Key-Value Store*, 2012.
//! Leases need no disk, as there, but a majority grants them in one phase. Clocks must not drift.

use std::collections::BTreeSet;

use orrery_harness::prelude::ms;
use orrery_harness::sim::{
    Context, Duration, DurationRange, LocalTime, Node, NodeId, OperationId, Protocol, Start,
};
use serde::Serialize;

use crate::store::{Command, Operation, Output, Store, majority};

const LEASE: Duration = ms(200);
const RENEWAL: Duration = ms(60);
const TAKEOVER: DurationRange = DurationRange::new(LEASE, ms(350));

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Mistake {
    /// A restarted node grants a lease at once, although it has forgotten the last one.
    GrantAfterRestart,
    /// A new master answers reads before it has decided the batch that it recovered.
    EarlyRead,
    /// A node copies the values of a snapshot, but not its sessions.
    SnapshotWithoutSessions,
    /// The master counts responses instead of acceptors. Harm needs more than three nodes.
    AcceptorCountedTwice,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keyspace;

impl Protocol for Keyspace {
    type Config = Option<Mistake>;
    type Message = Message;
    type Timer = ();
    type Record = Durable;
    type Note = ();
    type Operation = Operation;
    type Output = Output;
}

type Ctx<'a> = Context<'a, Keyspace>;

/// `starts` keeps ballots unique although a restart forgets the round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Ballot {
    round: u64,
    starts: u64,
    node: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Proposal {
    ballot: Ballot,
    batch: Vec<Command>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Message {
    AskLease { starts: u64, asked_at: LocalTime },
    GrantLease { starts: u64, asked_at: LocalTime },
    Prepare { instance: u64, ballot: Ballot },
    Promise { ballot: Ballot, accepted: Proposal },
    Accept { instance: u64, proposal: Proposal },
    Accepted { instance: u64, ballot: Ballot },
    Reject { promised: Ballot },
    Learn { instance: u64, batch: Vec<Command> },
    CatchUp,
    Snapshot { instance: u64, store: Store },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Durable {
    starts: u64,
    /// The first instance that is not in the store. The node takes part in no other.
    instance: u64,
    store: Store,
    /// A promise also holds for all later instances.
    promised: Ballot,
    accepted: Proposal,
}

#[derive(Clone, Serialize)]
enum Phase {
    Following,
    Preparing { promises: BTreeSet<NodeId>, newest: Proposal },
    Accepting { acceptors: Vec<NodeId>, batch: Vec<Command> },
    Idle,
}

#[derive(Clone, Serialize)]
pub struct Server {
    mistake: Option<Mistake>,
    durable: Durable,
    granted_to: Option<NodeId>,
    granted_until: LocalTime,
    asked_at: LocalTime,
    grants: BTreeSet<NodeId>,
    master_until: LocalTime,
    ballot: Ballot,
    phase: Phase,
    may_read: bool,
    writes: Vec<Command>,
}

impl Node for Server {
    type Protocol = Keyspace;

    fn on_start(start: Start<'_, Keyspace>, ctx: &mut Ctx<'_>) -> Self {
        let mistake = *start.config;
        let mut durable = start.journal.records().next_back().cloned().unwrap_or_default();
        durable.starts += 1;
        let now = ctx.now();
        let server = Self {
            mistake,
            granted_to: None,
            granted_until: match mistake {
                Some(Mistake::GrantAfterRestart) => now,
                _ => now + LEASE,
            },
            asked_at: now,
            grants: BTreeSet::new(),
            master_until: now,
            ballot: Ballot { round: 0, starts: durable.starts, node: ctx.id().0 },
            phase: Phase::Following,
            may_read: false,
            writes: vec![],
            durable,
        };
        server.persist(ctx);
        ctx.set_timer_between((), TAKEOVER);
        server
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        self.check_lease(ctx);
        let command = Command { id, operation };
        match command.operation {
            Operation::Get { .. } if self.may_read => {
                ctx.complete(id, self.durable.store.apply(&command));
            }
            Operation::Put { .. } if self.is_master() => {
                self.writes.push(command);
                self.propose_writes(ctx);
            }
            _ if ctx.now() < self.granted_until => ctx.redirect(id, self.granted_to),
            _ => ctx.redirect(id, None),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        self.check_lease(ctx);
        match message {
            Message::AskLease { starts, asked_at } if self.may_grant(from, ctx) => {
                self.grant(from, ctx);
                ctx.send(from, Message::GrantLease { starts, asked_at });
                ctx.set_timer_between((), TAKEOVER);
            }
            Message::GrantLease { starts, asked_at }
                if starts == self.durable.starts && asked_at == self.asked_at =>
            {
                self.on_grant(from, ctx);
            }
            Message::Prepare { instance, ballot } => {
                let response = self.on_prepare(instance, ballot, ctx);
                self.send(from, response, ctx);
            }
            Message::Promise { ballot, accepted } if ballot == self.ballot => {
                self.on_promise(from, accepted, ctx);
            }
            Message::Accept { instance, proposal } => {
                let response = self.on_accept(instance, proposal, ctx);
                self.send(from, response, ctx);
            }
            Message::Accepted { instance, ballot }
                if instance == self.durable.instance && ballot == self.ballot =>
            {
                self.on_accepted(from, ctx);
            }
            Message::Reject { promised } if promised > self.ballot => {
                self.ballot.round = promised.round;
                self.prepare(ctx);
            }
            Message::Learn { instance, batch } if instance == self.durable.instance => {
                self.learn(&batch, ctx);
                self.prepare(ctx);
            }
            Message::CatchUp => ctx.send(from, self.snapshot()),
            Message::Snapshot { instance, store } if instance > self.durable.instance => {
                self.durable.store.values = store.values;
                if self.mistake != Some(Mistake::SnapshotWithoutSessions) {
                    self.durable.store.sessions = store.sessions;
                }
                self.enter(instance, ctx);
                self.prepare(ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        self.check_lease(ctx);
        self.asked_at = ctx.now();
        self.grants.clear();
        ctx.broadcast(&Message::AskLease { starts: self.durable.starts, asked_at: self.asked_at });
        if let Some(request) = self.open_request() {
            ctx.broadcast(&request);
        }
        if self.is_master() {
            ctx.set_timer((), RENEWAL);
        } else {
            ctx.set_timer_between((), TAKEOVER);
        }
    }
}

/// The lease.
impl Server {
    fn is_master(&self) -> bool {
        !matches!(self.phase, Phase::Following)
    }

    fn check_lease(&mut self, ctx: &Ctx<'_>) {
        if ctx.now() >= self.master_until {
            self.phase = Phase::Following;
            self.may_read = false;
            self.writes.clear();
        }
    }

    fn may_grant(&self, to: NodeId, ctx: &Ctx<'_>) -> bool {
        self.granted_to == Some(to) || ctx.now() >= self.granted_until
    }

    fn grant(&mut self, to: NodeId, ctx: &Ctx<'_>) {
        self.granted_to = Some(to);
        self.granted_until = ctx.now() + LEASE;
    }

    fn on_grant(&mut self, from: NodeId, ctx: &mut Ctx<'_>) {
        self.grants.insert(from);
        // The node's own grant comes last, so that a failed attempt leaves it free for others.
        if self.grants.len() + 1 >= majority(ctx) && self.may_grant(ctx.id(), ctx) {
            self.grant(ctx.id(), ctx);
            self.master_until = self.asked_at + LEASE;
            if !self.is_master() {
                ctx.set_timer((), RENEWAL);
                self.prepare(ctx);
            }
        }
    }
}

/// The acceptor and learner.
impl Server {
    fn persist(&self, ctx: &mut Ctx<'_>) {
        ctx.checkpoint(vec![self.durable.clone()]);
        ctx.sync();
    }

    fn snapshot(&self) -> Message {
        Message::Snapshot { instance: self.durable.instance, store: self.durable.store.clone() }
    }

    fn refusal(&self, instance: u64, ballot: Ballot) -> Option<Message> {
        if instance < self.durable.instance {
            Some(self.snapshot())
        } else if instance > self.durable.instance {
            Some(Message::CatchUp)
        } else if ballot < self.durable.promised {
            Some(Message::Reject { promised: self.durable.promised })
        } else {
            None
        }
    }

    fn on_prepare(&mut self, instance: u64, ballot: Ballot, ctx: &mut Ctx<'_>) -> Message {
        if let Some(refusal) = self.refusal(instance, ballot) {
            return refusal;
        }
        self.durable.promised = ballot;
        self.persist(ctx);
        Message::Promise { ballot, accepted: self.durable.accepted.clone() }
    }

    fn on_accept(&mut self, instance: u64, proposal: Proposal, ctx: &mut Ctx<'_>) -> Message {
        if let Some(refusal) = self.refusal(instance, proposal.ballot) {
            return refusal;
        }
        self.durable.promised = proposal.ballot;
        self.durable.accepted = proposal;
        self.persist(ctx);
        Message::Accepted { instance, ballot: self.durable.promised }
    }

    fn learn(&mut self, batch: &[Command], ctx: &mut Ctx<'_>) {
        for command in batch {
            self.durable.store.apply(command);
        }
        self.enter(self.durable.instance + 1, ctx);
        for command in self.writes.extract_if(.., |command| batch.contains(command)) {
            ctx.complete(command.id, Output::Written);
        }
    }

    fn enter(&mut self, instance: u64, ctx: &mut Ctx<'_>) {
        self.durable.instance = instance;
        self.durable.accepted = Proposal::default();
        self.persist(ctx);
    }
}

/// The proposer.
impl Server {
    /// Begins a new ballot, if the node holds the lease.
    fn prepare(&mut self, ctx: &mut Ctx<'_>) {
        if ctx.now() < self.master_until {
            self.ballot.round = self.ballot.round.max(self.durable.promised.round) + 1;
            self.may_read = false;
            let newest = Proposal::default();
            self.begin(Phase::Preparing { promises: BTreeSet::new(), newest }, ctx);
        }
    }

    fn on_promise(&mut self, from: NodeId, accepted: Proposal, ctx: &mut Ctx<'_>) {
        let Phase::Preparing { promises, newest } = &mut self.phase else { return };
        promises.insert(from);
        if accepted.ballot > newest.ballot {
            *newest = accepted;
        }
        if promises.len() >= majority(ctx) {
            self.may_read = self.mistake == Some(Mistake::EarlyRead);
            let batch = newest.batch.clone();
            self.begin(Phase::Accepting { acceptors: vec![], batch }, ctx);
        }
    }

    fn on_accepted(&mut self, from: NodeId, ctx: &mut Ctx<'_>) {
        let Phase::Accepting { acceptors, batch } = &mut self.phase else { return };
        if !acceptors.contains(&from) || self.mistake == Some(Mistake::AcceptorCountedTwice) {
            acceptors.push(from);
        }
        if acceptors.len() >= majority(ctx) {
            let instance = self.durable.instance;
            let batch = batch.clone();
            self.learn(&batch, ctx);
            ctx.broadcast(&Message::Learn { instance, batch });
            self.may_read = true;
            self.phase = Phase::Idle;
            self.propose_writes(ctx);
        }
    }

    fn propose_writes(&mut self, ctx: &mut Ctx<'_>) {
        if matches!(self.phase, Phase::Idle) && !self.writes.is_empty() {
            self.begin(Phase::Accepting { acceptors: vec![], batch: self.writes.clone() }, ctx);
        }
    }

    fn begin(&mut self, phase: Phase, ctx: &mut Ctx<'_>) {
        self.phase = phase;
        if let Some(request) = self.open_request() {
            ctx.broadcast(&request);
            self.send(ctx.id(), request, ctx);
        }
    }

    fn open_request(&self) -> Option<Message> {
        let instance = self.durable.instance;
        match &self.phase {
            Phase::Preparing { .. } => Some(Message::Prepare { instance, ballot: self.ballot }),
            Phase::Accepting { batch, .. } => {
                let proposal = Proposal { ballot: self.ballot, batch: batch.clone() };
                Some(Message::Accept { instance, proposal })
            }
            Phase::Following | Phase::Idle => None,
        }
    }

    /// A message to the node itself does not go through the network.
    fn send(&mut self, to: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        if to == ctx.id() {
            self.on_message(to, message, ctx);
        } else {
            ctx.send(to, message);
        }
    }
}
