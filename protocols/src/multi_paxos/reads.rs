//! Heartbeats, which confirm to a leader that it still leads. With this knowledge it answers reads that need no slot
//! (PMMC, §4.5).
//!
//! A leader has performed everything that it has answered. So its state includes everything that a client knows, unless
//! another leader has meanwhile had something chosen. Before it answers a read from its state, it checks two
//! conditions:
//!
//! 1. It has performed all slots in which its predecessors may have had something chosen.
//! 2. After the read began, a quorum of phase 2 had not promised a higher ballot. Such a quorum intersects all quorums
//!    of phase 1, so no other leader had completed phase 1 by then.
//!
//! A lease (Paxos Made Live, §5.2) guarantees the second condition in advance: for some time, those acceptors promise
//! no higher ballot to others. The leader counts that time from before it asked them, by a clock that may run faster
//! than theirs.

use orrery_sim::{ClientId, Context, LocalTime, NodeId, OperationId, bug};

use crate::shared::kv::{self, Operation};

use super::bugs::LEASE_BY_WALL_CLOCK;
use super::message::{Command, Message};
use super::numbers::{Ballot, Round, Slot};
use super::role::{Leadership, Read, Role};
use super::server::{MultiPaxos, Reads, Server, Timer};

/// Heartbeats.
impl Server {
    /// Tells all others that the leader is alive and which commands are chosen, and repeats requests that were not
    /// answered.
    pub(super) fn heartbeat(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        self.record_decisions(ctx);
        self.expire_sessions(ctx);
        self.ask_again(ctx);
        self.ask_new_acceptors(ctx);
        self.begin_round(ctx);
        ctx.set_timer(Timer::Heartbeat, self.settings.heartbeat);
    }

    /// Begins a round of heartbeats. For ourselves it counts as answered.
    fn begin_round(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.round = leadership.round.next();
        if self.settings.lease.is_some() {
            leadership.rounds.push_back((leadership.round, lease_clock(ctx)));
        }
        self.grant_lease(Some(ctx.id()), ctx);
        self.announce(ctx);
    }

    /// Tells all processes, including learners, who leads and which commands are known to be chosen.
    pub(super) fn announce(&self, ctx: &mut Context<'_, MultiPaxos>) {
        let Role::Leader(leadership) = &self.role else { return };
        let (ballot, round) = (leadership.ballot, leadership.round);
        ctx.broadcast(&Message::Heartbeat { ballot, slot_out: self.replica.slot_out, round });
    }

    /// A heartbeat: follows its leader, or says why not.
    pub(super) fn hear_heartbeat(
        &mut self,
        from: NodeId,
        ballot: Ballot,
        (slot_out, round): (Slot, Round),
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        let is_followed = self.follow(from, ballot, ctx);
        if is_followed {
            self.grant_lease(Some(from), ctx);
        }
        if self.acceptor.can_vote {
            let promised = self.acceptor.ballot_num.unwrap_or(ballot);
            self.answer(from, Message::HeartbeatAck { ballot, promised, round }, ctx);
        }
        if is_followed {
            self.learn_announced(ballot, slot_out, ctx);
            self.ask_for_decisions(from, ctx);
            self.record_decisions(ctx);
        }
    }

    /// The response to a heartbeat.
    pub(super) fn hear_heartbeat_ack(
        &mut self,
        from: NodeId,
        (ballot, promised): (Ballot, Ballot),
        round: Round,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        if !self.is_yes((ballot, promised), ctx) {
            return;
        }
        let Role::Leader(leadership) = &mut self.role else { return };
        let known = leadership.acknowledged.entry(from).or_insert(round);
        *known = round.max(*known);
        self.renew_lease(ctx);
        self.serve_reads(ctx);
    }

    /// Whether a quorum of phase 2 of each configuration that decides what comes next has answered `round`, we
    /// included.
    fn is_confirmed(&self, leadership: &Leadership, round: Round, me: NodeId) -> bool {
        let answered = leadership.acknowledged.iter().filter(|(_, last)| round <= **last);
        let mut set: Vec<NodeId> = answered.map(|(id, _)| *id).collect();
        set.push(me);
        let mut configurations = self.replica.configurations.governing_from(self.replica.slot_out);
        configurations.all(|known| self.settings.quorums.is_phase_2(&known.members, &set))
    }

    /// Renews the lease: the quorum that answered a round follows no other leader for some time after the round began.
    fn renew_lease(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        let (Some(terms), Role::Leader(leadership)) = (self.settings.lease, &self.role) else {
            return;
        };
        let rounds = leadership.rounds.iter().enumerate().rev();
        let mut confirmed =
            rounds.filter(|(_, (round, _))| self.is_confirmed(leadership, *round, ctx.id()));
        let Some((place, (_, began))) = confirmed.next() else { return };
        let until = *began + terms.relied_on;
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.rounds.drain(..=place);
        leadership.lease = Some(until);
    }
}

