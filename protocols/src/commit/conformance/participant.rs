//! A participant's work, vote and outcome.

use crate::commit::{Form, Message, Note, Outcome, Participant, Timer, Vote};
use crate::shared::conformance::{Check, implies, require};

use super::log::is_acknowledged;
use super::{Turn, is_outcome, participant, subject};

pub(super) fn work(turn: &Turn<'_>) -> Check {
    let (Some((old, new)), Some(tx)) = (participant(turn), subject(turn)) else { return Ok(()) };
    let has_work = |it: &Participant, tx| {
        it.active.contains_key(&tx) || it.waiting.iter().any(|branch| branch.tx == tx)
    };
    let mut others = old.waiting.iter().filter(|branch| branch.tx != tx);
    require(
        others.all(|branch| has_work(new, branch.tx)),
        "the end of one transaction ends no other",
    )?;
    let is_blocked = new.waiting.iter().all(|it| !new.bank.clone().lock(it.tx, &it.postings));
    require(is_blocked, "work waits only for locks that others hold")?;
    match turn.received() {
        Some((_, Message::Cancel { .. })) => {
            require(!has_work(new, tx), "cancelled work is dropped")
        }
        Some((_, Message::Work(work))) if work.restarts != old.incarnation() => require(
            has_work(old, tx) == has_work(new, tx)
                && turn.sends(|it| matches!(it, Message::Worked(_))),
            "a participant refuses work that was sent to an earlier incarnation",
        ),
        Some((_, Message::Work(_))) => require(
            turn.sets(&Timer::Idle(tx))
                != (has_work(old, tx) || old.remembers(tx) || old.dropped.contains_key(&tx)),
            "a participant does the work of a transaction once",
        ),
        _ => Ok(()),
    }
}

pub(super) fn voting(turn: &Turn<'_>) -> Check {
    let (Some((old, _)), Some(tx)) = (participant(turn), subject(turn)) else { return Ok(()) };
    let form = turn.config.protocol;
    for sent in &turn.sent {
        match sent.message {
            Message::Phase2a { .. } => implies(
                turn.config.acceptors.contains(&tx.coordinator),
                turn.sent_to(tx.coordinator).any(|it| it == sent.message),
                "the coordinator's own acceptor gets each vote",
            )?,
            Message::Inquiry { .. } => implies(
                old.prepared.get(&tx).is_some_and(|prepared| prepared.asked == 0),
                sent.to == tx.coordinator,
                "a participant in doubt first asks its coordinator",
            )?,
            _ => {}
        }
    }
    let is_vote = |message: &Message| matches!(message, Message::Vote { .. });
    match turn.received() {
        Some((_, Message::DecisionRequest { .. })) => implies(
            turn.sends(is_vote),
            form == Form::Decentralised,
            "only those who count votes get them",
        ),
        Some((_, Message::Prepare { .. } | Message::Initiate { .. })) => {
            let has_voted = old.prepared.contains_key(&tx)
                || old.hides_guess(tx, form)
                || old.finished.get(&tx).is_some_and(|it| it.outcome == Outcome::Commit);
            // The last of a chain tells only itself.
            let votes = !turn.sent.is_empty() || !turn.written.is_empty();
            implies(!has_voted, votes, "a participant votes when it is asked, even without work")?;
            let only_reads = old.active.get(&tx).is_some_and(|branch| {
                turn.config.read_only && branch.postings.iter().all(|posting| posting.amount == 0)
            });
            require(
                turn.sends(|it| matches!(it, Message::Vote { vote: Vote::ReadOnly { .. }, .. }))
                    == (only_reads && !old.votes_no),
                "a participant that has only read says so, and leaves",
            )
        }
        _ => Ok(()),
    }
}

pub(super) fn outcome(turn: &Turn<'_>) -> Check {
    let (Some((old, new)), Some(tx)) = (participant(turn), subject(turn)) else { return Ok(()) };
    let (form, outcome) = (turn.config.protocol, new.finished.get(&tx).map(|it| it.outcome));
    let is_false =
        |note: &Note| matches!(note, Note::HeuristicDamage { did, should, .. } if did == should);
    require(!turn.noted(is_false), "heuristic damage is a difference of outcomes")?;
    let is_damaged = turn.noted(|note| matches!(note, Note::HeuristicDamage { .. }));
    implies(is_damaged, old.guesses.contains_key(&tx), "only a heuristic decision does damage")?;
    let guesses = turn.noted(|note| matches!(note, Note::Heuristic { .. }));
    require(
        guesses == (new.guesses.contains_key(&tx) && !old.guesses.contains_key(&tx)),
        "a participant remembers which decisions were heuristic",
    )?;
    let concludes = old.prepared.contains_key(&tx) && outcome.is_some();
    let has_rest = |it: &Participant| it.votes.contains_key(&tx) || it.tallies.contains_key(&tx);
    implies(
        outcome.is_some() && has_rest(new),
        has_rest(old) && !concludes,
        "a participant keeps no votes for a finished transaction",
    )?;
    implies(
        turn.sends(|message| matches!(message, Message::Finished { .. })),
        old.prepared.get(&tx).is_some_and(|it| it.peers.first() == Some(&turn.id)),
        "the participant that initiated the commit reports its end",
    )?;
    let told = match turn.received() {
        Some((from, Message::Commit { .. })) => Some((from, Outcome::Commit)),
        Some((from, Message::Abort { .. })) => Some((from, Outcome::Abort)),
        _ => None,
    };
    let ended = told.map(|(_, outcome)| outcome).or(outcome.filter(|_| concludes && !guesses));
    require(
        turn.sends(|message| matches!(message, Message::Ack { .. }))
            == ended.is_some_and(|outcome| is_acknowledged(form, outcome)),
        "a participant acknowledges the outcomes that are not presumed",
    )?;
    let Some((from, told)) = told else { return Ok(()) };
    implies(
        told == Outcome::Abort,
        outcome.is_some(),
        "a participant that is told to abort is finished",
    )?;
    implies(
        old.guesses.contains_key(&tx),
        !new.guesses.contains_key(&tx)
            && is_damaged == old.finished.get(&tx).is_some_and(|it| it.outcome != told),
        "a heuristic decision is compared with the first report of the outcome",
    )?;
    let passed_on = turn.receivers(is_outcome);
    implies(form != Form::Linear, passed_on.is_empty(), "only a chain passes the outcome on")?;
    require(!passed_on.contains(&from), "the outcome does not return to its sender")
}
