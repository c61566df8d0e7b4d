//! Delivery Assertions: a replica's bookkeeping lets every update reach every other replica.

use orrery_sim::step::Event;
use orrery_sim::{Monitor, NodeId};

use crate::shared::assertion::{Turn, assertion};

use super::dot::ReplicaId;
use super::parameters::Exchange;
use super::replica::Replica;

/// Replicas that send whole states need no bookkeeping.
pub(super) fn of(exchange: Exchange) -> Option<Box<dyn Monitor<Replica>>> {
    const NAME: &str = "Delivery Assertions";
    match exchange {
        Exchange::State => None,
        Exchange::Delta => Some(assertion(NAME, "a peer is sent what it lacks", deltas)),
        Exchange::Op => Some(assertion(NAME, "no operation is withheld", operations)),
    }
}

fn deltas((): &mut (), turn: &Turn<'_, Replica>) -> Option<String> {
    let is_affected = |peer: NodeId| match &turn.step.event {
        Event::Arrive { message, .. } => message.from == peer,
        _ => true,
    };
    let mut acks = turn.node?.deltas.acks.iter().filter(|(peer, _)| is_affected(**peer));
    acks.find_map(|(_, (by, through))| acknowledgement(*by, *through, turn))
}

/// An acknowledgement is from a replica that may be alive. The deltas after it have all that this replica lacks.
fn acknowledgement(by: ReplicaId, through: u64, turn: &Turn<'_, Replica>) -> Option<String> {
    let Replica { deltas, known, .. } = turn.node?;
    if by.incarnation < deltas.restarts_of(by.node) {
        return Some(format!("relies on an acknowledgement of {by:?}, whose successor it knows"));
    }
    let Some(unacknowledged) = deltas.last().checked_sub(through) else {
        return Some(format!("believes that {by:?} has delta {through}, which does not exist"));
    };
    // If some of them are gone, the peer gets the whole state.
    let gets_deltas = unacknowledged <= deltas.kept.len() as u64;
    let peer = turn.world.node(by.node).filter(|peer| peer.id == by && gets_deltas)?;
    let (author, number) = known.entries().find(|(author, number)| {
        peer.known.count(*author) < *number
            && deltas.kept.range(through + 1..).all(|(_, (_, it))| it.count(*author) < *number)
    })?;
    Some(format!("will not send the update {author:?}.{number} to {by:?}, which lacks it"))
}

/// A replica keeps each delivered operation for others, and an operation waits only for one that is missing.
fn operations((): &mut (), turn: &Turn<'_, Replica>) -> Option<String> {
    let Replica { ops, known, .. } = turn.node.filter(|_| !turn.step.notes.is_empty())?;
    let (kept, count) = (ops.delivered.len() as u64, known.entries().map(|it| it.1).sum::<u64>());
    if kept != count {
        return Some(format!("has delivered {count} operations, but can pass on {kept}"));
    }
    let ready = ops.waiting.values().find(|op| known.covers(&op.known))?;
    Some(format!("lets {:?} wait, although it has all earlier operations", ready.dot))
}
