//! What must be true of one process's memory, of its journal, and of the promises that it gives and counts.

use orrery_sim::internal::listed;
use orrery_sim::{NodeId, PerNode};

use crate::multi_paxos::figure::number;
use crate::multi_paxos::numbers::{Ballot, Slot};
use crate::multi_paxos::role::Leadership;
use crate::multi_paxos::server::{Lease, Note, Record, Server};
use crate::shared::assertion::requirements::{self, Check, RECENT, ensure};
use crate::shared::figure::or;

type After<'a> = requirements::After<'a, Server>;

pub(super) fn state(after: &After<'_>) -> Check {
    let Server { acceptor, replica, .. } = after.node;
    let slot_out = replica.slot_out;
    ensure!(
        "a replica performs each decision that is next",
        replica.decisions.get(slot_out).is_none(),
        "has not performed {slot_out:#}"
    );
    let covered = replica.snapshot.as_ref().map_or(Slot::FIRST, |snapshot| snapshot.slot_out);
    let first = acceptor.accepted.first().max(replica.decisions.first());
    ensure!(
        "a process forgets only the slots of its snapshot",
        first <= covered,
        "has forgotten all before {first:#}, and its snapshot ends before {covered:#}"
    );
    let Some(leadership) = after.node.leadership() else { return Ok(()) };
    ensure!(
        "a leader has promised its own ballot and no higher one",
        acceptor.ballot_num == Some(leadership.ballot),
        "leads {} and has promised {}",
        number(leadership.ballot),
        or(acceptor.ballot_num.map(number), "none")
    );
    proposals(after, leadership)?;
    waiting_work(after, leadership)
}

fn proposals(after: &After<'_>, leadership: &Leadership) -> Check {
    let Server { acceptor, replica, settings, .. } = after.node;
    let Leadership { ballot, slot_in, commanders, pvalues, takeover, .. } = leadership;
    let slot_out = replica.slot_out;
    let oldest = commanders.first_key_value().map_or(slot_in, |(slot, _)| slot);
    ensure!(
        "a leader's open proposals begin at the first slot that it has not performed",
        *oldest == slot_out,
        "proposes from {oldest:#} on, and performs {slot_out:#} next"
    );
    ensure!(
        "a leader proposes only within its window",
        *slot_in <= slot_out.plus(settings.alpha as usize),
        "has proposed all before {slot_in:#}, and performs {slot_out:#} next"
    );
    for slot in pvalues.keys() {
        ensure!(
            "a reported pvalue is yet to be proposed, and reads wait for it",
            (slot_in..takeover).contains(&slot),
            "keeps a pvalue for {slot:#}, proposes {slot_in:#} next, and reads from {takeover:#} on"
        );
    }
    for note in &after.step.notes {
        let Note::Performed { slot, command, .. } = note else { continue };
        let own = acceptor.accepted.get(*slot).filter(|pvalue| pvalue.ballot == *ballot);
        ensure!(
            "a leader announces no slot in which its own proposal has lost",
            own.is_none_or(|pvalue| pvalue.command == *command),
            "still leads {}, although another command was chosen in {slot:#}",
            number(*ballot)
        );
    }
    Ok(())
}

fn waiting_work(after: &After<'_>, leadership: &Leadership) -> Check {
    let Server { replica, settings, .. } = after.node;
    let Leadership { slot_in, promises, pvalues, requests, reads, parked, takeover, .. } =
        leadership;
    let (slot_out, configurations) = (replica.slot_out, &replica.configurations);
    let is_promised = |slot| settings.quorums.is_phase_1(configurations.governing(slot), promises);
    let is_full = slot_out.plus(settings.alpha as usize) <= *slot_in;
    ensure!(
        "a command waits only for the window or for promises",
        (requests.is_empty() && pvalues.is_empty()) || is_full || !is_promised(*slot_in),
        "could propose in {slot_in:#}, and lets a command wait"
    );
    ensure!(
        "a read is under way only while the current acceptors have promised",
        reads.is_empty() || is_promised(slot_out),
        "confirms a read with {}, of which no quorum has promised",
        listed(configurations.governing(slot_out))
    );
    ensure!(
        "a read is put off only for earlier leaders' slots or for promises",
        parked.is_empty()
            || slot_out < *takeover
            || configurations.governing_from(slot_out).any(|known| !is_promised(known.from)),
        "has performed all before {slot_out:#}, and has not begun a read"
    );
    Ok(())
}

