//! A server: it applies its group's log, and as the leader it takes part in transactions.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_protocols::shared::figure;
use orrery_sim::{Labelled, Node, NodeId, OperationId, Sketch, Start, WallTime};

use crate::store::oplog::Group;
use crate::store::oplog::invariants::Replica;

use super::coordinator::Transaction;
use super::tablet::Tablet;
use super::wire::{Answer, Attempt, Command, Message, Operation, Refusal, Step, Timer};
use super::{Ctx, Parameters, Shards};

/// The volatile state of a leader. It is discarded when the leader's term ends.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Leader {
    pub(super) transactions: BTreeMap<OperationId, Transaction>,
    pub(super) attempts: u64,
    /// Snapshot reads that wait until their timestamp is safe.
    reads: Vec<(Attempt, WallTime, Vec<Step>)>,
    /// The transactions that were prepared at the last `Resend`.
    in_doubt: Vec<Attempt>,
    /// Clients that wait until a shard has moved to a group.
    pub(super) moves: Vec<(OperationId, usize, usize)>,
}

#[derive(Clone, Debug, Serialize)]
pub struct Server {
    #[serde(skip)]
    pub(super) parameters: Parameters,
    /// The number of its group.
    pub(super) number: usize,
    pub(super) group: Group<Shards>,
    applied: usize,
    pub(super) tablet: Tablet,
    pub(super) leader: Leader,
    /// For each group, the server that last answered for it.
    pub(super) leaders: Vec<Option<NodeId>>,
    /// For each shard, the group that is asked for it.
    pub(super) routes: Vec<usize>,
    /// For each shard that is moving away, how many versions the other group has confirmed.
    pub(super) copied: Vec<usize>,
}

impl Node for Server {
    type Protocol = Shards;

    fn on_start(start: Start<'_, Shards>, ctx: &mut Ctx<'_>) -> Self {
        let parameters = start.config.clone();
        let number = parameters.group_of(start.id);
        let members = parameters.members(number).collect();
        Self {
            number,
            group: Group::start(&start, members, parameters.heartbeat, ctx),
            applied: 0,
            tablet: Tablet::new(&parameters, number),
            leader: Leader::default(),
            leaders: vec![None; parameters.groups as usize],
            routes: (1..=parameters.shards as usize).map(|shard| parameters.home(shard)).collect(),
            copied: vec![0; parameters.shards as usize],
            parameters,
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Group(message) => self.group.on_message(from, message, ctx),
            // Everything else is meant for the leader. Senders retry unanswered messages.
            _ if !self.group.is_ready() => {}
            Message::Prepare { attempt, steps } => {
                self.group.propose(Command::Prepare { attempt, steps }, ctx);
            }
            Message::Prepared(it) | Message::Values(it) => self.on_results(from, it, ctx),
            Message::Refused { attempt, reason } => {
                self.hear(from);
                if let Refusal::Moved { shard, to } = reason {
                    self.routes[shard - 1] = to;
                }
                if self.is_asking(attempt) {
                    self.abort(attempt.id, ctx);
                }
            }
            Message::Commit { attempt, timestamp } => self.resolve(attempt, Some(timestamp), ctx),
            Message::Abort { attempt } => self.resolve(attempt, None, ctx),
            Message::Inquire { attempt } => self.on_inquire(from, attempt, ctx),
            Message::Read { attempt, timestamp, steps } => {
                if self.tablet.floor < timestamp {
                    self.group.propose(Command::Advance { timestamp }, ctx);
                }
                self.leader.reads.push((attempt, timestamp, steps));
                self.serve_reads(ctx);
            }
            Message::Copy(batch) => self.group.propose(Command::Copy(batch), ctx),
            Message::Copied { shard, epoch, length } => {
                self.hear(from);
                self.on_copied(shard, epoch, length, ctx);
            }
        }
        self.advance(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Group(timer) => self.group.on_timer(timer, ctx),
            Timer::Retry(id) => self.retry(id, ctx),
            Timer::CommitWait(id) => self.finish(id, ctx),
            Timer::Resend => self.resend(ctx),
        }
        self.advance(ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        match operation {
            Operation::Txn(steps) => self.coordinate(id, steps, ctx),
            Operation::Move { key, to } => {
                let to = to.unwrap_or(id.number as usize % self.leaders.len() + 1);
                self.request_move(id, &key, to, ctx);
            }
        }
    }

    fn role(&self) -> &'static str {
        self.group.role()
    }

    fn epoch(&self) -> u64 {
        self.group.term
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Shards>) -> Option<String> {
        figure::label(data)
    }
}

impl Server {
    /// Whether this server is the leader of `group`. If not, it redirects the client to that group.
    pub(super) fn leads(&self, group: usize, id: OperationId, ctx: &mut Ctx<'_>) -> bool {
        let is_own = group == self.number;
        if is_own && self.group.is_ready() {
            return true;
        }
        let place = ctx.below(self.parameters.replicas.into()) as usize;
        let any = self.parameters.members(group).nth(place);
        ctx.redirect(id, self.group.primary.filter(|_| is_own).or(any));
        false
    }

