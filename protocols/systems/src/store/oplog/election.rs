//! Elections: Raft's rules, with a dry run first.

use orrery_sim::{DurationRange, NodeId, bug};

use crate::store::{bugs::VOTES_FOR_STALE_LOG, include};

use super::{Ctx, Group, Host, Message, Note, OpTime, Record, Role, Timer};

impl<H: Host> Group<H> {
    pub(super) fn reset_election_timer(&self, ctx: &mut Ctx<'_, H>) {
        let timeout = DurationRange::new(self.heartbeat * 3, self.heartbeat * 6);
        ctx.set_timer_between(H::timer(Timer::Election), timeout);
    }

    /// Asks for votes. A member that is cut off fails its dry runs, so it raises no term and deposes nobody later.
    pub(super) fn stand(&mut self, is_dry: bool, ctx: &mut Ctx<'_, H>) {
        if !is_dry {
            self.record(Record::Term { term: self.term + 1, vote: Some(ctx.id()) }, ctx);
            ctx.sync();
        }
        self.role = Role::Candidate { votes: vec![ctx.id()], is_dry };
        (self.primary, self.source) = (None, None);
        self.reset_election_timer(ctx);
        let request = Message::RequestVote { term: self.term, last: self.last(), is_dry };
        self.send_to_others(&request, ctx);
    }

    /// Votes once in a term, and only for a log that is at least as up to date as its own.
    pub(super) fn grant(
        &mut self,
        to: NodeId,
        last: OpTime,
        is_dry: bool,
        ctx: &mut Ctx<'_, H>,
    ) -> bool {
        let is_free = if is_dry { !self.is_primary() } else { self.vote.unwrap_or(to) == to };
        let mut is_granted = is_free && self.last() <= last;
        bug!(ctx, VOTES_FOR_STALE_LOG, is_granted = is_free);
        if is_granted && !is_dry {
            self.record(Record::Term { term: self.term, vote: Some(to) }, ctx);
            ctx.sync();
            self.reset_election_timer(ctx);
        }
        is_granted
    }

    pub(super) fn on_vote(&mut self, from: NodeId, was_dry: bool, ctx: &mut Ctx<'_, H>) {
        let majority = self.majority();
        let Role::Candidate { votes, is_dry } = &mut self.role else { return };
        if *is_dry != was_dry || include(votes, from) < majority {
            return;
        }
        if was_dry {
            return self.stand(false, ctx);
        }
        self.role = Role::Primary { positions: vec![0; self.members.len()], heard: vec![] };
        self.primary = Some(ctx.id());
        ctx.note(H::note(Note::Elected { term: self.term }));
        self.reset_election_timer(ctx);
        self.propose(H::NO_OP, ctx);
        self.send_heartbeats(ctx);
    }

    pub(super) fn send_heartbeats(&self, ctx: &mut Ctx<'_, H>) {
        let (term, last, commit) = (self.term, self.last(), self.at(self.commit));
        self.send_to_others(&Message::Heartbeat { term, last, commit }, ctx);
        ctx.set_timer(H::timer(Timer::Heartbeat), self.heartbeat);
    }

    /// A primary steps down if no majority has answered for an election timeout.
    pub(super) fn check_majority(&mut self, ctx: &mut Ctx<'_, H>) {
        if let Role::Primary { heard, .. } = &mut self.role
            && std::mem::take(heard).len() + 1 < self.majority()
        {
            self.step_down(ctx);
        }
        self.reset_election_timer(ctx);
    }

    pub(super) fn step_down(&mut self, ctx: &mut Ctx<'_, H>) {
        if self.is_primary() {
            ctx.note(H::note(Note::SteppedDown { term: self.term }));
            ctx.cancel_timer(H::timer(Timer::Heartbeat));
            self.reset_election_timer(ctx);
        }
        (self.role, self.primary, self.source) = (Role::Secondary, None, None);
    }
}
