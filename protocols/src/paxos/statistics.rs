//! What a run of Paxos is measured by.

use std::collections::BTreeSet;

use orrery_sim::registration::{Measurements, NoteEntry, Statistic};

use crate::shared::kit::{count, measurements, time};

use super::process::{Note, Paxos};

pub(super) const STATISTICS: &[Statistic] = &[
    time(
        "first_learned",
        "from the start of the run until the first learner knows what was chosen",
    ),
    time(
        "last_learned",
        "from the start of the run to the last time that a learner learned the value",
    ),
    count("ballots", "how often a proposer began phase 1"),
    count("proposals", "how often a proposer began phase 2"),
    count("gave_way", "how often a proposer abandoned its number"),
    count("round", "the highest round that was tried"),
];

/// The values of [`STATISTICS`].
pub(super) fn of_run(notes: &[NoteEntry<Paxos>]) -> Measurements {
    let (mut first, mut last) = (None, None);
    let (mut ballots, mut proposals, mut gave_way, mut round) = (0, 0, 0, 0);
    let mut learners = BTreeSet::new();
    for entry in notes {
        match &entry.note {
            Note::Began { ballot } => {
                ballots += 1;
                round = ballot.round.max(round);
            }
            Note::Proposed { .. } => proposals += 1,
            Note::GaveWay { .. } => gave_way += 1,
            Note::Learned { .. } => {
                first.get_or_insert(entry.time.as_nanos());
                if learners.insert(entry.node) {
                    last = Some(entry.time.as_nanos());
                }
            }
            Note::Promised { .. } | Note::Accepted { .. } | Note::LostDisk => {}
        }
    }
    measurements([
        ("first_learned", first),
        ("last_learned", last),
        ("ballots", Some(ballots)),
        ("proposals", Some(proposals)),
        ("gave_way", Some(gave_way)),
        ("round", Some(round)),
    ])
}
