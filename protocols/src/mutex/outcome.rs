//! The main result of a run: what an entry costs, and who is left waiting.

use std::collections::BTreeMap;

use orrery_sim::internal::{Results, of_nodes, seconds};
use orrery_sim::registration::NoteEntry;
use orrery_sim::{Duration, NodeId, SimTime, WorldRef};

use super::Mutex;
use super::process::{Note, Phase, Process};

pub(super) fn describe(world: WorldRef<'_, Process>, notes: &[NoteEntry<Mutex>]) -> Vec<String> {
    let mut results = Results::of::<Mutex>(world, notes);
    let cost = match results.value("messages_per_entry") {
        Some(_) => ", with <messages_per_entry> [message|messages] per entry",
        None => "",
    };
    results.fill_or(
        "entries",
        &format!("the critical section has <entries> [entry|entries]{cost}"),
        "no process enters the critical section",
    );
    results.fill("on average, an entry comes <waiting_time> after its request");
    results.fill("the synchronisation delay is <synchronisation_delay>");
    for id in NodeId::all(world.node_count()).filter(|id| world.node(*id).is_none()) {
        let Some(crashed) = world.last_state(id) else { continue };
        if crashed.rules().has_token() {
            results.add(format!("the token is lost with {id}"));
        } else if crashed.phase == Phase::Critical {
            results.add(format!("{id} has crashed inside the critical section"));
        }
    }
    let starved = starved(world, notes);
    if let Some(since) = starved.values().min() {
        let nodes: Vec<NodeId> = starved.keys().copied().collect();
        let wait = of_nodes(&nodes, "still [waits|wait] at the end, [since|the first since]");
        results.add(format!("{wait} {}", seconds(*since)));
        if world.next_time().is_none() {
            results.add("no further message will arrive, so nobody can enter again");
        }
    }
    results.finish()
}

/// The waiting processes that the end of the run has not merely interrupted, with the times of their requests. Either nothing
/// more can happen, or they have waited longer than any granted request.
/// If grants took up to 80 ms, a request from 9.98s of a run of 10 s is left out.
fn starved(world: WorldRef<'_, Process>, notes: &[NoteEntry<Mutex>]) -> BTreeMap<NodeId, SimTime> {
    let mut requested = BTreeMap::new();
    let mut longest_wait = Duration::ZERO;
    for entry in notes {
        if entry.note == Note::Requested {
            requested.insert(entry.node, entry.time);
        } else if entry.note == Note::Entered
            && let Some(since) = requested.remove(&entry.node)
        {
            longest_wait = longest_wait.max(entry.time.since(since));
        }
    }
    requested.retain(|id, since| {
        let is_waiting = world.node(*id).is_some_and(|process| process.phase == Phase::Waiting);
        is_waiting && (world.next_time().is_none() || world.now().since(*since) > longest_wait)
    });
    requested
}