/// Reads.
impl Server {
    /// A leader takes a read on.
    pub(super) fn read(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        let Role::Leader(leadership) = &self.role else { return };
        let is_leased = leadership.lease.is_some_and(|until| lease_clock(ctx) < until);
        if self.settings.reads == Reads::Lease && is_leased && self.knows_predecessors(ctx) {
            ctx.probe("read-by-lease");
            return ctx.complete(id, self.replica.store.outcome(&operation));
        }
        let Role::Leader(leadership) = &mut self.role else { return };
        let mut waiting = leadership.parked.iter().map(|(known, _)| *known);
        if waiting.any(|known| known == id) || leadership.reads.iter().any(|read| read.id == id) {
            return; // The client has asked again.
        }
        leadership.parked.push((id, operation));
        self.begin_reads(ctx);
    }

    /// Whether this leader has performed everything that predecessors may have had chosen, as far as they could know
    /// the acceptors.
    fn knows_predecessors(&self, ctx: &Context<'_, MultiPaxos>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let slot_out = self.replica.slot_out;
        leadership.takeover <= slot_out
            && self.have_promised_from(slot_out, &leadership.promises, ctx)
    }

    /// Begins the reads that wait, if all of the predecessors' is performed: with a round that serves them all.
    fn begin_reads(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        let Role::Leader(leadership) = &self.role else { return };
        if leadership.parked.is_empty() || !self.knows_predecessors(ctx) {
            return;
        }
        self.begin_round(ctx);
        let Role::Leader(leadership) = &mut self.role else { return };
        let round = leadership.round;
        let parked = leadership.parked.drain(..);
        leadership.reads.extend(parked.map(|(id, operation)| Read { id, operation, round }));
        self.serve_reads(ctx);
    }

    /// A leader has performed the slots from `first` on. If it has entered another configuration, the old acceptors no
    /// longer confirm its reads. A lower ballot may have had commands chosen by the new acceptors, so the reads wait until
    /// the leader has performed these.
    pub(super) fn park_reads_again(&mut self, first: Slot, ctx: &Context<'_, MultiPaxos>) {
        let next = self.replica.configurations.governing_from(first).nth(1);
        let has_entered = next.is_some_and(|known| known.from <= self.replica.slot_out);
        if !has_entered || self.knows_predecessors(ctx) {
            return;
        }
        let Role::Leader(leadership) = &mut self.role else { return };
        let reads = leadership.reads.drain(..);
        leadership.parked.extend(reads.map(|read| (read.id, read.operation)));
    }

    /// Answers the reads whose round a quorum has answered.
    pub(super) fn serve_reads(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        self.begin_reads(ctx);
        while let Role::Leader(leadership) = &self.role
            && let Some(read) = leadership.reads.front()
            && self.is_confirmed(leadership, read.round, ctx.id())
        {
            ctx.complete(read.id, self.replica.store.outcome(&read.operation));
            if let Role::Leader(leadership) = &mut self.role {
                leadership.reads.pop_front();
            }
        }
    }
}

/// Sessions.
impl Server {
    /// A leader proposes to end sessions that have been idle for too long by its clock. The proposal contains the last
    /// operation of the session. If the client has used the session since, the proposal has no effect.
    fn expire_sessions(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        let (Some(timeout), Role::Leader(leadership)) =
            (self.settings.session_timeout, &mut self.role)
        else {
            return;
        };
        let now = ctx.now();
        let mut idle: Vec<(ClientId, u64)> = vec![];
        for (client, number) in self.replica.store.sessions() {
            let known = leadership.sessions.entry(client).or_insert((number, now));
            if known.0 != number {
                *known = (number, now);
            } else if timeout <= now.since(known.1) {
                known.1 = now; // Not again at the next heartbeat.
                idle.push((client, number));
            }
        }
        for (client, through) in idle {
            let command = kv::Command::ExpireSession { client, through };
            leadership.requests.push_back(Command::Store(command));
        }
        self.propose(ctx);
    }
}

/// The clock by which a lease is measured. It only goes forward.
fn lease_clock(ctx: &Context<'_, MultiPaxos>) -> LocalTime {
    let mut now = ctx.now();
    bug!(ctx, LEASE_BY_WALL_CLOCK, now = LocalTime::from_nanos(ctx.wall_clock().as_nanos()));
    now
}
