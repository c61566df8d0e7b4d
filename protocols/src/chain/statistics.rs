//! The statistics of a run of a chain (§4).

use orrery_sim::WorldRef;
use orrery_sim::registration::{NoteEntry, Statistic};

use crate::kv::service::{OUTAGE, QUERY_LATENCY, THROUGHPUT, UPDATE_LATENCY, of_service};

use super::{Chain, Note, Station};

/// The statistics, in the order of [`of_run`].
pub(crate) const STATISTICS: &[Statistic] = &[
    THROUGHPUT,
    UPDATE_LATENCY,
    QUERY_LATENCY,
    OUTAGE,
    Statistic {
        name: "configurations",
        scale: 1,
        unit: "",
        about: "how often the master changed the chain",
    },
    Statistic::ELECTIONS,
];

/// The values of [`STATISTICS`].
pub(crate) fn of_run(world: WorldRef<'_, Station>, notes: &[NoteEntry<Chain>]) -> Vec<Option<i64>> {
    let is_change = |note: &&NoteEntry<Chain>| matches!(note.note, Note::Configured { .. });
    let changes = i64::try_from(notes.iter().filter(is_change).count()).ok();
    let mut values = of_service(world).to_vec();
    values.extend([changes; 2]);
    values
}
