//! The messages, records, notes and operations of the record store, with labels.

use std::collections::BTreeMap;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_protocols::shared::figure::{Facts, few};
use orrery_sim::{NodeId, OperationId};

use super::set::Set;

/// The content of a record. Entries are added, and never changed.
pub(super) type Entries = Set<String>;

/// The checksums of the entries of each record.
pub(super) type Inventory = BTreeMap<String, Sums>;
pub(super) type Sums = Set<u64>;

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
    Heartbeat { keys: Arc<Inventory>, sent: Stamp, echo: Stamp },
    Copy { key: String, entries: Entries, purpose: Purpose, sent: Stamp },
    Stored { key: String, checksums: Sums, echo: Stamp },
    Fetch { id: OperationId, key: String },
    Fetched { id: OperationId, entries: Entries },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, VariantNames)]
pub enum Timer {
    Heartbeat,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Keep(String, Entries),
    Drop(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Accepted { key: String, value: String },
    Acknowledged { key: String, value: String },
    Served { key: String },
    Read { key: String, entries: Entries },
    Kept { key: String, purpose: Purpose },
    Dropped { key: String, entries: Entries },
    Dead { peer: NodeId },
}

/// An operation of a client. A key such as `eu/anna` is restricted to that region, and one without a `/` is not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// Adds an entry to a record.
    Put {
        /// Its key.
        key: String,
        /// The entry.
        #[serde(default)]
        value: String,
    },
    /// Reads the entries of a record.
    Get {
        /// Its key.
        key: String,
    },
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Heartbeat { keys, .. } => format!("{} keys", keys.len()),
            Self::Copy { key, entries, purpose, .. } => {
                format!("{key}, {purpose}: {}", few(entries.iter()))
            }
            Self::Fetched { entries, .. } => few(entries.iter()),
            Self::Stored { key, .. } | Self::Fetch { key, .. } => key.clone(),
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        let (Self::Keep(key, _) | Self::Drop(key)) = self;
        key.clone()
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Accepted { key, value } | Self::Acknowledged { key, value } => {
                format!("{key}: {value}")
            }
            Self::Read { key, entries } => format!("{key}: {}", few(entries.iter())),
            Self::Served { key } | Self::Dropped { key, .. } => key.clone(),
            Self::Kept { key, purpose } => format!("{key}, {purpose}"),
            Self::Dead { peer } => peer.to_string(),
        }
    }
}

impl Facts for Operation {
    fn facts(&self) -> String {
        let (Self::Put { key, .. } | Self::Get { key }) = self;
        key.clone()
    }
}
