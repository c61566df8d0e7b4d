//! The hooks through which the rules of figure 2 reach their extensions.
//!
//! An `intercept_` hook returns whether an extension replaces the rule that follows. The order of
//! the calls is the order of a server's effects, so digests depend on it.

use orrery_sim::{Context, NodeId, OperationId, Start};

use crate::shared::kv::{Command, Operation};

use super::message::AppendEntries;
use super::{Index, Leadership, Message, Note, Payload, Raft, Reader, Role, Round, Server};

type Ctx<'a> = Context<'a, Raft>;

// The hooks of `server.rs`.

pub(super) fn after_start(server: &mut Server, start: &Start<'_, Raft>, ctx: &mut Ctx<'_>) {
    if let Some(snapshot) = &server.snapshot {
        ctx.note(Note::Installed { index: snapshot.last_included_index });
    }
    // It may have heard from a leader just before its crash, and that leader may rely on it.
    server.last_heard = (!start.journal.records().is_empty()).then(|| ctx.now());
}

pub(super) fn intercept_message(
    server: &Server,
    from: NodeId,
    message: &Message,
    ctx: &mut Ctx<'_>,
) -> bool {
    let sticks = server.sticks_to_its_leader(from, message, ctx);
    if sticks {
        ctx.probe("vote-withheld");
    }
    sticks
}

pub(super) fn after_message(server: &mut Server, ctx: &mut Ctx<'_>) {
    server.serve_own_reads(ctx);
    server.continue_transfer(ctx);
}

pub(super) fn intercept_heartbeat(server: &mut Server, ctx: &mut Ctx<'_>) -> bool {
    !server.holds_quorum(ctx)
}

// The hooks of `election.rs`.

/// A server that may not be a candidate waits. With Pre-Vote, it first asks whether it would win.
pub(super) fn intercept_timeout(server: &mut Server, ctx: &mut Ctx<'_>) -> bool {
    if !server.may_start_election(ctx) {
        server.reset_election_timer(ctx);
        return true;
    }
    server.give_up_own_reads(ctx);
    if server.settings.pre_vote {
        server.start_pre_vote(ctx);
    }
    server.settings.pre_vote
}

pub(super) fn after_refusal_for_log(server: &mut Server, ctx: &Ctx<'_>) {
    server.refuse_for_log(ctx);
}

pub(super) fn after_election(server: &mut Server, ctx: &mut Ctx<'_>) {
    let Role::Leader(leadership) = &mut server.role else { return };
    leadership.contact.since = ctx.now();
    server.is_needed = false;
    if server.settings.no_op {
        // With an entry of our own term committed, so is everything before it (§8).
        server.append_own(Payload::Command(Command::NoOp), ctx);
    }
}

/// The newer term of a pre-vote request is not adopted, because no server has entered it.
pub(super) fn intercept_term(server: &mut Server, message: &Message, ctx: &mut Ctx<'_>) -> bool {
    if matches!(message, Message::PreVote(_)) {
        return true;
    }
    server.give_up_own_reads(ctx);
    false
}

/// Redirects the membership changes, reads and held writes that waited for this leader.
pub(super) fn after_stepping_down(
    server: &mut Server,
    leadership: &Leadership,
    leader: Option<NodeId>,
    ctx: &mut Ctx<'_>,
) {
    for (id, _) in &leadership.changes {
        ctx.hand_over(*id, leader);
    }
    for (id, reader) in leadership.waiting_reads() {
        if matches!(reader, Reader::Client(_)) {
            ctx.redirect(id, leader);
        }
    }
    server.release_held(leader, ctx);
}

// The hooks of `replication.rs`.

/// Handles retries, reads that need no entry, and writes during a transfer. Returns any other
/// operation.
pub(super) fn filter_operation(
    server: &mut Server,
    id: OperationId,
    operation: Operation,
    ctx: &mut Ctx<'_>,
) -> Option<Operation> {
    if let Some(leader) = server.leader_to_ask(&operation) {
        server.follower_read(id, operation, leader, ctx);
        return None;
    }
    let Role::Leader(leadership) = &server.role else { return Some(operation) };
    if let Some(output) = server.state_machine.answer(id) {
        ctx.probe("answer-from-session");
        ctx.complete(id, output.clone());
    } else if leadership.asked.contains(&id) {
        // It is a retry, and already in the log.
    } else if server.reads_without_log(&operation) {
        server.read_index(id, Reader::Client(operation), ctx);
    } else if !server.holds_back(id, &operation, ctx) {
        return Some(operation);
    }
    None
}

pub(super) fn before_heartbeat(server: &mut Server, ctx: &mut Ctx<'_>) {
    server.expire_sessions(ctx);
    server.watch_catch_up(ctx);
    server.begin_round_of_lease(ctx);
}

pub(super) fn after_heartbeat(server: &mut Server, ctx: &mut Ctx<'_>) {
    server.resend_snapshots(ctx);
}

/// A follower that needs a compacted entry gets the whole snapshot first (§7).
pub(super) fn intercept_append_entries(server: &mut Server, to: NodeId, ctx: &mut Ctx<'_>) -> bool {
    let Role::Leader(leadership) = &server.role else { return false };
    if leadership.sending.contains_key(&to) {
        return true;
    }
    let Some(next) = leadership.next_index.get(to) else { return false };
    let is_compacted = server.log.term_at(next.previous()).is_none();
    if is_compacted {
        server.install_snapshot(to, ctx);
    }
    is_compacted
}

pub(super) fn before_response(server: &mut Server, from: NodeId, round: Round, ctx: &Ctx<'_>) {
    server.acknowledge(from, round, ctx);
}

pub(super) fn after_response(server: &mut Server, from: NodeId, ctx: &mut Ctx<'_>) {
    server.caught_up(from, ctx);
    server.serve_reads(ctx);
}

pub(super) fn after_leader_commit(server: &mut Server, ctx: &mut Ctx<'_>) {
    server.begin_reads(ctx);
    server.begin_change(ctx);
}

pub(super) fn before_request(
    server: &Server,
    from: NodeId,
    request: &mut AppendEntries,
    ctx: &Ctx<'_>,
) {
    if request.term < server.current_term {
        request.round = server.round_to_confirm(from, (request.term, request.round), ctx);
    } else {
        server.skip_compacted(request);
    }
}

pub(super) fn after_hearing_leader(server: &mut Server, leader: NodeId, ctx: &mut Ctx<'_>) {
    server.last_heard = Some(ctx.now());
    server.is_needed = false;
    server.conclude_transfer(leader, ctx);
}

/// The entries from `first` up to the commit index have just been applied.
pub(super) fn after_applying(server: &mut Server, first: Index, ctx: &mut Ctx<'_>) {
    let is_settled = (first..=server.commit_index).contains(&server.configuration_index());
    server.compact_log(ctx);
    server.review_configuration(is_settled, ctx);
}
