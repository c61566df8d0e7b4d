//! Peer Assertions: whatever a node counts or acts on is on the disk of the node that said it.

use std::collections::BTreeMap;

use orrery_sim::NodeId;

use crate::commit::coordinator::Phase;
use crate::commit::{Ballot, Form, Note, Outcome, Record, Site};
use crate::shared::assertion::Turn;
use crate::shared::bank::TxId;

/// For each coordinator, the acknowledgements that it awaited after its last event.
type Awaited = BTreeMap<NodeId, Vec<(TxId, NodeId)>>;

pub(super) fn check(awaited: &mut Awaited, turn: &Turn<'_, Site>) -> Option<String> {
    let of_note = |note: &Note| match *note {
        Note::Prepared { tx, .. } => collecting(tx, turn),
        Note::Decided { tx, outcome: Outcome::Commit, .. } => votes(tx, turn),
        Note::Decided { tx, outcome: Outcome::Abort, .. } => reported_abort(tx, turn),
        _ => None,
    };
    acknowledgements(awaited, turn)
        .or_else(|| turn.step.notes.iter().find_map(of_note))
        .or_else(|| pre_commits(turn))
        .or_else(|| promises(turn))
}

/// A participant's last durable record about a transaction.
fn last_record<'a>(id: NodeId, wanted: TxId, turn: &Turn<'a, Site>) -> Option<&'a Record> {
    turn.disk(id).find(|record| match record {
        Record::Prepared { branch, .. } => branch.tx == wanted,
        Record::PreCommitted { tx } | Record::Concluded { tx, .. } => *tx == wanted,
        Record::Checkpoint { finished, .. } => finished.contains_key(&wanted),
        _ => false,
    })
}

/// An acceptor's durable promise for a transaction, and whether it has accepted a yes of the node of this turn.
fn instance(id: NodeId, wanted: TxId, turn: &Turn<'_, Site>) -> Option<(Ballot, bool)> {
    turn.disk(id).find_map(|record| match record {
        Record::Accepted { tx, promised, accepted } if *tx == wanted => {
            Some((*promised, accepted.get(&turn.id).is_some_and(|(_, is_yes)| *is_yes)))
        }
        _ => None,
    })
}

/// A coordinator waits for a participant until that has the outcome on disk.
fn acknowledgements(awaited: &mut Awaited, turn: &Turn<'_, Site>) -> Option<String> {
    let coordinator = turn.node?.coordinator.as_ref()?;
    let awaited = awaited.entry(turn.id).or_default();
    let before = awaited.len();
    for (tx, open) in &coordinator.open {
        if let Phase::Telling { unacked, .. } = &open.phase {
            awaited.extend(unacked.iter().map(|id| (*tx, *id)));
        }
    }
    let (old, new) = awaited.split_at(before);
    let mut ended = old.iter().copied().filter(|it| new.binary_search(it).is_err());
    let early = ended.find(|(tx, id)| {
        let last = last_record(*id, *tx, turn);
        !matches!(last, Some(Record::Concluded { .. } | Record::Checkpoint { .. }))
    });
    awaited.drain(..before);
    let (tx, id) = early.filter(|_| !turn.is_restart())?;
    Some(format!("stops waiting for {id}, whose disk lacks the outcome of {tx}"))
}

/// Presumed commit: a coordinator that has asked for a vote still knows the transaction after a crash.
fn collecting(wanted: TxId, turn: &Turn<'_, Site>) -> Option<String> {
    let is_it = |record: &Record| matches!(record, Record::Collecting { tx, .. } if *tx == wanted);
    let is_needed = turn.world.config(turn.id).protocol == Form::PresumedCommit;
    (is_needed && !turn.disk(wanted.coordinator).any(is_it)).then(|| {
        format!("is prepared for {wanted}, of which its coordinator has no record on disk")
    })
}

/// A participant commits only if all votes are durable. In Paxos Commit, a majority of the acceptors has its own.
fn votes(tx: TxId, turn: &Turn<'_, Site>) -> Option<String> {
    turn.node?.participant.as_ref()?.finished.get(&tx)?;
    let settings = Some(turn.world.config(turn.id)).filter(|it| it.heuristic.is_none())?;
    let voters = match last_record(turn.id, tx, turn) {
        None => return Some(format!("commits {tx} before its own vote is on disk")),
        Some(Record::Prepared { peers, .. }) => &peers[..],
        Some(_) => &[],
    };
    if let Some(id) = voters.iter().find(|id| last_record(**id, tx, turn).is_none()) {
        return Some(format!("commits {tx}, but the vote of {id} is not on disk"));
    }
    // The search begins with the acceptors of ballot 0, which have a recent record.
    let first = settings.acceptors.iter().position(|id| *id == tx.coordinator)?;
    let acceptors = settings.acceptors[first..].iter().chain(&settings.acceptors[..first]);
    let holders = acceptors.filter(|id| instance(**id, tx, turn).is_some_and(|(_, has)| has));
    (holders.take(settings.quorum()).count() < settings.quorum())
        .then(|| format!("commits {tx}, but no majority of the acceptors has its vote on disk"))
}

/// A participant that has reported an abort cannot vote anew after a crash.
fn reported_abort(tx: TxId, turn: &Turn<'_, Site>) -> Option<String> {
    let from = turn.sender_of("DecisionReply").or_else(|| turn.sender_of("StateReport"))?;
    // The report ends one transaction. Its locks can then let another one begin and abort in the same event.
    let first = turn.step.notes.iter().find(|note| matches!(note, Note::Decided { .. }));
    let is_reported = matches!(first, Some(Note::Decided { tx: it, .. }) if *it == tx);
    (is_reported && from != tx.coordinator && last_record(from, tx, turn).is_none())
        .then(|| format!("aborts {tx} on a report of {from}, whose disk has no record of it"))
}

/// Three-phase commit: a participant whose acknowledgement counts is not uncertain after a crash.
fn pre_commits(turn: &Turn<'_, Site>) -> Option<String> {
    let from = turn.sender_of("PreCommitAck")?;
    let (tx, _) = turn.node?.coordinator.as_ref()?.open.iter().find(|(tx, open)| {
        matches!(&open.phase, Phase::PreCommitting { acks } if acks.contains(&from))
            && matches!(last_record(from, **tx, turn), None | Some(Record::Prepared { .. }))
    })?;
    Some(format!("counts the acknowledgement of {from}, whose disk lacks the pre-commit of {tx}"))
}

/// Paxos Commit: a promise that a leader counts is durable, and covers the leader's ballot.
fn promises(turn: &Turn<'_, Site>) -> Option<String> {
    let from = turn.sender_of("Phase1b")?;
    let (tx, _) = turn.node?.leader.as_ref()?.recoveries.iter().find(|(tx, recovery)| {
        recovery.promises.contains_key(&from)
            && instance(from, **tx, turn).is_none_or(|(promised, _)| promised < recovery.ballot)
    })?;
    Some(format!("counts a promise for its ballot on {tx} that the disk of {from} does not have"))
}
