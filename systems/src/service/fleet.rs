//! The invariants and statistics of [devices](super::device). They read the disks, so they cover devices that are down.

use std::collections::{BTreeMap, BTreeSet};

use orrery_protocols::kit::Facts;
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
        let Settings::Device(settings) = &world.config(id).0.settings else { return None };
        Some((id, &**settings, Flash::read(&mut world.journal(id).as_written())))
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
            vec![(id, "has the update, although it has confirmed the recall".into())]
        }
        _ => vec![],
    }
}

/// `readings`, `buffered`, `rolled_back` and `dead`.
pub(super) fn measure(world: World<'_>) -> [Option<u128>; 4] {
    let disks: Vec<Flash> = all(world).map(|(.., flash)| flash).collect();
    let share = |firmware| {
        ratio(disks.iter().filter(|flash| flash.firmware == firmware).count(), disks.len())
    };
    let taken = disks.iter().map(|flash| u128::from(flash.taken)).reduce(|sum, one| sum + one);
    let buffered = taken.map(|taken| taken - released(world).count() as u128);
    [taken, buffered, share(Firmware::RolledBack), share(Firmware::Bricked)]
}
