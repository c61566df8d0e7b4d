//! Heuristic Assertions: only a heuristic decision differs from the coordinator's. Each report of damage is true, and
//! comes before the coordinator stops telling its decision.

use std::collections::BTreeMap;

use orrery_sim::NodeId;

use crate::commit::coordinator::Phase;
use crate::commit::{Note, Outcome, Record, Site};
use crate::shared::assertion::Turn;
use crate::shared::bank::TxId;

/// The heuristic decisions for which no damage was reported.
type Guesses = BTreeMap<(NodeId, TxId), Outcome>;

pub(super) fn check(guesses: &mut Guesses, turn: &Turn<'_, Site>) -> Option<String> {
    let id = turn.id;
    if turn.is_restart() {
        // A crash undoes a decision that was not durable.
        let finished = &turn.node?.participant.as_ref()?.finished;
        guesses.retain(|(by, tx), _| *by != id || finished.contains_key(tx));
    }
    for note in &turn.step.notes {
        match *note {
            Note::Heuristic { tx, outcome, .. } => _ = guesses.insert((id, tx), outcome),
            Note::HeuristicDamage { tx, did, .. } => {
                guesses.remove(&(id, tx));
                if decision(id, tx, turn).unwrap_or(Outcome::Abort) == did {
                    return Some(format!("reports damage to {tx}, but {did:?} was right"));
                }
            }
            Note::Decided { tx, outcome, .. }
                if id != tx.coordinator
                    && !guesses.contains_key(&(id, tx))
                    && decision(id, tx, turn).unwrap_or(Outcome::Abort) != outcome =>
            {
                return Some(format!(
                    "takes {outcome:?} for the true outcome of {tx}, so it will not report the damage"
                ));
            }
            _ => {}
        }
    }
    unreported(guesses, turn)
}

fn unreported(guesses: &mut Guesses, turn: &Turn<'_, Site>) -> Option<String> {
    let (from, coordinator) = (turn.sender_of("Ack")?, turn.node?.coordinator.as_ref()?);
    let is_over = |tx: &TxId| {
        coordinator.open.get(tx).is_none_or(
            |open| matches!(&open.phase, Phase::Telling { unacked, .. } if !unacked.contains(&from)),
        )
    };
    let form = turn.world.config(from).protocol;
    let mut ended = guesses
        .extract_if(.., |(by, tx), _| *by == from && tx.coordinator == turn.id && is_over(tx));
    // An outcome that is presumed is sent only once, and may be lost.
    let ((_, tx), did) = ended.find(|((_, tx), did)| {
        decision(from, *tx, turn).is_some_and(|it| it != *did && form.acks(it))
    })?;
    Some(format!("is done with {from}, which has not reported that its {did:?} of {tx} was wrong"))
}

/// The decision for a participant on the coordinator's disk.
fn decision(id: NodeId, wanted: TxId, turn: &Turn<'_, Site>) -> Option<Outcome> {
    turn.disk(wanted.coordinator).find_map(|record| match record {
        Record::Decided { tx, outcome, participants, .. } if *tx == wanted => {
            participants.contains(&id).then_some(*outcome)
        }
        _ => None,
    })
}
