//! What a run is measured by.

use orrery_sim::registration::{Measurements, NoteEntry, Statistic};

use crate::shared::kit::{count, measurements, time};

use super::server::{MultiPaxos, Note};

pub(super) const STATISTICS: &[Statistic] = &[
    time("election_time", "from the start of the run to the first leader"),
    count("leader_changes", "ballots adopted"),
    count("rounds", "the highest round of a ballot that anybody sent a scout for"),
    count("chosen", "the highest slot in which a leader knew a command to be chosen"),
    count("gaps_filled", "no-ops that new leaders proposed for gaps"),
    count("snapshots_installed", "snapshots installed during catch-up and restarts"),
    Statistic::ELECTIONS,
];

/// The values of [`STATISTICS`].
pub(super) fn of_run(notes: &[NoteEntry<MultiPaxos>]) -> Measurements {
    let mut first_leader = None;
    let (mut changes, mut rounds, mut chosen, mut gaps, mut installed) =
        (0_u64, 0, 0, 0_u64, 0_u64);
    for entry in notes {
        match &entry.note {
            Note::Scouting { ballot } => rounds = rounds.max(ballot.round),
            Note::Adopted { .. } => {
                changes += 1;
                first_leader.get_or_insert(entry.time.as_nanos());
            }
            Note::Proposed { fills_gap, .. } => gaps += u64::from(*fills_gap),
            Note::Chosen { slot, .. } => chosen = chosen.max(slot.0),
            Note::Installed { .. } => installed += 1,
            Note::Preempted { .. }
            | Note::Performed { .. }
            | Note::Reconfigured { .. }
            | Note::Retired { .. }
            | Note::SnapshotTaken { .. }
            | Note::DiskLost => {}
        }
    }
    measurements([
        ("election_time", first_leader),
        ("leader_changes", Some(changes)),
        ("rounds", Some(rounds)),
        ("chosen", Some(chosen)),
        ("gaps_filled", Some(gaps)),
        ("snapshots_installed", Some(installed)),
        ("elections", Some(changes.saturating_sub(1))),
    ])
}
