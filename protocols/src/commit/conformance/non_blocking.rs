//! Three-phase commit and Paxos Commit.

use orrery_sim::NodeId;

use crate::commit::coordinator::Phase;
use crate::commit::paxos_commit::Instance;
use crate::commit::{Ballot, Form, Message, Note, Outcome, Record, State, TerminationRule, Timer};
use crate::shared::conformance::{Check, implies, require};

use super::{Turn, coordinator, is_outcome, is_shared, participant, reported, subject};

const fn is_pre_commit(message: &Message) -> bool {
    matches!(message, Message::PreCommit { .. })
}

pub(super) fn pre_commit(turn: &Turn<'_>) -> Check {
    let Some(tx) = subject(turn).filter(|_| turn.config.protocol == Form::ThreePhase) else {
        return Ok(());
    };
    let reports = turn.sent.iter().find_map(|sent| match sent.message {
        Message::StateReport { state, .. } => Some(*state),
        _ => None,
    });
    let is_asked = matches!(turn.received(), Some((_, Message::StateRequest { .. })));
    if let Some((old, new)) = coordinator(turn) {
        let knows = old.open.contains_key(&tx) || old.known.contains_key(&tx);
        implies(is_asked && knows, reports.is_some(), "a coordinator reports its state")?;
        implies(
            turn.sends(is_pre_commit),
            turn.sets(&Timer::Vote(tx)),
            "a pre-commit has a full timeout",
        )?;
        let Some(open) = old.open.get(&tx).filter(|_| reported(turn).is_none()) else {
            return Ok(());
        };
        let Phase::PreCommitting { acks } = &open.phase else { return Ok(()) };
        let (commits, is_late) = (!new.is_undecided(tx), turn.fired(&Timer::Vote(tx)));
        implies(
            is_late,
            commits != acks.is_empty(),
            "a timeout commits if somebody is committable",
        )?;
        implies(is_late && !commits, turn.sends(is_pre_commit), "a pre-commit is repeated")?;
        let has_answered =
            |id: &NodeId| acks.contains(id) || turn.received().is_some_and(|it| it.0 == *id);
        return implies(
            commits && !is_late,
            open.parts.keys().all(has_answered),
            "nobody commits while a live participant is uncertain",
        );
    }
    let Some((_, new)) = participant(turn) else { return Ok(()) };
    implies(
        is_asked,
        new.remembers(tx),
        "a participant that has not voted aborts when it is asked",
    )?;
    let Some(prepared) = new.prepared.get(&tx) else { return Ok(()) };
    let state = if prepared.is_committable { State::Committable } else { State::Uncertain };
    implies(is_asked, reports == Some(state), "a participant reports its state")?;
    let is_told = turn.received().is_some_and(|(_, message)| is_pre_commit(message));
    implies(is_told, prepared.is_committable, "a pre-commit ends the uncertainty")?;
    implies(
        is_told || is_asked,
        turn.sets(&Timer::Outcome(tx)),
        "a live coordinator gets a full timeout",
    )?;
    let Some(delay) = turn.delay(&Timer::Outcome(tx)) else { return Ok(()) };
    let place = prepared.peers.iter().take_while(|id| **id != turn.id).count();
    let ahead = place + if prepared.has_crashed { prepared.peers.len() } else { 0 };
    require(
        delay == turn.config.inquiry + turn.config.round * (3 * ahead as u64),
        "participants take over in turn, and those that have crashed are the last",
    )
}

pub(super) fn termination(turn: &Turn<'_>) -> Check {
    let (Some((old, new)), Some(tx)) = (participant(turn), subject(turn)) else { return Ok(()) };
    let Some(prepared) = old.prepared.get(&tx).filter(|_| turn.config.protocol == Form::ThreePhase)
    else {
        return Ok(());
    };
    let outcome = new.finished.get(&tx).map(|finished| finished.outcome);
    if turn.config.termination == TerminationRule::Naive {
        let local = if prepared.is_committable { Outcome::Commit } else { Outcome::Abort };
        return implies(
            turn.fired(&Timer::Outcome(tx)),
            outcome == Some(local),
            "a naive timeout decides by the own state",
        );
    }
    let Some(termination) = old.terminations.get(&tx) else { return Ok(()) };
    let is_decided = matches!(
        turn.received(),
        Some((_, Message::StateReport { state: State::Committed | State::Aborted, .. }))
    );
    implies(is_decided, outcome.is_some(), "TR1, TR2: one decided process decides for all")?;
    let polls = turn.fired(&Timer::Poll(tx));
    let others = turn.others(prepared.peers.iter().copied().chain([tx.coordinator]));
    let decides = outcome.is_some() && (polls || is_decided);
    implies(decides, turn.receivers(is_outcome) == others, "who takes over tells all others")?;
    if !polls || termination.is_driving {
        return Ok(());
    }
    let reports = &termination.reports;
    let is_total = reports.values().all(|(_, has_crashed)| *has_crashed);
    if is_total && !prepared.peers.iter().all(|id| reports.contains_key(id)) {
        let waits = outcome.is_none() && turn.sent.is_empty();
        return require(waits, "after a total failure, the last to fail must be heard");
    }
    let mut witnesses = reports.values().filter(|(_, has_crashed)| is_total || !has_crashed);
    if witnesses.all(|(state, _)| *state == State::Uncertain) {
        return require(outcome == Some(Outcome::Abort), "TR3: if all are uncertain, they abort");
    }
    let uncertain = reports.iter().filter(|(_, (state, _))| *state == State::Uncertain);
    let uncertain: Vec<NodeId> = uncertain.map(|(id, _)| *id).collect();
    let is_committable = new.prepared.get(&tx).is_some_and(|it| it.is_committable);
    require(
        is_committable && turn.receivers(is_pre_commit) == turn.others(uncertain),
        "TR4: if one is committable, the uncertain ones become so before anybody commits",
    )
}

