//! The main result of a run: what the three kinds of clock show, and what reading one's own writes costs.

use std::collections::BTreeMap;

use orrery_sim::internal::{Results, counted, number};
use orrery_sim::registration::NoteEntry;
use orrery_sim::{NodeId, WorldRef};

use super::stamps::Stamps;
use super::{Note, Process, Sessions};
use crate::shared::clocks::vector_time;

pub(super) fn describe(world: WorldRef<'_, Process>, notes: &[NoteEntry<Sessions>]) -> Vec<String> {
    let mut results = Results::of::<Sessions>(world, notes);
    let mut events = 0_u64;
    let mut ordered_pairs = 0;
    for entry in notes {
        if let Note::Happened { stamps, .. } = &entry.note {
            events += 1;
            // A vector counts its own event, and all that happened before it.
            ordered_pairs +=
                stamps.vector.entries().map(|(_, count)| count).sum::<u64>().saturating_sub(1);
        }
    }
    // A process that restarts may number two events alike, and then the vectors do not count them.
    let has_restart = NodeId::all(world.node_count())
        .any(|id| world.node(id).is_some() && world.last_crash(id).is_some());
    if events > 1 && !has_restart {
        let pairs = events * (events - 1) / 2;
        let concurrent = number(i128::from(pairs.saturating_sub(ordered_pairs)) * 100, pairs);
        results.add(format!(
            "among {}, vector clocks find {concurrent}% of the pairs concurrent, which Lamport clocks cannot tell",
            counted(events, "event")
        ));
        if let Some(pair) = concurrent_pair(notes) {
            results.add(describe_pair(pair, world.node_count()));
        }
    }
    results.fill_or(
        "hybrid_lead",
        "a hybrid clock is up to <hybrid_lead> ahead of its wall clock",
        "no hybrid clock gets ahead of its wall clock",
    );
    results.fill_if_any("waits", "<waits> [read waits for its follower|reads wait for their followers] to catch up with the session");
    results.finish()
}

/// The first two concurrent events whose Lamport times differ, the one with the lower time first. Each has heard of another node,
/// because `(1,0,0)` and `(0,0,2)` show little of how vectors are compared.
fn concurrent_pair(notes: &[NoteEntry<Sessions>]) -> Option<[&Stamps; 2]> {
    let mut latest: BTreeMap<NodeId, &Stamps> = BTreeMap::new();
    let mut first_pair = None;
    for entry in notes {
        let Note::Happened { stamps, .. } = &entry.note else { continue };
        let new: &Stamps = stamps;
        latest.insert(entry.node, new);
        // An earlier event cannot know of the new one. So they are concurrent unless the new one knows of it.
        for earlier in latest.values().filter(|it| new.vector.get(it.event.node) < it.event.number)
        {
            let mut pair = [*earlier, new];
            pair.sort_by_key(|stamps| stamps.lamport);
            let have_heard = pair.iter().all(|stamps| stamps.vector.entries().count() > 1);
            if have_heard && earlier.lamport != new.lamport {
                return Some(pair);
            }
            first_pair.get_or_insert(pair);
        }
    }
    first_pair
}

fn describe_pair(pair: [&Stamps; 2], nodes: u32) -> String {
    let [one, other] = pair.map(|Stamps { event, vector, .. }| {
        format!("event {} of {} at {}", event.number, event.node, vector_time(vector, nodes))
    });
    let [low, high] = pair.map(|stamps| stamps.lamport.0);
    let lamport = if low < high {
        format!(", although their Lamport times are {low} and {high}")
    } else {
        String::new()
    };
    format!("{one} and {other} are concurrent: neither vector is below the other{lamport}")
}
