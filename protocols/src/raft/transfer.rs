//! Leadership transfer (dissertation, §3.10): a leader hands over without waiting for an election timeout.
//!
//! 1. The leader takes no more writes. Those that come wait.
//! 2. It brings the target's log up to date with AppendEntries, as usual.
//! 3. It sends the target `TimeoutNow`. The target starts an election immediately and tells the voters that its leader
//!    requested it, so they vote although they have just heard from that leader. The higher term deposes the leader.
//! 4. If the transfer has not succeeded within an election timeout, the leader accepts writes again.
//!
//! Giving up does not cancel the transfer. `TimeoutNow` may still be in flight, and the target may be elected without
//! the leader's knowledge. After `TimeoutNow` has been sent, this leader's leases are no longer valid (see `lease.rs`).

use serde::Serialize;

use orrery_sim::{Context, NodeId, OperationId};

use crate::shared::kv::{Command, Operation, Output, Request};

use super::message::TimeoutNow;
use super::{Message, Note, Payload, Raft, Role, Server, Timer};

/// A transfer in progress at the leader that started it. It remains after the leadership ends, until the administrator
/// has a response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Transfer {
    /// The administrator's request.
    pub id: OperationId,
    /// Who is to lead.
    pub to: NodeId,
    /// Whether `TimeoutNow` was sent: from then on, the target may be elected at any time.
    pub is_sent: bool,
    /// Writes that wait for the end of it: nothing was done with them.
    pub held: Vec<Request>,
}

/// As the leader that hands over.
impl Server {
    /// Begins.
    pub(super) fn transfer_leadership(
        &mut self,
        id: OperationId,
        to: NodeId,
        ctx: &mut Context<'_, Raft>,
    ) {
        if to == ctx.id() {
            return ctx.complete(id, Output::Done);
        }
        match &self.transfer {
            Some(transfer) if transfer.id == id => return, // The administrator asks again.
            Some(_) => return ctx.fail(id),
            None if !self.other_voters(ctx).contains(&to) => return ctx.fail(id),
            None => {}
        }
        self.transfer = Some(Transfer { id, to, is_sent: false, held: vec![] });
        ctx.note(Note::TransferBegun { to });
        ctx.set_timer(Timer::Transfer, self.settings.election_timeout.max);
        self.append_entries_to_all(ctx);
        self.continue_transfer(ctx);
    }

    /// Tells the target to stand, once its log has all of ours.
    pub(super) fn continue_transfer(&mut self, ctx: &mut Context<'_, Raft>) {
        let (Some(transfer), Role::Leader(leadership)) = (&mut self.transfer, &mut self.role)
        else {
            return;
        };
        let has_all = leadership.match_index.get(transfer.to) == Some(&self.log.last_index());
        if transfer.is_sent || !has_all {
            return;
        }
        transfer.is_sent = true;
        leadership.lease.is_void = true;
        ctx.send(transfer.to, Message::TimeoutNow(TimeoutNow { term: self.current_term }));
    }

    /// Whether writes wait. They are kept as first attempts or not, as they came.
    pub(super) fn holds_back(
        &mut self,
        id: OperationId,
        operation: &Operation,
        ctx: &Context<'_, Raft>,
    ) -> bool {
        let Some(transfer) = &mut self.transfer else { return false };
        if transfer.held.iter().all(|request| request.id != id) {
            transfer.held.push(Request::new(id, operation.clone(), ctx));
        }
        true
    }

    /// An election timeout has passed, and the leader accepts writes again. The target may still become the leader.
    pub(super) fn abandon_transfer(&mut self, ctx: &mut Context<'_, Raft>) {
        let Some(transfer) = self.transfer.take() else { return };
        ctx.note(Note::TransferAbandoned { to: transfer.to });
        transfer.report_failure(ctx);
        for request in transfer.held {
            if let Role::Leader(leadership) = &mut self.role
                && leadership.asked.insert(request.id)
            {
                self.append_own(Payload::Command(Command::Client(request)), ctx);
            }
        }
        if self.is_leader() {
            self.append_entries_to_all(ctx);
        }
    }

    /// The leader was deposed: the writes that waited go elsewhere.
    pub(super) fn release_held(&mut self, leader: Option<NodeId>, ctx: &mut Context<'_, Raft>) {
        let Some(transfer) = &mut self.transfer else { return };
        for request in transfer.held.drain(..) {
            ctx.redirect(request.id, leader);
        }
    }

    /// A message from a new leader arrived, either the target or another server.
    pub(super) fn conclude_transfer(&mut self, leader: NodeId, ctx: &mut Context<'_, Raft>) {
        let Some(transfer) = self.transfer.take() else { return };
        ctx.cancel_timer(Timer::Transfer);
        if transfer.to == leader {
            ctx.complete(transfer.id, Output::Done);
        } else {
            transfer.report_failure(ctx);
        }
    }
}

impl Transfer {
    /// The target does not lead. Once `TimeoutNow` was sent, it still may.
    fn report_failure(&self, ctx: &mut Context<'_, Raft>) {
        if self.is_sent {
            ctx.give_up(self.id);
        } else {
            ctx.fail(self.id);
        }
    }
}

/// As the target.
impl Server {
    /// Stands for election at once, if the order is of the current term: it has all that its leader has.
    pub(super) fn handle_timeout_now(&mut self, request: &TimeoutNow, ctx: &mut Context<'_, Raft>) {
        if request.term == self.current_term && !self.is_leader() && self.may_start_election(ctx) {
            self.start_election(true, ctx);
        }
    }
}
