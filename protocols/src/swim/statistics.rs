//! The quality of detection, in the terms of the paper (§3.1, §5): how soon a failure is detected, and how often a live
//! member is considered failed.

use std::collections::BTreeMap;

use orrery_sim::registration::{Measurements, NoteEntry, Statistic};
use orrery_sim::{NodeId, SimTime, WorldRef};

use crate::shared::kit::{BILLION, count, decimal, time};

use super::member::{Member, Note, Swim};
use super::registration::Parameters;

/// In the order of [`of`].
pub(super) const STATISTICS: &[Statistic] = &[
    Statistic {
        name: "first_detection",
        scale: 1,
        unit: "periods",
        about: "from the last crash to the end of the first period in which a ping of the crashed member failed, including that period",
    },
    decimal(
        "false_positive",
        "share of the probes of live members that fail, before the first permanent crash",
    ),
    time("known_to_all", "from that crash until the last live member declares the member failed"),
    count("wrong_confirmations", "how often a member that was never down was declared failed"),
];

/// The values of a run that ended.
pub(super) fn of(world: WorldRef<'_, Member>, notes: &[NoteEntry<Swim>]) -> Measurements {
    let down = NodeId::all(world.node_count()).filter(|id| world.node(*id).is_none());
    let crash = down.filter_map(|id| Some((world.last_crash(id)?, id))).min();
    let wrong = notes.iter().filter(|entry| {
        matches!(entry.note, Note::Confirms { member, .. } if world.last_crash(member).is_none())
    });
    vec![
        (
            "first_detection",
            crash.and_then(|crash| first_detection(crash, world.config(NodeId(1)), notes)),
        ),
        ("false_positive", false_positive(crash.map(|(time, _)| time), world, notes)),
        ("known_to_all", crash.and_then(|crash| known_to_all(crash, world, notes))),
        ("wrong_confirmations", i64::try_from(wrong.count()).ok()),
    ]
}

fn first_detection(
    (crash, crashed): (SimTime, NodeId),
    settings: &Parameters,
    notes: &[NoteEntry<Swim>],
) -> Option<i64> {
    let detects = |entry: &&NoteEntry<Swim>| {
        let is_about_it = matches!(entry.note, Note::ProbeFailed { member } if member == crashed);
        is_about_it && crash < entry.time
    };
    let passed = notes.iter().find(detects)?.time.since(crash).as_nanos();
    i64::try_from(passed.div_ceil(settings.period.as_nanos())).ok()
}

fn false_positive(
    crash: Option<SimTime>,
    world: WorldRef<'_, Member>,
    notes: &[NoteEntry<Swim>],
) -> Option<i64> {
    let until = crash.unwrap_or(world.now());
    let failed = notes
        .iter()
        .filter(|entry| matches!(entry.note, Note::ProbeFailed { .. }) && entry.time <= until);
    let probes = match crash {
        None => world.up().map(|(_, member)| member.probes()).sum(),
        Some(crash) => probes_before(crash, world)?,
    };
    let failed = u128::try_from(failed.count()).ok()?;
    let parts = (failed * u128::from(BILLION)).checked_div(u128::from(probes))?;
    i64::try_from(parts).ok()
}

/// The number of finished probes before the first crash, if all periods begin together. A member that crashes exactly
/// at the end of a period does not count that one.
fn probes_before(crash: SimTime, world: WorldRef<'_, Member>) -> Option<u64> {
    let settings = world.config(NodeId(1));
    if !settings.aligned {
        return None;
    }
    let (passed, period) = (crash.as_nanos(), settings.period.as_nanos());
    let each = passed / period;
    let uncounted = u64::from(0 < each && passed.is_multiple_of(period));
    Some(each * u64::from(world.node_count()) - uncounted)
}

fn known_to_all(
    (crash, crashed): (SimTime, NodeId),
    world: WorldRef<'_, Member>,
    notes: &[NoteEntry<Swim>],
) -> Option<i64> {
    let mut known = BTreeMap::new();
    for entry in notes.iter().filter(|entry| crash <= entry.time) {
        if matches!(entry.note, Note::Confirms { member, .. } if member == crashed) {
            known.entry(entry.node).or_insert(entry.time);
        }
    }
    let times: Option<Vec<SimTime>> = world.up().map(|(id, _)| known.get(&id).copied()).collect();
    let last = times?.into_iter().max()?;
    i64::try_from(last.since(crash).as_nanos()).ok()
}
