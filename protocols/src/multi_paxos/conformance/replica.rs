//! Decisions, snapshots and clients.

use orrery_sim::{ClientId, Ending, OperationId};

use crate::multi_paxos::{
    Administration, Command, Message, Note, Reads, Record, Role, Server, Slot, Timer,
};
use crate::shared::conformance::{Check, Input, answers_clients, implies, require};
use crate::shared::kv::{self, Administered, Operation};

use super::{Turn, followed, is_confirmed, is_member, is_promised, led};

pub(super) fn learning(turn: &Turn<'_>) -> Check {
    let (before, after) = (&turn.before.replica, &turn.after.replica);
    require(after.decisions.get(after.slot_out).is_none(), "a replica performs what is decided")?;
    let Some((
        _,
        Message::P2a { ballot, slot_out, .. } | Message::Heartbeat { ballot, slot_out, .. },
    )) = turn.received()
    else {
        return Ok(());
    };
    if followed(turn).is_none() {
        let is_same = (before.slot_out, before.announced) == (after.slot_out, after.announced);
        return require(is_same, "a replica ignores a deposed leader");
    }
    let next = turn.after.acceptor.accepted.get(after.slot_out);
    implies(
        after.slot_out < *slot_out,
        next.is_none_or(|pvalue| pvalue.ballot != *ballot),
        "a replica learns what it accepted from a leader that announces it as chosen",
    )
}

/// The slot before which the journal has all decisions.
pub(super) fn recorded(journal: &[Record]) -> Slot {
    let last = journal.iter().rev().find_map(|record| match record {
        Record::Decided { slot_out } => Some(*slot_out),
        Record::Snapshot(snapshot) => Some(snapshot.slot_out),
        _ => None,
    });
    last.unwrap_or(Slot::FIRST)
}

/// Whether the journal calls `slot` decided before it has a command for it. A leader has no record of the commands that
/// were chosen without it as an acceptor.
fn is_gap(journal: &[Record], slot: Slot) -> bool {
    let first = journal.iter().find_map(|record| match record {
        Record::Accepted { slot: recorded, .. } | Record::Chosen { slot: recorded, .. }
            if *recorded == slot =>
        {
            Some(false)
        }
        Record::Decided { slot_out } if slot < *slot_out => Some(true),
        _ => None,
    });
    first == Some(true)
}

pub(super) fn recording(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let is_heartbeat = matches!(followed(turn), Some((_, Message::Heartbeat { .. })))
        || (turn.fired(&Timer::Heartbeat) && after.is_leader());
    if turn.is_start() {
        let has_all = recorded(turn.journal) <= after.replica.slot_out;
        let is_gap = is_gap(turn.journal, after.replica.slot_out);
        return require(has_all || is_gap, "a replica recovers the decisions in its journal");
    }
    if !after.acceptor.can_vote {
        return Ok(());
    }
    if is_heartbeat {
        let has_all = after.replica.slot_out <= recorded(turn.journal);
        require(has_all, "a replica records its progress at each heartbeat")?;
    }
    let snapshot = after.replica.snapshot.as_ref().map(|snapshot| snapshot.slot_out);
    let mut chosen = vec![];
    for (record, _) in turn.appended() {
        match record {
            Record::Decided { slot_out } => {
                let is_news = turn.memory.recorded.max(snapshot) < Some(*slot_out);
                require(is_news, "a replica records progress only if there is some")?;
            }
            Record::Chosen { slot, .. } => chosen.push(*slot),
            _ => {}
        }
    }
    let Some((_, Message::Decisions { first, commands })) = turn.received() else { return Ok(()) };
    let unknown = (first.0..).map(Slot).zip(commands).filter(|(slot, command)| {
        let is_new =
            before.replica.slot_out <= *slot && before.replica.decisions.get(*slot).is_none();
        is_new && before.acceptor.accepted.get(*slot).is_none_or(|it| it.command != **command)
    });
    require(
        unknown.map(|(slot, _)| slot).eq(chosen),
        "a replica writes the new decisions that differ from what it accepted",
    )
}

