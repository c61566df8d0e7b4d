//! The statistics of a run of a chain (§4).

use orrery_sim::WorldRef;
use orrery_sim::internal::{Results, listed, nodes_by, of_count};
use orrery_sim::registration::{Measurements, NoteEntry, Statistic};
use orrery_sim::text::separated;

use crate::shared::kit::count;
use crate::shared::kv::service::{OUTAGE, QUERY_LATENCY, THROUGHPUT, UPDATE_LATENCY, of_service};

use super::{Chain, Note, Station};

pub(crate) const STATISTICS: &[Statistic] = &[
    THROUGHPUT,
    UPDATE_LATENCY,
    QUERY_LATENCY,
    OUTAGE,
    count("configurations", "how often the master changed the chain"),
    Statistic::ELECTIONS,
];

/// The values of [`STATISTICS`].
pub(crate) fn of_run(world: WorldRef<'_, Station>, notes: &[NoteEntry<Chain>]) -> Measurements {
    let is_change = |note: &&NoteEntry<Chain>| matches!(note.note, Note::Configured { .. });
    let changes = i64::try_from(notes.iter().filter(is_change).count()).ok();
    let mut values = of_service(world);
    values.extend([("configurations", changes), ("elections", changes)]);
    values
}

/// The main result of a run: what becomes of the chain, and what its operations take.
pub(crate) fn describe_outcome(
    world: WorldRef<'_, Station>,
    notes: &[NoteEntry<Chain>],
) -> Vec<String> {
    let mut results = Results::of::<Chain>(world, notes);
    let mut removed = vec![];
    let mut last_chain = None;
    let mut apportioned_reads = 0;
    let mut dirty_reads = 0;
    for entry in notes {
        match &entry.note {
            Note::Failed { server, role } => removed.push((*server, *role)),
            Note::Configured { chain, .. } => last_chain = Some(chain),
            Note::AnsweredVersion { was_asked, .. } => {
                apportioned_reads += 1;
                dirty_reads += usize::from(*was_asked);
            }
            _ => {}
        }
    }
    for (role, servers) in nodes_by(removed) {
        results
            .add(format!("the master removes {} from the {role} of the chain", listed(&servers)));
    }
    match last_chain {
        Some(chain) => {
            results.add(format!("from head to tail, the last chain is {}", separated(chain, ", ")));
        }
        None => results.add("the chain never changes"),
    }
    if apportioned_reads > 0 {
        let reads = of_count(apportioned_reads, "[read|reads]");
        let dirty = of_count(dirty_reads, "[finds|find] a dirty version and [asks|ask] the tail");
        results.add(format!("of {reads}, {dirty}"));
    }
    results.fill("an update takes <update_latency> on average");
    results.fill("a read takes <query_latency> on average");
    results.finish()
}
