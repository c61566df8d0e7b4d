//! A distributed lock. A node acquires it with the votes of a majority. Each vote is a lease that
//! expires, so the lock is freed if its holder fails (Gray and Cheriton 1989, "Leases").

#![forbid(unsafe_code)]

use std::collections::BTreeSet;

use orrery::sim::{
    ClientId, Context, Duration, LocalTime, Node, NodeId, OperationId, Start, protocol,
};
use serde::{Deserialize, Serialize};

/// The protocol.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Locking;

/// The configuration of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    /// How long a vote lasts.
    pub lease: Duration,
    /// Whether a restarted node waits for one lease before it votes, because it has forgotten its last vote.
    pub waits: bool,
}

/// An attempt to get the lock. It identifies replies to old attempts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Round {
    restarts: u32,
    attempt: u64,
}

/// A vote that a node has given.
#[derive(Clone, Copy, Debug, Serialize)]
struct Vote {
    to: NodeId,
    round: Round,
    /// When it expires, by the local clock.
    until: LocalTime,
}

/// An `Acquire` that waits for votes.
#[derive(Clone, Debug, Serialize)]
struct Request {
    operation: OperationId,
    since: LocalTime,
    voters: BTreeSet<NodeId>,
}

/// The messages between nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Message {
    /// Requests a vote.
    Ask(Round),
    /// Grants a vote.
    Vote(Round),
    /// Releases a vote.
    Free(Round),
}

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    /// The attempt timed out without a majority.
    Vain,
    /// The lease has expired.
    Over,
}

/// The operations of clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Op {
    /// Acquires the lock.
    Acquire,
    /// Releases the lock.
    Release,
}

protocol!(Locking { Config = Config, Message = Message, Timer = Timer, Operation = Op });

/// A node. All of its state is here.
#[derive(Clone, Debug, Serialize)]
pub struct Lock {
    config: Config,
    round: Round,
    vote: Option<Vote>,
    /// The node grants no vote before this time.
    deaf_until: LocalTime,
    asking: Option<Request>,
    /// The client for which this node holds the lock.
    holder: Option<ClientId>,
}

impl Lock {
    /// Whether this node holds the lock.
    pub const fn holds(&self) -> bool {
        self.holder.is_some()
    }

    /// Votes for `node`, unless this node is still bound by another vote.
    fn votes(&mut self, node: NodeId, round: Round, now: LocalTime) -> bool {
        let is_given = self
            .vote
            .is_some_and(|vote| now < vote.until && (vote.to != node || round < vote.round));
        if is_given || now < self.deaf_until {
            return false;
        }
        self.vote = Some(Vote { to: node, round, until: now + self.config.lease });
        true
    }

    /// Counts a vote. A majority grants the lock for one lease from the time of the request, less 1% for clock drift.
    fn count(&mut self, voter: NodeId, ctx: &mut Context<'_, Locking>) {
        let Some(Request { operation, since, voters }) = &mut self.asking else { return };
        voters.insert(voter);
        if voters.len() <= ctx.node_count() as usize / 2 {
            return;
        }
        let (operation, lease) = (*operation, self.config.lease.as_nanos());
        let left = (lease - lease / 100).saturating_sub(ctx.now().since(*since).as_nanos());
        self.asking = None;
        ctx.cancel_timer(Timer::Vain);
        if left == 0 {
            return ctx.fail(operation);
        }
        self.holder = Some(operation.client);
        ctx.set_timer(Timer::Over, Duration::from_nanos(left));
        ctx.complete(operation, ());
    }

    /// Releases all votes.
    fn free(&mut self, ctx: &mut Context<'_, Locking>) {
        self.vote = self.vote.filter(|vote| vote.to != ctx.id());
        ctx.broadcast(&Message::Free(self.round));
    }
}

impl Node for Lock {
    type Protocol = Locking;

    fn on_start(start: Start<'_, Locking>, ctx: &mut Context<'_, Locking>) -> Self {
        let config = start.config.clone();
        let is_back = 0 < start.incarnation && config.waits;
        let wait = if is_back { config.lease } else { Duration::ZERO };
        Self {
            config,
            round: Round { restarts: start.incarnation, attempt: 0 },
            vote: None,
            deaf_until: ctx.now() + wait,
            asking: None,
            holder: None,
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Locking>) {
        match message {
            Message::Ask(round) if self.votes(from, round, ctx.now()) => {
                ctx.send(from, Message::Vote(round));
            }
            Message::Vote(round) if round == self.round => self.count(from, ctx),
            Message::Free(round) => {
                self.vote = self.vote.filter(|vote| (vote.to, vote.round) != (from, round));
            }
            Message::Ask(_) | Message::Vote(_) => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Locking>) {
        match timer {
            Timer::Over => self.holder = None,
            Timer::Vain => {
                if let Some(Request { operation, .. }) = self.asking.take() {
                    self.free(ctx);
                    ctx.fail(operation);
                }
            }
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Op, ctx: &mut Context<'_, Locking>) {
        // An earlier attempt may have taken effect, here or at another node. So a refusal could be untrue.
        if !ctx.is_first_attempt() {
            return ctx.give_up(id);
        }
        match operation {
            Op::Acquire if self.asking.is_none() && self.holder.is_none() => {
                self.round.attempt += 1;
                self.asking =
                    Some(Request { operation: id, since: ctx.now(), voters: BTreeSet::new() });
                ctx.set_timer(Timer::Vain, Duration::from_nanos(self.config.lease.as_nanos() / 4));
                ctx.broadcast(&Message::Ask(self.round));
                if self.votes(ctx.id(), self.round, ctx.now()) {
                    self.count(ctx.id(), ctx);
                }
            }
            Op::Release if self.holder == Some(id.client) => {
                self.holder = None;
                ctx.cancel_timer(Timer::Over);
                self.free(ctx);
                ctx.complete(id, ());
            }
            Op::Acquire | Op::Release => ctx.fail(id),
        }
    }
}
