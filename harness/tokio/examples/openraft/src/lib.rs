//! A key-value store on openraft, with its usual `TokioRuntime`. The log is a file, and peers talk over TCP. It takes no
//! snapshots.

mod log;
mod machine;
mod network;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::{fmt, io};

use openraft::async_runtime::WatchReceiver;
use openraft::{BasicNode, Config, ReadPolicy, SnapshotPolicy};
use orrery_tokio::net::TcpListener;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

use machine::Machine;

openraft::declare_raft_types!(Types: D = Put, R = ());

type Raft = openraft::Raft<Types, Machine>;

/// How the store uses openraft.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Use {
    /// As its documentation says.
    Right,
    /// The log reports writes as durable without syncing them.
    WithoutSync,
    /// The leader answers a read without confirming that it still leads.
    LocalReads,
    /// A restarted leader goes on leading, as it does by default, although it has lost its map and its commit index.
    RestoredLeader,
}

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Put {
    /// The key.
    pub key: String,
    /// Its new value.
    pub value: u64,
}

impl fmt::Display for Put {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} = {}", self.key, self.value)
    }
}

/// What clients ask. `model::kv()` knows these names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    /// Set a value.
    Put(Put),
    /// Read a value.
    Get {
        /// Its key.
        key: String,
    },
}

/// What they are answered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Output {
    /// The value was set.
    Written,
    /// The value, if there is one.
    Value(Option<u64>),
}

/// What claims and the debugger see of a node.
#[derive(Default, Serialize, Deserialize)]
pub struct Status {
    /// Whether it leads.
    pub leads: bool,
    /// Its term.
    pub term: u64,
    /// The index of the last entry that it has applied.
    pub applied: Option<u64>,
    /// Why openraft has stopped, if it has.
    pub error: Option<String>,
}

/// A node of the store.
pub struct Store;

impl App for Store {
    type Config = Use;
    type Operation = Operation;
    type Output = Output;
    type View = Status;

    async fn main(host: Host<Self>) -> Result {
        let (usage, id, machine) = (*host.config(), host.id().0.into(), Machine::default());
        let log = log::Log::open("raft.log", usage != Use::WithoutSync).await?;
        let raft =
            Raft::new(id, Arc::new(config(usage)?), network::Network, log, machine.clone()).await?;
        tokio::spawn(network::serve(TcpListener::bind("0.0.0.0:80").await?, raft.clone()));

        let metrics = raft.metrics();
        host.show(move || {
            let metrics = metrics.borrow_watched();
            Status {
                leads: metrics.state.is_leader(),
                term: metrics.current_term,
                applied: metrics.last_applied.map(|id| id.index),
                error: metrics.running_state.as_ref().err().map(ToString::to_string),
            }
        });
        if id == 1 && !raft.is_initialized().await? {
            let member = |node: NodeId| (node.0.into(), BasicNode::new(format!("{node}:80")));
            raft.initialize(host.nodes().map(member).collect::<BTreeMap<u64, _>>()).await?;
        }
        host.answer(async move |operation| execute(&raft, &machine, usage, operation).await).await
    }

    fn role(status: &Status) -> &'static str {
        if status.leads { "leader" } else { "follower" }
    }

    fn epoch(status: &Status) -> u64 {
        status.term
    }
}

async fn execute(
    raft: &Raft,
    machine: &Machine,
    usage: Use,
    operation: Operation,
) -> Result<Output> {
    let metrics = raft.metrics();
    if !metrics.borrow_watched().state.is_leader() {
        let leader = metrics.borrow_watched().current_leader.map(|id| NodeId(id as u32));
        return Err(Refusal::Elsewhere(leader).into());
    }
    // From here on, an error leaves the outcome unknown: another leader may still commit the entry.
    match operation {
        Operation::Put(put) => {
            raft.client_write(put).await?;
            Ok(Output::Written)
        }
        Operation::Get { key } => {
            if usage != Use::LocalReads {
                raft.ensure_linearizable(ReadPolicy::ReadIndex).await?;
            }
            Ok(Output::Value(machine.values.lock().unwrap().get(&key).copied()))
        }
    }
}

fn config(usage: Use) -> Result<Config> {
    let config = Config {
        heartbeat_interval: 100,
        election_timeout_min: 200,
        election_timeout_max: 400,
        snapshot_policy: SnapshotPolicy::Never,
        enable_leader_restore: Some(usage == Use::RestoredLeader),
        ..Config::default()
    };
    Ok(config.validate()?)
}

fn no_snapshots() -> io::Error {
    io::Error::other("this store takes no snapshots")
}
