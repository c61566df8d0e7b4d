//! Leader election (figure 2, §5.2) and the election restriction (§5.4.1).
//!
//! To read figure 2 alone, skip each `bug!` statement and each call of `extensions`.

use std::mem;

use orrery_sim::{Context, DurationRange, NodeId, bug};

use crate::shared::quorum::majority;

use super::bugs::{
    COUNTS_DUPLICATE_VOTE, COUNTS_STALE_VOTE, EQUAL_TIMEOUTS, IGNORES_LOG_LENGTH,
    IGNORES_RESPONSE_TERM, LONGER_LOG_WINS, REFUSAL_RESETS_TIMER, VOTE_BEFORE_SYNC,
    VOTE_NOT_DURABLE, VOTES_TWICE,
};
use super::message::{RequestVote, RequestVoteResponse};
use super::sites::SHORTEST_TIMEOUT;
use super::storage::UnsyncedVote;
use super::{
    Index, Leadership, Message, Note, Raft, Record, Role, Server, Term, Timer, extensions, variants,
};

/// An election, step by step.
impl Server {
    /// `Timeout`: a follower or candidate whose election timeout elapses starts an election (§5.2).
    pub(super) fn timeout(&mut self, ctx: &mut Context<'_, Raft>) {
        if self.is_leader() || extensions::intercept_timeout(self, ctx) {
            return;
        }
        self.start_election(false, ctx);
    }

    /// The server converts to candidate: it increments `currentTerm`, votes for itself, resets its
    /// election timer and requests votes (§5.2). Only a leadership transfer sets `disrupts`.
    pub(super) fn start_election(&mut self, disrupts: bool, ctx: &mut Context<'_, Raft>) {
        self.current_term = self.current_term.next();
        self.role = Role::Candidate { votes_granted: vec![] };
        ctx.note(Note::BecameCandidate { term: self.current_term });
        self.cast_vote(ctx.id(), ctx);
        self.reset_election_timer(ctx);
        self.request_vote(disrupts, ctx);
    }

    /// `RequestVote`: asks all others. Term and own vote are on disk first: a candidate that forgot
    /// them in a crash could vote for another in the same term.
    fn request_vote(&mut self, disrupts: bool, ctx: &mut Context<'_, Raft>) {
        let request = RequestVote {
            term: self.current_term,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            disrupts,
        };
        self.sync(ctx);
        for voter in self.other_voters(ctx) {
            ctx.send(voter, Message::RequestVote(request.clone()));
        }
    }

    /// `HandleRequestVoteRequest`: the receiver's two rules in figure 2.
    pub(super) fn handle_request_vote_request(
        &mut self,
        from: NodeId,
        request: &RequestVote,
        ctx: &mut Context<'_, Raft>,
    ) {
        // 1. A stale term gets no vote (§5.1). `update_term` has already adopted a newer one.
        let term_ok = request.term == self.current_term;

        // 2. `votedFor` must be null or this candidate (§5.2),
        let mut can_vote = self.voted_for.is_none_or(|candidate| candidate == from);
        bug!(ctx, VOTES_TWICE, can_vote = true);

        // and the candidate's log must be at least as up to date as the receiver's (§5.4.1).
        let own = (self.log.last_term(), self.log.last_index());
        let mut log_ok = is_up_to_date((request.last_log_term, request.last_log_index), own);
        bug!(ctx, IGNORES_LOG_LENGTH, log_ok = self.log.last_term() <= request.last_log_term);
        bug!(ctx, LONGER_LOG_WINS, log_ok = self.log.last_index() <= request.last_log_index);

        let vote_granted = term_ok && can_vote && log_ok;
        if vote_granted {
            self.grant_vote(from, ctx);
        } else {
            // A refusal leaves the election timer running: this server's log may be the better one.
            bug!(ctx, REFUSAL_RESETS_TIMER, self.reset_election_timer(ctx));
        }
        if !log_ok {
            ctx.probe("vote-refused-for-log");
            extensions::after_refusal_for_log(self, ctx);
        }
        let response = RequestVoteResponse { term: self.current_term, vote_granted };
        self.respond(from, Message::RequestVoteResponse(response), ctx);
    }

    /// A granted vote is written before the response, which waits until it is on disk. It also
    /// resets the election timer (figure 2, followers).
    fn grant_vote(&mut self, candidate: NodeId, ctx: &mut Context<'_, Raft>) {
        let must_write = self.voted_for != Some(candidate);
        bug!(ctx, VOTE_BEFORE_SYNC, variants::send_unwritten_vote(self, candidate, ctx));
        if must_write {
            self.cast_vote(candidate, ctx);
        }
        self.reset_election_timer(ctx);
    }

    /// Sets `votedFor`, which is persistent state. A candidate counts its own vote once that is on
    /// disk (`vote_is_durable`).
    fn cast_vote(&mut self, candidate: NodeId, ctx: &mut Context<'_, Raft>) {
        self.voted_for = Some(candidate);
        let term = self.current_term;
        let mut record = Record::Vote { term, voted_for: self.voted_for };
        bug!(ctx, VOTE_NOT_DURABLE, record = Record::Vote { term, voted_for: None });
        let position = self.write(record, ctx);
        self.unsynced_vote = Some(UnsyncedVote { position, term, candidate });
    }

