//! The figure of a failure detector: who suspects whom, and how long a silence each process tolerates.

use orrery_sim::Duration;
use orrery_sim::figure::{Combine, Sketch, Tone};

use crate::shared::figure::{Facts, ROW, when};

use super::message::Message;
use super::process::{Note, Process, Record, Timer};

pub(super) fn sketch(process: &Process) -> Sketch {
    let suspects = process.suspects.iter().take(ROW).map(|id| (*id, Tone::Bad.on("suspect")));
    let trusted = process.peers.iter().take(ROW).filter(|(id, _)| !process.suspects.contains(id));
    let trusted =
        trusted.map(|(id, peer)| (*id, Tone::Good.on(millis(peer.deadline.since(peer.heard_at)))));
    Sketch::new()
        .column("beat", process.stamp.number)
        .column("mistakes", process.mistakes())
        .beliefs("timeout for", suspects.chain(trusted))
        .curve("suspicions", Combine::Sum, process.suspects.len())
        .curve("mistakes", Combine::Sum, process.mistakes())
}

fn millis(duration: Duration) -> String {
    format!("{}ms", duration.as_nanos() / 1_000_000)
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Heartbeat(stamp) => format!("{}, life {}", stamp.number, stamp.life),
        }
    }
}

impl Facts for Timer {
    fn facts(&self) -> String {
        match self {
            Self::Beat => String::new(),
            Self::Deadline(peer) => format!("of {peer}"),
        }
    }
}

impl Facts for Record {
    fn facts(&self) -> String {
        format!("life {}", self.0)
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Suspects { peer, silence, level: Some(level) } => {
                format!("{peer} after {}, phi {level}", millis(*silence))
            }
            Self::Suspects { peer, silence, .. } => format!("{peer} after {}", millis(*silence)),
            Self::Trusts { peer, silence, was_mistaken } => format!(
                "{peer} after {}{}",
                millis(*silence),
                when(*was_mistaken, ", was mistaken")
            ),
        }
    }
}
