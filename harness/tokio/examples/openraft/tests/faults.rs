//! The store under all faults, and three wrong uses of openraft.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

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

#[test]
fn the_store_is_linearizable() {
    let test = under_faults(Use::Right);
    test.sometimes("a new leader", |w| w.up().any(|node| node.leads && 2 < node.term)).run(0..300);
}

#[test]
fn the_hunt_finds_nothing() {
    under_faults(Use::Right).hunt(100_000);
}

#[test]
fn a_log_without_sync_is_caught() {
    let failing = under_faults(Use::WithoutSync).find(0..300).unwrap().expect("it is wrong");
    assert!(failing.story.iter().any(|line| line.contains("crash")), "{failing}");
    println!("{failing}");
}

#[test]
fn a_deposed_leader_serves_stale_local_reads() {
    let test = under_faults(Use::LocalReads).faults(faults::all().except(Crash).except(Disk));
    let failing = test.find(0..300).unwrap().expect("it is wrong");
    assert!(failing.summary().starts_with("linearizab"), "{failing}");
    println!("{failing}");
}

/// `ensure_linearizable` then allows a read before the map is built again. The documentation of `enable_leader_restore` warns
/// of it.
#[test]
fn a_restored_leader_reads_from_a_map_that_is_behind() {
    let failing = under_faults(Use::RestoredLeader).find(0..300).unwrap().expect("it is wrong");
    assert!(failing.summary().starts_with("linearizab"), "{failing}");
    assert!(failing.story.iter().any(|line| line.contains("restart")), "{failing}");
    println!("{failing}");
}
