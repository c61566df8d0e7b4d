//! Wrong code of planted bugs that is too long for their `bug!` statements.

use orrery_sim::{Context, Duration, DurationRange, NodeId};

use crate::shared::quorum::{majority, reached_by};

use super::message::{AppendEntriesResponse, RequestVoteResponse};
use super::{Configuration, Index, Message, Raft, Server, Timer};

/// R4: sends the vote before it is written. The term was written when it was first received.
pub(super) fn send_unwritten_vote(server: &Server, to: NodeId, ctx: &mut Context<'_, Raft>) {
    ctx.sync();
    let response = RequestVoteResponse { term: server.current_term, vote_granted: true };
    ctx.send(to, Message::RequestVoteResponse(response));
}

/// R5: the response does not wait for the disk.
pub(super) fn send_then_sync(to: NodeId, ack: AppendEntriesResponse, ctx: &mut Context<'_, Raft>) {
    ctx.send(to, Message::AppendEntriesResponse(ack));
    ctx.sync_in_background();
}

/// R10: deletes the entries after `last`, whether they conflict or not.
pub(super) fn truncate_after(server: &mut Server, last: Index, ctx: &mut Context<'_, Raft>) {
    if last < server.log.last_index() {
        server.truncate_from(last.next(), ctx);
    }
}

/// R12: whether `has` is true for half of the voters.
pub(super) fn is_half(of: &Configuration, has: impl Fn(NodeId) -> bool) -> bool {
    reached_by_half(of, |id| Some(has(id))) == Some(true)
}

/// R12: the highest value that half of the voters have reached.
pub(super) fn reached_by_half<T: Ord + Copy>(
    of: &Configuration,
    value: impl Fn(NodeId) -> Option<T>,
) -> Option<T> {
    let half = (of.voters().len() as u32 / 2).max(1);
    reached_by(half, of.voters().iter().filter_map(|id| value(*id)))
}

/// R16: the messages whose term is ignored.
pub(super) fn is_response_to_leader(server: &Server, message: &Message) -> bool {
    server.is_leader() && matches!(message, Message::AppendEntriesResponse(_))
}

/// R27: the latest configuration, except for a leader's uncommitted ones of earlier terms.
pub(super) fn latest_not_inherited(server: &Server) -> &Configuration {
    let is_inherited = |index: Index| {
        let is_older = server.log.term_at(index).is_some_and(|term| term < server.current_term);
        server.is_leader() && is_older && server.commit_index < index
    };
    let latest = server.configurations.iter().rfind(|(index, _)| !is_inherited(*index));
    latest.map_or(server.configuration(), |(_, configuration)| configuration)
}

/// R37: every election timeout is the same.
pub(super) fn set_fixed_timeout(timeout: Duration, ctx: &mut Context<'_, Raft>) {
    ctx.set_timer_between(Timer::Election, DurationRange::new(timeout, timeout));
}

/// R40: the last entry that as many members have as a majority of the voters.
pub(super) fn reached_with_learners(
    of: &Configuration,
    matched: impl Fn(NodeId) -> Option<Index>,
) -> Option<Index> {
    reached_by(majority(of.voters().len() as u32), of.members().iter().copied().filter_map(matched))
}
