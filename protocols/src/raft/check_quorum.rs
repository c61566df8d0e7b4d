//! Rules for recognizing a current leader: check-quorum (dissertation, §6.2) and vote stickiness (dissertation,
//! §4.2.3).
//!
//! If a leader hears from no quorum for an election timeout, it steps down. It could not commit anything, and servers
//! that still hear from it would wait in vain. If a server has heard from a leader within the shortest election
//! timeout, it votes for no other server, and requests for votes do not change its term, because there is no good
//! reason for an election. Each rule needs the other. If a leader without a quorum did not step down, voters that stick
//! to it would not elect a better one. And if voters did not stick to a leader with a quorum, any server could depose
//! it.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, LocalTime, NodeId, bug};

use super::bugs::NO_CHECK_QUORUM;
use super::sites::RESIGNATION;
use super::{Message, Note, Raft, Role, Server, Term};

/// When a leader last heard from its followers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Contact {
    /// When it was elected, by its own clock. Followers did not have to answer it before.
    pub since: LocalTime,
    /// When a response of each follower came, by the leader's own clock.
    pub heard: BTreeMap<NodeId, LocalTime>,
}

impl Server {
    /// A leader asks itself whether it still is one: a quorum answered within the longest election timeout, itself
    /// included. If not, it steps down and becomes a follower in its own term.
    pub(super) fn holds_quorum(&mut self, ctx: &mut Context<'_, Raft>) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        let resigns = ctx.buggify(RESIGNATION);
        let mut must_check = self.settings.check_quorum;
        bug!(ctx, NO_CHECK_QUORUM, must_check = false);
        if !resigns && !must_check {
            return true;
        }
        let (me, now, contact) = (ctx.id(), ctx.now(), &leadership.contact);
        let is_heard = |id: NodeId| {
            let last = contact.heard.get(&id).copied().unwrap_or(contact.since);
            id == me || now.since(last) < self.settings.election_timeout.max
        };
        if !resigns && self.is_quorum(is_heard, ctx) {
            return true;
        }
        ctx.note(Note::LostQuorum { term: self.current_term });
        self.step_down(ctx);
        false
    }

    /// Whether this server leads, or has heard from a leader within the shortest election timeout. A server that
    /// restarted with a journal may have heard from one directly before its crash, so its start counts too.
    ///
    /// A `candidate` whose last entry is of a later term proves that this leader is deposed. A leader usually learns that
    /// from the response to a heartbeat, or by check-quorum. But a candidate outside of the configuration gets no
    /// heartbeats, and would be refused forever.
    pub(super) fn has_current_leader(
        &self,
        (candidate, last_log_term): (NodeId, Term),
        ctx: &Context<'_, Raft>,
    ) -> bool {
        let is_deposed = !self.settings.check_quorum
            && self.current_term < last_log_term
            && self.configuration().everybody().all(|id| id != candidate);
        let within = self.settings.election_timeout.min;
        let heard = self.last_heard.is_some_and(|last| ctx.now().since(last) < within);
        (self.is_leader() || heard) && !is_deposed
    }

    /// Whether `message` requests a vote that must be refused without any effect on term and vote. There are two
    /// exceptions. A candidate that was told by its leader to start an election may disrupt (dissertation, §3.10). A
    /// candidate of an old term is told the newer one.
    pub(super) fn sticks_to_its_leader(
        &self,
        from: NodeId,
        message: &Message,
        ctx: &Context<'_, Raft>,
    ) -> bool {
        let Message::RequestVote(request) = message else { return false };
        let mut sticks = self.settings.sticky
            && !request.disrupts
            && self.current_term <= request.term
            && self.has_current_leader((from, request.last_log_term), ctx);
        bug!(ctx, NO_CHECK_QUORUM, sticks = false);
        sticks
    }
}
