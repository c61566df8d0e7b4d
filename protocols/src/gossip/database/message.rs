//! The messages, timers and notes of sites.

use serde::Serialize;

use orrery_sim::{NodeId, OperationId};

use super::entry::{Entries, Entry, Timestamp};

/// The messages: first mail and rumors, then comparisons in the order of their steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// To all: an update (Demers, section 1.2).
    Mail {
        /// The key.
        key: String,
        /// Timestamp and item.
        entry: Entry,
    },
    /// To a random site: the hot rumors (section 1.4).
    Rumors {
        /// Key by key.
        entries: Entries,
    },
    /// The response: the receiver already had these updates.
    Needless {
        /// Which keys.
        keys: Vec<String>,
    },
    /// Requests the receiver's entries, either all or those of some leaves.
    Request {
        /// The leaves of the tree; all if absent.
        leaves: Option<Vec<u32>>,
    },
    /// The sender's entries, or those that the receiver lacks, for the whole database or some leaves.
    Entries {
        /// Key by key.
        entries: Entries,
        /// The leaves of the tree that contain them; all if absent.
        leaves: Option<Vec<u32>>,
        /// Whether the receiver must answer with its newer entries.
        answer: bool,
        /// Whether the sender chose its partner.
        is_chooser: bool,
    },
    /// Recent updates and a checksum of everything.
    Recent {
        /// The recent updates.
        entries: Entries,
        /// The sender's checksum.
        checksum: u64,
        /// Whether the sender initiated the comparison, so that this is the first of two such messages.
        is_chooser: bool,
    },
    /// Peel back: the next updates in the order of their age, and a checksum of everything.
    Peel {
        /// How many such messages the sender has sent before.
        depth: u32,
        /// The updates.
        entries: Entries,
        /// The sender's checksum.
        checksum: u64,
        /// Whether the sender chose its partner.
        is_chooser: bool,
    },
    /// Hashes of the tree's nodes, at one of its levels.
    Hashes {
        /// The level; 0 is the root.
        level: u32,
        /// Place in the level, and hash.
        hashes: Vec<(u32, u64)>,
        /// Whether the sender chose its partner.
        is_chooser: bool,
    },
}

/// The timers of a site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Time to compare with another.
    AntiEntropy,
    /// Time to tell rumors.
    Rumor,
}

/// How an update came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Means {
    /// By direct mail.
    Mail,
    /// As a rumor.
    Rumor,
    /// By a comparison.
    AntiEntropy,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A client's update happens here.
    Updated {
        /// The operation.
        operation: OperationId,
        /// The key.
        key: String,
        /// Timestamp and item.
        entry: Entry,
    },
    /// A site adopted an update that is newer than its entry.
    Adopted {
        /// The key.
        key: String,
        /// Timestamp and item.
        entry: Entry,
        /// Who sent it.
        from: NodeId,
        /// How.
        by: Means,
    },
    /// A site dropped an expired death certificate.
    Expired {
        /// The key.
        key: String,
        /// Its timestamp.
        timestamp: Timestamp,
        /// Whether it is kept dormant.
        is_dormant: bool,
    },
    /// An obsolete item woke a dormant death certificate up.
    Reactivated {
        /// The key.
        key: String,
        /// Its timestamp.
        timestamp: Timestamp,
        /// Who sent the item.
        by: NodeId,
    },
}
