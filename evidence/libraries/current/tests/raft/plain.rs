//! The library's bugs without Orrery. Each test asserts what version 0.7.0 does, and its comment says what would be right.

mod cluster;

use raft::eraftpb::ConfChangeType::{AddLearnerNode, RemoveNode};
use raft::eraftpb::MessageType::{MsgAppend, MsgHeartbeatResponse, MsgReadIndex, MsgSnapshot};
use raft::storage::MemStorage;
use raft::{RawNode, SnapshotStatus, StateRole};

use cluster::Cluster;

/// More than the longest election timeout of the default configuration.
const TICKS: usize = 50;

/// The leader should commit the write or step down.
#[test]
#[should_panic(expected = "called `Option::unwrap()` on a `None` value")]
fn a_removed_leader_panics_at_the_next_commit() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[]);
    cluster.change(RemoveNode, 1);
    cluster.write(1, "a");
    cluster.deliver_all();
}

/// The leader should step down, so that nodes 2 and 3 elect another.
#[test]
fn a_removed_leader_blocks_the_cluster() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[]);
    cluster.change(RemoveNode, 1);
    cluster.deliver_all();
    for _ in 0..10 * TICKS {
        for id in 1..=3 {
            cluster.call(id, RawNode::tick);
        }
        cluster.write(2, "a");
        cluster.deliver_all();
    }
    assert_eq!(cluster.node(1).library.raft.state, StateRole::Leader);
    assert!(cluster.node(2).applied.is_empty());
}

/// Node 1 should not answer without node 2, which is the only voter.
#[test]
fn a_leader_that_is_no_voter_serves_a_stale_read() {
    for change in [RemoveNode, AddLearnerNode] {
        let mut cluster = Cluster::new(&[1, 2], &[]);
        cluster.change(change, 1);
        cluster.deliver_all();
        cluster.campaign(2);
        cluster.write(2, "a");
        assert_eq!(cluster.node(2).applied, ["a"]);

        cluster.call(1, |library| library.read_index(b"read".to_vec()));
        let old = cluster.node(1);
        assert_eq!(old.reads[0].index, old.library.raft.raft_log.applied);
        assert!(old.applied.is_empty());
    }
}

/// Node 1 should not answer the second read, because no node has confirmed its leadership since that began.
#[test]
fn a_duplicate_of_a_forwarded_read_makes_another_read_stale() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[]);
    cluster.call(2, |library| library.read_index(b"first".to_vec()));
    let request = cluster.take(|it| it.msg_type == MsgReadIndex).unwrap();
    cluster.step(request.clone());
    cluster.deliver(|it| it.from != 3);
    let late = cluster.take(|it| it.msg_type == MsgHeartbeatResponse).unwrap();

    cluster.campaign(2);
    cluster.deliver_among(&[2, 3]);
    cluster.write(2, "a");
    cluster.deliver_among(&[2, 3]);
    assert_eq!(cluster.node(2).applied, ["a"]);

    cluster.call(1, |library| library.read_index(b"second".to_vec()));
    cluster.step(request);
    cluster.step(late);
    let old = cluster.node(1);
    assert_eq!(old.reads[0].request_ctx, b"second");
    assert_eq!(old.reads[0].index, old.library.raft.raft_log.applied);
    assert!(old.applied.is_empty());
}

/// Node 3 should campaign, or wait until the snapshot is durable.
#[test]
#[should_panic(expected = "unexpected error getting unapplied entries")]
fn an_election_timeout_panics_while_a_snapshot_is_not_durable() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[]);
    cluster.write(1, "a");
    cluster.write(1, "b");
    cluster.deliver_among(&[1, 2]);
    cluster.in_flight.clear();
    cluster.call(1, |library| library.store().wl().compact(3)).unwrap();
    cluster.call(1, RawNode::ping);
    cluster.deliver(|it| it.msg_type != MsgSnapshot);
    let snapshot = cluster.take(|it| it.msg_type == MsgSnapshot).unwrap();

    cluster.node(3).library.step(snapshot).unwrap();
    cluster.work_without_sync(3);
    for _ in 0..TICKS {
        cluster.node(3).library.tick();
    }
}

/// Node 2 should wait until its entries are durable.
#[test]
#[should_panic(expected = "left == right")]
fn the_only_voter_panics_if_it_campaigns_before_its_log_is_durable() {
    let mut cluster = Cluster::new(&[1, 2], &[]);
    cluster.change(AddLearnerNode, 1);
    cluster.deliver_all();
    cluster.write(1, "a");
    let append = cluster.take(|it| it.msg_type == MsgAppend).unwrap();

    cluster.node(2).library.step(append).unwrap();
    cluster.work_without_sync(2);
    for _ in 0..TICKS {
        cluster.node(2).library.tick();
    }
}