/// Whether a client's request made the process ask all others for their decisions.
pub(super) fn asks_everybody(turn: &Turn<'_>) -> bool {
    matches!(turn.input, Input::Operation(..))
        && turn.sends(|it| matches!(it, Message::CatchUp { .. }))
}

pub(super) fn catching_up(turn: &Turn<'_>) -> Check {
    let (before, after) = (&turn.before.replica, &turn.after.replica);
    let is_empty =
        |it: &Message| matches!(it, Message::Decisions { commands, .. } if commands.is_empty());
    require(!turn.sends(is_empty), "a replica that knows no more stays silent")?;
    if asks_everybody(turn) {
        let waited = turn.memory.alone_since.map(|since| turn.now.since(since));
        let is_long = Some(turn.config.election_timeout.max * 2) <= waited;
        let is_alone = turn.after.role == Role::Follower { leader: None };
        return require(
            !is_member(turn.before, turn.id) && is_long && is_alone,
            "a process asks everybody only if it is no member, and has long heard of no leader",
        );
    }
    let has_occasion = match turn.received() {
        Some((_, Message::Heartbeat { .. })) => followed(turn).is_some(),
        Some((_, Message::Decisions { .. })) => before.slot_out < after.slot_out,
        Some((_, message)) => matches!(message, Message::InstallSnapshot { .. }),
        None => false,
    };
    require(
        turn.sends(|it| matches!(it, Message::CatchUp { .. }))
            == (has_occasion && after.slot_out < after.announced),
        "a replica that lags asks at each heartbeat, and again after each helpful answer",
    )
}

pub(super) fn snapshots(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let end = |server: &Server| {
        server.replica.snapshot.as_ref().map_or(Slot::FIRST, |snapshot| snapshot.slot_out)
    };
    require(after.acceptor.accepted.first() == end(after), "a snapshot replaces its slots")?;
    let is_stored =
        matches!(turn.journal.first(), Some(Record::Snapshot(it)) if it.slot_out == end(after));
    implies(
        after.acceptor.can_vote && Slot::FIRST < end(after),
        is_stored,
        "the journal has the snapshot",
    )?;
    if turn.checkpoints() {
        let differs = |(slot, command): &(Slot, &Command)| {
            after.acceptor.accepted.get(*slot).is_none_or(|pvalue| pvalue.command != **command)
        };
        let learned =
            after.replica.decisions.range(end(after)).filter(differs).map(|(slot, _)| slot);
        let stored = turn.journal.iter().filter_map(|record| match record {
            Record::Chosen { slot, .. } => Some(*slot),
            _ => None,
        });
        require(
            learned.eq(stored),
            "a new journal has the decisions that differ from what was accepted",
        )?;
    }
    let Some(every) = turn.config.snapshot_every.map(|every| every as usize) else { return Ok(()) };
    require(
        after.replica.slot_out.since(end(after)) < every,
        "a replica takes a snapshot when one is due",
    )?;
    let mut last = end(before);
    for note in turn.notes.iter().filter(|_| !turn.is_start()) {
        match note {
            Note::Installed { through } => {
                require(before.replica.slot_out <= *through, "an installed snapshot is news")?;
                last = through.next();
            }
            Note::SnapshotTaken { slot_out } => {
                let least = if turn.is_buggified { 1 } else { every };
                require(
                    least <= slot_out.since(last),
                    "a replica takes no snapshot before one is due",
                )?;
                last = *slot_out;
            }
            _ => {}
        }
    }
    Ok(())
}

/// The clients whose sessions a leader decided to end.
pub(super) fn expired(turn: &Turn<'_>) -> Vec<ClientId> {
    let Some((old, new)) = led(turn).filter(|_| turn.fired(&Timer::Heartbeat)) else {
        return vec![];
    };
    let proposed = new.commanders.range(old.slot_in.max(old.takeover)..).map(|(_, it)| &it.command);
    let added = proposed.chain(&new.requests).skip(old.requests.len());
    let clients = added.filter_map(|command| match command {
        Command::Store(kv::Command::ExpireSession { client, .. }) => Some(*client),
        _ => None,
    });
    clients.collect()
}

