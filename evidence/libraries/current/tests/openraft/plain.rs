//! A bug of openraft, without Orrery. It was found by reading the library, and by no hunt.
//!
//! openraft assumes that a log which ends before a snapshot also ends with a smaller log id. But log ids compare by their terms first,
//! and a short log can end with an uncommitted entry of a later term than that of the snapshot's last entry.

mod cluster;
mod storage;

use std::collections::BTreeSet;

use openraft::async_runtime::WatchReceiver;
use openraft::errors::Fatal;

use crate::types::{LogId, Put};
use cluster::{Cluster, Request, settle};
use storage::Storage;

fn term_and_index(id: LogId) -> (u64, u64) {
    (id.leader_id.term, id.index)
}

fn log_of(cluster: &Cluster, id: u32) -> Vec<(u64, u64)> {
    let storage = cluster.storage(id);
    let content = storage.content();
    content.entries.values().map(|entry| term_and_index(entry.log_id)).collect()
}

async fn elect(cluster: &Cluster, id: u32) {
    settle().await;
    cluster.raft(id).trigger().elect(false).await.unwrap();
    settle().await;
    assert!(cluster.raft(id).metrics().borrow_watched().state.is_leader());
}

/// Lost requests are the only faults. In the end n4 leads, with a snapshot through entry 3 of term 1. n5 is cut off, and its log ends
/// with entry 2 of term 2.
async fn short_log_with_later_term() -> Cluster {
    let cluster = Cluster::default();
    for id in 1..=5 {
        cluster.start(id, Storage::default()).await;
    }
    cluster.raft(1).initialize((1..=5).collect::<BTreeSet<u32>>()).await.unwrap();
    settle().await;

    // n1 appends two entries, and n5 one, which nobody else receives.
    cluster.deliver(|from, to, request| from == 5 && to != 1 && request == Request::Vote);
    for value in 0..2 {
        let raft = cluster.raft(1);
        tokio::spawn(
            async move { raft.client_write(Put { key: "x".into(), value }).await.is_ok() },
        );
    }
    elect(&cluster, 5).await;
    assert_eq!(log_of(&cluster, 5), [(0, 0), (1, 1), (2, 2)]);

    // n1 leads again, and commits its entries with n2 and n3.
    cluster.deliver(|from, to, _| from <= 3 && to <= 3);
    elect(&cluster, 1).await;
    assert_eq!(log_of(&cluster, 2), [(0, 0), (1, 1), (1, 2), (1, 3), (3, 4)]);

    // n4 takes a snapshot while it catches up.
    cluster
        .deliver(|from, to, request| from != 5 && to != 5 && request != Request::Append(Some(4)));
    settle().await;
    cluster.raft(4).trigger().snapshot().await.unwrap();
    settle().await;
    let snapshot = cluster.raft(4).metrics().borrow_watched().snapshot;
    assert_eq!(snapshot.map(term_and_index), Some((1, 3)));
    cluster.deliver(|from, to, _| from != 5 && to != 5);
    settle().await;

    cluster.deliver(|from, to, _| (2..=4).contains(&from) && (2..=4).contains(&to));
    elect(&cluster, 4).await;
    cluster
}

/// n5 should delete its uncommitted entry and install the snapshot. It fails a debug assertion in `LogIdList::purge`.
#[tokio::test(start_paused = true)]
async fn a_snapshot_stops_a_follower_with_a_later_term() {
    let cluster = short_log_with_later_term().await;
    cluster.deliver(|_, _, _| true);
    settle().await;
    assert_eq!(cluster.raft(5).is_initialized().await, Err(Fatal::Panicked));
}

/// Without debug assertions n5 saves the snapshot, and then purges its log. The test makes the disk that a crash between the two leaves.
/// The next start should purge the log. It keeps it, with the entry 2 that was never committed, and without an entry 3.
#[tokio::test(start_paused = true)]
async fn a_restart_keeps_a_log_that_ends_before_the_snapshot() {
    let cluster = short_log_with_later_term().await;
    cluster.deliver(|_, _, request| request == Request::Append(None));
    settle().await;
    cluster.deliver(|_, _, _| false);
    cluster.raft(5).shutdown().await.unwrap();
    let storage = cluster.storage(5);
    storage.content().snapshot = cluster.storage(4).content().snapshot.clone();

    cluster.start(5, storage.clone()).await;
    settle().await;
    assert_eq!(storage.content().state.applied.map(term_and_index), Some((1, 3)));
    assert_eq!(storage.content().purged, None);
    assert_eq!(log_of(&cluster, 5), [(0, 0), (1, 1), (2, 2)]);
}
