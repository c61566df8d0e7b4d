//! The main result of a run: which crashes are detected and how soon, and who is suspected by mistake.

use std::collections::BTreeSet;

use orrery_sim::internal::{Results, of_nodes};
use orrery_sim::registration::NoteEntry;
use orrery_sim::{NodeId, WorldRef};

use super::{Detector, Note, Process};

pub(super) fn describe(world: WorldRef<'_, Process>, notes: &[NoteEntry<Detector>]) -> Vec<String> {
    let mut results = Results::of::<Detector>(world, notes);
    let suspicions = lasting_suspicions(world, notes);
    let mut detected = vec![];
    let mut undetected = vec![];
    let mut wronged = vec![];
    for id in NodeId::all(world.node_count()) {
        let suspects = |(observer, _): (NodeId, &Process)| suspicions.contains(&(observer, id));
        if world.node(id).is_some() {
            if world.up().any(suspects) {
                wronged.push(id);
            }
        } else if world.up().all(suspects) {
            detected.push(id);
        } else {
            undetected.push(id);
        }
    }
    if !detected.is_empty() && world.up().next().is_some() {
        results.add(of_nodes(&detected, "[is|are] down, and suspected by all running processes"));
        let crash = if detected.len() + undetected.len() == 1 {
            "the crash"
        } else {
            "the first of the crashes"
        };
        results.fill(&format!("on average, {crash} is detected after <detection_time>"));
    }
    if !undetected.is_empty() {
        results.add(of_nodes(&undetected, "[is|are] down, but still trusted by a running process"));
    }
    if !wronged.is_empty() {
        results.add(of_nodes(&wronged, "[is|are] running, but suspected at the end"));
    }
    if results.is_positive("mistakes") {
        results.fill("a running process is suspected by mistake <mistakes> [time|times], for <mistake_duration> on average");
        results.add(of_nodes(
            &suspected_by_mistake(notes),
            "[is|are] suspected and then trusted again",
        ));
    } else if wronged.is_empty() {
        results.add("no suspicion turns out to be a mistake");
    }
    results.finish()
}

/// Each observer with a process that it suspects at the end. An observer that restarts forgets its suspicions.
fn lasting_suspicions(
    world: WorldRef<'_, Process>,
    notes: &[NoteEntry<Detector>],
) -> BTreeSet<(NodeId, NodeId)> {
    let mut suspicions = BTreeSet::new();
    for entry in notes {
        if world.last_crash(entry.node).is_some_and(|crash| entry.time <= crash) {
            continue;
        }
        match entry.note {
            Note::Suspects { peer, .. } => suspicions.insert((entry.node, peer)),
            Note::Trusts { peer, .. } => suspicions.remove(&(entry.node, peer)),
        };
    }
    suspicions
}

/// The processes that somebody has suspected while they were running, and has heard from again.
fn suspected_by_mistake(notes: &[NoteEntry<Detector>]) -> Vec<NodeId> {
    let mut peers = BTreeSet::new();
    for entry in notes {
        if let Note::Trusts { peer, was_mistaken: true, .. } = entry.note {
            peers.insert(peer);
        }
    }
    peers.into_iter().collect()
}
