//! The statistics of a run (vRS §5.1).

use orrery_sim::WorldRef;
use orrery_sim::registration::{Measurements, NoteEntry, Statistic};

use crate::shared::kit::count;
use crate::shared::kv::service::{OUTAGE, QUERY_LATENCY, THROUGHPUT, UPDATE_LATENCY, of_service};

use super::{Note, Party, PrimaryBackup};

pub(super) const STATISTICS: &[Statistic] = &[
    THROUGHPUT,
    UPDATE_LATENCY,
    QUERY_LATENCY,
    OUTAGE,
    count("views", "how often the view service changed the view"),
    Statistic::ELECTIONS,
];

/// The values of [`STATISTICS`].
pub(super) fn of_run(
    world: WorldRef<'_, Party>,
    notes: &[NoteEntry<PrimaryBackup>],
) -> Measurements {
    let is_change = |entry: &&NoteEntry<PrimaryBackup>| match entry.note {
        Note::ViewChanged { .. } => true,
        Note::Entered { .. }
        | Note::Serving { .. }
        | Note::Vouched { .. }
        | Note::Committed { .. }
        | Note::Executed { .. }
        | Note::Recovered { .. }
        | Note::Truncated { .. }
        | Note::Fenced { .. }
        | Note::Answered { .. }
        | Note::NoLease { .. } => false,
    };
    let views = i64::try_from(notes.iter().filter(is_change).count()).ok();
    let mut values = of_service(world);
    values.extend([("views", views), ("elections", views)]);
    values
}
