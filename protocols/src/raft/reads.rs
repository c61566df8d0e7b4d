//! Reads. They need no log entry with `ReadIndex` (§8; dissertation, §6.4), with a lease (`lease.rs`), or on followers
//! (`follower_reads.rs`). Otherwise they go through the log, like writes.
//!
//! A leader knows everything that is committed, unless it has been replaced: another leader may have been elected
//! without its knowledge and have committed more. So before it answers a read, it checks two conditions:
//!
//! 1. It has committed an entry of its own term. Until then, it may not know how much its predecessors have committed.
//! 2. A majority followed it after the read began. So no other leader had committed anything by then.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{Context, NodeId, OperationId, bug};

use crate::shared::kv::Operation;

use super::bugs::{CONFIRMS_STALE_ROUND, COUNTS_OLD_ROUND, EARLY_READ_INDEX, UNCONFIRMED_READ};
use super::message::ReadIndexResponse;
use super::{Index, Message, Raft, Read, Reader, Role, Round, Server, Term};

/// How a server prevents stale reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reads {
    /// It asks a majority (dissertation, §6.4).
    ReadIndex,
    /// It trusts a lease while it has one, and asks a majority otherwise (dissertation, §6.4.1).
    Lease,
    /// It appends the read to the log, like a write.
    Log,
}

impl Server {
    /// Whether an operation needs no entry of the log.
    pub(super) fn reads_without_log(&self, operation: &Operation) -> bool {
        matches!(operation, Operation::Get { .. }) && self.settings.reads != Reads::Log
    }

    /// A leader takes a read on.
    pub(super) fn read_index(
        &mut self,
        id: OperationId,
        reader: Reader,
        ctx: &mut Context<'_, Raft>,
    ) {
        let Role::Leader(leadership) = &mut self.role else { return };
        if leadership.waiting_reads().any(|known| known == (id, &reader)) {
            return; // The client has asked again.
        }
        leadership.parked.push((id, reader));
        self.begin_reads(ctx);
    }

    /// Starts the waiting reads as soon as an entry of this term is committed. The current commit index becomes their
    /// read index, and a new round of heartbeats asks all followers. One round serves all waiting reads. With a lease,
    /// no messages are needed.
    pub(super) fn begin_reads(&mut self, ctx: &mut Context<'_, Raft>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let mut knows_commits = self.log.holds(self.commit_index, self.current_term);
        bug!(ctx, EARLY_READ_INDEX, knows_commits = true);
        if leadership.parked.is_empty() || !knows_commits {
            return;
        }
        let parked: Vec<(OperationId, Reader)> = leadership.parked.drain(..).collect();
        let read_index = self.commit_index;
        if self.has_lease(ctx) {
            ctx.probe("lease-read");
            for (id, reader) in parked {
                self.finish_read(id, reader, read_index, ctx);
            }
            return;
        }
        self.begin_round(ctx);
        let Role::Leader(leadership) = &mut self.role else { return };
        let round = leadership.round;
        let begun = parked.into_iter().map(|(id, reader)| Read { id, reader, read_index, round });
        leadership.reads.extend(begun);
        self.append_entries_to_all(ctx);
        self.serve_reads(ctx);
    }

    /// The round that the response to a request of `from` confirms. Rounds count from zero in each term, and a response has
    /// the current term. So a leader that was elected again would take a round of its earlier term for a new one.
    pub(super) fn round_to_confirm(
        &self,
        from: NodeId,
        (term, round): (Term, Round),
        ctx: &Context<'_, Raft>,
    ) -> Round {
        // If another server leads, the response only deposes its receiver.
        let may_lead = match self.role {
            Role::Follower { leader: Some(leader) } => leader == from,
            _ => !self.is_leader(),
        };
        let mut confirmed = if term < self.current_term && may_lead { Round(0) } else { round };
        bug!(ctx, CONFIRMS_STALE_ROUND, confirmed = round);
        confirmed
    }

    /// A follower answered a round: it followed us after that had begun.
    pub(super) fn acknowledge(&mut self, from: NodeId, round: Round, ctx: &Context<'_, Raft>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let acknowledged = leadership.acknowledged.get_or_insert(from, Round(0));
        *acknowledged = round.max(*acknowledged);
        bug!(ctx, COUNTS_OLD_ROUND, *acknowledged = leadership.round);
        if self.settings.check_quorum {
            leadership.contact.heard.insert(from, ctx.now());
        }
        self.renew_lease(ctx);
    }

    /// The latest round that a quorum has answered, ourselves included.
    pub(super) fn confirmed_round(&self, ctx: &Context<'_, Raft>) -> Option<Round> {
        let Role::Leader(leadership) = &self.role else { return None };
        let (me, latest) = (ctx.id(), leadership.round);
        let round =
            |id| if id == me { Some(latest) } else { leadership.acknowledged.get(id).copied() };
        self.reached_by_quorum(round, ctx)
    }

    /// Answers the reads whose round a quorum has acknowledged, ourselves included, from a state at
    /// least as new as their read index.
    pub(super) fn serve_reads(&mut self, ctx: &mut Context<'_, Raft>) {
        let Role::Leader(leadership) = &self.role else { return };
        let Some(first) = leadership.reads.front() else { return };
        // After most answers it still waits.
        let me = ctx.id();
        let has_answered = |id| id == me || Some(&first.round) <= leadership.acknowledged.get(id);
        let has_quorum = self.is_quorum(has_answered, ctx);
        let mut confirmed = if has_quorum { self.confirmed_round(ctx) } else { None };
        bug!(ctx, UNCONFIRMED_READ, confirmed = Some(leadership.round));
        let Role::Leader(leadership) = &mut self.role else { return };
        let is_ready =
            |read: &mut Read| Some(read.round) <= confirmed && read.read_index <= self.last_applied;
        let mut ready = vec![];
        while let Some(read) = leadership.reads.pop_front_if(is_ready) {
            ready.push(read);
        }
        for read in ready {
            self.finish_read(read.id, read.reader, read.read_index, ctx);
        }
    }

    /// A client gets its response; a follower learns how far it must have applied to answer its own.
    fn finish_read(
        &self,
        id: OperationId,
        reader: Reader,
        read_index: Index,
        ctx: &mut Context<'_, Raft>,
    ) {
        match reader {
            Reader::Client(operation) => ctx.complete(id, self.state_machine.outcome(&operation)),
            Reader::Follower(follower) => {
                let response = ReadIndexResponse { term: self.current_term, read: id, read_index };
                ctx.send(follower, Message::ReadIndexResponse(response));
            }
        }
    }
}
