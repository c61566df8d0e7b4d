//! Terms, timers and votes.

use orrery_sim::NodeId;

use crate::raft::message::{PreVoteResponse, RequestVoteResponse};
use crate::raft::{Index, Message, Note, Role, Server, Term, Timer};
use crate::shared::conformance::{Check, implies, is_distinct, require};

use super::{Turn, hears_leader, is_settled, leadership, received};

pub(super) fn current_term(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let is_idle = turn.sent.is_empty() && turn.answers.is_empty() && turn.timers.is_empty();
    implies(!after.settings.is_live, is_idle, "a server that is absent does nothing")?;
    let is_other =
        |it: &Message| !matches!(it, Message::PreVote(_)) && it.term() != after.current_term;
    require(!turn.sends(is_other), "a message carries its sender's current term")?;
    let Some((_, message)) = received(turn) else { return Ok(()) };
    // These three are valid in any term.
    let is_timeless = matches!(
        message,
        Message::PreVoteResponse(_) | Message::ReadIndex(_) | Message::ReadIndexResponse(_)
    );
    if is_timeless || before.current_term <= message.term() {
        return Ok(());
    }
    let is_same = before.role == after.role && before.receiving == after.receiving;
    require(is_same && turn.written.is_empty(), "a message of an earlier term changes nothing")
}

pub(super) fn timers(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let is_armed = |timer| turn.timers.contains(&timer);
    let awaits_leader = after.settings.is_live && !after.is_leader();
    require(is_armed(Timer::Election) == awaits_leader, "all servers but leaders await a timeout")?;
    require(is_armed(Timer::Heartbeat) == after.is_leader(), "only leaders await a heartbeat")?;
    let grants = turn.sends(|it| matches!(it, Message::RequestVoteResponse(it) if it.vote_granted));
    let has_reason = turn.is_start()
        || turn.fired(&Timer::Election)
        || hears_leader(turn)
        || grants
        || before.is_leader()
        || turn.noted(|note| matches!(note, Note::BecameCandidate { .. }));
    implies(
        awaits_leader,
        turn.sets(&Timer::Election) == has_reason,
        "the current leader, a granted vote and an election restart the timer, and no other message",
    )?;
    let Some(delay) = turn.delay(&Timer::Election) else { return Ok(()) };
    let range = after.settings.election_timeout;
    match turn.config.first_timeout.filter(|_| turn.is_start() && turn.incarnation == 0) {
        Some(first) => require(delay == first, "the first timeout is the configured one"),
        None => require(range.min <= delay && delay <= range.max, "a timeout is within its range"),
    }
}

pub(super) fn requesting_votes(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let configuration = after.configuration();
    let voters = turn.others(configuration.everybody().filter(|id| configuration.is_voter(*id)));
    let stands = turn.noted(|note| matches!(note, Note::BecameCandidate { .. }));
    let asks = turn.noted(|note| matches!(note, Note::BecamePreCandidate { .. }));
    let asked = turn.receivers(|message| matches!(message, Message::RequestVote(_)));
    implies(stands, asked == voters, "a candidate asks each other voter once")?;
    let asked = turn.receivers(|message| matches!(message, Message::PreVote(_)));
    implies(asks, asked == voters, "a pre-candidate asks each other voter once")?;
    let is_needed = turn.memory.is_needed;
    implies(
        is_needed && turn.fired(&Timer::Election),
        stands || asks,
        "a learner that has refused a candidate for its log stands if no leader appears",
    )?;
    let may_stand = before.configuration().is_voter(turn.id) || !is_settled(before) || is_needed;
    implies(
        stands || asks,
        may_stand,
        "a server outside of a committed configuration stays quiet",
    )?;
    let (Role::Candidate { votes_granted: votes } | Role::PreCandidate { would_vote: votes }) =
        &after.role
    else {
        return Ok(());
    };
    require(is_distinct(votes), "a voter counts once")?;
    let is_durable =
        |note: &Note| matches!(note, Note::Voted { term, .. } if *term == after.current_term);
    let had_own = matches!(&before.role, Role::Candidate { votes_granted } if votes_granted.contains(&turn.id));
    let has_own = matches!(after.role, Role::Candidate { .. }) && votes.contains(&turn.id);
    implies(has_own && !had_own, turn.noted(is_durable), "its own vote counts once it is durable")
}

