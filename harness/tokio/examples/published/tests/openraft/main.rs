//! openraft 0.7.2 installs a snapshot without deleting the entries that conflict with it, and a crash then leaves them on
//! the disk. 0.7.3 fixes that.

mod network;
mod storage;

use std::sync::Arc;

use openraft::{Config, SnapshotPolicy, State};
use orrery_tokio::net::TcpListener;
use orrery_tokio::prelude::*;
use published_async::{finds, is_fixed};
use serde::{Deserialize, Serialize};

use storage::Storage;

type Raft = openraft::Raft<Command, Command, network::Network, Storage>;

/// The claims compare the terms of entries, so an entry needs no content.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Command;

impl openraft::AppData for Command {}
impl openraft::AppDataResponse for Command {}

#[derive(Default, Serialize)]
struct Status {
    leads: bool,
    term: u64,
    /// The term of each applied entry.
    applied: Vec<u64>,
    /// An entry that the node found on its disk when it started, and that differs from the applied one.
    conflict: Option<String>,
}

struct Replica;

impl App for Replica {
    /// Whether a starting node works around the overlooked membership.
    type Config = bool;
    type Operation = ();
    type Output = ();
    type View = Status;

    /// The runs in `found` were made with connections that break after a second.
    const LIKE_LINUX: bool = false;

    async fn main(host: Host<Self>) -> Result {
        let config = Config {
            heartbeat_interval: 100,
            election_timeout_min: 200,
            election_timeout_max: 400,
            // Short runs must have snapshots.
            snapshot_policy: SnapshotPolicy::LogsSinceLast(4),
            max_applied_log_to_keep: 2,
            ..Config::default()
        };
        let storage = Arc::new(Storage::recover(host.journal()));
        if *host.config() {
            storage.apply_first_entry().await?;
        }
        let conflict =
            storage.state().conflict().map(|id| format!("{} has the entry {id}", host.id()));
        let (id, network) = (host.id().0.into(), Arc::new(network::Network));
        let raft = Raft::new(id, Arc::new(config.validate()?), network, Arc::clone(&storage));
        tokio::spawn(network::serve(TcpListener::bind("0.0.0.0:80").await?, raft.clone()));
        let metrics = raft.metrics();
        host.show(move || Status {
            leads: metrics.borrow().state == State::Leader,
            term: metrics.borrow().current_term,
            applied: storage.state().machine.terms.clone(),
            conflict: conflict.clone(),
        });
        if id == 1 {
            // This fails after a restart, when the cluster exists.
            let _ = raft.initialize(host.nodes().map(|node| node.0.into()).collect()).await;
        }
        host.answer(async move |()| {
            if raft.metrics().borrow().state != State::Leader {
                return Err(Refusal::Elsewhere(None).into());
            }
            Ok(raft.client_write(Command).await.map(drop)?)
        })
        .await
    }

    fn role(status: &Status) -> &'static str {
        if status.leads { "leader" } else { "follower" }
    }

    fn epoch(status: &Status) -> u64 {
        status.term
    }
}

fn under_faults(works_around: bool) -> PropertyTest<Hosted<Replica>> {
    orrery_tokio::sweep::<Replica>(works_around)
        .nodes(3)
        .clients(3, Just(()))
        .outages(ms(0)..secs(2))
        .faults_for(secs(5))
        .aimed(50)
        .always("replicas agree", |w| {
            w.up().all(|one| {
                w.up().all(|other| one.applied.iter().zip(&other.applied).all(|(a, b)| a == b))
            })
        })
        .always("a recovered log matches what was applied", |w| {
            w.up().find_map(|node| node.conflict.clone()).map_or(Ok(()), Err)
        })
}

#[test]
fn a_crash_after_a_snapshot_leaves_conflicting_entries() {
    assert_eq!(finds(|| under_faults(true), 0..1_200, "a recovered log"), !is_fixed());
}

/// 0.7.3 has this bug too. A starting node that has applied nothing looks for its membership from index 1 on, but the first one
/// is at index 0. So it takes itself for a cluster of one, and commits alone.
#[test]
fn a_restarted_node_overlooks_its_first_membership() {
    assert!(finds(|| under_faults(false), 0..600, "replicas agree"));
}

/// 0.7.3 has this bug too. The leader purges its log beyond the last entry of which its replication task has heard.
#[test]
fn a_purge_overtakes_the_replication() {
    assert!(finds(|| under_faults(true), 0..600, "end >= prev_index.next_index()"));
}
