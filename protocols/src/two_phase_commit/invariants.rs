//! AC1 to AC3 of BHG, §7.3, and the rule for logging. They read the logs on disk, so they also cover sites that are down.
//!
//! AC4 (commit if all vote Yes and nothing fails) and AC5 (all decide after the repairs) are goals of the scenarios.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{Monitor, Node, NodeId, WorldRef};

use crate::shared::assertion::{Turn, assertion};
use crate::shared::kit::{Facts, FirstEvents, Invariant};

use super::rules::{COORDINATOR, Decision, Record, Site, State, Vote};

type Step = orrery_sim::Step<<Site as Node>::Protocol>;
type World<'a> = WorldRef<'a, Site>;

pub(super) fn all() -> Vec<Box<dyn Monitor<Site>>> {
    vec![
        Invariant::always("AC1 Agreement", "BHG, §7.3", agreement),
        Invariant::always("AC2 Irrevocable", "BHG, §7.3", irrevocable),
        Invariant::always("AC3 Unanimity", "BHG, §7.3", unanimity),
        assertion("Journal Assertions", "a site logs before it sends", |(), turn| logged(turn)),
    ]
}

/// The sites whose logs an event can have changed.
fn affected(step: &Step, world: World<'_>) -> impl Iterator<Item = NodeId> {
    let ids = match step.event.node() {
        Some(id) if !matches!(step.event, Event::Action(_)) => id.0..=id.0.min(world.node_count()),
        _ => 1..=world.node_count(),
    };
    ids.map(NodeId)
}

/// The last decision of a site. A torn record is no decision.
fn decision(id: NodeId, world: World<'_>) -> Option<Decision> {
    world.journal(id).records().rev().find_map(|record| match record {
        Record::Decided(decision) => Some(*decision),
        Record::Start2pc | Record::Yes => None,
    })
}

/// The sites that have decided.
#[derive(Clone, Default, Serialize)]
struct Decided {
    committed: BTreeSet<NodeId>,
    aborted: BTreeSet<NodeId>,
    events: FirstEvents<NodeId>,
}

impl Decided {
    fn update(&mut self, step: &Step, world: World<'_>) {
        for id in affected(step, world) {
            self.committed.remove(&id);
            self.aborted.remove(&id);
            match decision(id, world) {
                Some(Decision::Commit) => self.committed.insert(id),
                Some(Decision::Abort) => self.aborted.insert(id),
                None => continue,
            };
            self.events.record(id, world.when());
        }
    }

    fn fact(&self, id: NodeId, decision: Decision) -> (NodeId, String) {
        (id, self.events.cite(&id, format!("has decided {decision:?}")))
    }
}

/// No two sites decide differently.
fn agreement(decided: &mut Decided, step: &Step, world: World<'_>) -> Facts {
    decided.update(step, world);
    let Some((committed, aborted)) = decided.committed.first().zip(decided.aborted.first()) else {
        return vec![];
    };
    vec![decided.fact(*committed, Decision::Commit), decided.fact(*aborted, Decision::Abort)]
}

/// No site changes its decision.
fn irrevocable(seen: &mut BTreeMap<NodeId, Decision>, step: &Step, world: World<'_>) -> Facts {
    let mut facts = vec![];
    for id in affected(step, world) {
        if let Some(new) = decision(id, world)
            && let Some(old) = seen.insert(id, new)
            && old != new
        {
            facts.push((id, format!("decided {old:?}, and then {new:?}, at {}", world.when())));
        }
    }
    facts
}

/// A site commits only if all have voted Yes. The coordinator does not log its own vote.
fn unanimity(decided: &mut Decided, step: &Step, world: World<'_>) -> Facts {
    let had_commit = !decided.committed.is_empty();
    decided.update(step, world);
    let Some(committed) = decided.committed.first() else { return vec![] };
    let objection_of = |id: NodeId| {
        if world.config(id).vote_no.contains(&id) {
            return Some((id, String::from("votes No")));
        }
        if id == COORDINATOR || world.journal(id).as_written().any(|record| *record == Record::Yes)
        {
            return None;
        }
        Some((id, String::from("has no yes record on disk")))
    };
    let objection = if had_commit {
        affected(step, world).find_map(objection_of)
    } else {
        NodeId::all(world.node_count()).find_map(objection_of)
    };
    objection.map_or_else(Vec::new, |fact| vec![decided.fact(*committed, Decision::Commit), fact])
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
