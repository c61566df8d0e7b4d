//! The replicated state machine: a key-value store that fits into a snapshot.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use orrery_sim::OperationId;
use raft::eraftpb::Entry;
use serde::{Deserialize, Serialize};

/// The data of an ordinary entry.
#[derive(Serialize, Deserialize)]
pub struct Write {
    pub id: OperationId,
    pub key: String,
    pub value: u64,
}

/// The state after all applied entries.
#[derive(Default, Serialize, Deserialize)]
pub struct Store {
    values: BTreeMap<String, u64>,
    /// The number of each client's last write. A retry may be in the log twice, but takes effect once.
    last_writes: BTreeMap<u32, u64>,
    /// A hash of all applied entries, so that equal stores imply equal logs.
    digest: u32,
}

impl Store {
    pub fn get(&self, key: &str) -> Option<u64> {
        self.values.get(key).copied()
    }

    pub fn has_written(&self, id: OperationId) -> bool {
        self.last_writes.get(&id.client.0) == Some(&id.number)
    }

    pub fn write(&mut self, write: Write) {
        let last = self.last_writes.entry(write.id.client.0).or_default();
        if *last < write.id.number {
            *last = write.id.number;
            self.values.insert(write.key, write.value);
        }
    }

    pub fn add_to_digest(&mut self, entry: &Entry) {
        let mut hasher = DefaultHasher::new();
        (self.digest, entry.term, &entry.data).hash(&mut hasher);
        self.digest = hasher.finish() as u32;
    }
}
