//! The invariants and statistics of [devices](super::device). They read the disks, so they cover devices that are down.

use std::collections::{BTreeMap, BTreeSet};

use orrery_protocols::shared::kit::{Facts, measurements};
use orrery_sim::registration::Measurements;
use orrery_sim::{NodeId, Step};

use super::compose::Settings;
use super::device::{self, Device, Firmware, Flash};
use super::invariants::is_durable;
use super::node::State;
use super::statistics::recorded;
use super::wire::{Note, RequestId};
use super::{Service, World};
use crate::numbers::ratio;

fn all(world: World<'_>) -> impl Iterator<Item = (NodeId, &device::Settings, Flash)> {
    NodeId::all(world.node_count()).filter_map(move |id| {
        let part = &world.config(id).0;
        let Settings::Device(settings) = &part.settings else { return None };
        let place = id.0 - part.address.first.0;
        Some((id, &**settings, Flash::read(settings, place, &mut world.journal(id).as_written())))
    })
}

fn live(world: World<'_>, id: NodeId) -> Option<&Device> {
    if let State::Device(device) = &world.node(id)?.state { Some(device) } else { None }
}

/// The devices that are up.
pub(super) fn up(world: World<'_>) -> impl Iterator<Item = &Device> {
    NodeId::all(world.node_count()).filter_map(move |id| live(world, id))
}

/// The readings that their devices no longer have.
pub(super) fn released(world: World<'_>) -> impl Iterator<Item = (RequestId, &device::Settings)> {
    all(world).flat_map(move |(source, settings, Flash { taken, uploaded, .. })| {
        let is_gone = move |number: &u64| match live(world, source) {
            Some(device) => !device.buffer.contains_key(number),
            None => *number <= uploaded || !settings.buffers,
        };
        (1..=taken).filter(is_gone).map(move |number| (RequestId { source, number }, settings))
    })
}

/// Each reading is on its device, or on a disk of the store or broker that takes the uploads.
pub(super) fn lost(world: World<'_>) -> Facts {
    let mut disks: BTreeMap<NodeId, BTreeSet<RequestId>> = BTreeMap::new();
    let lost =
        released(world).filter(|(_, settings)| settings.buffers).filter_map(|(id, device)| {
            let keeper =
                device.keeper.as_ref().filter(|part| is_durable(&world.config(part.first).0))?;
            let read = || keeper.nodes().flat_map(|node| recorded(world, node)).collect();
            let is_kept = disks.entry(keeper.first).or_insert_with(read).contains(&id);
            let fact =
                || format!("has dropped reading {}, which `{}` lacks", id.number, keeper.name);
            (!is_kept).then(|| (id.source, fact()))
        });
    lost.collect()
}

/// A device that has confirmed a recall never runs or installs the update.
pub(super) fn recall_is_final(
    confirmed: &mut BTreeSet<NodeId>,
    step: &Step<Service>,
    world: World<'_>,
) -> Facts {
    let mut concerned = step.handled_by;
    if let Some(&Note::Recalled { device }) = step.notes.first() {
        confirmed.insert(device);
        concerned = Some(device);
    }
    let Some(id) = concerned.filter(|id| confirmed.contains(id)) else { return vec![] };
    match live(world, id).map(|device| device.firmware) {
        Some(Firmware::Installing | Firmware::Updated | Firmware::Bricked) => {
            vec![(
                id,
                format!("has the update, although it has confirmed the recall, at {}", step.when()),
            )]
        }
        _ => vec![],
    }
}

/// Returns a function that gives the number of writes in a request: the readings of a batch, and otherwise 1.
pub(super) fn weights(world: World<'_>) -> impl Fn(RequestId) -> u128 {
    let batching = all(world).filter(|(_, settings, _)| settings.batches);
    let disks: BTreeMap<NodeId, Flash> = batching.map(|(id, _, flash)| (id, flash)).collect();
    move |id| disks.get(&id.source).map_or(1, |flash| flash.batch(id.number).into())
}

/// `readings`, `buffered`, `rolled_back` and `dead`.
pub(super) fn measure(world: World<'_>) -> Measurements {
    let (weight, mut taken) = (weights(world), None);
    let (mut devices, mut rolled_back, mut dead) = (0, 0, 0);
    for (source, _, flash) in all(world) {
        let readings = (1..=flash.taken).map(|number| weight(RequestId { source, number }));
        *taken.get_or_insert(0_u128) += readings.sum::<u128>();
        devices += flash.devices;
        rolled_back += flash.rolled_back();
        dead += flash.dead();
    }
    let released: u128 = released(world).map(|(id, _)| weight(id)).sum();
    measurements([
        ("readings", taken),
        ("buffered", taken.map(|taken| taken - released)),
        ("rolled_back", ratio(rolled_back, devices)),
        ("dead", ratio(dead, devices)),
    ])
}
