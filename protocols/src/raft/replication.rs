//! Log replication (figure 2, §5.3) and the restriction on commitment (§5.4.2).
//!
//! To read figure 2 alone, skip each `bug!` statement and each call of `extensions`.

use orrery_sim::{Context, NodeId, OperationId, Position, bug};

use crate::shared::kv::{Command, Operation, Request};

use super::bugs::{
    ACK_BEFORE_SYNC, ALWAYS_TRUNCATES, COMMITS_OLD_TERM, COMMITS_UNVERIFIED, COUNTS_UNSYNCED_COPY,
    IGNORES_PREV_TERM, IGNORES_RESPONSE_TERM, REFUSAL_RESETS_TIMER, REPLY_BEFORE_COMMIT,
    RETRIES_SAME_INDEX, SENT_IS_MATCHED,
};
use super::message::{AppendEntries, AppendEntriesResponse, Outcome};
use super::sites::{PLAIN_REFUSAL, SMALL_BATCH};
use super::{
    Entry, Index, Message, Note, Payload, Raft, Role, Round, Server, Timer, extensions, variants,
};

/// Rules for leaders.
impl Server {
    /// `ClientRequest`: a leader appends the command to its log, and responds when it has applied
    /// the entry (§5.3). Other servers redirect the client to the leader (§8).
    pub(super) fn client_request(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Raft>,
    ) {
        let Some(operation) = extensions::filter_operation(self, id, operation, ctx) else {
            return;
        };
        let leadership = match &mut self.role {
            Role::Leader(leadership) => leadership,
            Role::Follower { leader } => return ctx.redirect(id, *leader),
            Role::Candidate { .. } | Role::PreCandidate { .. } => return ctx.redirect(id, None),
        };
        leadership.asked.insert(id); // `apply_next` responds.
        bug!(ctx, REPLY_BEFORE_COMMIT, ctx.complete(id, self.state_machine.outcome(&operation)));
        let request = Request::new(id, operation, ctx);
        self.append_own(Payload::Command(Command::Client(request)), ctx);
        self.append_entries_to_all(ctx);
    }

    /// A leader appends to its own log. The disk works while the followers get the entry
    /// (dissertation, §10.2.1): our copy counts when `on_synced` says so, as theirs do when they
    /// answer.
    pub(super) fn append_own(&mut self, payload: Payload, ctx: &mut Context<'_, Raft>) {
        let entry = Entry { term: self.current_term, payload };
        let (index, position) = self.append(entry, ctx);
        ctx.sync_in_background();
        if let Role::Leader(leadership) = &mut self.role {
            leadership.unsynced.push_back((position, index));
            bug!(ctx, COUNTS_UNSYNCED_COPY, leadership.matches(ctx.id(), index));
        }
    }

