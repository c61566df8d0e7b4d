//! AC1 to AC3 of BHG, §7.3, and the rule for logging. They read the logs on disk, so they also cover sites that are down.
//!
//! AC4 (commit if all vote Yes and nothing fails) and AC5 (all decide after the repairs) are goals of the scenarios.

use std::collections::BTreeMap;

use orrery_sim::{Monitor, NodeId, WorldRef};

use crate::shared::assertion::{Turn, assertion};
use crate::shared::kit::{Facts, FirstEvents, Invariant};

use super::rules::{COORDINATOR, Decision, Record, Site, State, Vote};

pub(super) fn all() -> Vec<Box<dyn Monitor<Site>>> {
    vec![
        Invariant::always("AC1 Agreement", "BHG, §7.3", |events, _, world| {
            agreement(events, world)
        }),
        Invariant::always("AC2 Irrevocable", "BHG, §7.3", |seen, _, world| {
            irrevocable(seen, world)
        }),
        Invariant::always("AC3 Unanimity", "BHG, §7.3", |events, _, world| {
            unanimity(events, world)
        }),
        assertion("Journal Assertions", "a site logs before it sends", |(), turn| logged(turn)),
    ]
}

/// The sites that have decided, each with its last decision. A torn record is no decision.
fn decisions(world: WorldRef<'_, Site>) -> impl Iterator<Item = (NodeId, Decision)> {
    NodeId::all(world.node_count()).filter_map(move |id| {
        world.journal(id).records().rev().find_map(|record| match record {
            Record::Decided(decision) => Some((id, *decision)),
            Record::Start2pc | Record::Yes => None,
        })
    })
}

/// The fact that some site has made this decision, if one has.
fn decided(
    wanted: Decision,
    events: &mut FirstEvents<NodeId>,
    world: WorldRef<'_, Site>,
) -> Option<(NodeId, String)> {
    for (id, _) in decisions(world) {
        events.record(id, world.when());
    }
    let (id, _) = decisions(world).find(|(_, decision)| *decision == wanted)?;
    Some((id, events.cite(&id, format!("has decided {wanted:?}"))))
}

/// No two sites decide differently.
fn agreement(events: &mut FirstEvents<NodeId>, world: WorldRef<'_, Site>) -> Facts {
    let both =
        decided(Decision::Commit, events, world).zip(decided(Decision::Abort, events, world));
    both.map_or_else(Vec::new, |(commit, abort)| vec![commit, abort])
}

/// No site changes its decision.
fn irrevocable(seen: &mut BTreeMap<NodeId, Decision>, world: WorldRef<'_, Site>) -> Facts {
    let changes = decisions(world).filter_map(|(id, new)| {
        let old = seen.insert(id, new)?;
        (old != new)
            .then(|| (id, format!("decided {old:?}, and then {new:?}, at {}", world.when())))
    });
    changes.collect()
}

/// A site commits only if all have voted Yes. The coordinator does not log its own vote.
fn unanimity(events: &mut FirstEvents<NodeId>, world: WorldRef<'_, Site>) -> Facts {
    let Some(commit) = decided(Decision::Commit, events, world) else { return vec![] };
    let objection = NodeId::all(world.node_count()).find_map(|id| {
        if world.config(id).vote_no.contains(&id) {
            return Some((id, "votes No".into()));
        }
        let has_record = world.journal(id).as_written().any(|record| *record == Record::Yes);
        (id != COORDINATOR && !has_record).then(|| (id, "has no yes record on disk".into()))
    });
    objection.map_or_else(Vec::new, |objection| vec![commit, objection])
}

/// A Yes or a decision that arrives is on its sender's disk, and a restarted site is bound by its last record.
fn logged(turn: &Turn<'_, Site>) -> Option<String> {
    let site = turn.node?;
    if let Some(from) = turn.sender_of("Vote") {
        let is_yes = site.votes.get(&from) == Some(&Vote::Yes);
        return (is_yes && turn.disk(from).all(|record| *record != Record::Yes))
            .then(|| format!("counts a Yes that is not on the disk of {from}"));
    }
    if let Some(from) = turn.sender_of("Decision") {
        return (!matches!(turn.disk(from).next(), Some(Record::Decided(_))))
            .then(|| format!("receives a decision that is not on the disk of {from}"));
    }
    let state = turn.state_to_compare()?.state;
    let logged = match turn.disk(turn.id).next()? {
        Record::Start2pc => State::Collecting,
        Record::Yes => State::Uncertain,
        Record::Decided(decision) => State::Decided(*decision),
    };
    (state != logged).then(|| format!("is {state:?}, but its log says {logged:?}"))
}
