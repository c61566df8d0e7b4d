//! The requests of clients, and a key-value store that can be saved in a snapshot.

use std::collections::BTreeMap;

use orrery_sim::{NodeId, OperationId};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    Put {
        key: u64,
        value: u64,
    },
    Get {
        key: u64,
    },
    AddVoter(NodeId),
    /// Adds the first node that is no member. All nodes begin as voters, so a promotion needs three requests for the same node:
    /// a removal, this one and `Promote`. With a random node in each of them, few runs would promote anyone.
    AddLearner,
    /// Promotes the first learner.
    Promote,
    Remove(NodeId),
    Transfer(NodeId),
    Snapshot,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    Written,
    Value(Option<u64>),
    /// The library has taken an administrative request.
    Accepted,
}

/// An entry of the log. Reads do not go through the log.
#[derive(Serialize, Deserialize)]
pub struct Put {
    pub id: OperationId,
    pub key: u64,
    pub value: u64,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Store {
    values: BTreeMap<u64, u64>,
    /// The number of each client's last write. A retry may be in the log twice, but takes effect once.
    last_writes: BTreeMap<u32, u64>,
}

impl Store {
    pub fn get(&self, key: u64) -> Option<u64> {
        self.values.get(&key).copied()
    }

    pub fn apply(&mut self, put: &Put) {
        let last = self.last_writes.entry(put.id.client.0).or_default();
        if *last < put.id.number {
            *last = put.id.number;
            self.values.insert(put.key, put.value);
        }
    }
}

pub fn encode(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("the value has a form in JSON")
}

pub fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> T {
    serde_json::from_slice(bytes).expect("a node has encoded it")
}