    /// Entries of our own are on our own disk.
    pub(super) fn own_entries_are_durable(
        &mut self,
        through: Position,
        ctx: &mut Context<'_, Raft>,
    ) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let durable = leadership.match_index.get_or_insert(ctx.id(), Index(0));
        while let Some((_, index)) = leadership.unsynced.pop_front_if(|(at, _)| *at <= through) {
            *durable = index;
        }
        self.advance_commit_index(ctx);
    }

    /// A leader sends AppendEntries regularly, even empty ones, to prevent elections (§5.2).
    pub(super) fn heartbeat(&mut self, ctx: &mut Context<'_, Raft>) {
        extensions::before_heartbeat(self, ctx);
        self.append_entries_to_all(ctx);
        extensions::after_heartbeat(self, ctx);
        ctx.set_timer(Timer::Heartbeat, self.settings.heartbeat);
    }

    /// One AppendEntries to each follower.
    pub(super) fn append_entries_to_all(&mut self, ctx: &mut Context<'_, Raft>) {
        for follower in self.peers(ctx) {
            self.append_entries(follower, ctx);
        }
    }

    /// `AppendEntries`: sends a follower the entries from its `nextIndex` on (§5.3), and advances
    /// that as if they had arrived.
    pub(super) fn append_entries(&mut self, to: NodeId, ctx: &mut Context<'_, Raft>) {
        if extensions::intercept_append_entries(self, to, ctx) {
            return;
        }
        let Role::Leader(leadership) = &mut self.role else { return };
        let next = leadership.next_index.get_or_insert(to, self.log.last_index().next());
        let prev_log_index = next.previous();
        let Some(prev_log_term) = self.log.term_at(prev_log_index) else {
            unreachable!("the entry before `nextIndex` is in the log")
        };
        let most = if ctx.buggify(SMALL_BATCH) { 1 } else { self.settings.max_entries };
        let entries: Vec<Entry> = self.log.slice(*next, most).cloned().collect();
        *next = next.plus(entries.len());
        let request = AppendEntries {
            term: self.current_term,
            prev_log_index,
            prev_log_term,
            entries,
            leader_commit: self.commit_index,
            round: leadership.round,
        };
        ctx.send(to, Message::AppendEntries(request));
    }

    /// `HandleAppendEntriesResponse`: a success updates `nextIndex` and `matchIndex`. After a
    /// refusal, the leader lowers `nextIndex` and retries (§5.3).
    pub(super) fn handle_append_entries_response(
        &mut self,
        from: NodeId,
        response: &AppendEntriesResponse,
        ctx: &mut Context<'_, Raft>,
    ) {
        if !self.is_leader() || response.term < self.current_term {
            return; // `DropStaleResponse`.
        }
        extensions::before_response(self, from, response.round, ctx);
        bug!(ctx, IGNORES_RESPONSE_TERM, {
            if self.current_term < response.term {
                return self.serve_reads(ctx);
            }
        });
        let Role::Leader(leadership) = &mut self.role else { return };
        let matched = leadership.match_index.get(from).copied().unwrap_or_default();
        let next = leadership.next_index.get_or_insert(from, Index(0));
        let must_send = match response.outcome {
            Outcome::Matched(mut index) => {
                // The response says how far the logs match. `nextIndex` is only a guess.
                bug!(ctx, SENT_IS_MATCHED, index = next.previous());
                leadership.matches(from, index);
                leadership.next_index.get(from) <= Some(&self.log.last_index())
            }
            // A later response has already confirmed this entry.
            Outcome::Refused { prev_log_index, .. } if prev_log_index <= matched => false,
            // Below what was refused, but never into what is known to match. The request may be from an earlier term of
            // this server, when its log was longer.
            Outcome::Refused { prev_log_index, retry_from } => {
                let end = self.log.last_index().next();
                *next = retry_from.min(prev_log_index).min(end).max(matched.next());
                bug!(ctx, RETRIES_SAME_INDEX, *next = prev_log_index.next());
                true
            }
        };
        if must_send {
            self.append_entries(from, ctx);
        }
        self.advance_commit_index(ctx);
        extensions::after_response(self, from, ctx);
    }

    /// `AdvanceCommitIndex`: an entry of `currentTerm` is committed when the `matchIndex` of a
    /// majority has reached it (§5.3, §5.4).
    ///
    /// An entry of an earlier term may still be overwritten although a majority has it (figure 8), because a server
    /// without it can win an election with a later last term. It is committed by a later entry of the current term,
    /// which prevents that server from winning (§5.4.2).
    pub(super) fn advance_commit_index(&mut self, ctx: &mut Context<'_, Raft>) {
        if !self.is_leader() || self.commit_index == self.log.last_index() {
            return; // Nothing to commit.
        }
        let on_quorum = self.matched_by_quorum(ctx);
        let Some(index) = on_quorum.filter(|index| self.commit_index < *index) else { return };
        let mut term_ok = self.log.holds(index, self.current_term);
        bug!(ctx, COMMITS_OLD_TERM, term_ok = true);
        if !term_ok {
            return ctx.probe("old-entry-on-quorum");
        }
        self.commit(index, ctx);
        extensions::after_leader_commit(self, ctx);
    }
}

/// Rules for followers.
impl Server {
    /// `HandleAppendEntriesRequest`: the receiver's rules 1 and 2 in figure 2.
    pub(super) fn handle_append_entries_request(
        &mut self,
        from: NodeId,
        mut request: AppendEntries,
        ctx: &mut Context<'_, Raft>,
    ) {
        extensions::before_request(self, from, &mut request, ctx);
        // 1. A stale term is rejected (§5.1), and the election timer keeps running.
        if request.term < self.current_term {
            bug!(ctx, REFUSAL_RESETS_TIMER, self.reset_election_timer(ctx));
            return self.reject_append_entries(from, &request, ctx);
        }
        if self.is_leader() {
            return; // Two leaders in one term: Election Safety is broken, and not here.
        }
        self.follow(from, ctx);

        // 2. The log must have an entry of `prevLogTerm` at `prevLogIndex` (§5.3).
        let mut log_ok = self.log.holds(request.prev_log_index, request.prev_log_term);
        bug!(ctx, IGNORES_PREV_TERM, log_ok = request.prev_log_index <= self.log.last_index());
        if log_ok {
            self.accept_append_entries(from, request, ctx);
        } else {
            self.reject_append_entries(from, &request, ctx);
        }
    }

