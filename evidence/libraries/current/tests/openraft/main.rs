//! A key-value store on openraft, with changes of membership, snapshots, transfers of leadership and reads by read index.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod log;
mod machine;
mod network;
mod plain;
mod properties;
mod server;
mod settings;
mod status;
mod types;

use orrery_harness::RunOptions;
use orrery_tokio::prelude::*;

use properties::{changes_under_partitions, under_faults};
use server::Server;
use settings::{Settings, Use};

fn in_processes(usage: Use) -> PropertyTest<Isolated<Server>> {
    under_faults(orrery_tokio::sweep_processes::<Server>(Settings::default()), usage)
}

/// This is faster, but the tasks of a node share one thread.
fn in_one_process(usage: Use) -> PropertyTest<Hosted<Server>> {
    under_faults(orrery_tokio::sweep::<Server>(Settings::default()), usage)
}

/// The rule and the facts of the first run that fails. `.find` would also shrink that run, which takes minutes.
fn first_violation(usage: Use) -> String {
    let (subject, mut case) = in_processes(usage).built();
    for seed in 0..100 {
        case.seed = seed;
        let report = subject.run(&case, &RunOptions::default()).expect("the test can be run");
        if let Some(violation) = report.violation {
            let text = format!("{}: {}", violation.rule, violation.facts.join("; "));
            println!("seed {seed} violates {text}");
            return text;
        }
    }
    panic!("no seed fails");
}

/// A minority of the nodes stays down after the faults. The runs must also reach all features.
#[test]
fn a_majority_of_the_members_is_enough() {
    in_one_process(Use::Right).faults(faults::all()).heals_only_a_core().run(0..20);
}

#[test]
fn hunt_in_processes() {
    in_processes(Use::Right).keep_going().hunt(5_000);
}

#[test]
fn hunt_in_one_process() {
    in_one_process(Use::Right).hunt(15_000);
}

/// A smaller space, which a hunt covers better.
#[test]
fn hunt_in_changes_under_partitions() {
    changes_under_partitions(orrery_tokio::sweep::<Server>(Settings::default())).hunt(30_000);
}

#[test]
fn an_unsynced_rename_loses_a_snapshot() {
    assert!(first_violation(Use::UnsyncedRename).contains("behind the purged logs"));
}

#[test]
fn an_early_read_is_stale() {
    assert!(first_violation(Use::EarlyRead).starts_with("linearizab"));
}
