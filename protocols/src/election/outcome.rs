//! The main result of a run: whom each process takes for the leader at the end, and what the elections have cost.

use orrery_sim::WorldRef;
use orrery_sim::internal::{Results, nodes_by, of_nodes};
use orrery_sim::registration::NoteEntry;

use super::Election;
use super::process::{Note, Process};

pub(super) fn describe(world: WorldRef<'_, Process>, notes: &[NoteEntry<Election>]) -> Vec<String> {
    let mut results = Results::of::<Election>(world, notes);
    let mut beliefs = vec![];
    for (elected, nodes) in nodes_by(world.up().map(|(id, process)| (id, process.elected))) {
        let belief = match elected {
            Some(uid) => format!("[has|have] elected {}", leader(world, notes, uid)),
            None => "[knows|know] no leader".into(),
        };
        beliefs.push(of_nodes(&nodes, &belief));
    }
    if !beliefs.is_empty() {
        results.add(format!("at the end, {}", beliefs.join("; ")));
    }
    let answers = if results.is_positive("answer_messages") {
        ", <answer_messages> [answer|answers]"
    } else {
        ""
    };
    results.fill(&format!(
        "the processes send <election_messages> election [message|messages]{answers} and <coordinator_messages> [announcement|announcements]"
    ));
    results.finish()
}

/// The process that has won with this id.
fn leader(world: WorldRef<'_, Process>, notes: &[NoteEntry<Election>], uid: u64) -> String {
    let victory = notes.iter().rfind(|entry| entry.note == Note::Elected { id: uid });
    let is_highest = world.up().all(|(_, process)| process.uid <= uid);
    match victory.map(|entry| entry.node) {
        Some(id) if world.node(id).is_none() => format!("{id}, which is down"),
        Some(id) if is_highest => format!("{id}, the running process with the highest id"),
        Some(id) => id.to_string(),
        None => format!("the id {uid}"),
    }
}