pub(super) fn sessions(turn: &Turn<'_>) -> Check {
    let (Some(timeout), Some((_, new))) = (turn.config.session_timeout, led(turn)) else {
        return Ok(());
    };
    let mut used = expired(turn).into_iter().filter_map(|client| turn.memory.sessions.get(&client));
    require(
        used.all(|used| timeout <= turn.now.since(*used)),
        "a leader proposes to end a session only after it was idle for the timeout",
    )?;
    let is_recent = |(client, number)| {
        new.sessions.get(&client).is_some_and(|it| it.0 == number && turn.now.since(it.1) < timeout)
    };
    implies(
        turn.fired(&Timer::Heartbeat),
        turn.after.replica.store.sessions().all(is_recent),
        "a leader proposes to end each idle session",
    )
}

pub(super) fn clients(turn: &Turn<'_>) -> Check {
    let mut pending: Vec<OperationId> = vec![];
    if let Some(leadership) = turn.after.leadership() {
        pending.extend(&leadership.asked);
        pending.extend(leadership.parked.iter().map(|(id, _)| *id));
        pending.extend(leadership.reads.iter().map(|read| read.id));
    }
    answers_clients(turn, &pending)?;

    let (Some((old, new)), Input::Operation(id, operation)) = (led(turn), &turn.input) else {
        return Ok(());
    };
    let is_same = old.requests.len() + new.slot_in.since(old.slot_in) == new.requests.len();
    implies(old.asked.contains(id), is_same, "a leader proposes a repeated request once")?;
    let Administered::Administrative(Administration::Reconfigure { members }) = operation else {
        return Ok(());
    };
    let mut members = members.clone();
    members.sort_unstable();
    members.dedup();
    let exist = !members.is_empty() && members.iter().all(|id| (1..=turn.nodes).contains(&id.0));
    require(
        (turn.answer(*id) == Some(&Ending::Fail))
            != (exist && turn.config.quorums.check(&members).is_ok()),
        "a reconfiguration fails if its members cannot form quorums, and only then",
    )?;
    let commands = new.commanders.values().map(|it| &it.command).chain(&new.requests);
    let mut matching = commands.filter(|command| command.operation() == Some(*id));
    require(
        matching
            .all(|it| matches!(it, Command::Reconfigure { members: set, .. } if *set == members)),
        "a configuration is a set",
    )
}

pub(super) fn reads(turn: &Turn<'_>) -> Check {
    let Some((old, new)) = led(turn) else { return Ok(()) };
    let (before, after) = (turn.before, turn.after);
    let knows_past = new.takeover <= after.replica.slot_out && is_promised(after, new);
    let begins = new.reads.back().is_some_and(|read| old.round < read.round);
    implies(begins, knows_past, "a read begins when all slots of earlier leaders are performed")?;
    // The other messages that can end a wait are rare at a leader. The next heartbeat makes up for them.
    let is_served = match &turn.input {
        Input::Message(_, Message::P1b { .. }) => old.promises != new.promises,
        Input::Message(_, Message::P2b { .. }) | Input::Synced(_) => {
            before.replica.slot_out < after.replica.slot_out
        }
        Input::Message(_, Message::HeartbeatAck { ballot, .. }) => *ballot == new.ballot,
        _ => old.round < new.round && old.parked.len() + old.reads.len() < new.reads.len(),
    };
    let is_ready = new.reads.front().is_some_and(|read| is_confirmed(turn, new, read.round));
    let could_begin = knows_past && !new.parked.is_empty();
    implies(is_served, !is_ready && !could_begin, "a read is served as soon as it may")?;
    let Input::Operation(id, Administered::Store(Operation::Get { .. })) = turn.input else {
        return Ok(());
    };
    if before.replica.store.answer(id).is_some() {
        return Ok(());
    }
    require(
        new.asked.contains(&id) == (turn.config.reads == Reads::Log),
        "`reads` says how to read",
    )?;
    implies(
        turn.answer(id).is_some() && old.round == new.round,
        turn.config.reads == Reads::Lease && Some(turn.now) < old.lease && knows_past,
        "only a lease replaces the round of a read",
    )
}
