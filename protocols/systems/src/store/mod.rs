//! Databases: how they replicate, shard, repair and place their data.

mod bugs;
pub mod cassandra;
pub mod durability;

mod oplog;
pub mod quorum_age;
pub mod records;
pub mod replica_set;
pub mod ring;
pub mod shards;

use orrery_protocols::shared::kit::{check_durations, decimal};
use orrery_sim::client::HistoryKind;
use orrery_sim::ledger::Family;
use orrery_sim::random::Draw;
use orrery_sim::registration::{FaultModel, Statistic, Workload};
use orrery_sim::{Duration, Node, NodeId, WorldRef};

use crate::numbers::ratio_down;

const SUCCEEDED: Statistic = decimal("succeeded", "operations that succeeded, of those that ended");

fn succeeded<N: Node>(world: WorldRef<'_, N>) -> Option<i64> {
    let ends = || world.history().iter().filter(|it| !matches!(it.what, HistoryKind::Invoke(_)));
    ratio_down(ends().filter(|it| matches!(it.what, HistoryKind::Ok(_))).count(), ends().count())
}

/// Refuses periods of timers that would flood a run or overflow a clock.
fn check_periods(periods: &[(&str, Duration)]) -> Result<(), String> {
    match periods.iter().find(|(_, period)| *period < Duration::from_millis(1)) {
        Some((key, period)) => Err(format!("`{key}` is {period}: write at least `1ms`")),
        None => check_durations(periods),
    }
}

/// Adds a node to a small set. Returns the size of the set.
fn include(set: &mut Vec<NodeId>, node: NodeId) -> usize {
    if !set.contains(&node) {
        set.push(node);
    }
    set.len()
}

/// Crashes with restarts, every fault of links, and clocks that drift by up to a tenth.
fn crash_recovery(down_at_most: u32) -> FaultModel {
    let families = Family::CRASH_RECOVERY.to_vec();
    FaultModel { families, down_at_most, drift_ppb: 100_000_000, bears_harsh: false }
}

/// Draws the kind of an operation by the weights of a workload.
fn kinds(
    workload: &Workload,
    known: &[&'static str],
) -> Result<impl Fn(&mut Draw<'_>) -> &'static str + use<>, String> {
    let (mut sums, mut total, all) = (vec![], 0, known.join(", "));
    for (name, weight) in &workload.mix {
        let kind = known.iter().find(|kind| *kind == name);
        total += u64::from(*weight);
        sums.push((
            *kind.ok_or(format!("the database has no operation `{name}`: it has {all}"))?,
            total,
        ));
    }
    if total == 0 || workload.keys == 0 {
        return Err(format!(
            "operations need a key, and a kind of weight above 0: there are {all}"
        ));
    }
    Ok(move |draw: &mut Draw<'_>| {
        let drawn = draw.below(total);
        sums[sums.partition_point(|(_, sum)| *sum <= drawn)].0
    })
}
