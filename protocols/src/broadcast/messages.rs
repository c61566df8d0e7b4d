//! What processes send and report.

use std::fmt;

use serde::{Deserialize, Serialize, Serializer};
use strum::VariantNames;

use orrery_sim::NodeId;

use crate::shared::clocks::VectorClock;

/// Identifies a broadcast. The third one of `n2` prints as `n2.3`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Id {
    pub sender: NodeId,
    pub number: u64,
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.sender, self.number)
    }
}

impl Serialize for Id {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// What the ordering layer attaches to a broadcast.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Stamp {
    None,
    Lamport(u64),
    Vector(VectorClock<NodeId>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    /// A broadcast, from its sender or relayed.
    Data { id: Id, stamp: Stamp },
    /// From the sequencer: the position of a broadcast.
    Order { id: Id, position: u64 },
    /// Lamport: this process has the broadcast, and had made `sent` broadcasts before.
    Ack { id: Id, sent: u64 },
    /// ISIS: the priority that a receiver proposes.
    Propose { id: Id, priority: u64 },
    /// ISIS: the highest proposal.
    Agreed { id: Id, priority: u64 },
}

impl Message {
    /// The broadcast that it is about.
    pub(super) const fn id(&self) -> Id {
        let (Self::Data { id, .. }
        | Self::Order { id, .. }
        | Self::Ack { id, .. }
        | Self::Propose { id, .. }
        | Self::Agreed { id, .. }) = self;
        *id
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Data { id, stamp: Stamp::None } => write!(f, "Data {id}"),
            Self::Data { id, stamp: Stamp::Lamport(time) } => write!(f, "Data {id}, time {time}"),
            Self::Data { id, stamp: Stamp::Vector(vector) } => {
                write!(f, "Data {id}, vector")?;
                vector.entries().try_for_each(|(node, count)| write!(f, " {node}:{count}"))
            }
            Self::Order { id, position } => write!(f, "Order {id} at {position}"),
            Self::Ack { id, .. } => write!(f, "Ack {id}"),
            Self::Propose { id, priority } => write!(f, "Propose {priority} for {id}"),
            Self::Agreed { id, priority } => write!(f, "Agreed {priority} for {id}"),
        }
    }
}

/// The next message of the outbox is due.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Transmit;

/// - `HeldBack`: the process has received the broadcast, and may not deliver it yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Broadcast { id: Id },
    HeldBack { id: Id },
    Delivered { id: Id },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    Broadcast {},
}
