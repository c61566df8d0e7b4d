//! The figure of the clocks: each process's Lamport, hybrid and vector time, and the times that decide a read.

use orrery_sim::figure::{Combine, Sketch, Tone};

use crate::shared::clocks::Hybrid;
use crate::shared::figure::{Facts, listed, positions, vector};

use super::message::{Body, Message};
use super::process::{Note, Process, Role, Timer};
use super::stamps::Stamps;

pub(super) fn sketch(process: &Process) -> Sketch {
    let Stamps { event, lamport, vector: counts, hybrid } = &process.stamps;
    let (session, waiting) = match &process.role {
        Role::Primary(primary) => {
            (primary.log.last().map(|last| format!("has {}", time(last.time))), 0)
        }
        Role::Follower(follower) => (
            Some(format!(
                "{} {}",
                if follower.waiting.is_empty() { "has" } else { "only" },
                time(follower.time)
            )),
            follower.waiting.len(),
        ),
        Role::Client(client) => (Some(format!("needs {}", time(client.token))), 0),
    };
    let tone = |id| if id == event.node { Tone::Good } else { Tone::Plain };
    Sketch::new()
        .column("Lamport", lamport.0)
        .column("hybrid", time(*hybrid))
        .column("writes", listed(if waiting == 0 { Tone::Plain } else { Tone::Warning }, session))
        .beliefs("vector", counts.entries().map(|(id, count)| (id, tone(id).on(count))))
        .curve("waiting reads", Combine::Sum, waiting)
        .curve("Lamport time", Combine::Highest, lamport.0)
}

/// Milliseconds and the count: `120+2`.
fn time(hybrid: Hybrid) -> String {
    format!("{}+{}", hybrid.time / 1_000_000, hybrid.count)
}

impl Facts for Body {
    fn facts(&self) -> String {
        match self {
            Self::Write { value } => value.to_string(),
            Self::Written { value, token } | Self::Found { value, token, .. } => {
                format!("{value} at {}", time(*token))
            }
            Self::Append { before, entries } => positions(before + 1, entries.len()),
            Self::Applied { count } => format!("up to {count}"),
            Self::Read { token, .. } => format!("needs {}", time(*token)),
        }
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        format!("{}, Lamport {}", self.body.label(), self.stamps.lamport.0)
    }
}

impl Facts for Timer {}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Happened { stamps, .. } => {
                format!("Lamport {}, {}", stamps.lamport.0, vector(stamps.vector.entries()))
            }
            Self::Wrote { value, token } => format!("{value} at {}", time(*token)),
            Self::Asks { read } => format!("read {read}"),
            Self::Read { at, value, .. } => format!("{value} from {at}"),
            Self::Waits { reader, token } => format!("for {}, reader {reader}", time(*token)),
        }
    }
}
