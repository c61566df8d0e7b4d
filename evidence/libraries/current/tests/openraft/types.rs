//! The types with which the store uses openraft.

use std::fmt;

use openraft::type_config::alias::{EntryOf, LogIdOf, SnapshotOf, StoredMembershipOf, VoteOf};
use serde::{Deserialize, Serialize};

use crate::machine::{Machine, State};

openraft::declare_raft_types!(pub Types: D = Put, R = (), NodeId = u32, Node = openraft::EmptyNode);

pub type Raft = openraft::Raft<Types, Machine>;
pub type Entry = EntryOf<Types>;
pub type LogId = LogIdOf<Types>;
pub type Membership = StoredMembershipOf<Types>;
pub type Snapshot = SnapshotOf<Types, State>;
pub type Vote = VoteOf<Types>;

/// The command in an entry of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Put {
    pub key: String,
    pub value: u64,
}

impl fmt::Display for Put {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} = {}", self.key, self.value)
    }
}
