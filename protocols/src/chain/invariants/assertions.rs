//! What must be true of one server's memory, of its journal, and of what it believes of its neighbours.

use orrery_sim::NodeId;

use crate::chain::{Epoch, MASTER, Member, Note, Place, Record, Server, Station};
use crate::shared::assertion::requirements::{self, Check, ensure, or_none};

use super::ghost::server;

type After<'a> = requirements::After<'a, Station>;

pub(super) fn state(after: &After<'_>) -> Check {
    let Some(server) = after.node.server() else { return Ok(()) };
    let Server { hist, acknowledged, durable, early, lease_until, .. } = server;
    let (base, last) = (hist.base, hist.last());
    ensure!(
        "acknowledged and durable updates are in Hist",
        (base..=last).contains(acknowledged) && (base..=last).contains(durable),
        "has Hist from {base} to {last}, acknowledged up to {acknowledged} and durable up to {durable}"
    );
    ensure!(
        "the tail acknowledges all durable updates",
        durable <= acknowledged || !server.is_tail(),
        "has {durable} on its disk, and has acknowledged {acknowledged}"
    );
    if let Some((place, _)) = early.first_key_value() {
        ensure!(
            "an update waits only for an earlier one from the predecessor",
            last.next() < *place && server.predecessor().is_some(),
            "keeps {place} back as the {}, with Hist up to {last}",
            server.role()
        );
    }
    for note in &after.step.notes {
        if let Note::Answered { operation, .. } | Note::AnsweredVersion { operation, .. } = note {
            ensure!(
                "only a server of the chain with a lease answers queries",
                server.is_in_chain() && Some(after.world.clock(after.id)) < *lease_until,
                "answers {operation}, although the master may have removed it"
            );
        }
    }
    Ok(())
}

pub(super) fn journal(after: &After<'_>) -> Check {
    let Some(server) = after.node.server() else { return Ok(()) };
    let is_change = |note: &Note| matches!(note, Note::TookPlace { .. } | Note::HandedOver { .. });
    let has_changed = after.is_restart() || after.step.notes.iter().any(is_change);
    if !(has_changed || after.is_sync()) || !after.is_all_durable() {
        return Ok(());
    }
    let (mut disk, number, last) = (after.disk(after.id), server.number(), server.hist.last());
    if !has_changed && matches!(disk.clone().next(), Some(Record::Processed { .. })) {
        return Ok(()); // An ordinary update is not worth reading the whole journal.
    }
    let (known, stored) =
        (number.max(server.recorded.unwrap_or(Epoch(1))), durable_number(after, after.id));
    ensure!(
        "a restart restores the number of the latest configuration",
        known == stored,
        "knows of {known}, and its journal of {stored}"
    );
    let updates = disk.clone().map(|record| match record {
        Record::Processed { .. } => 1,
        Record::Transferred(transfer) => transfer.through.0,
        Record::HandedOver { .. } | Record::Configured(_) => 0,
    });
    let stored = Place(updates.sum());
    ensure!(
        "a restart restores Hist",
        stored == last,
        "has Hist up to {last}, and in its journal up to {stored}"
    );
    let is_stored =
        disk.any(|record| matches!(record, Record::HandedOver { number } if *number == known));
    ensure!(
        "a handover outlasts a restart",
        is_stored == (server.handed_over == Some(known)),
        "disagrees with its journal on whether it is still the tail of {known}"
    );
    Ok(())
}

/// The latest configuration on a disk. The first one needs no record.
fn durable_number(after: &After<'_>, id: NodeId) -> Epoch {
    let number = after.disk(id).find_map(|record| match record {
        Record::Configured(configuration) => Some(configuration.number),
        _ => None,
    });
    number.unwrap_or(Epoch(1))
}

pub(super) fn peers(after: &After<'_>) -> Check {
    for note in &after.step.notes {
        match (note, after.node.server()) {
            (Note::Configured { number, chain, .. }, _) => {
                for id in chain.iter().rev().skip(1) {
                    ensure!(
                        "a tail stops before the next one starts",
                        !server(after.world, *id).is_some_and(Server::is_tail),
                        "makes {} the tail of {number}, while {id} still is one",
                        or_none(chain.last())
                    );
                }
            }
            (Note::TookPlace { number, .. }, Some(own)) => {
                ensure!(
                    "a configuration in use is on the master's disk",
                    *number <= durable_number(after, MASTER),
                    "works in {number}, which the master would forget in a crash"
                );
                let Some(next) = neighbour(after, own, own.successor()) else { continue };
                ensure!(
                    "a successor has the updates that are not sent to it again",
                    own.successor_has <= next.hist.last(),
                    "believes that {} has {}, whose Hist ends at {}",
                    next.id,
                    own.successor_has,
                    next.hist.last()
                );
            }
            (Note::Processed { place, operation }, Some(own)) => {
                let Some(previous) = neighbour(after, own, own.predecessor()) else { continue };
                let is_it = |record: &Record| matches!(record, Record::Processed { update } if update.request.id == *operation);
                ensure!(
                    "a forwarded update is on the predecessor's disk",
                    after.disk(previous.id).any(is_it),
                    "processes {operation} at {place}, which the disk of {} lacks",
                    previous.id
                );
            }
            _ => {}
        }
    }
    Ok(())
}

/// That neighbour, if it is up and in the same configuration.
fn neighbour<'a>(after: &After<'a>, own: &Server, member: Option<Member>) -> Option<&'a Server> {
    server(after.world, member?.server).filter(|other| other.number() == own.number())
}
