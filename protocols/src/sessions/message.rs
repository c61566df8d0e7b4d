//! The messages in the order of a write and a read.

use serde::Serialize;

use orrery_sim::NodeId;

use crate::shared::clocks::Hybrid;

use super::stamps::Stamps;

/// A write in the primary's order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    /// The client that owns the register.
    pub client: NodeId,
    /// The number of the write among those of the client. It is also the value.
    pub value: u64,
    /// When the primary accepted it. It increases from entry to entry.
    pub time: Hybrid,
}

/// A message, with the stamps of the event that sent it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Message {
    /// The stamps of the event that sent it.
    pub stamps: Stamps,
    /// What is said.
    pub body: Body,
}

/// What is said.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Body {
    /// To the primary: sets the client's register.
    Write {
        /// The number of the write among those of this client. Greater ones are newer.
        value: u64,
    },
    /// To the client: the write has been ordered.
    Written {
        /// The value.
        value: u64,
        /// Its time: the client's token.
        token: Hybrid,
    },
    /// To a follower: the next entries of the log.
    Append {
        /// How many entries are before these.
        before: u64,
        /// In order.
        entries: Vec<Entry>,
    },
    /// To the primary: the number of applied entries.
    Applied {
        /// How many.
        count: u64,
    },
    /// To a follower: reads the client's register.
    Read {
        /// Number of the read among the client's.
        read: u64,
        /// The newest time that the client knows of. The response must not be older.
        token: Hybrid,
    },
    /// Back.
    Found {
        /// Number of the read.
        read: u64,
        /// Its value; 0 before the first write.
        value: u64,
        /// The time of the newest entry that was applied.
        token: Hybrid,
    },
}
