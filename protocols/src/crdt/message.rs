//! The operations of clients, and the messages, timers and notes of replicas.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};

use orrery_sim::OperationId;

use super::dot::{Dot, ReplicaId, Versions};
use super::state::State;

/// What a client requests. In a scenario: `{ Add = { element = "x" } }`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// For a counter: adds a number, which may be negative.
    Increment {
        /// How much.
        by: i64,
    },
    /// Of a set.
    Add {
        /// What.
        element: String,
    },
    /// For a set: removes an element, if it is present.
    Remove {
        /// What.
        element: String,
    },
    /// Of a register.
    Write {
        /// What.
        value: String,
    },
    /// For a sequence: inserts a letter at a position, or at the end.
    Insert {
        /// The position, from 0.
        at: u32,
        /// Which.
        letter: char,
    },
    /// For a sequence: deletes the letter at a position, if there is one.
    Delete {
        /// The position, from 0.
        at: u32,
    },
    /// Of all types.
    Read,
}

/// What a reader sees.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Value {
    /// Of a counter.
    Number(i64),
    /// The elements of a set, or the values of a register. A register has several values if writes were concurrent.
    Elements(Vec<String>),
    /// Of a sequence.
    Text(String),
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    /// The update took effect at this replica, and will be sent to the others.
    Done,
    /// What is read.
    Value(Value),
}

/// The id of an element of a sequence. It uses Lamport's clock, so it is greater than all ids that its author had seen.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ElementId {
    /// One more than the highest that its author had seen.
    pub clock: u64,
    /// The replica.
    pub replica: ReplicaId,
}

impl fmt::Debug for ElementId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}@{:?}", self.clock, self.replica))
    }
}

impl Serialize for ElementId {
    /// For people as it prints; for a digest and for the size of a message its numbers.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(&format_args!("{self:?}"))
        } else {
            (self.clock, self.replica).serialize(serializer)
        }
    }
}

/// An update in the form in which its replica sends it to others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Update {
    /// A counter's.
    Count {
        /// How much more.
        by: i64,
    },
    /// A set's.
    Add {
        /// The element.
        element: String,
    },
    /// A set's.
    Remove {
        /// The element.
        element: String,
        /// The additions of it that the replica has observed.
        dots: Vec<Dot>,
    },
    /// A register's.
    Write {
        /// The time of the write, in ticks.
        time: u64,
        /// The value.
        value: String,
    },
    /// A sequence's.
    Insert {
        /// The new element.
        id: ElementId,
        /// The element after which it is inserted; the beginning if absent.
        after: Option<ElementId>,
        /// What it is.
        letter: char,
    },
    /// A sequence's.
    Delete {
        /// Which element.
        id: ElementId,
    },
}

/// An update on its way to all replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Op {
    /// Its name.
    pub dot: Dot,
    /// What it does.
    pub update: Update,
    /// The updates that its replica knew before it, on which it may depend.
    pub known: Versions,
}

/// The messages, in the order of an exchange.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// The whole state, or the part of it that is new.
    State {
        /// State or delta.
        state: State,
        /// The updates in it.
        known: Versions,
        /// Who sends it.
        sender: ReplicaId,
        /// For deltas: the last one that the receiver then has without gaps.
        through: u64,
        /// For deltas: the replica that has acknowledged everything before them; `None` if the state is complete.
        base: Option<ReplicaId>,
    },
    /// To the sender of deltas: they have been joined.
    Ack {
        /// Who has them.
        replica: ReplicaId,
        /// Who sent them.
        of: ReplicaId,
        /// The last delta; `None` if the receiver is not the replica that had acknowledged the earlier ones.
        through: Option<u64>,
    },
    /// To all: updates.
    Ops {
        /// The ops.
        ops: Vec<Op>,
    },
    /// Asks for missing updates by listing those that the sender has.
    Known {
        /// The updates that the sender has.
        known: Versions,
    },
}

/// The timers of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Time to send to another.
    Gossip,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A client's update took effect at this replica.
    Updated {
        /// The operation.
        operation: OperationId,
        /// The update's name.
        dot: Dot,
        /// What it does.
        update: Update,
        /// The updates that the replica knew before it.
        known: Versions,
    },
    /// A replica received new updates.
    Merged {
        /// The replica's new value.
        value: Value,
    },
}
