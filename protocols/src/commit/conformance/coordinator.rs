//! The coordinator's requests, timeouts and announcements.

use orrery_sim::{Ending, NodeId, OperationId};

use crate::commit::coordinator::Phase;
use crate::commit::{Form, Message, Record, Timer, Vote};
use crate::shared::conformance::{Check, Input, answers_clients, implies, require};

use super::{Turn, coordinator, is_outcome, reported, subject};

/// The operation that a client requested again, if it has been told the outcome before.
pub(super) fn repeated(turn: &Turn<'_>) -> Option<OperationId> {
    let Input::Operation(id, _) = turn.input else { return None };
    let mut open = turn.before.coordinator.as_ref()?.open.values();
    open.any(|open| open.operation == id && matches!(open.phase, Phase::Telling { .. }))
        .then_some(id)
}

pub(super) fn clients(turn: &Turn<'_>) -> Check {
    let open = turn.after.coordinator.iter().flat_map(|coordinator| coordinator.open.values());
    let undecided = open.filter(|open| !matches!(open.phase, Phase::Telling { .. }));
    let mut pending: Vec<OperationId> = undecided.map(|open| open.operation).collect();
    if let Input::Operation(id, _) = turn.input {
        let is_waiting = turn.answer(id) != Some(&Ending::Unknown);
        implies(pending.contains(&id), is_waiting, "a repeated request waits for its transaction")?;
    }
    let is_told =
        |id: &&OperationId| turn.memory.repeated.contains(id) || repeated(turn) == Some(**id);
    pending.extend(turn.unanswered.iter().filter(is_told));
    answers_clients(turn, &pending)
}

pub(super) fn requesting_votes(turn: &Turn<'_>) -> Check {
    let (Some((_, new)), form) = (coordinator(turn), turn.config.protocol) else { return Ok(()) };
    for sent in &turn.sent {
        let (Message::Prepare { tx, peers } | Message::Initiate { tx, peers }) = sent.message
        else {
            continue;
        };
        require(tx.coordinator == turn.id, "only the coordinator of a transaction asks for votes")?;
        let is_first = !turn.memory.asked.contains(&(*tx, sent.to));
        require(is_first, "a participant is asked for its vote once")?;
        let is_late = matches!(turn.received(), Some((_, Message::Phase2a { ballot, .. })) if 0 < ballot.round);
        require(!is_late, "nobody is asked for a vote after ballot 0")?;
        implies(
            !form.is_paxos(),
            turn.sets(&Timer::Vote(*tx)),
            "each request for votes has a full timeout",
        )?;
        let Some(open) = new.open.get(tx) else { continue };
        let writers = open.parts.iter().filter(|(_, postings)| {
            !turn.config.read_only || postings.iter().any(|posting| posting.amount != 0)
        });
        require(writers.map(|(id, _)| id).eq(peers), "readers take no part in the termination")?;
    }
    Ok(())
}

pub(super) fn timeouts(turn: &Turn<'_>) -> Check {
    let (Some((old, _)), Input::Timer(timer), Some(tx)) =
        (coordinator(turn), &turn.input, subject(turn))
    else {
        return Ok(());
    };
    let Some(open) = old.open.get(&tx) else { return Ok(()) };
    let all: Vec<NodeId> = open.parts.keys().copied().collect();
    let asked = turn.receivers(|message| matches!(message, Message::DecisionRequest { .. }));
    match (timer, &open.phase, turn.config.protocol) {
        (Timer::Work(_), ..) => require(
            turn.receivers(|message| matches!(message, Message::Cancel { .. })) == all,
            "work that takes too long is cancelled everywhere",
        ),
        (Timer::Resend(_), Phase::Telling { unacked, .. }, _) => require(
            unacked.iter().eq(&turn.receivers(is_outcome)),
            "the outcome is repeated until it is acknowledged",
        ),
        (Timer::Vote(_), _, Form::Linear) => {
            require(asked == all[..1], "the first of the chain is asked")
        }
        (Timer::Vote(_), _, Form::Decentralised) => {
            require(asked == all, "all participants are asked")
        }
        _ => require(asked.is_empty(), "a coordinator that decides or leads ballots asks nobody"),
    }
}

pub(super) fn announcing(turn: &Turn<'_>) -> Check {
    let (Some(new), Some(tx)) = (&turn.after.coordinator, subject(turn)) else { return Ok(()) };
    implies(
        reported(turn).is_some(),
        !new.is_undecided(tx) && (!turn.config.protocol.is_paxos() || !turn.sends(is_outcome)),
        "a coordinator learns a reported outcome, which in Paxos Commit others announce",
    )?;
    let Some((old, _)) = coordinator(turn) else { return Ok(()) };
    if !old.is_undecided(tx) || new.is_undecided(tx) || turn.config.protocol.is_paxos() {
        return Ok(());
    }
    let Some(open) = old.open.get(&tx) else { return Ok(()) };
    let has_left = |id: &NodeId| {
        let earlier = if let Phase::Voting { votes } = &open.phase { votes.get(id) } else { None };
        let vote = match turn.received() {
            Some((from, Message::Vote { vote, .. })) if from == *id => Some(vote),
            _ => earlier,
        };
        vote.is_some_and(|vote| *vote != Vote::Yes)
    };
    let decides = !matches!(turn.config.protocol, Form::Linear | Form::Decentralised);
    let aborts = turn.answer(open.operation) == Some(&Ending::Fail);
    let logs = turn.appended().any(|(record, _)| matches!(record, Record::Decided { .. }));
    implies(decides && aborts, logs, "a coordinator logs its decision to abort")?;
    require(
        open.parts.keys().filter(|id| decides && !has_left(id)).eq(&turn.receivers(is_outcome)),
        "the coordinator that decides tells those who may be in doubt, and no others",
    )
}
