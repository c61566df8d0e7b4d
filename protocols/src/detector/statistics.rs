//! The quality of detection, with the metrics of Chen, Toueg and Aguilera (2000, §2): how soon a failure is detected,
//! how often a process is suspected by mistake, and for how long.

use std::collections::BTreeMap;

use orrery_sim::registration::{Measurements, NoteEntry, Statistic};
use orrery_sim::{NodeId, SimTime, WorldRef};

use crate::shared::kit::{BILLION, count, decimal, time};

use super::process::{Detector, Note, Process};

/// In the order of [`of`].
pub(super) const STATISTICS: &[Statistic] = &[
    time(
        "detection_time",
        "T_D: time from the first permanent crash to its permanent suspicion, averaged over the live observers",
    ),
    count("mistakes", "how often a live process was suspected and then heard from again"),
    decimal("mistake_rate", "mistakes per heartbeat that was sent"),
    time("mistake_duration", "T_M: the mean duration of a mistake"),
];

/// The values of a run that ended.
pub(super) fn of(world: WorldRef<'_, Process>, notes: &[NoteEntry<Detector>]) -> Measurements {
    let mut since: BTreeMap<(NodeId, NodeId), SimTime> = BTreeMap::new();
    let (mut mistakes, mut lasted) = (0_u64, 0_u128);
    for entry in notes {
        match &entry.note {
            Note::Suspects { peer, .. } => {
                since.insert((entry.node, *peer), entry.time);
            }
            Note::Trusts { peer, was_mistaken, .. } => {
                let begun = since.remove(&(entry.node, *peer));
                let (Some(begun), true) = (begun, *was_mistaken) else { continue };
                mistakes += 1;
                lasted += u128::from(entry.time.since(begun).as_nanos());
            }
        }
    }
    let sent: u64 = world.counters().messages().map(|(_, count)| count.sent).sum();
    let rate = u128::from(mistakes) * u128::from(BILLION);
    let ratio = |sum: u128, count: u64| {
        let ratio = sum.checked_div(u128::from(count))?;
        i64::try_from(ratio).ok()
    };
    vec![
        ("detection_time", detection_time(world, &since)),
        ("mistakes", i64::try_from(mistakes).ok()),
        ("mistake_rate", ratio(rate, sent)),
        ("mistake_duration", ratio(lasted, mistakes)),
    ]
}

/// `since` contains the start of every suspicion that lasts until the end.
fn detection_time(
    world: WorldRef<'_, Process>,
    since: &BTreeMap<(NodeId, NodeId), SimTime>,
) -> Option<i64> {
    let down = NodeId::all(world.node_count()).filter(|id| world.node(*id).is_none());
    let (crash, crashed) = down.filter_map(|id| Some((world.last_crash(id)?, id))).min()?;
    let (mut total, mut observers) = (0_u128, 0_u64);
    for (observer, _) in world.up() {
        let detected = since.get(&(observer, crashed))?;
        total += u128::from(detected.since(crash).as_nanos());
        observers += 1;
    }
    i64::try_from(total.checked_div(u128::from(observers))?).ok()
}
