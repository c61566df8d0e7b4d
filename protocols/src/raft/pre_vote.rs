//! Pre-Vote (dissertation, §9.6): a server asks whether it would win before it starts an election.
//!
//! A partitioned server starts elections again and again, each time in a higher term. When it returns, that term
//! deposes a leader with which no other server had a problem. With Pre-Vote, the server first asks whether others
//! *would* vote for it. The question changes neither terms nor votes, and nothing is written. Only a server with a
//! quorum of positive answers starts an election.
//!
//! *Ours:* a server would only vote in a term that it has not reached yet, and a refusal contains its current term,
//! from which the asking server continues. Otherwise, a server with a long log in a low term and one with a short log
//! in a high term would refuse each other forever.

use orrery_sim::{Context, NodeId, bug};

use super::bugs::DROPS_STALE_PRE_VOTE;
use super::message::{PreVote, PreVoteResponse};
use super::{Message, Note, Raft, Role, Server, is_up_to_date};

impl Server {
    /// Asks all others whether they would vote for this server in the next term.
    pub(super) fn start_pre_vote(&mut self, ctx: &mut Context<'_, Raft>) {
        let term = self.current_term.next();
        self.role = Role::PreCandidate { would_vote: vec![] };
        ctx.note(Note::BecamePreCandidate { term });
        self.reset_election_timer(ctx);
        let request = PreVote {
            term,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
        };
        for voter in self.other_voters(ctx) {
            ctx.send(voter, Message::PreVote(request.clone()));
        }
        self.count_pre_vote(ctx.id(), ctx);
    }

    /// Answers whether this server would vote, with its current term. It would not vote while it hears from a leader,
    /// or for a log that is less up to date (§5.4.1). The response is not binding.
    pub(super) fn handle_pre_vote_request(
        &mut self,
        from: NodeId,
        request: &PreVote,
        ctx: &mut Context<'_, Raft>,
    ) {
        let is_new_term = self.current_term < request.term;
        // A stale request gets a response too, from which its sender learns the current term.
        bug!(ctx, DROPS_STALE_PRE_VOTE, {
            if !is_new_term {
                return;
            }
        });
        let last = (self.log.last_term(), self.log.last_index());
        let log_ok = is_up_to_date((request.last_log_term, request.last_log_index), last);
        let has_leader = self.has_current_leader((from, request.last_log_term), ctx);
        let would_vote = is_new_term && log_ok && !has_leader;
        if !would_vote {
            ctx.probe("pre-vote-refused");
        }
        if !log_ok {
            self.refuse_for_log(ctx);
        }
        let response =
            PreVoteResponse { term: self.current_term, asked_for: request.term, would_vote };
        ctx.send(from, Message::PreVoteResponse(response));
    }

    /// Counts a response to the question that is open. A newer term in it was taken over before.
    pub(super) fn handle_pre_vote_response(
        &mut self,
        from: NodeId,
        response: &PreVoteResponse,
        ctx: &mut Context<'_, Raft>,
    ) {
        if response.would_vote && response.asked_for == self.current_term.next() {
            self.count_pre_vote(from, ctx);
        }
    }

    fn count_pre_vote(&mut self, voter: NodeId, ctx: &mut Context<'_, Raft>) {
        let Role::PreCandidate { would_vote } = &mut self.role else { return };
        if would_vote.contains(&voter) {
            return;
        }
        would_vote.push(voter);
        let voters = would_vote.clone();
        if self.is_quorum(|id| voters.contains(&id), ctx) {
            self.start_election(false, ctx);
        }
    }
}
