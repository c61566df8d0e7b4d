//! Entries and snapshots, at the leader and at its followers.

use orrery_sim::NodeId;

use crate::raft::message::Outcome;
use crate::raft::{Index, Leadership, Message, Note, Role, Round};
use crate::shared::conformance::{Check, implies, is_distinct, require};

use super::{Turn, current, is_heartbeat, leadership, led, received, reconfigures};

const fn replicates(message: &Message) -> bool {
    matches!(message, Message::AppendEntries(_) | Message::InstallSnapshot(_))
}

/// The round that a response confirms.
const fn confirmed(message: &Message) -> Option<Round> {
    match message {
        Message::AppendEntriesResponse(response) => Some(response.round),
        Message::InstallSnapshotResponse(response) => Some(response.round),
        _ => None,
    }
}

fn matched(leadership: &Leadership, id: NodeId) -> Index {
    leadership.match_index.get(id).copied().unwrap_or_default()
}

pub(super) fn sending_entries(turn: &Turn<'_>) -> Check {
    let Some(leadership) = leadership(turn.after) else { return Ok(()) };
    let newcomers = leadership.catch_up.iter().flat_map(|it| it.servers.iter().copied());
    let peers = turn.others(turn.after.configuration().everybody().chain(newcomers));
    let is_served = |peer: &NodeId| turn.sent_to(*peer).any(replicates);
    if is_heartbeat(turn) {
        require(peers.iter().all(is_served), "a heartbeat reaches each server that gets the log")?;
        let receivers = turn.receivers(|message| matches!(message, Message::AppendEntries(_)));
        // A heartbeat that ends one change of membership may begin the next.
        implies(turn.answers.is_empty(), is_distinct(&receivers), "one heartbeat is enough")?;
    }
    implies(
        turn.before.log.last_index() < turn.after.log.last_index(),
        peers.iter().all(|peer| is_served(peer) || leadership.sending.contains_key(peer)),
        "a leader sends new entries at once",
    )?;
    for sent in &turn.sent {
        let Message::AppendEntries(request) = sent.message else { continue };
        let end = request.prev_log_index.plus(request.entries.len());
        require(
            Some(&end) < leadership.next_index.get(sent.to),
            "a leader does not wait for an answer before it sends the next entries",
        )?;
        require(
            matched(leadership, sent.to) <= request.prev_log_index,
            "a leader sends no entry that the follower is known to have",
        )?;
        let was_sending = led(turn).is_some_and(|(old, _)| old.sending.contains_key(&sent.to));
        implies(
            was_sending,
            !leadership.sending.contains_key(&sent.to) || turn.received().is_some(),
            "a follower gets no entries while it gets a snapshot",
        )?;
    }
    Ok(())
}

pub(super) fn tracking_followers(turn: &Turn<'_>) -> Check {
    let (Some((old, new)), Some((from, message))) = (led(turn), current(turn)) else {
        return Ok(());
    };
    let Some(round) = confirmed(message) else { return Ok(()) };
    require(Some(&round) <= new.acknowledged.get(from), "each response confirms its round")?;
    let Message::AppendEntriesResponse(response) = message else { return Ok(()) };
    let Outcome::Refused { prev_log_index, retry_from } = response.outcome else { return Ok(()) };
    let retry = turn.sent_to(from).find_map(|message| match message {
        Message::AppendEntries(request) => Some(request.prev_log_index),
        _ => None,
    });
    if prev_log_index <= matched(old, from) {
        let is_same = old.next_index.get(from) <= new.next_index.get(from);
        let is_quiet = retry.is_none() || !turn.written.is_empty();
        return require(is_same && is_quiet, "a refusal that a later answer overtook is ignored");
    }
    require(
        retry.is_none_or(|prev| prev < retry_from || prev == matched(old, from)),
        "after a refusal, the leader continues where the follower says",
    )
}