    /// Sends to the leader of a group, or to all its members if the leader is unknown.
    pub(super) fn send_to(&self, group: usize, message: &Message, ctx: &mut Ctx<'_>) {
        let leader = if group == self.number { Some(ctx.id()) } else { self.leaders[group - 1] };
        for member in self.parameters.members(group) {
            if leader.is_none_or(|leader| leader == member) {
                ctx.send(member, message.clone());
            }
        }
    }

    /// Remembers that a server leads its group. Returns the group.
    pub(super) fn hear(&mut self, leader: NodeId) -> usize {
        let group = self.parameters.group_of(leader);
        self.leaders[group - 1] = Some(leader);
        group
    }

    /// Whether this server leads, and has proposed the command that it applies.
    pub(super) fn is_proposer(&self) -> bool {
        self.group.is_primary() && self.group.at(self.applied).term == self.group.term
    }

    /// Applies the committed entries. A server that no longer leads redirects its clients.
    fn advance(&mut self, ctx: &mut Ctx<'_>) {
        while self.applied < self.group.commit
            && let Some(entry) = self.group.entry(self.applied + 1).cloned()
        {
            self.applied += 1;
            self.apply(entry.command, ctx);
            self.serve_reads(ctx);
        }
        if !self.group.is_primary() {
            let Leader { transactions, moves, .. } = std::mem::take(&mut self.leader);
            for id in transactions.into_keys().chain(moves.into_iter().map(|(id, ..)| id)) {
                ctx.hand_over(id, self.group.primary);
            }
        }
    }

    /// Every member changes its tablet in the same way. Only the leader that proposed the command sends messages.
    fn apply(&mut self, command: Command, ctx: &mut Ctx<'_>) {
        match command {
            Command::NoOp if self.is_proposer() => self.resend(ctx),
            Command::NoOp => {}
            Command::Prepare { attempt, steps } => {
                let prepared = self.tablet.prepare(attempt, &steps, ctx);
                if !self.is_proposer() {
                    return;
                }
                let answer = match prepared {
                    Ok(timestamp) => {
                        let results = self.tablet.evaluate(&steps, None);
                        Message::Prepared(Answer { attempt, timestamp, results })
                    }
                    Err(reason) => Message::Refused { attempt, reason },
                };
                ctx.send(attempt.coordinator, answer);
            }
            Command::Decide(decision) => {
                let id = decision.attempt.id;
                self.tablet.decisions.insert(id, decision);
                self.finish(id, ctx);
            }
            Command::Resolve { attempt, timestamp } => {
                self.tablet.resolve(attempt, timestamp);
                self.send_batches(false, ctx);
            }
            Command::Advance { timestamp } => self.tablet.floor = self.tablet.floor.max(timestamp),
            Command::Move { shard, to } => self.begin_move(shard, to, ctx),
            Command::Copy(batch) => self.receive(&batch, ctx),
            Command::Freeze { shard, epoch } => self.freeze(shard, epoch, ctx),
            Command::Release { shard, epoch } => self.release(shard, epoch, ctx),
        }
    }

    fn resolve(&mut self, attempt: Attempt, timestamp: Option<WallTime>, ctx: &mut Ctx<'_>) {
        self.group.propose(Command::Resolve { attempt, timestamp }, ctx);
    }

    fn serve_reads(&mut self, ctx: &mut Ctx<'_>) {
        self.leader.reads.retain(|&(attempt, timestamp, ref steps)| {
            let answer = match self.tablet.read_at(timestamp, steps, ctx) {
                Ok(None) => return true,
                Ok(Some(results)) => Message::Values(Answer { attempt, timestamp, results }),
                Err(reason) => Message::Refused { attempt, reason },
            };
            ctx.send(attempt.coordinator, answer);
            false
        });
    }

    /// Asks for the outcome of transactions that have been prepared for a whole period, and continues moves.
    fn resend(&mut self, ctx: &mut Ctx<'_>) {
        if !self.group.is_ready() {
            return;
        }
        ctx.set_timer(Timer::Resend, self.parameters.timeout());
        let prepared: Vec<Attempt> = self.tablet.prepared.iter().map(|it| it.attempt).collect();
        for &attempt in prepared.iter().filter(|attempt| self.leader.in_doubt.contains(attempt)) {
            let group = self.parameters.group_of(attempt.coordinator);
            self.leaders[group - 1] = None;
            self.send_to(group, &Message::Inquire { attempt }, ctx);
        }
        self.leader.in_doubt = prepared;
        self.send_batches(true, ctx);
    }
}

impl Replica for Server {
    fn group(&self) -> &Group<Shards> {
        &self.group
    }
}
