//! Hunts in tikv's `raft`, with changes of members, snapshots, transfers and reads by read index.
//!
//! A test whose name begins with `finds_` omits a precaution or adds a feature, and requires Orrery to find what then goes
//! wrong. The other tests avoid the library's bugs, and pass. `plain` shows the bugs without Orrery.

mod clients;
mod members;
mod plain;
mod properties;
mod protocol;
mod server;
mod storage;
mod store;

use orrery_harness::property::prelude::*;
use orrery_sim::NodeId;

use properties::{Test, Variant, liveness, safety};
use protocol::{Feature, Operation, Precaution};

/// The bug of the late snapshot needs about three million events on average.
/// With a limit near that average, any change of Orrery's random draws could make its test fail.
const MAX_EVENTS: u64 = 10_000_000;

#[test]
fn raft_is_safe() {
    safety(Variant::default()).check();
}

#[test]
fn raft_recovers() {
    liveness(Variant::default()).hunt(300_000);
}

#[test]
fn finds_a_read_that_does_not_await_its_index() {
    assert_finds(safety(Variant::without(Precaution::AwaitReadIndex)), "linearizability");
}

#[test]
fn finds_that_a_removed_leader_panics() {
    let variant = Variant::without(Precaution::StepDown).requests([Operation::Remove(NodeId(1))]);
    assert_finds(safety(variant), "`Option::unwrap()` on a `None` value");
}

#[test]
fn finds_that_a_removed_leader_blocks_the_cluster() {
    let variant = Variant::without(Precaution::StepDown).requests([Operation::Remove(NodeId(1))]);
    assert_finds(with_two_nodes(liveness(variant)), "clients are served");
}

#[test]
fn finds_that_a_demoted_leader_serves_a_stale_read() {
    let requests = [Operation::AddLearner(NodeId(1)), Operation::AddVoter(NodeId(1))];
    let variant = Variant::without(Precaution::StepDown).requests(requests);
    assert_finds(with_two_nodes(safety(variant)), "linearizability");
}

#[test]
fn finds_that_a_request_for_a_snapshot_blocks_the_cluster() {
    let variant = Variant::default().requests([Operation::RequestSnapshot]);
    // Long runs with this bug are slow to shrink.
    let test = liveness(variant).nodes(2).faults(faults::none().and(Message)).faults_for(ms(700));
    assert_finds(test, "clients are served");
}

#[test]
fn finds_that_a_late_snapshot_removes_an_acknowledged_entry() {
    let variant = Variant::without(Precaution::DropOldSnapshots);
    assert_finds(with_requests_for_snapshots(variant), "is out of range");
}

#[test]
fn requests_for_snapshots_are_safe_if_old_snapshots_are_dropped() {
    with_requests_for_snapshots(Variant::default()).hunt(MAX_EVENTS);
}

#[test]
fn finds_that_batch_append_acknowledges_missing_entries() {
    assert_finds(safety(Variant::with(Feature::BatchAppend)), "is out of range");
}

fn with_two_nodes(test: Test) -> Test {
    test.nodes(2).faults(faults::all().down_at_most(1))
}

fn with_requests_for_snapshots(variant: Variant) -> Test {
    // A hunt passes only if it has checked each property, so the members must change in some run.
    let requests = [Operation::RequestSnapshot, Operation::AddVoter(NodeId(1))];
    let test = safety(variant.requests(requests));
    test.nodes(2).faults(faults::none().and(Message)).faults_for(ms(700))
}

#[track_caller]
fn assert_finds(test: Test, expected: &str) {
    let found = test.find_by_hunting(MAX_EVENTS).expect("the test has a verdict");
    let failure = found.expect("the hunt finds a failure");
    println!("{failure}");
    assert!(failure.summary().contains(expected), "{}", failure.summary());
}