pub(super) fn confirming_rounds(turn: &Turn<'_>) -> Check {
    let (from, term, round) = match received(turn) {
        Some((from, Message::AppendEntries(request))) => (from, request.term, request.round),
        Some((from, Message::InstallSnapshot(request))) => (from, request.term, request.round),
        _ => return Ok(()),
    };
    let after = turn.after;
    let follows_other = matches!(after.role, Role::Follower { leader: Some(id) } if id != from);
    let is_harmless = term == after.current_term || follows_other || after.is_leader();
    let due = if is_harmless { round } else { Round(0) };
    require(
        turn.sent_to(from).filter_map(confirmed).all(|round| round == due),
        "a response has the round of its request, but 0 for an earlier term of a server that may lead now",
    )
}

pub(super) fn receiving_entries(turn: &Turn<'_>) -> Check {
    let Some((from, Message::AppendEntries(request))) = received(turn) else { return Ok(()) };
    let Some(Message::AppendEntriesResponse(response)) = turn.sent_to(from).next() else {
        return Err("a server answers each AppendEntries");
    };
    let (log, prev) = (&turn.before.log, request.prev_log_index);
    let agrees = prev < log.base_index() || log.term_at(prev) == Some(request.prev_log_term);
    let accepts = agrees && current(turn).is_some();
    match response.outcome {
        Outcome::Matched(index) => {
            let end = prev.plus(request.entries.len()).max(log.base_index());
            require(accepts, "a follower refuses an old term, and entries after a mismatch")?;
            require(index == end, "a follower confirms the entries of the request")
        }
        Outcome::Refused { retry_from, .. } => {
            require(!accepts, "a follower accepts entries that continue its log or its snapshot")?;
            implies(
                !turn.is_buggified && log.last_index() < prev,
                retry_from == log.last_index().next(),
                "a follower whose log is too short says where it ends",
            )
        }
    }
}

pub(super) fn commitment(turn: &Turn<'_>) -> Check {
    let Some((old, new)) = led(turn) else { return Ok(()) };
    let after = turn.after;
    if old.match_index == new.match_index || reconfigures(turn) {
        return Ok(());
    }
    let stored = after.configuration().reached_by(|id| new.match_index.get(id).copied());
    let of_term = stored.filter(|index| after.log.term_at(*index) == Some(after.current_term));
    require(
        of_term <= Some(after.commit_index),
        "a leader commits its entry once a quorum stores it",
    )
}

pub(super) fn sending_snapshots(turn: &Turn<'_>) -> Check {
    let (Some((old, new)), Some((from, Message::InstallSnapshotResponse(response)))) =
        (led(turn), current(turn))
    else {
        return Ok(());
    };
    let Some(sending) = old.sending.get(&from) else { return Ok(()) };
    if sending.snapshot.last_included_index != response.last_included_index {
        let is_same = new.sending.get(&from) == Some(sending);
        return require(is_same, "a response about another snapshot is ignored");
    }
    require(
        turn.sent_to(from).any(replicates)
            == (response.is_installed || response.received != sending.offset),
        "a leader continues at once if the follower reports progress, and only then",
    )
}

pub(super) fn receiving_snapshots(turn: &Turn<'_>) -> Check {
    let Some((from, Message::InstallSnapshot(request))) = current(turn) else { return Ok(()) };
    let (before, after, index) = (turn.before, turn.after, request.last_included_index);
    require(
        after.role == Role::Follower { leader: Some(from) },
        "a snapshot comes from the leader",
    )?;
    let Some(Message::InstallSnapshotResponse(response)) = turn.sent_to(from).next() else {
        return Err("a server answers each InstallSnapshot");
    };
    require(
        response.is_installed == (index <= after.commit_index),
        "a follower says whether it needs the rest of a snapshot",
    )?;
    if !turn.noted(|note| matches!(note, Note::Installed { .. })) {
        return Ok(());
    }
    require(before.commit_index < index, "a follower installs only a snapshot that is news")?;
    let pieces = after.state_machine.pieces().len();
    require(pieces == request.offset as usize + request.data.len(), "a snapshot is complete")?;
    implies(
        before.log.term_at(index) == Some(request.last_included_term),
        before.log.last_index() == after.log.last_index(),
        "a follower keeps the entries that follow a snapshot of its own log",
    )
}
