//! Scouts, commanders and leases.

use orrery_sim::NodeId;

use crate::multi_paxos::{Command, Message, Note, Role, Server, Slot, Timer};
use crate::shared::conformance::{Check, implies, is_distinct, require};

use super::{
    Turn, configurations, followed, is_confirmed, is_leased_to_another, is_member, is_promised,
    led, own_ballot,
};

pub(super) fn timers(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let is_armed = |timer| turn.timers.contains(&timer);
    require(is_armed(Timer::Heartbeat) == after.is_leader(), "only leaders await a heartbeat")?;
    implies(after.is_leader(), !is_armed(Timer::Election), "a leader awaits no timeout")?;
    let may_lead = |server: &Server| server.acceptor.can_vote && is_member(server, turn.id);
    implies(
        may_lead(after),
        after.is_leader() || is_armed(Timer::Election),
        "a member awaits a timeout",
    )?;
    let reconfigures = turn.noted(|note| matches!(note, Note::Reconfigured { .. }));
    if turn.sets(&Timer::Election) && !reconfigures {
        // A snapshot may make it a member until the decisions that follow the snapshot.
        let installs = turn.noted(|note| matches!(note, Note::Installed { .. }));
        require(may_lead(before) || may_lead(after) || installs, "only members await a timeout")?;
        let is_lagging = matches!(turn.received(), Some((_, Message::InstallSnapshot { .. })));
        implies(
            is_lagging && !before.is_leader(),
            !may_lead(before),
            "a snapshot is no sign of a leader",
        )?;
    }
    implies(
        turn.noted(|note| matches!(note, Note::Scouting { .. })),
        may_lead(before) && !is_leased_to_another(turn, turn.id),
        "only a member starts a scout, and not while another leader has its lease",
    )?;
    implies(
        turn.noted(|note| matches!(note, Note::Retired { .. })),
        turn.sends(|message| matches!(message, Message::Heartbeat { slot_out, .. } if *slot_out == after.replica.slot_out)),
        "a leader that retires announces its last decisions",
    )
}

pub(super) fn counting(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let is_counted_once = match &after.role {
        Role::Follower { .. } => true,
        Role::Candidate(scout) => is_distinct(&scout.promises),
        Role::Leader(leadership) => {
            let mut commanders = leadership.commanders.values();
            is_distinct(&leadership.promises) && commanders.all(|it| is_distinct(&it.accepted_by))
        }
    };
    require(is_counted_once, "an acceptor counts once")?;
    let Some((
        _,
        Message::P1b { ballot, promised, .. }
        | Message::P2b { ballot, promised, .. }
        | Message::HeartbeatAck { ballot, promised, .. },
    )) = turn.received()
    else {
        return Ok(());
    };
    match own_ballot(before) {
        Some(current) if current < *promised => require(
            own_ballot(after).is_none() && Some(*promised) <= after.acceptor.ballot_num,
            "a higher ballot preempts a leader, which remembers it",
        ),
        Some(current) if current == *ballot => Ok(()),
        _ => require(
            before.role == after.role && before.replica.slot_out == after.replica.slot_out,
            "an answer to another ballot does not count",
        ),
    }
}

pub(super) fn phase_1(turn: &Turn<'_>) -> Check {
    let after = turn.after;
    let asked = turn.receivers(|message| matches!(message, Message::P1a { .. }));
    let acceptors = || turn.others(configurations(after).concat());
    if turn.noted(|note| matches!(note, Note::Scouting { .. })) {
        return require(asked == acceptors(), "a scout asks each acceptor of the open slots once");
    }
    let Some((old, new)) = led(turn) else { return Ok(()) };
    if turn.fired(&Timer::Heartbeat) {
        let mut silent = acceptors();
        silent.retain(|id| !new.promises.contains(id) && !is_promised(after, new));
        require(asked == silent, "a leader asks for the promises that a new configuration lacks")?;
    }
    let is_open = |slot: &Slot| new.slot_in <= *slot && *slot < new.takeover;
    require(new.pvalues.keys().all(is_open), "a leader keeps the reports about open slots")?;
    let Some((_, Message::P1b { ballot, accepted, .. })) = turn.received() else { return Ok(()) };
    let mut reports =
        accepted.iter().filter(|(slot, _)| *ballot == old.ballot && new.slot_in <= *slot);
    require(
        reports.all(|(slot, pvalue)| {
            new.pvalues.get(slot).is_some_and(|it| pvalue.ballot <= it.ballot)
        }),
        "a late promise counts for the slots that have no proposal yet",
    )?;
    let mut reports =
        accepted.iter().filter(|(slot, _)| *ballot == old.ballot && old.slot_in <= *slot);
    require(reports.all(|(slot, _)| *slot < new.takeover), "a leader awaits each reported slot")
}

/// Whether a leader has a command for its next slot, and may propose it.
fn could_propose(server: &Server) -> bool {
    let Some(leadership) = server.leadership() else { return false };
    let (slot, configurations) = (leadership.slot_in, &server.replica.configurations);
    let awaits_configuration =
        configurations.governing_from(Slot(0)).any(|known| slot < known.from);
    let has_command = !leadership.requests.is_empty() || !leadership.pvalues.is_empty();
    (has_command || awaits_configuration)
        && slot < server.replica.slot_out.plus(server.settings.alpha as usize)
        && server.settings.quorums.is_phase_1(configurations.governing(slot), &leadership.promises)
}