/// Whether a learner answered a candidate whose log is less up to date.
pub(super) fn learner_refuses(turn: &Turn<'_>) -> bool {
    let candidates = match received(turn) {
        Some((_, Message::RequestVote(request))) => (request.last_log_term, request.last_log_index),
        Some((_, Message::PreVote(request))) => (request.last_log_term, request.last_log_index),
        _ => return false,
    };
    let is_learner = turn.before.configuration().learners().contains(&turn.id);
    is_learner && !turn.sent.is_empty() && candidates < end_of_log(turn.before)
}

pub(super) fn granting_votes(turn: &Turn<'_>) -> Check {
    let Some((from, Message::RequestVote(request))) = received(turn) else { return Ok(()) };
    let (before, term) = (turn.before, request.term);
    let is_current = before.current_term <= term;
    let has_leader = has_leader(turn, from, request.last_log_term);
    if before.settings.sticky && is_current && !request.disrupts && has_leader {
        let is_deaf = turn.sent.is_empty() && turn.written.is_empty();
        return require(is_deaf, "a server that has just heard from its leader ignores candidates");
    }
    let is_free = before.current_term < term || before.voted_for.is_none_or(|voted| voted == from);
    let is_fit = end_of_log(before) <= (request.last_log_term, request.last_log_index);
    let response = RequestVoteResponse {
        term: turn.after.current_term,
        vote_granted: is_current && is_free && is_fit,
    };
    require(
        answers(turn, from, &Message::RequestVoteResponse(response)),
        "the first candidate of the current term whose log is up to date gets the vote, and others a refusal",
    )
}

pub(super) fn pre_vote(turn: &Turn<'_>) -> Check {
    let before = turn.before;
    match received(turn) {
        Some((from, Message::PreVote(request))) => {
            let is_fit = end_of_log(before) <= (request.last_log_term, request.last_log_index);
            let has_leader = has_leader(turn, from, request.last_log_term);
            let response = PreVoteResponse {
                term: before.current_term,
                asked_for: request.term,
                would_vote: before.current_term < request.term && is_fit && !has_leader,
            };
            require(
                answers(turn, from, &Message::PreVoteResponse(response)),
                "a server without a leader would vote in a later term for a log that is up to date",
            )
        }
        Some((_, Message::PreVoteResponse(response))) => implies(
            response.term <= before.current_term && response.asked_for <= before.current_term,
            before.role == turn.after.role,
            "an answer about an earlier election does not count",
        ),
        _ => Ok(()),
    }
}

pub(super) fn stepping_down(turn: &Turn<'_>) -> Check {
    let steps_down = turn.noted(|note| matches!(note, Note::SteppedDown { .. }));
    implies(steps_down, !turn.after.is_leader(), "a leader that steps down is a follower")?;
    let Some(leadership) = leadership(turn.before) else { return Ok(()) };
    if turn.is_buggified || !turn.fired(&Timer::Heartbeat) {
        return Ok(());
    }
    let is_heard = |id| {
        let last = leadership.contact.heard.get(&id).copied().unwrap_or(turn.memory.elected);
        id == turn.id || turn.now.since(last) < turn.before.settings.election_timeout.max
    };
    let is_alone =
        turn.before.settings.check_quorum && !turn.before.configuration().is_quorum(is_heard);
    require(
        turn.noted(|note| matches!(note, Note::LostQuorum { .. })) == is_alone,
        "with `check_quorum`, a leader steps down if no quorum answers for an election timeout",
    )
}

/// Whether the server leads, or may have heard from a leader within the shortest election timeout. Without
/// check-quorum, a candidate from outside of the configuration refutes this by an entry of a later term.
fn has_leader(turn: &Turn<'_>, candidate: NodeId, last_log_term: Term) -> bool {
    let before = turn.before;
    let is_outside = !before.configuration().members().contains(&candidate);
    if !before.settings.check_quorum && is_outside && before.current_term < last_log_term {
        return false;
    }
    let within = turn.before.settings.election_timeout.min;
    turn.before.is_leader() || turn.memory.heard.is_some_and(|at| turn.now.since(at) < within)
}

fn end_of_log(server: &Server) -> (Term, Index) {
    (server.log.last_term(), server.log.last_index())
}

fn answers(turn: &Turn<'_>, to: NodeId, response: &Message) -> bool {
    turn.sent_to(to).any(|message| message == response)
}