/// The messages of term 2 should wait until that term is durable. Both nodes would then apply "b".
#[test]
fn the_only_voter_uses_a_term_twice_and_its_learner_diverges() {
    let mut cluster = Cluster::new(&[1], &[2]);
    let storage = cluster.node(1).library.store().clone();
    let durable = MemStorage::new_with_conf_state(([1], [2]));
    durable.wl().append(&cluster.node(1).library.raft.raft_log.all_entries()).unwrap();
    durable.wl().set_hardstate(storage.rl().hard_state().clone());

    cluster.restart(1, storage);
    cluster.node(1).library.campaign().unwrap();
    cluster.node(1).library.propose(vec![], "a".into()).unwrap();
    cluster.work_without_sync(1);
    cluster.deliver(|it| it.to == 2);
    let response = cluster.take(|it| it.to == 1).unwrap();
    cluster.node(1).library.step(response).unwrap();
    cluster.work_without_sync(1);
    cluster.deliver(|it| it.to == 2);
    cluster.in_flight.clear();

    cluster.restart(1, durable);
    cluster.campaign(1);
    cluster.write(1, "b");
    cluster.deliver_all();
    assert_eq!(cluster.node(1).applied, ["b"]);
    assert_eq!(cluster.node(2).applied, ["a"]);
}

/// Node 2 should ignore a snapshot that is older than its request, and keep the entry that it has acknowledged.
#[test]
fn a_late_snapshot_after_a_request_loses_a_committed_write() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[]);
    cluster.write(1, "a");
    cluster.deliver_all();
    cluster.call(2, RawNode::request_snapshot).unwrap();
    cluster.deliver(|it| it.msg_type != MsgSnapshot);
    let late = cluster.take(|it| it.msg_type == MsgSnapshot).unwrap();
    let storage = cluster.node(2).library.store().clone();
    cluster.restart(2, storage);
    cluster.call(1, |library| library.report_snapshot(2, SnapshotStatus::Failure));
    cluster.call(1, RawNode::ping);
    cluster.deliver_all();

    cluster.write(1, "b");
    cluster.deliver(|it| it.to == 1 || (it.to == 2 && !it.entries.is_empty()));
    assert_eq!(cluster.node(1).applied, ["a", "b"]);
    cluster.call(2, RawNode::request_snapshot).unwrap();
    cluster.step(late);
    cluster.in_flight.clear();

    cluster.campaign(3);
    cluster.deliver_among(&[2, 3]);
    cluster.write(3, "c");
    cluster.deliver_among(&[2, 3]);
    assert_eq!(cluster.node(3).applied, ["a", "c"]);
}

/// Node 2 should acknowledge its entry while it waits for the snapshot, which must cover this entry.
#[test]
fn a_request_for_a_snapshot_blocks_the_cluster() {
    let mut cluster = Cluster::new(&[1, 2], &[]);
    cluster.write(1, "a");
    cluster.deliver(|it| it.to == 2);
    cluster.in_flight.clear();
    cluster.call(2, RawNode::request_snapshot).unwrap();
    for _ in 0..10 * TICKS {
        cluster.call(1, RawNode::tick);
        cluster.call(2, RawNode::tick);
        while let Some(message) = cluster.take(|_| true) {
            // No snapshot can cover an entry that is not committed. `MemStorage` would state a wrong index instead.
            cluster.node(1).library.store().wl().trigger_snap_unavailable();
            cluster.step(message);
        }
    }
    assert_eq!(cluster.node(1).library.raft.state, StateRole::Leader);
    assert!(cluster.node(1).applied.is_empty());
}

/// The leader should add entries to a waiting message only if they follow its index. It would then not commit "c" alone.
#[test]
fn batch_append_commits_an_entry_that_only_the_leader_has() {
    let mut cluster = Cluster::new(&[1, 2, 3], &[]);
    cluster.node(1).library.set_batch_append(true);
    cluster.write(1, "a");
    cluster.write(1, "b");
    let first = cluster.take(|it| it.to == 2).unwrap();
    let second = cluster.take(|it| it.to == 2).unwrap();
    cluster.step(second.clone());
    cluster.step(first);
    cluster.step(second);
    let rejection = cluster.take(|it| it.reject).unwrap();
    cluster.in_flight.clear();
    cluster.call(1, RawNode::ping);
    cluster.deliver(|it| it.to == 2);
    let response = cluster.take(|it| it.msg_type == MsgHeartbeatResponse).unwrap();

    // The leader takes two messages before its next `Ready`.
    cluster.node(1).library.step(response).unwrap();
    cluster.step(rejection);
    let append = cluster.take(|it| it.msg_type == MsgAppend).unwrap();
    assert_eq!((append.index, append.entries[0].index), (3, 2));
    cluster.step(append);
    cluster.deliver(|it| it.to == 1);

    cluster.write(1, "c");
    assert_eq!(cluster.node(1).applied, ["a", "b", "c"]);
    assert_eq!(cluster.node(2).library.raft.raft_log.last_index(), 3);
    assert_eq!(cluster.node(3).library.raft.raft_log.last_index(), 1);
}
