//! The figure of waiting for a quorum: who has answered in this round, and who was fastest in the last.

use orrery_sim::figure::{Combine, Sketch, Tone};

use crate::shared::figure::{Facts, listed};

use super::{Coordinator, Member, Message, Note};

pub(super) fn sketch(member: &Member) -> Sketch {
    match member {
        Member::Coordinator(Coordinator { config, done, answers, last_quorum, .. }) => {
            Sketch::new()
                .column("round", config.rounds.min(done + 1))
                .column(
                    "answers",
                    format!("{}/{}", answers.len() + config.own as usize, config.quorum),
                )
                .column("from", listed(Tone::Good, answers))
                .column("last quorum", listed(Tone::Plain, last_quorum))
                .curve("rounds done", Combine::Sum, *done)
        }
        Member::Replica(replica) => Sketch::new().column("round", replica.last),
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Request { round } | Self::Answer { round } => format!("round {round}"),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Finished { rounds } => format!("after round {rounds}"),
        }
    }
}
