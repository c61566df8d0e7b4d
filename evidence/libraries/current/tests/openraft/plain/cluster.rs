//! Nodes that call each other directly. A rule of the test decides which requests arrive.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::{Config, EmptyNode, RaftNetworkFactory, RaftNetworkV2, SnapshotPolicy};

use super::storage::Storage;
use crate::machine::State;
use crate::types::{Snapshot, Types, Vote};

pub type Raft = openraft::Raft<Types, Storage>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Request {
    Vote,
    /// With the index of its last entry. A heartbeat has none.
    Append(Option<u64>),
    Snapshot,
}

/// Takes the sender and the receiver.
type Rule = fn(u32, u32, Request) -> bool;

#[derive(Clone, Default)]
pub struct Cluster {
    nodes: Arc<Mutex<BTreeMap<u32, (Raft, Storage)>>>,
    rule: Arc<Mutex<Option<Rule>>>,
}

impl Cluster {
    /// The test starts all elections and snapshots.
    pub async fn start(&self, id: u32, storage: Storage) {
        let config = Config {
            enable_elect: false,
            enable_leader_restore: Some(false),
            snapshot_policy: SnapshotPolicy::Never,
            max_in_snapshot_log_to_keep: 0,
            max_payload_entries: 1,
            ..Config::default()
        };
        let config = Arc::new(config.validate().unwrap());
        let network = Link { cluster: self.clone(), from: id, to: id };
        let raft = Raft::new(id, config, network, storage.clone(), storage.clone()).await.unwrap();
        self.nodes.lock().unwrap().insert(id, (raft, storage));
    }

    pub fn raft(&self, id: u32) -> Raft {
        self.nodes.lock().unwrap()[&id].0.clone()
    }

    pub fn storage(&self, id: u32) -> Storage {
        self.nodes.lock().unwrap()[&id].1.clone()
    }

    pub fn deliver(&self, rule: Rule) {
        *self.rule.lock().unwrap() = Some(rule);
    }
}

/// Outlasts all leases and backoffs. The clock of the tests is paused, so this takes no real time.
pub async fn settle() {
    tokio::time::sleep(Duration::from_secs(3)).await;
}

struct Link {
    cluster: Cluster,
    from: u32,
    to: u32,
}

impl Link {
    fn receiver(&self, request: Request) -> Result<Raft, Unreachable<Types>> {
        let rule = *self.cluster.rule.lock().unwrap();
        if rule.is_some_and(|arrives| !arrives(self.from, self.to, request)) {
            return Err(Unreachable::from_string("the request is lost"));
        }
        Ok(self.cluster.raft(self.to))
    }
}

impl RaftNetworkFactory<Types> for Link {
    type Network = Self;

    async fn new_client(&mut self, to: u32, _: &EmptyNode) -> Self {
        Self { cluster: self.cluster.clone(), from: self.from, to }
    }
}

impl RaftNetworkV2<Types> for Link {
    type SnapshotData = State;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let last = request.entries.last().map(|entry| entry.log_id.index);
        let receiver = self.receiver(Request::Append(last))?;
        Ok(receiver.append_entries(request).await.map_err(|error| Unreachable::new(&error))?)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        let receiver = self.receiver(Request::Vote)?;
        Ok(receiver.vote(request).await.map_err(|error| Unreachable::new(&error))?)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let receiver = self.receiver(Request::Snapshot)?;
        let response = receiver.install_full_snapshot(vote, snapshot).await;
        Ok(response.map_err(|error| Unreachable::new(&error))?)
    }
}
