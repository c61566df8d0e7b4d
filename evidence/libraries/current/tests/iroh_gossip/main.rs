//! Tests of the module `proto` of `iroh-gossip` 0.101.0. The first ones have the properties that the library keeps. Each of
//! the others requires that a hunt finds one bug.

mod links;
mod packet;
mod peer;
mod plain;
mod properties;
mod rules;
mod topic;

use orrery_harness::property::prelude::*;

use peer::Config;
use properties::{
    CROWDED, REQUESTS, ROOMY, Test, coverage, delivery, leaving, safety, symmetry, upholds,
};

#[track_caller]
fn crowded_topics() -> Test {
    coverage(delivery(safety(Config { topics: 2, ..CROWDED }))).administration(REQUESTS)
}

#[track_caller]
fn assert_found(test: Test, events: u64, property: &str) {
    let found = test.find_by_hunting(events).expect("the test has a verdict");
    let finding = found.expect("the hunt finds the bug");
    assert!(finding.summary().contains(property), "{finding}");
}

#[test]
fn broadcasts_survive_a_hunt() {
    crowded_topics().keep_going().hunt(150_000);
}

#[test]
fn broadcasts_survive_a_sweep() {
    crowded_topics().run(0..15);
}

#[test]
fn views_with_room_become_symmetric() {
    let test = upholds(safety(ROOMY), rules::NEIGHBORS_STAY_CONNECTED);
    symmetry(delivery(test)).administration(REQUESTS).keep_going().hunt(150_000);
}

#[test]
fn a_peer_without_timers_is_found() {
    let test = delivery(safety(Config { fires_timers: false, ..ROOMY }));
    assert_found(test, 100_000, "broadcasts reach all connected peers");
}

#[test]
fn finds_a_one_sided_view_without_any_fault() {
    let test = symmetry(safety(CROWDED)).faults(faults::none());
    assert_found(test, 100_000, "views are symmetric");
}

#[test]
fn finds_a_neighbor_that_has_left() {
    let test = leaving(safety(ROOMY)).administration(REQUESTS);
    assert_found(test, 500_000, "a peer that has left is no neighbor");
}

#[test]
fn finds_a_neighbor_that_is_skipped() {
    let test = upholds(safety(ROOMY), rules::ALL_NEIGHBORS).administration(REQUESTS);
    assert_found(test, 100_000, rules::ALL_NEIGHBORS);
}

#[test]
fn finds_an_eager_peer_that_is_no_neighbor() {
    assert_found(upholds(safety(CROWDED), rules::ONLY_NEIGHBORS), 100_000, rules::ONLY_NEIGHBORS);
}

#[test]
fn finds_a_topic_that_closes_the_connection_of_another() {
    let test = upholds(safety(Config { topics: 2, ..CROWDED }), rules::NEIGHBORS_STAY_CONNECTED);
    assert_found(test, 100_000, rules::NEIGHBORS_STAY_CONNECTED);
}
