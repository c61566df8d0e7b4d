//! The events of a process, and the stamps that its clocks give them.

use std::fmt;

use serde::Serialize;

use orrery_sim::{Context, NodeId, bug};

use crate::shared::clocks::{Hybrid, Lamport, VectorClock};

use super::bugs::{HYBRID_IGNORES_PHYSICAL_TIME, HYBRID_IGNORES_STAMP, LAMPORT_IGNORES_STAMP};
use super::process::{Note, Sessions};

/// The name of an event: its node, and its number there, from 1. Prints as `n2#7`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Event {
    /// Where.
    pub node: NodeId,
    /// The number of the event at its node.
    pub number: u64,
}

impl fmt::Debug for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.node, self.number)
    }
}

/// The stamps that three clocks give an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Stamps {
    /// Which event.
    pub event: Event,
    /// Lamport's clock.
    pub lamport: Lamport,
    /// A count for each process.
    pub vector: VectorClock<NodeId>,
    /// A hybrid time, close to physical time.
    pub hybrid: Hybrid,
}

impl Stamps {
    /// Before anything has happened.
    pub(super) fn new(node: NodeId) -> Self {
        Self {
            event: Event { node, number: 0 },
            lamport: Lamport::default(),
            vector: VectorClock::default(),
            hybrid: Hybrid::default(),
        }
    }

    /// Stamps the next event of this process. If a message arrives in it, `sent` has the message's stamps.
    pub(super) fn happen(&mut self, sent: Option<&Self>, ctx: &mut Context<'_, Sessions>) {
        let physical = ctx.wall_clock().as_nanos();
        self.event.number += 1;
        let mut received = sent.map(|sent| sent.lamport);
        bug!(ctx, LAMPORT_IGNORES_STAMP, received = None);
        self.lamport = match received {
            Some(stamp) => self.lamport.receive(stamp),
            None => self.lamport.tick(),
        };
        if let Some(sent) = sent {
            self.vector.merge(&sent.vector);
        }
        self.vector.tick(self.event.node);
        let mut received = sent.map(|sent| (sent.hybrid, physical));
        bug!(ctx, HYBRID_IGNORES_STAMP, received = None);
        bug!(ctx, HYBRID_IGNORES_PHYSICAL_TIME, {
            received = sent.map(|sent| (sent.hybrid, self.hybrid.time));
        });
        self.hybrid = match received {
            Some((stamp, arrival)) => self.hybrid.receive(stamp, arrival),
            None => self.hybrid.tick(physical),
        };
        if physical < self.hybrid.time {
            ctx.probe("ahead-of-physical");
        }
        let cause = sent.map(|sent| sent.event);
        ctx.note(Note::Happened { cause, stamps: Box::new(self.clone()), physical });
    }
}
