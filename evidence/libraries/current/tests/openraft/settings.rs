//! The configuration of the store.

use openraft::{Config, SnapshotPolicy};
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

/// How the store uses openraft.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Use {
    /// As its documentation says.
    #[default]
    Right,
    /// A snapshot counts as saved before its new name is durable.
    UnsyncedRename,
    /// A follower reads without waiting until it has applied the read index.
    EarlyRead,
}

/// The choices that openraft leaves to its user.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    pub usage: Use,
    pub pre_vote: bool,
    pub saves_committed: bool,
    pub entries_between_snapshots: u64,
    /// So many entries stay in the log although a snapshot covers them.
    pub kept_entries: u64,
    pub entries_in_a_message: u64,
}

impl Settings {
    /// The numbers are small, so that short runs have snapshots, purges and split batches.
    pub fn any(usage: Use) -> impl Strategy<Value = Self> {
        let sizes = (1..8_u64, 0..3_u64, prop_oneof![1..3_u64, Just(300)]);
        (any::<bool>(), any::<bool>(), sizes).prop_map(move |(pre_vote, saves, sizes)| Self {
            usage,
            pre_vote,
            saves_committed: saves,
            entries_between_snapshots: sizes.0,
            kept_entries: sizes.1,
            entries_in_a_message: sizes.2,
        })
    }

    pub fn for_openraft(self) -> Result<Config> {
        let config = Config {
            heartbeat_interval: 150,
            election_timeout_min: 300,
            election_timeout_max: 600,
            install_snapshot_timeout: 500,
            enable_pre_vote: Some(self.pre_vote),
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.entries_between_snapshots),
            max_in_snapshot_log_to_keep: self.kept_entries,
            max_payload_entries: self.entries_in_a_message,
            ..Config::default()
        };
        Ok(config.validate()?)
    }
}
