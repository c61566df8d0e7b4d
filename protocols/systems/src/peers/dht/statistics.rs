//! What a run measures.

use std::collections::BTreeMap;

use orrery_protocols::shared::kit::{decimal, time};
use orrery_sim::WorldRef;
use orrery_sim::internal::{Results, counted, of_nodes};
use orrery_sim::registration::{Measurements, NoteEntry, Statistic};

use super::Dht;
use super::peer::{Note, Peer};
use crate::numbers::ratio;

pub(super) const ALL: &[Statistic] = &[
    decimal("hops", "mean path length of a look-up"),
    time("lookup_time", "mean duration of a look-up"),
    decimal("found", "share of the gets that return their value"),
    decimal("moved", "mean share of the values that a node is handed when it joins"),
    decimal("copies", "mean number of copies of a value"),
    decimal("lost", "share of the values that were put and have no copy"),
];

pub(super) fn measure(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Dht>]) -> Measurements {
    let [mut lookups, mut all_hops, mut nanos, mut got, mut missed, mut joins, mut moved] = [0; 7];
    let mut copies = BTreeMap::new();
    for entry in notes {
        match entry.note {
            Note::Found { hops, took, .. } => {
                lookups += 1;
                all_hops += u128::from(hops);
                nanos += u128::from(took.as_nanos());
            }
            Note::Got { .. } => got += 1,
            Note::Missed { .. } => missed += 1,
            Note::Joined => joins += 1,
            Note::Moved { keys, .. } => moved += keys as u128,
            Note::Put { key, .. } => _ = copies.insert(key, 0),
            _ => {}
        }
    }
    for key in world.up().flat_map(|(_, peer)| peer.store.values.keys()) {
        copies.entry(*key).and_modify(|count| *count += 1);
    }
    vec![
        ("hops", ratio(all_hops, lookups)),
        ("lookup_time", nanos.checked_div(lookups).and_then(|mean| mean.try_into().ok())),
        ("found", ratio(got, got + missed)),
        ("moved", ratio(moved, joins * copies.len() as u128)),
        ("copies", ratio(copies.values().sum(), copies.len())),
        ("lost", ratio(copies.values().filter(|count| **count == 0).count(), copies.len())),
    ]
}

/// The main result of a run: the cost of a look-up, the repairs of the tables, and the fate of the values.
pub(super) fn describe_outcome(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Dht>]) -> Vec<String> {
    let mut results = Results::of::<Dht>(world, notes);
    if results.value("hops").is_none() {
        results.add("no look-up is completed");
    }
    let nodes = counted(world.node_count().into(), "node");
    results.fill(&format!(
        "among {nodes}, a look-up takes <hops> [hop|hops] and <lookup_time> on average"
    ));
    let mut repairers = vec![];
    let mut evicted = vec![];
    for entry in notes {
        match entry.note {
            Note::Successor { .. } => repairers.push(entry.node),
            Note::Evicted { peer } => evicted.push(peer),
            _ => {}
        }
    }
    if !repairers.is_empty() {
        results.add(of_nodes(&repairers, "[takes|take] a new successor"));
    }
    if !evicted.is_empty() {
        results.add(of_nodes(&evicted, "[is|are] evicted from a routing table"));
    }
    results.fill("<found%> of the gets find their value");
    results.fill_or("lost", "<lost%> of the values are lost", "no value is lost");
    results.finish()
}
