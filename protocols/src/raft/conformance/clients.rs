//! Writes, reads and sessions of clients.

use orrery_sim::{ClientId, OperationId};

use crate::raft::{Leadership, Message, Reader, Reads, Record, Role, Round, Server, Timer};
use crate::shared::conformance::{Check, Input, answers_clients, implies, require};
use crate::shared::kv::{Administered, Command, Operation};

use super::{
    Turn, current, is_heartbeat, is_settled, knows_commits, leadership, led, reconfigures,
};

/// The operations that a server will answer later.
fn pending(server: &Server) -> Vec<OperationId> {
    let mut pending = vec![];
    if let Some(leadership) = leadership(server) {
        let reads = leadership.waiting_reads().filter(|(_, by)| matches!(by, Reader::Client(_)));
        pending.extend(reads.map(|(id, _)| id));
        pending.extend(&leadership.asked);
        pending.extend(leadership.changes.iter().map(|(id, _)| *id));
    }
    // A follower that was told to stand keeps its reads, and may be asked again as a leader.
    let local = server.own_reads.iter().map(|read| read.id);
    pending.extend(local.filter(|id| !pending.contains(id)).collect::<Vec<_>>());
    if let Some(transfer) = &server.transfer {
        pending.extend(transfer.held.iter().map(|request| request.id).chain([transfer.id]));
    }
    pending
}

/// The commands that a leader appended to its log.
fn proposed<'a>(turn: &'a Turn<'_>) -> impl Iterator<Item = Command> + 'a {
    turn.appended().filter_map(|(record, _)| match record {
        Record::Append { entry, .. } if turn.after.is_leader() => Some(entry.command()),
        _ => None,
    })
}

/// The clients whose sessions a leader proposed to end.
pub(super) fn expired<'a>(turn: &'a Turn<'_>) -> impl Iterator<Item = ClientId> + 'a {
    proposed(turn).filter_map(|command| match command {
        Command::ExpireSession { client, .. } => Some(client),
        Command::NoOp | Command::Client(_) => None,
    })
}

pub(super) fn answers(turn: &Turn<'_>) -> Check {
    let after = turn.after;
    if !after.settings.is_live {
        return Ok(());
    }
    answers_clients(turn, &pending(after))?;
    let holds_writes = after.transfer.as_ref().is_some_and(|transfer| !transfer.held.is_empty());
    implies(holds_writes, after.is_leader(), "a deposed leader redirects the writes that it held")?;
    let Some((old, new)) = led(turn) else { return Ok(()) };
    let appended = proposed(turn).filter_map(|command| command.operation());
    let mut appended: Vec<OperationId> = appended.collect();
    appended.sort_unstable();
    require(
        new.asked.difference(&old.asked).eq(&appended),
        "a leader appends each write that it takes on, once",
    )
}

pub(super) fn reads(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let is_told_to_stand = matches!(turn.received(), Some((_, Message::TimeoutNow(_))));
    let suspects_leader = turn.fired(&Timer::Election) && before.role != after.role;
    implies(
        suspects_leader || (before.current_term < after.current_term && !is_told_to_stand),
        after.own_reads.is_empty(),
        "a follower redirects its reads when its leader is gone",
    )?;
    if let Some((_, Message::ReadIndexResponse(response))) = turn.received() {
        let mut others = before.own_reads.iter().filter(|read| read.id != response.read);
        implies(
            before.current_term == after.current_term,
            others.all(|read| after.own_reads.contains(read)),
            "a read index counts for the read that it names",
        )?;
    }
    if let Input::Operation(id, Administered::Store(Operation::Get { .. })) = turn.input {
        let has_leader = matches!(before.role, Role::Follower { leader: Some(_) });
        require(
            turn.sends(|message| matches!(message, Message::ReadIndex(_)))
                == (has_leader && after.settings.follower_reads),
            "a follower asks for a read index if `follower_reads` is on",
        )?;
        if let Some((old, new)) = led(turn) {
            let is_logged = new.asked.contains(&id);
            let is_read = old.round < new.round || new.parked.iter().any(|(read, _)| *read == id);
            let uses_log = after.settings.reads == Reads::Log;
            require(if uses_log { !is_read } else { !is_logged }, "`reads` says how to read")?;
        }
    }
    let Some((old, new)) = led(turn) else { return Ok(()) };
    implies(knows_commits(after), new.parked.is_empty(), "a read begins as soon as it may")?;
    let is_awaited = match current(turn) {
        Some((from, Message::InstallSnapshotResponse(_))) => old.sending.contains_key(&from),
        Some((_, message)) => matches!(message, Message::AppendEntriesResponse(_)),
        None => old.reads.is_empty(),
    };
    let Some(read) = new.reads.front().filter(|_| is_awaited && !reconfigures(turn)) else {
        return Ok(());
    };
    require(!is_confirmed(turn, new, read.round), "a read ends once a quorum confirms it")
}