pub(super) fn proposing(turn: &Turn<'_>) -> Check {
    let (before, after) = (turn.before, turn.after);
    let Some(leadership) = after.leadership() else { return Ok(()) };
    // Decisions that a leader learns from others open its window only at its next proposal.
    let has_learned = match turn.received() {
        Some((_, Message::Decisions { .. } | Message::InstallSnapshot { .. })) => true,
        Some((_, Message::P1b { snapshot, .. })) => snapshot.is_some(),
        _ => false,
    };
    implies(
        could_propose(after),
        could_propose(before) || has_learned,
        "a leader proposes as soon as it may",
    )?;
    for note in &turn.notes {
        let Note::Proposed { slot, fills_gap, .. } = note else { continue };
        let members = after.replica.configurations.governing(*slot);
        let is_promised = turn.config.quorums.is_phase_1(members, &leadership.promises);
        require(is_promised, "a leader proposes only where a quorum has promised")?;
        let Some(commander) = leadership.commanders.get(slot) else { continue };
        let is_no_op = commander.command == Command::NO_OP;
        implies(*fills_gap, is_no_op, "a gap is filled with a no-op")?;
        let is_own = before
            .leadership()
            .is_some_and(|old| leadership.takeover <= *slot && !old.requests.is_empty());
        implies(is_no_op && is_own, leadership.requests.is_empty(), "requests come before no-ops")?;
        let accepts =
            after.acceptor.accepted.get(*slot).is_some_and(|it| it.ballot == leadership.ballot);
        implies(accepts, members.contains(&turn.id), "a leader accepts only as a member")?;
    }
    Ok(())
}

pub(super) fn phase_2(turn: &Turn<'_>) -> Check {
    let Some(new) = turn.after.leadership() else { return Ok(()) };
    let governing = |slot| turn.after.replica.configurations.governing(slot);
    let is_first = |slot| turn.before.leadership().is_none_or(|old| old.slot_in <= slot);
    let most = turn.config.max_commands as usize;
    let mut asked: Vec<(NodeId, Slot)> = vec![];
    let mut could_continue = None;
    for sent in &turn.sent {
        let Message::P2a { first, commands, .. } = sent.message else { continue };
        require(commands.len() <= most, "a message has at most `max_commands`")?;
        let is_repeated = !is_first(*first);
        implies(
            is_repeated,
            could_continue != Some((sent.to, *first)),
            "repeated slots are batched",
        )?;
        could_continue = (commands.len() < most).then(|| (sent.to, first.plus(commands.len())));
        for (slot, command) in (first.0..).map(Slot).zip(commands) {
            let is_own = new.commanders.get(&slot).is_none_or(|it| it.command == *command);
            require(is_own, "a ballot has one command for each slot")?;
            asked.push((sent.to, slot));
        }
        let mut all = turn.after.replica.configurations.governing_from(Slot(0));
        let is_uniform = all.all(|it| it.from <= *first || first.plus(commands.len()) <= it.from);
        implies(
            is_uniform,
            governing(*first).contains(&sent.to),
            "a commander asks only its acceptors",
        )?;
    }
    require(is_distinct(&asked), "a commander asks an acceptor once at a time")?;
    let is_heartbeat = turn.fired(&Timer::Heartbeat);
    let open = new.commanders.range(turn.after.replica.slot_out..);
    for (slot, commander) in open.filter(|(slot, _)| is_heartbeat || is_first(**slot)) {
        let waited = turn.memory.asked.get(slot).map(|at| turn.now.since(*at));
        let is_due = is_first(*slot) || Some(turn.config.heartbeat) <= waited;
        for id in turn.others(governing(*slot).iter().copied()) {
            require(
                asked.contains(&(id, *slot)) == (is_due && !commander.accepted_by.contains(&id)),
                "a commander asks its acceptors at once, and the silent ones again after a heartbeat",
            )?;
        }
    }
    Ok(())
}

pub(super) fn leases(turn: &Turn<'_>) -> Check {
    let granted = turn.after.acceptor.lease;
    let is_renewed = |leader| {
        granted.zip(turn.config.lease).is_some_and(|(lease, terms)| {
            lease.leader == leader && lease.until == turn.now + terms.granted
        })
    };
    let Some(terms) = turn.config.lease else { return Ok(()) };
    implies(
        turn.is_start() && 0 < turn.incarnation,
        is_renewed(None),
        "a restart may hide a lease",
    )?;
    if let Some((from, Message::Heartbeat { .. })) = turn.received() {
        let is_followed = followed(turn).is_some();
        implies(is_followed, is_renewed(Some(from)), "an acceptor grants its leader a lease")?;
        implies(
            !is_followed,
            granted == turn.before.acceptor.lease,
            "a deposed leader gets no lease",
        )?;
    }
    let Some((old, new)) = led(turn) else { return Ok(()) };
    implies(old.round < new.round, is_renewed(Some(turn.id)), "a leader grants itself a lease")?;
    let reconfigures = turn.noted(|note| matches!(note, Note::Reconfigured { .. }));
    implies(reconfigures, new.lease.is_none(), "a new configuration ends the lease")?;
    if new.lease.is_none() || old.lease == new.lease {
        return Ok(());
    }
    let mut rounds = turn.memory.rounds.iter().rev();
    let latest = rounds.find(|(round, _)| is_confirmed(turn, new, **round));
    require(
        latest.is_some_and(|(round, began)| {
            new.lease == Some(*began + terms.relied_on) && new.rounds.iter().all(|it| *round < it.0)
        }),
        "a lease counts from the start of the latest round that a quorum has answered",
    )
}