    /// `AcceptAppendEntriesRequest`: the receiver's rules 3 to 5.
    fn accept_append_entries(
        &mut self,
        from: NodeId,
        request: AppendEntries,
        ctx: &mut Context<'_, Raft>,
    ) {
        let last_new = request.prev_log_index.plus(request.entries.len());

        // 3. A conflicting entry is deleted, with all that follow it (§5.3). Other entries stay,
        // because they may be newer than this request.
        let conflict = self.first_conflict(&request);
        bug!(ctx, ALWAYS_TRUNCATES, variants::truncate_after(self, last_new, ctx));
        if let Some(index) = conflict {
            ctx.probe("log-conflict");
            self.truncate_from(index, ctx);
        }

        // 4. The entries that the log lacks are appended.
        let present = self.log.last_index().0 - request.prev_log_index.0;
        for entry in request.entries.into_iter().skip(present as usize) {
            self.append(entry, ctx);
        }
        self.respond_to_leader(from, Outcome::Matched(last_new), request.round, ctx);

        // 5. `commitIndex` follows `leaderCommit` up to the last new entry. Later entries may be
        // those of a deposed leader.
        let mut committed = request.leader_commit.min(last_new);
        bug!(ctx, COMMITS_UNVERIFIED, committed = request.leader_commit.min(self.log.last_index()));
        if self.commit_index < committed {
            self.commit(committed, ctx);
        }
    }

    /// The first index at which the log and the request have entries of different terms.
    fn first_conflict(&self, request: &AppendEntries) -> Option<Index> {
        let first = request.prev_log_index.next();
        let mut pairs = self.log.slice(first, u32::MAX).zip(&request.entries);
        pairs.position(|(own, new)| own.term != new.term).map(|offset| first.plus(offset))
    }

    /// `RejectAppendEntriesRequest`: the request comes from a deposed leader, or starts after the point up to which the
    /// logs agree.
    fn reject_append_entries(
        &mut self,
        from: NodeId,
        request: &AppendEntries,
        ctx: &mut Context<'_, Raft>,
    ) {
        let prev_log_index = request.prev_log_index;
        let is_plain = ctx.buggify(PLAIN_REFUSAL);
        let retry_from =
            if is_plain { prev_log_index } else { self.log.retry_from(prev_log_index) };
        let outcome = Outcome::Refused { prev_log_index, retry_from };
        self.respond_to_leader(from, outcome, request.round, ctx);
    }

    /// The response waits until the entries are on disk, because the leader counts them as copies.
    fn respond_to_leader(
        &mut self,
        to: NodeId,
        outcome: Outcome,
        round: Round,
        ctx: &mut Context<'_, Raft>,
    ) {
        let response = AppendEntriesResponse { term: self.current_term, outcome, round };
        bug!(ctx, ACK_BEFORE_SYNC, return variants::send_then_sync(to, response, ctx));
        self.respond(to, Message::AppendEntriesResponse(response), ctx);
    }

    /// A server that hears from the current leader converts to follower, and resets its election
    /// timer (§5.2).
    pub(super) fn follow(&mut self, leader: NodeId, ctx: &mut Context<'_, Raft>) {
        self.return_to_follower(Some(leader), ctx);
        self.reset_election_timer(ctx);
        extensions::after_hearing_leader(self, leader, ctx);
    }
}

/// Rules for all servers.
impl Server {
    /// Raises `commitIndex`, and applies the entries up to it in the order of the log (§5.3).
    fn commit(&mut self, index: Index, ctx: &mut Context<'_, Raft>) {
        assert!(self.commit_index < index, "the commit index grows");
        let Some(term) = self.log.term_at(index) else {
            unreachable!("a server commits no entry that it does not have")
        };
        self.commit_index = index;
        ctx.note(Note::Committed { index, term });
        let first = self.last_applied.next();
        while self.last_applied < self.commit_index {
            self.apply_next(ctx);
        }
        extensions::after_applying(self, first, ctx);
    }

    /// Increments `lastApplied` and applies that entry. A leader responds to the waiting client.
    fn apply_next(&mut self, ctx: &mut Context<'_, Raft>) {
        let index = self.last_applied.next();
        let Some(entry) = self.log.get(index) else {
            unreachable!("a committed entry is in the log")
        };
        self.last_applied = index;
        let (term, command) = (entry.term, entry.command());
        let execution = self.execute(&command, ctx);
        if let (Some(id), Some(reply)) = (command.operation(), execution.reply)
            && let Role::Leader(leadership) = &mut self.role
            && leadership.asked.remove(&id)
        {
            reply.tell(id, ctx);
        }
        ctx.note(Note::Applied { index, term, command, took_effect: execution.took_effect });
    }
}