pub(super) fn acceptor(turn: &Turn<'_>) -> Check {
    let (Some(old), Some(new), Some(tx)) =
        (&turn.before.acceptor, &turn.after.acceptor, subject(turn))
    else {
        return Ok(());
    };
    let (old, new) = (old.instances.get(&tx), new.instances.get(&tx));
    let promised = old.map_or(Ballot::ZERO, |instance| instance.promised);
    let writes = turn.appended().any(|(record, _)| matches!(record, Record::Accepted { .. }));
    match turn.received() {
        Some((from, Message::Phase1a { ballot, .. })) => require(
            turn.sent_to(from).any(|answer| match answer {
                Message::Phase1b { .. } => promised < *ballot && writes,
                Message::Nack { .. } => *ballot <= promised,
                _ => false,
            }),
            "an acceptor promises a higher ballot, and refuses any other",
        ),
        Some((_, Message::Phase2a { ballot, peers, .. })) if promised <= *ballot => {
            let Some(new) = new.filter(|instance| instance.promised == *ballot) else {
                return Err("to accept a ballot is to promise it");
            };
            let is_whole = |instance: &Instance| {
                let mut values = instance.accepted.values();
                instance.accepted.len() == peers.len()
                    || values.any(|(_, is_prepared)| !is_prepared)
            };
            implies(
                *ballot == Ballot::ZERO,
                writes == (is_whole(new) && !old.is_some_and(is_whole)),
                "in ballot 0, an acceptor answers once, when it has all votes or one to abort",
            )
        }
        _ => Ok(()),
    }
}

pub(super) fn leader(turn: &Turn<'_>) -> Check {
    let (Some(old), Some(new), Some(tx)) = (&turn.before.leader, &turn.after.leader, subject(turn))
    else {
        return Ok(());
    };
    let (was_known, outcome) = (old.outcomes.contains_key(&tx), new.outcomes.get(&tx));
    implies(
        turn.noted(|note| matches!(note, Note::BallotBegan { .. })),
        !was_known && !old.recoveries.contains_key(&tx),
        "a leader runs one ballot at a time, and none after the outcome",
    )?;
    implies(outcome.is_some(), !new.recoveries.contains_key(&tx), "the outcome ends a ballot")?;
    match turn.received() {
        Some((_, Message::Nack { promised, .. })) => {
            require(promised.round <= new.round, "the next ballot is above one that was refused")
        }
        Some((from, Message::Inquiry { .. })) => implies(
            was_known,
            turn.sent_to(from).any(is_outcome),
            "a leader tells the outcome that it knows",
        ),
        Some((_, Message::Phase1b { ballot, .. })) => implies(
            old.recoveries.get(&tx).is_none_or(|recovery| recovery.ballot != *ballot),
            old.recoveries == new.recoveries,
            "a promise counts for its own ballot",
        ),
        Some((_, Message::Phase2b { ballot, .. })) => {
            let learns = !was_known && outcome.is_some();
            let heard = new.tallies.get(&tx).into_iter().flat_map(|tally| tally.heard.keys());
            let acceptors = heard.filter(|(of, _)| of == ballot).count();
            implies(
                learns,
                turn.config.acceptors.len() < 2 * acceptors,
                "a majority chooses in one ballot",
            )?;
            let is_direct =
                *ballot == Ballot::ZERO && turn.config.protocol == Form::FasterPaxosCommit;
            let (announces, is_news) = (turn.sends(is_outcome), learns && !is_direct);
            require(
                announces == is_news || (is_news && is_shared(turn)),
                "a leader announces an outcome once, unless the acceptors do",
            )
        }
        _ => Ok(()),
    }
}