pub(super) fn journal(after: &After<'_>) -> Check {
    let Server { acceptor, replica, .. } = after.node;
    if !acceptor.can_vote || !(after.is_sync() || after.is_restart()) || !after.is_all_durable() {
        return Ok(());
    }
    ensure!(
        "a restart restores the promise",
        acceptor.ballot_num.is_none_or(|ballot| has_promised(after, after.id, ballot)),
        "has promised {}, which its journal lacks",
        or(acceptor.ballot_num.map(number), "none")
    );
    let disk = after.disk(after.id);
    if let Some((last, pvalue)) =
        acceptor.accepted.range(Slot(acceptor.accepted.end().0 - 1)).next()
    {
        let is_it = |record: &Record| matches!(record, Record::Accepted { slot, ballot, .. } if (*slot, *ballot) == (last, pvalue.ballot));
        ensure!(
            "a restart restores the accepted pvalues",
            disk.clone().any(is_it),
            "has accepted {last:#} at {}, which its journal lacks",
            number(pvalue.ballot)
        );
    }
    for record in disk.clone().take(RECENT) {
        let Record::Accepted { slot, ballot, command } = record else { continue };
        let kept = acceptor.accepted.get(*slot).map(|pvalue| pvalue.ballot);
        ensure!(
            "an acceptor knows the pvalues in its journal",
            Some(*ballot) <= kept || *slot < acceptor.accepted.first(),
            "has forgotten that it accepted {slot:#} at {}",
            number(*ballot)
        );
        let has_lost =
            kept == Some(*ballot) && replica.decisions.get(*slot).is_some_and(|it| it != command);
        let corrects =
            |record: &Record| matches!(record, Record::Chosen { slot: it, .. } if it == slot);
        ensure!(
            "a restart takes no other command for a decision",
            !has_lost || disk.clone().any(corrects),
            "knows that the pvalue of {} in {slot:#} was not chosen, and its journal has only that pvalue",
            number(*ballot)
        );
    }
    Ok(())
}

/// Whether the disk of `id` has a promise of at least this ballot.
fn has_promised(after: &After<'_>, id: NodeId, least: Ballot) -> bool {
    after.disk(id).any(|record| {
        matches!(record, Record::Promised { ballot } | Record::Accepted { ballot, .. } if least <= *ballot)
    })
}

/// `granted` has the leases by which each acceptor was bound after its previous event.
pub(super) fn peers(granted: &mut PerNode<Vec<Lease>>, after: &After<'_>) -> Check {
    leases_are_kept(&mut granted[after.id], after)?;
    let Some(leadership) = after.node.leadership() else { return Ok(()) };
    let Leadership { ballot, promises, acknowledged, lease, .. } = leadership;
    for note in &after.step.notes {
        if matches!(note, Note::Adopted { .. } | Note::Reconfigured { .. }) {
            for id in promises.iter().chain(acknowledged.keys()) {
                ensure!(
                    "a counted promise is on the acceptor's disk",
                    has_promised(after, *id, *ballot),
                    "counts {id} for {}, whose disk lacks that promise",
                    number(*ballot)
                );
            }
        }
        if let (Note::Reconfigured { members, .. }, Some(_)) = (note, lease) {
            let grantors: Vec<NodeId> = acknowledged.keys().copied().chain([after.id]).collect();
            ensure!(
                "a lease comes from a quorum of each configuration",
                after.node.settings.quorums.is_phase_2(members, &grantors),
                "relies on a lease from {} for the acceptors {}",
                listed(&grantors),
                listed(members)
            );
        }
    }
    Ok(())
}

/// Only the acceptor's own clock is read, so this holds at any drift.
fn leases_are_kept(granted: &mut Vec<Lease>, after: &After<'_>) -> Check {
    let Server { acceptor, earlier_leases, settings, .. } = after.node;
    let Some(terms) = settings.lease else { return Ok(()) };
    let (now, leases) = (after.world.clock(after.id), acceptor.lease.iter().chain(earlier_leases));
    for old in granted.iter().filter(|old| now < old.until) {
        // The clock of a real machine may begin again at a restart.
        let until = old.until.min(now + terms.granted);
        let covers =
            |new: &Lease| until <= new.until && (new.leader.is_none() || new.leader == old.leader);
        ensure!(
            "an acceptor honours a lease until it ends, also after a restart",
            leases.clone().any(covers),
            "has dropped the lease of {} {} before its end",
            old.leader.map_or_else(|| "the leader before its restart".into(), |id| id.to_string()),
            until.since(now)
        );
    }
    granted.clear();
    granted.extend(leases);
    Ok(())
}
