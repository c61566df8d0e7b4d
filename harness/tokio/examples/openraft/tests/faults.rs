//! The store under all faults, and three wrong uses of openraft.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use orrery_tokio::orrery::harness::RunOptions;
use orrery_tokio::prelude::*;
use store::{Operation, Put, Store, Use};

fn operations() -> impl Strategy<Value = Operation> {
    let key = || prop_oneof![Just(String::from("x")), Just(String::from("y"))];
    prop_oneof![
        (key(), 0..1_000_u64).prop_map(|(key, value)| Operation::Put(Put { key, value })),
        key().prop_map(|key| Operation::Get { key }),
    ]
}

fn under_faults(usage: Use) -> PropertyTest<Isolated<Store>> {
    orrery_tokio::sweep_processes::<Store>(usage)
        .nodes(3)
        .clients(3, operations())
        .faults(faults::all())
        .outages(ms(0)..secs(2))
        .faults_for(secs(5))
        .linearizable(model::kv())
        .always("openraft runs", |w| w.up().find_map(|node| node.error.clone()).map_or(Ok(()), Err))
        .after_heal("served", secs(5), |w| w.history().answered_since_heal().next().is_some())
}

fn without_crashes(usage: Use) -> PropertyTest<Isolated<Store>> {
    under_faults(usage).faults(faults::all().except(Crash).except(Disk))
}

/// The property that the first failing seed violates. `.run` would print its counterexample.
///
/// `.find` would take many minutes: it shrinks without a time limit, and openraft fills 25 MB of tables at each start of a process.
fn violated(test: PropertyTest<Isolated<Store>>) -> String {
    let (subject, mut case) = test.built();
    for seed in 0..300 {
        case.seed = seed;
        let report = subject.run(&case, &RunOptions::default()).expect("the test can be run");
        if let Some(violation) = report.violation {
            println!("seed {seed} violates {}: {}", violation.rule, violation.facts.join("; "));
            return violation.rule;
        }
    }
    panic!("no seed fails");
}

#[test]
fn the_store_is_linearizable() {
    let test = under_faults(Use::Right);
    test.sometimes("a new leader", |w| w.up().any(|node| node.leads && node.term > 2)).run(0..300);
}

#[test]
fn the_hunt_finds_nothing() {
    under_faults(Use::Right).hunt(100_000);
}

#[test]
fn a_log_without_sync_is_caught() {
    violated(under_faults(Use::WithoutSync));
    without_crashes(Use::WithoutSync).run(0..20);
}

#[test]
fn a_deposed_leader_serves_stale_local_reads() {
    assert!(violated(without_crashes(Use::LocalReads)).starts_with("linearizab"));
}

/// `ensure_linearizable` then allows a read before the map is built again. The documentation of `enable_leader_restore` warns
/// of it.
#[test]
fn a_restored_leader_reads_from_a_map_that_is_behind() {
    assert!(violated(under_faults(Use::RestoredLeader)).starts_with("linearizab"));
    without_crashes(Use::RestoredLeader).run(0..20);
}
