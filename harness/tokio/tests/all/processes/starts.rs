//! Each start is a new process.

use std::hash::{BuildHasher, RandomState};
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};

use orrery_tokio::prelude::*;

use super::{Named, calm, outcome, outcomes, programs, reboot, see};
use crate::support::{assert_has, message};

programs!(counts_starts, identity, destructor, exits, exits_with_error, overflows, panics, spawns);

static STARTS: AtomicU32 = AtomicU32::new(0);

async fn counts_starts(host: Host<Named>) -> Result {
    see((host.incarnation(), STARTS.fetch_add(1, SeqCst)));
    Ok(())
}

#[test]
fn statics_are_shared_with_no_other_node_or_start_nor_with_the_test() {
    STARTS.store(7, SeqCst);
    assert_eq!(outcome("counts_starts", 3, reboot(), 0), "(1, 0)");
    assert_eq!(STARTS.load(SeqCst), 7);
}

async fn identity(_: Host<Named>) -> Result {
    assert_eq!(std::thread::available_parallelism()?.get(), 2);
    let mut branches = vec![];
    for _ in 0..20 {
        branches.push(tokio::select! { () = async {} => 0, () = async {} => 1 });
    }
    see((RandomState::new().hash_one(0), std::process::id(), fastrand::u64(..), branches));
    Ok(())
}

#[test]
fn entropy_and_ids_depend_only_on_the_seed() {
    let here = outcomes("identity", 3);
    assert_eq!(here.len(), 3);
    // Another thread has another template.
    assert_eq!(here, std::thread::spawn(|| outcomes("identity", 3)).join().unwrap());
}

async fn destructor(_: Host<Named>) -> Result {
    struct Spins;
    impl Drop for Spins {
        fn drop(&mut self) {
            loop {
                std::fs::write("clean", "").unwrap();
            }
        }
    }
    let _spins = Spins;
    see(std::fs::exists("clean")?);
    std::future::pending().await
}

#[test]
fn a_crash_runs_no_destructor() {
    assert_eq!(outcome("destructor", 1, reboot(), 0), "false");
}

async fn exits(_: Host<Named>) -> Result {
    std::process::exit(0)
}

async fn exits_with_error(_: Host<Named>) -> Result {
    eprintln!("no settings");
    std::process::exit(3)
}

async fn overflows(_: Host<Named>) -> Result {
    fn descend(above: &[u8]) -> u8 {
        if above.is_empty() { 0 } else { 1 + descend(std::hint::black_box(&[0; 8192])) }
    }
    see(descend(&[0]));
    Ok(())
}

async fn panics(_: Host<Named>) -> Result {
    std::thread::spawn(|| panic!("it broke"));
    Ok(())
}

async fn spawns(_: Host<Named>) -> Result {
    see(std::process::Command::new("true").status());
    Ok(())
}

#[test]
fn the_end_of_a_process_stops_its_node_or_fails_the_run() {
    assert_eq!(outcomes("exits", 1), ["down"]);
    for (program, words) in [
        ("exits_with_error", "exited with status 3, after printing: no settings"),
        ("overflows", "SIGSEGV"),
        ("spawns", "one process"),
    ] {
        assert_has(&message(|| outcomes(program, 1)), &[words]);
    }
    assert_has(
        &calm("panics").find(0..1).unwrap().unwrap().summary(),
        &["n1", "it broke", "starts.rs:"],
    );
}
