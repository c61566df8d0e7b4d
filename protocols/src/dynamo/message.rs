//! The messages: reads and writes, then repairs.

use serde::Serialize;

use orrery_sim::{Digest, NodeId, OperationId};

use super::store::Siblings;

/// The messages in the order of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// To an owner or a stand-in: asks for its versions.
    Read {
        /// The operation.
        id: OperationId,
        /// The key.
        key: String,
        /// The owner whose versions are requested. This is the receiver unless that is a stand-in.
        owner: NodeId,
    },
    /// Back.
    ReadReply {
        /// The operation.
        id: OperationId,
        /// The owner for which the sender answers.
        owner: NodeId,
        /// All versions.
        siblings: Siblings,
    },
    /// To an owner or a stand-in: asks it to store these versions.
    Write {
        /// The operation.
        id: OperationId,
        /// The key.
        key: String,
        /// All versions.
        siblings: Siblings,
        /// The owner of the versions. This is the receiver unless that is a stand-in.
        owner: NodeId,
    },
    /// The versions are durable.
    WriteReply {
        /// The operation.
        id: OperationId,
        /// The owner of the versions.
        owner: NodeId,
    },
    /// To an owner with outdated versions (§5).
    Repair {
        /// The key.
        key: String,
        /// All versions that were read.
        siblings: Siblings,
    },
    /// To an owner: the versions that a stand-in kept for it (§4.6).
    Handoff {
        /// The key.
        key: String,
        /// All versions.
        siblings: Siblings,
    },
    /// To the stand-in: the versions are durable.
    HandoffReply {
        /// The key.
        key: String,
        /// What was handed over.
        siblings: Siblings,
    },
    /// The hash of all keys that both own (§4.7).
    Root {
        /// The hash.
        root: Digest,
    },
    /// The sender has the same hash.
    Same {
        /// The hash.
        root: Digest,
    },
    /// The sender has another hash. These are the hashes of its parts.
    Leaves {
        /// In order.
        leaves: Vec<Digest>,
    },
    /// The keys of parts that differ.
    Keys {
        /// Which parts.
        parts: Vec<u32>,
        /// All versions of each key in them.
        keys: Vec<(String, Siblings)>,
        /// Whether the receiver has sent its own already.
        is_answer: bool,
    },
    /// All owners have these tombstones: remove them.
    Collect {
        /// The key.
        key: String,
        /// The tombstones.
        siblings: Siblings,
    },
}
