//! What each role writes, and which records it forces.

use crate::commit::coordinator::Phase;
use crate::commit::{Ballot, Form, Message, Outcome, Record, State};
use crate::shared::bank::TxId;
use crate::shared::conformance::{Check, implies, require};

use super::{Turn, participant, subject};

/// Whether participants acknowledge this outcome, so that the coordinator can forget it.
pub(super) const fn is_acknowledged(form: Form, outcome: Outcome) -> bool {
    matches!(
        (form, outcome),
        (Form::TwoPhase, _)
            | (Form::PresumedAbort, Outcome::Commit)
            | (Form::PresumedCommit, Outcome::Abort)
    )
}

/// The table of forced and unforced writes.
fn must_be_forced(turn: &Turn<'_>, record: &Record) -> bool {
    let form = turn.config.protocol;
    match record {
        Record::Collecting { .. }
        | Record::Prepared { .. }
        | Record::PreCommitted { .. }
        | Record::Accepted { .. } => true,
        Record::End { .. } | Record::Checkpoint { .. } => false,
        Record::Decided { outcome, .. } => {
            *outcome == Outcome::Commit || matches!(form, Form::TwoPhase | Form::ThreePhase)
        }
        Record::Concluded { tx, outcome, .. } => {
            if turn.before.participant.as_ref().is_some_and(|it| it.prepared.contains_key(tx)) {
                return is_acknowledged(form, *outcome) || form == Form::ThreePhase;
            }
            if turn.before.participant.as_ref().is_some_and(|it| it.guesses.contains_key(tx)) {
                return true;
            }
            let is_relied_on =
                matches!(turn.received(), Some((_, Message::DecisionRequest { .. })));
            is_relied_on || !matches!(form, Form::PresumedAbort | Form::InitiatedTwoPhase)
        }
    }
}

pub(super) fn forced_writes(turn: &Turn<'_>) -> Check {
    let mut needed: usize = 0;
    for (_, written) in turn.appended().filter(|(record, _)| must_be_forced(turn, record)) {
        require(written.is_forced, "a record on which others will rely is forced")?;
        needed += 1;
    }
    // A participant forces an earlier abort of its own before it reports it.
    let reports_abort = turn.config.protocol.forgets_own_aborts()
        && turn.sends(|it| matches!(it, Message::DecisionReply { state: State::Aborted, .. }));
    let needed = needed.max(usize::from(reports_abort));
    require(turn.forced_syncs.len() <= needed, "no other record is forced")
}

const fn transaction(record: &Record) -> Option<TxId> {
    match record {
        Record::Collecting { tx, .. }
        | Record::Decided { tx, .. }
        | Record::End { tx }
        | Record::PreCommitted { tx }
        | Record::Concluded { tx, .. }
        | Record::Accepted { tx, .. } => Some(*tx),
        Record::Prepared { branch, .. } => Some(branch.tx),
        Record::Checkpoint { .. } => None,
    }
}

pub(super) fn matches_state(turn: &Turn<'_>) -> Check {
    let written = turn.appended().filter_map(|(record, _)| transaction(record));
    let mut txs: Vec<TxId> = written.chain(subject(turn)).collect();
    if turn.is_start() || turn.checkpoints() {
        txs.extend(turn.journal.iter().rev().filter_map(transaction).take(RECENT));
        txs.extend(turn.after.participant.iter().flat_map(|it| it.prepared.keys()));
    }
    txs.sort_unstable();
    txs.dedup();
    for tx in txs {
        let is_about = |record: &&Record| transaction(record).is_none_or(|of| of == tx);
        let records: Vec<&Record> = turn.journal.iter().filter(is_about).collect();
        of_participant(turn, tx, &records)?;
        of_coordinator(turn, tx, &records)?;
        of_acceptor(turn, tx, &records)?;
    }
    Ok(())
}

/// After a restart, the transactions of so many records at the end of the journal are compared.
const RECENT: usize = 16;

fn of_participant(turn: &Turn<'_>, tx: TxId, records: &[&Record]) -> Check {
    let Some(participant) = &turn.after.participant else { return Ok(()) };
    let (mut is_committable, mut outcome) = (None, None);
    for record in records {
        match record {
            Record::Checkpoint { finished, .. } => outcome = finished.get(&tx).map(|it| it.outcome),
            Record::Prepared { .. } => is_committable = Some(false),
            Record::PreCommitted { .. } => {
                require(is_committable == Some(false), "a pre-commit is written once")?;
                is_committable = Some(true);
            }
            Record::Concluded { outcome: it, .. } => (is_committable, outcome) = (None, Some(*it)),
            _ => {}
        }
    }
    require(
        participant.prepared.get(&tx).map(|it| it.is_committable) == is_committable
            && participant.finished.get(&tx).map(|it| it.outcome) == outcome,
        "a participant is prepared, committable or finished as its log says",
    )
}

fn of_coordinator(turn: &Turn<'_>, tx: TxId, records: &[&Record]) -> Check {
    let Some(coordinator) = &turn.after.coordinator else { return Ok(()) };
    let form = turn.config.protocol;
    let mut is_open = false;
    for record in records {
        match record {
            Record::Collecting { .. } => is_open = true,
            Record::Decided { outcome, participants, .. } => {
                let is_needed = *outcome == Outcome::Abort || !participants.is_empty();
                let decides = !matches!(form, Form::Linear | Form::Decentralised);
                require(
                    is_needed && decides,
                    "a coordinator logs only decisions that somebody may ask for",
                )?;
                is_open = is_acknowledged(form, *outcome);
            }
            Record::End { .. } => {
                require(std::mem::take(&mut is_open), "an end record ends something")?;
            }
            _ => {}
        }
    }
    let needs_recovery = match coordinator.open.get(&tx).map(|open| &open.phase) {
        Some(Phase::Telling { .. }) => true,
        Some(Phase::Voting { .. }) => form == Form::PresumedCommit,
        _ => false,
    };
    require(
        is_open == needs_recovery,
        "a coordinator's log is open while it awaits acknowledgements",
    )?;
    let may_keep = |outcome: &Outcome| match form {
        Form::TwoPhase | Form::PresumedAbort | Form::PresumedCommit => false,
        Form::InitiatedTwoPhase => *outcome == Outcome::Commit,
        _ => true,
    };
    require(
        coordinator.known.get(&tx).is_none_or(may_keep),
        "a coordinator forgets an outcome that is acknowledged or presumed",
    )
}

fn of_acceptor(turn: &Turn<'_>, tx: TxId, records: &[&Record]) -> Check {
    let instance = turn.after.acceptor.as_ref().and_then(|it| it.instances.get(&tx));
    // In ballot 0 it collects votes in memory, until it can answer for all.
    let Some(instance) = instance.filter(|it| it.promised != Ballot::ZERO) else { return Ok(()) };
    let logged = records.iter().rev().find_map(|record| match record {
        Record::Accepted { promised, accepted, .. } => Some((promised, accepted)),
        _ => None,
    });
    require(
        logged == Some((&instance.promised, &instance.accepted)),
        "an acceptor has promised and accepted what its log says",
    )
}

pub(super) fn checkpoints(turn: &Turn<'_>) -> Check {
    let Some((old, new)) = participant(turn) else { return Ok(()) };
    let every = turn.config.checkpoint as usize;
    let concludes = old.prepared.keys().any(|tx| !new.prepared.contains_key(tx));
    let records = turn.memory.records + turn.appended().count();
    implies(
        concludes,
        turn.checkpoints() == (0 < every && every + new.prepared.len() <= records),
        "a participant replaces its log when it has `checkpoint` records more than it needs",
    )
}
