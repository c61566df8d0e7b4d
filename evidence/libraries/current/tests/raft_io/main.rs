//! Tests of `raft-io` 1.0.0. The first ones pass, because the node works around the library's bugs. Each of the others
//! requires that a hunt finds one bug.

mod disk;
mod guards;
mod packet;
mod plain;
mod properties;
mod server;
mod store;

use orrery_harness::property::prelude::*;

use guards::Guard;
use properties::{
    ANY, PLAIN, Test, coverage, recovery, rules, safety, service, with_random_settings,
    with_requests,
};
use server::Config;
use store::Operation::{AddLearner, AddVoter, Promote, Remove, Snapshot, Transfer};

/// A hunt ends at its first failure, so a generous limit costs little time. A rare bug needs several million events on average.
/// With a limit near that average, any change of Orrery's random draws could make its test fail.
const MAX_EVENTS: u64 = 20_000_000;

/// Safety with all features.
#[track_caller]
fn administered(nodes: u32) -> Test {
    let test = with_random_settings(safety(nodes, PLAIN), PLAIN);
    let changes = [AddVoter(ANY), AddLearner, Promote, Remove(ANY)];
    coverage(rules(with_requests(test, changes))).administration([Transfer(ANY), Snapshot])
}

#[track_caller]
fn everything(nodes: u32) -> Test {
    service(administered(nodes)).converges(["voters"], secs(6))
}

#[track_caller]
fn assert_found(test: Test, property: &str) {
    assert_found_one_of(test, &[property]);
}

#[track_caller]
fn assert_found_one_of(test: Test, properties: &[&str]) {
    let found = test.find_by_hunting(MAX_EVENTS).expect("the test has a verdict");
    let finding = found.expect("the hunt finds the bug");
    assert!(properties.iter().any(|property| finding.summary().contains(property)), "{finding}");
}

const fn without(lifted: &'static [Guard]) -> Config {
    Config { lifted, ..PLAIN }
}

#[test]
fn fixed_members_survive_faults() {
    service(rules(safety(3, PLAIN))).heals_only_a_core().keep_going().hunt(100_000);
}

#[test]
fn three_nodes_survive_changes() {
    everything(3).keep_going().hunt(2_000_000);
}

#[test]
fn four_nodes_survive_changes() {
    everything(4).keep_going().hunt(2_000_000);
}

#[test]
fn a_sweep_reaches_all_features() {
    // About one run in forty promotes a learner.
    administered(3).run(0..500);
}

#[test]
fn a_node_that_does_not_sync_is_found() {
    assert_found(safety(3, Config { syncs: false, ..PLAIN }), "one leader per epoch");
}

#[test]
fn finds_a_commit_index_that_falls() {
    let config = without(&[Guard::OldEntries]);
    let test = with_random_settings(rules(safety(3, config)), config);
    assert_found(test, "never decreases (commit)");
}

#[test]
fn finds_two_leaders_after_two_changes() {
    let test = with_requests(safety(4, without(&[Guard::EarlyChange])), [Remove(ANY)]);
    // If the two leaders have different terms, the failure is that they commit different entries.
    assert_found_one_of(test, &["one leader per epoch", "one log"]);
}

#[test]
fn finds_a_stale_read_at_a_removed_leader() {
    let config = without(&[Guard::ReadAtRemovedLeader, Guard::LeaderOfTwoLeaves]);
    let test = with_requests(safety(2, config), [Remove(ANY)]);
    assert_found(test.faults(faults::all().down_at_most(1)), "linearizability");
}

#[test]
fn finds_a_read_that_a_removed_leader_confirms() {
    let test = rules(safety(3, without(&[Guard::ReadAtRemovedLeader])));
    assert_found(with_requests(test, [Remove(ANY)]), "a majority confirms each read");
}

#[test]
fn finds_a_read_that_an_old_probe_confirms() {
    let test = rules(safety(3, without(&[Guard::OldProbe])));
    assert_found(test, "a majority confirms each read");
}

#[test]
fn finds_a_removal_that_stops_all_elections() {
    let test = with_requests(safety(3, without(&[Guard::LeaderOfTwoLeaves])), [Remove(ANY)]);
    assert_found(recovery(test), "a write is served");
}

#[test]
fn finds_a_transfer_that_never_ends() {
    let test = with_requests(safety(3, PLAIN), [Transfer(ANY)]).heals_only_a_core();
    assert_found(recovery(test), "a write is served");
}

#[test]
fn finds_learners_that_are_dropped() {
    let test = with_requests(safety(3, PLAIN), [Remove(ANY), AddLearner, Transfer(ANY)]);
    assert_found(test.converges(["learners"], secs(4)), "convergence (learners)");
}
