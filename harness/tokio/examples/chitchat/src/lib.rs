//! Service discovery with chitchat. Each member takes a new port when it starts, and gossips it.
//!
//! chitchat orders the states of a member by its generation, which must grow with each start. If it does not, the others
//! keep the port from before a crash.

mod transport;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use chitchat::{ChitchatConfig, ChitchatId, FailureDetectorConfig, NodeState, spawn_chitchat};
use orrery_tokio::net;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

const GOSSIP_PORT: u16 = 7280;
const GOSSIP_INTERVAL: Duration = Duration::from_millis(500);

/// Where a member gets its generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Generation {
    /// It counts its starts on its disk.
    Counted,
    /// It is always 0. This is wrong.
    Constant,
}

/// What a member knows.
#[derive(Default, Serialize, Deserialize)]
pub struct Directory {
    /// Its own name.
    pub name: String,
    /// The port of its service.
    pub port: String,
    /// The port of each member that it takes to be alive.
    pub live: BTreeMap<String, String>,
}

/// A member of the cluster.
pub struct Member;

impl App for Member {
    type Config = Generation;
    type Operation = ();
    type Output = ();
    type View = Directory;

    const USES_TCP: bool = false;

    async fn main(host: Host<Self>) -> Result {
        let journal = host.journal();
        journal.append("started");
        journal.sync().await?;
        let generation = match host.config() {
            Generation::Counted => journal.records().len() as u64,
            Generation::Constant => 0,
        };
        let (name, port) = (host.id().to_string(), (8000 + host.incarnation()).to_string());
        let keys = vec![(String::from("port"), port.clone())];
        let gossip = spawn_chitchat(config(host.id(), generation), keys, &transport::Udp).await?;

        let live = gossip.with_chitchat(|chitchat| chitchat.live_nodes_watcher()).await;
        host.show(move || {
            // The ids are in order, so the last generation of a member wins.
            let live = live.borrow().iter().filter_map(entry).collect();
            Directory { name: name.clone(), port: port.clone(), live }
        });
        Ok(gossip.termination_watcher().await?)
    }

    fn label(_: u16, bytes: &[u8]) -> Option<String> {
        transport::label(bytes)
    }
}

fn entry((id, state): (&ChitchatId, &NodeState)) -> Option<(String, String)> {
    Some((id.node_id.to_string(), state.get("port")?.to_string()))
}

fn config(node: NodeId, generation: u64) -> ChitchatConfig {
    let address = |node| SocketAddr::new(net::ip(node), GOSSIP_PORT);
    ChitchatConfig {
        chitchat_id: ChitchatId::new(node.to_string(), generation, address(node)),
        cluster_id: String::from("example"),
        gossip_interval: GOSSIP_INTERVAL,
        listen_addr: address(node),
        // chitchat would look up a name with the real resolver.
        seed_nodes: vec![address(NodeId(1)).to_string()],
        failure_detector_config: FailureDetectorConfig {
            initial_interval: GOSSIP_INTERVAL,
            ..FailureDetectorConfig::default()
        },
        marked_for_deletion_grace_period: Duration::from_hours(1),
        catchup_callback: None,
        extra_liveness_predicate: None,
    }
}
