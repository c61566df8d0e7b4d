//! A store without a leader or a log. Each key is a register. Any node reads its state from a majority, applies an
//! operation, and writes the new state to a majority.
//!
//! Source: D. Rystsov, *`CASPaxos`: Replicated State Machines without logs*, 2018. Changes of membership are left out.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use orrery_harness::prelude::ms;
use orrery_harness::sim::{Context, DurationRange, Node, NodeId, OperationId, Protocol, Start};
use serde::Serialize;

use crate::store::{Command, Operation, Output, Store, majority};

const TIMEOUT: DurationRange = DurationRange::new(ms(100), ms(200));
const BACKOFF: DurationRange = DurationRange::new(ms(5), ms(60));

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Mistake {
    /// An acceptor syncs what it accepts, but not what it promises.
    UnsyncedPromise,
    /// An acceptor that has missed the first phase accepts a ballot without raising its promise.
    AcceptWithoutPromise,
    /// A retry finds its write in the newest state and responds, although only a minority may have that state.
    EarlyRetryResponse,
    /// A proposer counts a promise for an earlier attempt of the same operation.
    StalePromise,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CasPaxos;

impl Protocol for CasPaxos {
    type Config = Option<Mistake>;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Note = ();
    type Operation = Operation;
    type Output = Output;
}

type Ctx<'a> = Context<'a, CasPaxos>;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Ballot {
    round: u64,
    node: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Message {
    Prepare { key: String, ballot: Ballot },
    Promise { ballot: Ballot, accepted: Version },
    Accept { key: String, version: Version },
    Accepted { ballot: Ballot },
    Conflict { ballot: Ballot, promised: Ballot },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Retry,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Round(u64),
    Register(String, Register),
}

/// A state of one key, with the ballot that proposed it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Version {
    ballot: Ballot,
    state: Store,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Register {
    promised: Ballot,
    accepted: Version,
}

#[derive(Clone, Serialize)]
enum Phase {
    Idle,
    Preparing { promises: BTreeSet<NodeId>, newest: Version },
    Accepting { acceptors: BTreeSet<NodeId>, output: Output },
    BackingOff,
}

#[derive(Clone, Serialize)]
pub struct Replica {
    mistake: Option<Mistake>,
    registers: BTreeMap<String, Register>,
    /// The proposer works on the first of these.
    queue: VecDeque<Command>,
    phase: Phase,
    ballot: Ballot,
    /// The ballot of the first attempt of the current operation.
    first_ballot: Ballot,
    highest_round: u64,
}

impl Node for Replica {
    type Protocol = CasPaxos;

    fn on_start(start: Start<'_, CasPaxos>, _ctx: &mut Ctx<'_>) -> Self {
        let mut registers = BTreeMap::new();
        let mut highest_round = 0;
        for record in start.journal.records() {
            match record {
                Record::Round(round) => highest_round = *round,
                Record::Register(key, register) => {
                    registers.insert(key.clone(), register.clone());
                }
            }
        }
        Self {
            mistake: *start.config,
            registers,
            queue: VecDeque::new(),
            phase: Phase::Idle,
            ballot: Ballot::default(),
            first_ballot: Ballot::default(),
            highest_round,
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        if self.queue.iter().all(|command| command.id != id) {
            self.queue.push_back(Command { id, operation });
        }
        if matches!(self.phase, Phase::Idle) {
            self.prepare(ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Prepare { key, ballot } => self.on_prepare(from, key, ballot, ctx),
            Message::Promise { ballot, accepted } => self.on_promise(from, ballot, accepted, ctx),
            Message::Accept { key, version } => self.on_accept(from, key, version, ctx),
            Message::Accepted { ballot } => self.on_accepted(from, ballot, ctx),
            Message::Conflict { ballot, promised } => self.on_conflict(ballot, promised, ctx),
        }
    }

    fn on_timer(&mut self, Timer::Retry: Timer, ctx: &mut Ctx<'_>) {
        self.prepare(ctx);
    }
}

/// The acceptor.
impl Replica {
    fn on_prepare(&mut self, from: NodeId, key: String, ballot: Ballot, ctx: &mut Ctx<'_>) {
        self.highest_round = self.highest_round.max(ballot.round);
        let register = self.registers.entry(key.clone()).or_default();
        if ballot < register.promised {
            return ctx.send(from, Message::Conflict { ballot, promised: register.promised });
        }
        register.promised = ballot;
        ctx.append(Record::Register(key, register.clone()));
        if self.mistake != Some(Mistake::UnsyncedPromise) {
            ctx.sync();
        }
        ctx.send(from, Message::Promise { ballot, accepted: register.accepted.clone() });
    }

    fn on_accept(&mut self, from: NodeId, key: String, version: Version, ctx: &mut Ctx<'_>) {
        let ballot = version.ballot;
        let register = self.registers.entry(key.clone()).or_default();
        if ballot < register.promised {
            return ctx.send(from, Message::Conflict { ballot, promised: register.promised });
        }
        if self.mistake != Some(Mistake::AcceptWithoutPromise) {
            register.promised = ballot;
        }
        register.accepted = version;
        ctx.append(Record::Register(key, register.clone()));
        ctx.sync();
        ctx.send(from, Message::Accepted { ballot });
    }
}

/// The proposer.
impl Replica {
    fn prepare(&mut self, ctx: &mut Ctx<'_>) {
        let Some(command) = self.queue.front() else { return };
        // The round is durable, so that no ballot is used again after a restart.
        self.highest_round += 1;
        ctx.append(Record::Round(self.highest_round));
        ctx.sync();
        self.ballot = Ballot { round: self.highest_round, node: ctx.id().0 };
        if matches!(self.phase, Phase::Idle) {
            self.first_ballot = self.ballot;
        }
        self.phase = Phase::Preparing { promises: BTreeSet::new(), newest: Version::default() };
        send_to_all(Message::Prepare { key: command.key().into(), ballot: self.ballot }, ctx);
        ctx.set_timer_between(Timer::Retry, TIMEOUT);
    }

    fn on_promise(&mut self, from: NodeId, ballot: Ballot, accepted: Version, ctx: &mut Ctx<'_>) {
        let Phase::Preparing { promises, newest } = &mut self.phase else { return };
        let is_current = match self.mistake {
            Some(Mistake::StalePromise) => ballot >= self.first_ballot,
            _ => ballot == self.ballot,
        };
        if !is_current {
            return;
        }
        promises.insert(from);
        if accepted.ballot > newest.ballot {
            *newest = accepted;
        }
        if promises.len() >= majority(ctx) {
            let state = newest.state.clone();
            self.propose(state, ctx);
        }
    }

    /// Reads and retries change nothing, but they too must leave the state with a majority.
    fn propose(&mut self, mut state: Store, ctx: &mut Ctx<'_>) {
        let Some(command) = self.queue.front() else { return };
        let is_retry = state.has_written(command.id);
        let output = state.apply(command);
        if is_retry && self.mistake == Some(Mistake::EarlyRetryResponse) {
            return self.respond(output, ctx);
        }
        self.phase = Phase::Accepting { acceptors: BTreeSet::new(), output };
        let version = Version { ballot: self.ballot, state };
        send_to_all(Message::Accept { key: command.key().into(), version }, ctx);
    }

    fn on_accepted(&mut self, from: NodeId, ballot: Ballot, ctx: &mut Ctx<'_>) {
        let Phase::Accepting { acceptors, output } = &mut self.phase else { return };
        if ballot != self.ballot {
            return;
        }
        acceptors.insert(from);
        if acceptors.len() >= majority(ctx) {
            let output = output.clone();
            self.respond(output, ctx);
        }
    }

    fn on_conflict(&mut self, ballot: Ballot, promised: Ballot, ctx: &mut Ctx<'_>) {
        self.highest_round = self.highest_round.max(promised.round);
        let is_active = matches!(self.phase, Phase::Preparing { .. } | Phase::Accepting { .. });
        if is_active && ballot == self.ballot {
            self.phase = Phase::BackingOff;
            ctx.set_timer_between(Timer::Retry, BACKOFF);
        }
    }

    fn respond(&mut self, output: Output, ctx: &mut Ctx<'_>) {
        if let Some(command) = self.queue.pop_front() {
            ctx.complete(command.id, output);
        }
        self.phase = Phase::Idle;
        ctx.cancel_timer(Timer::Retry);
        self.prepare(ctx);
    }
}

fn send_to_all(message: Message, ctx: &mut Ctx<'_>) {
    ctx.broadcast(&message);
    ctx.send(ctx.id(), message);
}