pub(super) fn confirmed_reads(turn: &Turn<'_>) -> Check {
    let Some((old, new)) = led(turn).filter(|_| !reconfigures(turn)) else { return Ok(()) };
    let ended = old.reads.iter().filter(|read| !new.reads.contains(read)).map(|read| read.round);
    // A read may begin and end in one turn.
    let is_read =
        matches!(turn.input, Input::Operation(_, Administered::Store(Operation::Get { .. })));
    let at_once = (is_read && old.round < new.round && new.reads.is_empty()).then_some(new.round);
    require(
        ended.chain(at_once).all(|round| is_confirmed(turn, new, round)),
        "a read waits until a quorum has answered a round that began after it",
    )
}

fn is_confirmed(turn: &Turn<'_>, leadership: &Leadership, round: Round) -> bool {
    let confirms = |id| id == turn.id || Some(&round) <= leadership.acknowledged.get(id);
    turn.after.configuration().is_quorum(confirms)
}

pub(super) fn leases(turn: &Turn<'_>) -> Check {
    let (before, settings) = (turn.before, turn.after.settings);
    let Some((old, new)) = led(turn) else { return Ok(()) };
    let uses_leases = settings.reads == Reads::Lease;
    implies(
        is_heartbeat(turn),
        (old.round < new.round) == uses_leases,
        "heartbeats begin rounds if and only if reads use leases",
    )?;
    let Input::Operation(id, Administered::Store(Operation::Get { .. })) = turn.input else {
        return Ok(());
    };
    let is_new = old.waiting_reads().all(|(read, _)| read != id);
    let has_handed_over = turn.memory.handed_over == Some(before.current_term);
    if !uses_leases || !is_new || has_handed_over || !knows_commits(before) || !is_settled(before) {
        return Ok(());
    }
    let answered =
        |id| if id == turn.id { Some(old.round) } else { old.acknowledged.get(id).copied() };
    let confirmed = before.configuration().reached_by(answered).filter(|round| 0 < round.0);
    let length = settings.drift_bound.divide(settings.election_timeout.min);
    let start = confirmed.and_then(|round| turn.memory.rounds.get(&round));
    require(
        start.is_some_and(|start| turn.now.since(*start) < length) == (old.round == new.round),
        "a read needs no round while the last confirmed round is recent, and only then",
    )
}

pub(super) fn sessions(turn: &Turn<'_>) -> Check {
    let timeout = turn.after.settings.session_timeout;
    let is_recent = |(client, _)| {
        turn.after
            .sessions_used
            .get(&client)
            .is_none_or(|used| Some(turn.now.since(*used)) < timeout)
    };
    implies(
        is_heartbeat(turn),
        turn.after.state_machine.sessions().all(is_recent),
        "a leader proposes to end each idle session",
    )?;
    let mut used = expired(turn).filter_map(|client| turn.memory.sessions.get(&client));
    require(
        used.all(|used| timeout <= Some(turn.now.since(*used))),
        "a leader proposes to end a session only after it was idle for the timeout",
    )
}
