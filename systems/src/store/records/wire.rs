//! The messages, records, notes and operations of the record store, with labels. A key stands for its whole record.

use std::collections::BTreeSet;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_protocols::figure::Facts;
use orrery_sim::NodeId;

/// Why a node gets a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum Purpose {
    Write,
    /// The node stands in for an owner that does not answer.
    Hint,
    /// From a server that is not an owner.
    Handoff,
    Repair,
    Backup,
    /// From an archive, because no server has the record.
    Restore,
}

/// A time at one node: its restart count, and its heartbeats since that restart.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Stamp {
    pub(super) restarts: u32,
    pub(super) beats: u64,
}

/// A heartbeat lists those of the sender's records that the receiver may know. `Stored` says that a copy is durable.
/// `sent` is the sender's time. `echo` returns the `sent` of the receiver's latest heartbeat, or of its `Copy`, and so
/// proves that the message is younger than that.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Heartbeat { keys: Arc<BTreeSet<String>>, sent: Stamp, echo: Stamp },
    Copy { key: String, purpose: Purpose, sent: Stamp },
    Stored { key: String, echo: Stamp },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, VariantNames)]
pub enum Timer {
    Heartbeat,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Keep(String),
    Drop(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Acknowledged { key: String },
    Kept { key: String, purpose: Purpose },
    Dropped { key: String },
    Dead { peer: NodeId },
}

/// An operation of a client. A key such as `eu/anna` is restricted to that region, and one without a `/` is not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// Stores a record, which never changes afterwards.
    Put {
        /// Its key.
        key: String,
    },
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Heartbeat { keys, .. } => format!("{} keys", keys.len()),
            Self::Copy { key, purpose, .. } => format!("{key}, {purpose}"),
            Self::Stored { key, .. } => key.clone(),
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        let (Self::Keep(key) | Self::Drop(key)) = self;
        key.clone()
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Acknowledged { key } | Self::Dropped { key } => key.clone(),
            Self::Kept { key, purpose } => format!("{key}, {purpose}"),
            Self::Dead { peer } => peer.to_string(),
        }
    }
}

impl Facts for Operation {
    fn facts(&self) -> String {
        let Self::Put { key } = self;
        key.clone()
    }
}
