//! A schedule proves each mistake. No test searches for one, so running the tests reveals nothing about the search.

mod caspaxos;
mod keyspace;
mod oplog;
mod schedule;

use orrery_harness::hunt::Method;

use crate::store::property_test;
use crate::versions;

#[test]
fn correct_versions_pass_a_sweep() {
    property_test::<crate::caspaxos::Replica>(None, 3).run(0..100);
    property_test::<crate::oplog::Member>(None, 3).run(0..100);
    property_test::<crate::keyspace::Server>(None, 3).run(0..100);
    property_test::<crate::keyspace::Server>(None, 5).run(0..100);
}

#[test]
fn correct_versions_pass_a_short_hunt() {
    for version in versions::all().iter().filter(|version| version.is_correct) {
        let find = version.hunt(1, 200_000, Method::ALL).unwrap();
        assert!(find.is_none(), "{} fails", version.name);
    }
}
