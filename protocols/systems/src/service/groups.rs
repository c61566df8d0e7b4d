//! Divides a large fleet among fewer nodes than it has devices.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::compose::{Part, Settings};

/// For each node of a fleet, the number of its last device. It is empty if each device has a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Groups(Arc<[u64]>);

impl Groups {
    /// Groups of about equal size, so that one ends at each of the `cuts`. `None` if the nodes are too few for that.
    fn new(devices: u64, nodes: u64, cuts: &BTreeSet<u64>) -> Option<Self> {
        let even: BTreeSet<u64> = (1..=nodes).map(|node| node * devices / nodes).collect();
        let mut movable = &even - cuts;
        for cut in cuts.difference(&even) {
            let near = [movable.range(..*cut).next_back(), movable.range(*cut..).next()];
            let nearest = *near.into_iter().flatten().min_by_key(|end| end.abs_diff(*cut))?;
            movable.remove(&nearest);
        }
        Some(Self(movable.union(cuts).copied().collect()))
    }

    /// The devices of the node with this place, from 0.
    pub(super) fn size(&self, place: u32) -> u64 {
        match self.0.get(..=place as usize) {
            Some([.., before, last]) => last - before,
            Some([last]) => *last,
            _ => 1,
        }
    }

    /// The number of nodes that the first `devices` fill.
    pub(super) fn nodes(&self, devices: u64) -> u64 {
        if self.0.is_empty() {
            devices
        } else {
            self.0.partition_point(|last| *last <= devices) as u64
        }
    }
}

/// Gives each large fleet and its rollouts their groups. No wave ends inside a group, so waves have their exact sizes.
pub(super) fn divide(parts: &mut [Part]) -> Result<(), String> {
    for index in 0..parts.len() {
        let fleet = parts[index].address.clone();
        if fleet.count == fleet.members {
            continue;
        }
        let rollouts = parts.iter_mut().filter_map(|part| match &mut part.settings {
            Settings::Rollout(rollout) => (rollout.fleet.as_ref()?.to == fleet).then_some(rollout),
            _ => None,
        });
        let (rollouts, devices) = (rollouts.collect::<Vec<_>>(), u64::from(fleet.members));
        let waves = rollouts.iter().flat_map(|rollout| rollout.sizes());
        let cuts: BTreeSet<u64> = waves.filter(|size| 0 < *size).chain([devices]).collect();
        let groups = Groups::new(devices, fleet.count.into(), &cuts).ok_or_else(|| {
            let (place, least) = (fleet.place(), cuts.len());
            format!("{place} needs a node for each wave: write `max_nodes = {least}` or more")
        })?;
        for rollout in rollouts {
            rollout.groups = groups.clone();
        }
        if let Settings::Device(device) = &mut parts[index].settings {
            Arc::make_mut(device).groups = groups;
        }
    }
    Ok(())
}
