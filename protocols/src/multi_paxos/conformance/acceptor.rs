//! The acceptor's promises, and its disk.

use orrery_sim::Position;

use crate::multi_paxos::{Message, Note, Record, Timer};
use crate::shared::conformance::{Check, implies, require};

use super::{Turn, is_leased_to_another, is_member};

const fn is_vote(message: &Message) -> bool {
    matches!(message, Message::P1b { .. } | Message::P2b { .. } | Message::HeartbeatAck { .. })
}

pub(super) fn stable_storage(turn: &Turn<'_>) -> Check {
    for sent in &turn.sent {
        let is_scout = matches!(sent.message, Message::P1a { .. }) && turn.fired(&Timer::Election);
        implies(
            is_vote(sent.message) || is_scout,
            sent.is_backed,
            "promises and acceptances are durable before they are sent",
        )?;
    }
    let known = &turn.before.acceptor;
    let snapshot = turn.before.replica.snapshot.as_ref().map(|snapshot| snapshot.slot_out);
    for (record, written) in turn.appended() {
        let is_news = match record {
            Record::InUse => written.position == Position(1) && written.is_forced,
            Record::Promised { ballot } => known.ballot_num < Some(*ballot),
            Record::Accepted { slot, ballot, .. } => {
                let accepted = known.accepted.get(*slot).map(|pvalue| pvalue.ballot);
                snapshot <= Some(*slot) && accepted != Some(*ballot)
            }
            Record::Snapshot(_) | Record::Chosen { .. } | Record::Decided { .. } => true,
        };
        require(is_news, "each record changes what the acceptor must remember")?;
    }
    Ok(())
}

pub(super) fn lost_disk(turn: &Turn<'_>) -> Check {
    let acceptor = &turn.after.acceptor;
    require(acceptor.can_vote != turn.journal.is_empty(), "only a lost disk is empty")?;
    if acceptor.can_vote {
        return Ok(());
    }
    let scouts = turn.noted(|note| matches!(note, Note::Scouting { .. }));
    let has_accepted = acceptor.accepted.range(acceptor.accepted.first()).next().is_some();
    require(
        !turn.sends(is_vote) && !scouts && !has_accepted,
        "a process that has lost its disk neither votes nor leads",
    )
}

pub(super) fn scouts(turn: &Turn<'_>) -> Check {
    let Some((from, Message::P1a { ballot, slot_out })) = turn.received() else { return Ok(()) };
    let (before, answer) = (turn.before, turn.sent_to(from).next());
    require(
        answer.is_some() == (before.acceptor.can_vote && !is_leased_to_another(turn, from)),
        "an acceptor answers a scout, unless another leader has its lease",
    )?;
    let Some(Message::P1b { promised, accepted, snapshot, .. }) = answer else { return Ok(()) };
    let is_bare = accepted.is_empty() && snapshot.is_none();
    implies(promised != ballot, is_bare, "a refusal reports nothing")?;
    let is_needed = snapshot.as_ref().is_none_or(|snapshot| *slot_out < snapshot.slot_out);
    require(is_needed, "a promise contains a snapshot only if the scout lacks its slots")?;
    if before.acceptor.ballot_num < Some(*ballot) {
        let waits = turn.sets(&Timer::Election);
        return implies(is_member(before, turn.id), waits, "an acceptor gives a new scout time");
    }
    let is_same = before.role == turn.after.role && turn.timers_set.is_empty();
    require(is_same, "an old ballot disturbs nobody")
}
