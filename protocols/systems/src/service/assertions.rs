//! Journal Assertions: what each kind of part has in memory follows from its records.

use std::collections::BTreeMap;

use orrery_protocols::shared::assertion::differs;
use orrery_sim::borrowed::Records;

use super::authority::Authority;
use super::broker::{Broker, Guarantee};
use super::compose::{Part, Settings};
use super::device::{Device, Firmware};
use super::node::{Member, State};
use super::rollout::Rollout;
use super::store::Store;
use super::wire::Record;

type Journal<'a> = Records<'a, Record>;

pub(super) fn has_journal(part: &Part) -> bool {
    match &part.settings {
        Settings::Server(server) => server.store.is_some() || server.authority.is_some(),
        Settings::Broker(broker) => broker.guarantee != Guarantee::AtMostOnce,
        Settings::Rollout(rollout) => rollout.fleet.is_some(),
        Settings::Device(_) => true,
        _ => false,
    }
}

pub(super) fn check(member: &Member, journal: Journal<'_>) -> Option<String> {
    match &member.state {
        _ if !has_journal(&member.part.0) => None,
        State::Server(server) => match &server.store {
            Some(store) => versions(store, journal),
            None => revocations(server.authority.as_ref()?, journal),
        },
        State::Broker(broker) => undelivered(broker, journal),
        State::Rollout(rollout) => reach(rollout, journal),
        State::Device(device) => flash(device, journal),
        _ => None,
    }
}

/// The version of a key counts its writes.
fn versions(store: &Store, journal: Journal<'_>) -> Option<String> {
    let mut versions = BTreeMap::new();
    for record in journal {
        if let Record::Applied(request) = record {
            *versions.entry(request.key).or_insert(1) += 1;
        }
    }
    differs("the version of key", &store.versions, &versions)
}

fn revocations(authority: &Authority, journal: Journal<'_>) -> Option<String> {
    let tokens = journal.filter_map(|record| match record {
        Record::Revoked { token } => Some(token),
        _ => None,
    });
    differs("revocation", (1..).zip(&authority.revoked), (1..).zip(tokens))
}

/// A broker holds exactly the messages that it has accepted and not delivered.
fn undelivered(broker: &Broker, journal: Journal<'_>) -> Option<String> {
    let accepted = journal.clone().filter_map(|record| match record {
        Record::Accepted(request) => Some(request.id.number),
        _ => None,
    });
    let mut pending: BTreeMap<u64, u64> = (1..).zip(accepted).collect();
    for record in journal {
        if let Record::Delivered { sequence } = record {
            pending.remove(sequence);
        }
    }
    let held = broker.pending.iter().map(|(sequence, (request, _))| (*sequence, request.id.number));
    differs("the request in message", held, pending)
}

/// A recall after a restart reaches every device that was sent the update.
fn reach(rollout: &Rollout, journal: Journal<'_>) -> Option<String> {
    let reached = journal.filter_map(|record| match record {
        Record::Reached { devices } => Some(*devices),
        _ => None,
    });
    let reached = reached.max().unwrap_or(0);
    differs("the number of", [("updated devices", rollout.reached)], [("updated devices", reached)])
}

/// A device runs the firmware that it would boot, and a restart loses none of its readings.
fn flash(device: &Device, journal: Journal<'_>) -> Option<String> {
    let (mut boots, mut taken, mut uploaded) = (Firmware::Old, 0, 0);
    for record in journal {
        match *record {
            Record::Slot { firmware, .. } => boots = firmware,
            Record::Reading { number } => taken = number,
            Record::Delivered { sequence } => uploaded = sequence,
            _ => {}
        }
    }
    let oldest = device.buffer.keys().next().filter(|_| device.settings.buffers);
    if let Some(number) = oldest.filter(|number| **number <= uploaded) {
        return Some(format!("still buffers reading {number}, which its journal calls delivered"));
    }
    let runs =
        if device.firmware == Firmware::Installing { Firmware::Old } else { device.firmware };
    differs("its", [("firmware", runs)], [("firmware", boots)])
        .or_else(|| differs("its last", [("reading", device.taken)], [("reading", taken)]))
}
