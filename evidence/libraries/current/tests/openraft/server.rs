//! A node of the store: its start, and the requests of clients and administrators.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::{ChangeMembers, EmptyNode, ReadPolicy};
use orrery_tokio::Error;
use orrery_tokio::net::TcpListener;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

use crate::log::Log;
use crate::machine::Machine;
use crate::network::{self, Call, Network, Peer};
use crate::settings::{Settings, Use};
use crate::status::Status;
use crate::types::{Put, Raft, Types};

/// How long a request waits for another node.
const WAIT: Duration = Duration::from_millis(400);
/// It names no leader, because removed nodes know only old ones and could send a client in a circle.
const TRY_NEXT_NODE: Refusal = Refusal::Elsewhere(None);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    Put(Put),
    Get {
        key: String,
    },
    AddLearner(NodeId),
    RemoveLearner(NodeId),
    /// With `retain`, the other voters become learners.
    SetVoters {
        voters: Vec<NodeId>,
        retain: bool,
    },
    Transfer(NodeId),
    Snapshot,
    Purge,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Output {
    Written,
    Value(Option<u64>),
    Done,
}

pub struct Server {
    pub raft: Raft,
    pub machine: Machine,
    pub installed_at_start: u32,
    pub has_read_as_follower: Cell<bool>,
    /// Whether the map has all that it had before the restart.
    has_recovered: Cell<bool>,
    id: u32,
    usage: Use,
}

impl App for Server {
    type Config = Settings;
    type Operation = Operation;
    type Output = Output;
    type View = Status;

    async fn main(host: Host<Self>) -> Result {
        let server = Rc::new(Self::start(host.id().0, *host.config()).await?);
        let shown = Rc::clone(&server);
        host.show(move || Status::of(&shown));
        if server.id == 1 && !server.raft.is_initialized().await? {
            server.raft.initialize(BTreeSet::from([1, 2, 3])).await?;
        }
        tokio::spawn(network::serve(TcpListener::bind("0.0.0.0:80").await?, server.raft.clone()));
        host.answer(async move |operation| server.execute(operation).await).await
    }

    fn role(status: &Status) -> &'static str {
        if status.leads { "leader" } else { "follower" }
    }

    fn epoch(status: &Status) -> u64 {
        status.term
    }

    fn label(_: u16, bytes: &[u8]) -> Option<String> {
        network::label(bytes)
    }
}

impl Server {
    async fn start(id: u32, settings: Settings) -> Result<Self> {
        let log = Log::open(settings.saves_committed).await?;
        let machine = Machine::open(settings.usage).await?;
        let config = Arc::new(settings.for_openraft()?);
        let raft = Raft::new(id, config, Network, log, machine.clone()).await?;
        Ok(Self {
            raft,
            installed_at_start: machine.installed(),
            machine,
            has_read_as_follower: Cell::new(false),
            has_recovered: Cell::new(settings.saves_committed),
            id,
            usage: settings.usage,
        })
    }

    async fn execute(&self, operation: Operation) -> Result<Output> {
        let raft = &self.raft;
        match operation {
            Operation::Put(put) => {
                raft.client_write(put).await.map_err(outcome)?;
                return Ok(Output::Written);
            }
            Operation::Get { key } => {
                self.prepare_read().await.map_err(|_| TRY_NEXT_NODE)?;
                let value = self.machine.state.lock().unwrap().values.get(&key).copied();
                return Ok(Output::Value(value));
            }
            Operation::AddLearner(node) => {
                raft.add_learner(node.0, EmptyNode {}, false).await.map_err(outcome)?;
            }
            Operation::RemoveLearner(node) => {
                let change = ChangeMembers::RemoveNodes([node.0].into());
                raft.change_membership(change, false).await.map_err(outcome)?;
            }
            Operation::SetVoters { voters, retain } => {
                let ids = voters.iter().map(|node| node.0);
                let change = ChangeMembers::Batch(vec![
                    ChangeMembers::AddNodes(ids.clone().map(|id| (id, EmptyNode {})).collect()),
                    ChangeMembers::ReplaceAllVoters(ids.collect()),
                ]);
                raft.change_membership(change, retain).await.map_err(outcome)?;
            }
            Operation::Transfer(node) => self.transfer(node.0).await?,
            Operation::Snapshot => raft.trigger().snapshot().await?,
            Operation::Purge => {
                let snapshot = raft.metrics().borrow_watched().snapshot.ok_or(Refusal::Failed)?;
                raft.trigger().purge_log(snapshot.index).await?;
            }
        }
        Ok(Output::Done)
    }

    /// Waits until a read of the map is linearizable.
    async fn prepare_read(&self) -> Result {
        let leader = self.leader().ok_or("no leader is known")?;
        if !self.has_recovered.get() {
            self.raft.wait_for_recovery(Some(WAIT)).await?;
            self.has_recovered.set(true);
        }
        if leader == self.id {
            self.raft.ensure_linearizable(ReadPolicy::ReadIndex).await?;
            return Ok(());
        }
        let index: u64 = Peer::new(leader).call(Call::ReadIndex, WAIT).await?;
        if self.usage != Use::EarlyRead {
            self.raft.wait(Some(WAIT)).applied_index_at_least(Some(index), "a read").await?;
        }
        self.has_read_as_follower.set(true);
        Ok(())
    }

    /// Succeeds only if the target takes over.
    async fn transfer(&self, target: u32) -> Result {
        if self.leader() != Some(self.id) {
            return Err(TRY_NEXT_NODE.into());
        }
        self.raft.trigger().transfer_leader(target).await?;
        if target == self.id {
            return Err("the target was the leader already".into());
        }
        self.raft.wait(Some(WAIT)).current_leader(target, "a transfer").await?;
        Ok(())
    }

    fn leader(&self) -> Option<u32> {
        self.raft.metrics().borrow_watched().current_leader
    }
}

/// openraft promises that a write with `ForwardToLeader` has appended nothing. After another error it may still take effect.
fn outcome(error: RaftError<Types, ClientWriteError<Types>>) -> Error {
    match error {
        RaftError::APIError(ClientWriteError::ForwardToLeader(_)) => TRY_NEXT_NODE.into(),
        other => other.into(),
    }
}