    /// `HandleRequestVoteResponse`, `DropStaleResponse`: a vote counts in its own term only.
    pub(super) fn handle_request_vote_response(
        &mut self,
        from: NodeId,
        response: &RequestVoteResponse,
        ctx: &mut Context<'_, Raft>,
    ) {
        let mut term_ok = response.term == self.current_term;
        bug!(ctx, COUNTS_STALE_VOTE, term_ok = true);
        if term_ok && response.vote_granted {
            self.count_vote(from, ctx);
        }
    }

    /// A candidate with the votes of a majority becomes leader (§5.2). Each voter counts once,
    /// although its response may arrive twice.
    pub(super) fn count_vote(&mut self, voter: NodeId, ctx: &mut Context<'_, Raft>) {
        let Role::Candidate { votes_granted } = &mut self.role else { return };
        let mut is_duplicate = votes_granted.contains(&voter);
        bug!(ctx, COUNTS_DUPLICATE_VOTE, is_duplicate = false);
        if is_duplicate {
            return ctx.probe("second-vote");
        }
        votes_granted.push(voter);
        let votes = votes_granted.clone();
        let mut wins = self.is_quorum(|id| votes.contains(&id), ctx);
        bug!(ctx, COUNTS_DUPLICATE_VOTE, wins |= majority(ctx.node_count()) <= votes.len() as u32);
        if wins {
            self.become_leader(votes, ctx);
        }
    }

    /// `BecomeLeader`: initializes `nextIndex` and `matchIndex`, and sends heartbeats before other
    /// servers start elections (§5.2).
    fn become_leader(&mut self, votes: Vec<NodeId>, ctx: &mut Context<'_, Raft>) {
        // Everything in our log is on our disk: our vote is, and was written after it.
        let leadership = Leadership::new(ctx.id(), &self.peers(ctx), self.log.last_index());
        self.role = Role::Leader(Box::new(leadership));
        ctx.note(Note::Elected { term: self.current_term, votes });
        ctx.cancel_timer(Timer::Election);
        extensions::after_election(self, ctx);
        self.heartbeat(ctx);
    }
}

/// Rules for all servers.
impl Server {
    /// `UpdateTerm`: a server that sees a newer term in a request or response adopts it, and
    /// converts to follower (§5.1).
    pub(super) fn update_term(&mut self, message: &Message, ctx: &mut Context<'_, Raft>) {
        let term = message.term();
        let mut is_newer = self.current_term < term;
        bug!(ctx, IGNORES_RESPONSE_TERM, {
            is_newer &= !variants::is_response_to_leader(self, message);
        });
        if !is_newer || extensions::intercept_term(self, message, ctx) {
            return;
        }
        let old_term = mem::replace(&mut self.current_term, term);
        self.voted_for = None;
        self.write(Record::Vote { term, voted_for: None }, ctx);
        if self.is_leader() {
            ctx.note(Note::SteppedDown { term: old_term });
        }
        self.return_to_follower(None, ctx);
    }

    /// `ReturnToFollowerState`. A candidate or follower keeps its election timer: only the current
    /// leader and a granted vote reset it. A leader redirects its waiting clients.
    pub(super) fn return_to_follower(
        &mut self,
        leader: Option<NodeId>,
        ctx: &mut Context<'_, Raft>,
    ) {
        let before = mem::replace(&mut self.role, Role::Follower { leader });
        if let Role::Leader(leadership) = before {
            ctx.cancel_timer(Timer::Heartbeat);
            self.reset_election_timer(ctx);
            for id in &leadership.asked {
                ctx.hand_over(*id, leader);
            }
            extensions::after_stepping_down(self, &leadership, leader, ctx);
        }
    }

    /// Each election timeout is drawn at random from a range, so that split votes are rare (§5.2).
    pub(super) fn reset_election_timer(&self, ctx: &mut Context<'_, Raft>) {
        if self.settings.is_live && !self.is_leader() {
            let range = self.settings.election_timeout;
            bug!(ctx, EQUAL_TIMEOUTS, return variants::set_fixed_timeout(range.min, ctx));
            let max = if ctx.buggify(SHORTEST_TIMEOUT) { range.min } else { range.max };
            ctx.set_timer_between(Timer::Election, DurationRange::new(range.min, max));
        }
    }
}

/// Whether a log that ends with `candidates` term and index is at least as up to date as one that
/// ends with `voters` (§5.4.1): the later last term, and of equal terms the longer log.
///
/// A voter has every committed entry that it helped to commit. Since a majority did, no candidate
/// gets a majority without having it too.
pub(crate) fn is_up_to_date(candidates: (Term, Index), voters: (Term, Index)) -> bool {
    voters <= candidates
}
