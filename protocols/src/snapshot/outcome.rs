//! The main result of a run: the money in the snapshot, or what the snapshot still waits for.

use orrery_sim::WorldRef;
use orrery_sim::internal::{Results, of_nodes, seconds};
use orrery_sim::registration::NoteEntry;

use super::bank::{Bank, Note};
use super::{Algorithm, INITIATOR, Snapshot};

pub(super) fn describe(world: WorldRef<'_, Bank>, notes: &[NoteEntry<Snapshot>]) -> Vec<String> {
    let mut results = Results::of::<Snapshot>(world, notes);
    let parameters = world.config(INITIATOR);
    let marker = match parameters.algorithm {
        Algorithm::ChandyLamport => "marker",
        Algorithm::LaiYang => "control message",
    };
    if let Some(NoteEntry { time, note: Note::Collected { balances, in_transit, total }, .. }) =
        notes.first()
    {
        let money = u64::from(parameters.balance) * u64::from(world.node_count());
        results.add(format!(
            "the snapshot is complete at {}, with a total of {total}: {balances} in the banks and {in_transit} in transit",
            seconds(*time)
        ));
        results.add(format!("the banks began with {money}"));
    } else {
        results.add("no snapshot is completed");
        let mut unrecorded = vec![];
        let mut recording = vec![];
        for (id, bank) in world.up() {
            if bank.recorded.is_none() {
                unrecorded.push(id);
            } else if bank.channels.values().any(|channel| !channel.is_closed) {
                recording.push(id);
            }
        }
        if !unrecorded.is_empty() {
            results.add(of_nodes(&unrecorded, "[has|have] recorded nothing"));
        }
        if !recording.is_empty() {
            results.add(of_nodes(
                &recording,
                "still [waits|wait] for the end of a channel's recording",
            ));
        }
    }
    results.fill(&format!("<markers> [{marker} is|{marker}s are] sent"));
    results.finish()
}
