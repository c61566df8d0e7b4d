//! What a server writes, and when it waits for its disk.

use crate::raft::{Entry, Index, Message, Note, Record, Term};
use crate::shared::conformance::{Check, Input, implies, require};

use super::{Turn, led};

pub(super) fn persistent_state(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    if turn.is_start() && turn.incarnation == 0 {
        let (term, entries) = (turn.config.initial_term, turn.config.initial_log.len());
        let is_as_configured = after.current_term == term && after.log.len() == entries;
        require(is_as_configured, "a server begins with the configured term and log")?;
        implies(term == Term(0), turn.written.is_empty(), "an empty state needs no record")?;
    }
    let mut vote = (before.current_term, before.voted_for);
    for (record, _) in turn.appended() {
        let is_news = match record {
            Record::Vote { term, voted_for } => {
                std::mem::replace(&mut vote, (*term, *voted_for)) != vote
            }
            Record::TruncateFrom { index } => *index <= before.log.last_index(),
            Record::Append { .. } | Record::Snapshot(_) => true,
        };
        require(is_news, "each record changes the persistent state")?;
    }
    if !turn.is_start() && turn.written.is_empty() {
        let is_same = vote == (after.current_term, after.voted_for)
            && before.log.last_index() == after.log.last_index();
        return require(is_same, "term, vote and log change only with a record");
    }
    let (mut vote, mut base, mut entries) = ((Term(0), None), Index(0), Vec::<&Entry>::new());
    for record in turn.journal {
        match record {
            Record::Vote { term, voted_for } => vote = (*term, *voted_for),
            Record::Append { entry, .. } => entries.push(entry),
            Record::TruncateFrom { index } => entries.truncate((index.0 - base.0 - 1) as usize),
            Record::Snapshot(snapshot) => base = snapshot.last_included_index,
        }
    }
    require(vote == (after.current_term, after.voted_for), "the journal has term and vote")?;
    let log = after.log.slice(base.next(), u32::MAX);
    require(base == after.log.base_index() && log.eq(entries), "the journal has the log")
}

pub(super) fn durable_before_answering(turn: &Turn<'_>) -> Check {
    let is_forced = turn.written.iter().all(|written| written.is_forced);
    implies(turn.is_start(), is_forced, "the initial state is durable before anything else")?;
    let leads = turn.before.is_leader() || turn.after.is_leader();
    for sent in &turn.sent {
        let promises = matches!(
            sent.message,
            Message::RequestVote(_)
                | Message::RequestVoteResponse(_)
                | Message::AppendEntriesResponse(_)
                | Message::InstallSnapshotResponse(_)
        );
        implies(
            promises && !leads,
            sent.is_backed,
            "term, vote and log are durable before an answer",
        )?;
    }
    implies(
        turn.noted(|note| matches!(note, Note::Voted { .. })),
        matches!(turn.input, Input::Synced(through) if turn.memory.vote <= through),
        "a vote counts once it is durable",
    )
}

pub(super) fn leader_writes(turn: &Turn<'_>) -> Check {
    if led(turn).is_some() {
        require(turn.forced_syncs.is_empty(), "a leader does not wait for its disk")?;
        let has_written = !turn.written.is_empty();
        return implies(has_written, turn.syncs_in_background, "a leader syncs what it writes");
    }
    let leads = turn.before.is_leader() || turn.after.is_leader();
    implies(turn.syncs_in_background, leads, "a follower syncs only before it answers")
}

pub(super) fn compaction(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let Some(limit) = after.settings.snapshot_after.map(u64::from) else { return Ok(()) };
    let (old, new) = (before.log.base_index(), after.log.base_index());
    require(after.last_applied.0 - new.0 < limit, "a server takes a snapshot when one is due")?;
    let is_installed = turn.noted(|note| matches!(note, Note::Installed { .. }));
    implies(
        old < new && !is_installed && !turn.is_buggified,
        limit <= new.0 - old.0,
        "a server takes no snapshot before one is due",
    )
}
