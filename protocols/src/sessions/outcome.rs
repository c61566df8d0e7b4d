//! The main result of a run: what the three kinds of clock show, and what reading one's own writes costs.

use orrery_sim::internal::{Results, counted, number};
use orrery_sim::registration::NoteEntry;
use orrery_sim::{NodeId, WorldRef};

use super::{Note, Process, Sessions};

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
    }
    results.fill_or(
        "hybrid_lead",
        "a hybrid clock is up to <hybrid_lead> ahead of its wall clock",
        "no hybrid clock gets ahead of its wall clock",
    );
    results
        .fill("<waits> [read waits for its follower|reads wait for their followers] to catch up with the session");
    results.finish()
}
