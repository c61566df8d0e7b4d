//! What a property test tells its user, and when.

use std::io::{BufRead as _, BufReader};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::{Command, Stdio};

use orrery_harness::property::prelude::*;

use crate::support::peers::{Flaw, Peer, hang_if, peers};

fn message(test: PropertyTest<Peer>) -> String {
    let run = || test.run(0..3);
    *catch_unwind(AssertUnwindSafe(run)).expect_err("the test fails").downcast().unwrap()
}

#[test]
fn a_copy_that_differs_from_its_original_is_named() {
    for (flaw, handler) in [(Flaw::CopyForgets, "on_"), (Flaw::CopyForgetsHidden, "on_timer")] {
        let message = message(peers(flaw));
        assert!(message.starts_with("a copy of a node differs from its original"), "{message}");
        for part in [handler, "`Clone`", "`Replayed<Peer>`"] {
            assert!(message.contains(part), "{part} is missing in:\n{message}");
        }
        assert!(!message.contains("HashMap"), "{message}");
    }
    orrery_harness::sweep::<orrery_sim::Replayed<Peer>>(Flaw::CopyForgets).run(0..3);
}

/// Runs an ignored test of this file with seed 7, as `cargo test` does. Returns whether it passed, the lines that
/// appeared at once, and what the test runner printed at the end.
fn under_cargo_test(name: &str, timeout: &str) -> (bool, Vec<String>, String) {
    let mut child = Command::new(std::env::current_exe().unwrap())
        .args(["--ignored", "--exact", &format!("messages::{name}")])
        .envs([
            ("ORRERY_SEED", "7"),
            ("ORRERY_HANG", timeout),
            ("LC_ALL", "C.UTF-8"),
            ("TERM", "dumb"),
        ])
        .env_remove("RUST_TEST_NOCAPTURE")
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let at_once =
        BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap).collect();
    let output = child.wait_with_output().unwrap();
    (output.status.success(), at_once, String::from_utf8(output.stdout).unwrap())
}

#[test]
#[ignore = "fails on purpose"]
fn breaks_a_claim() {
    peers(Flaw::None).always("young", |w| w.up().all(|peer| peer.ticks < 20)).run(0..100);
}

#[test]
fn the_seed_and_the_claim_are_told_before_shrinking() {
    let (has_passed, at_once, at_the_end) = under_cargo_test("breaks_a_claim", "");
    let first = "messages::breaks_a_claim: seed 7 fails: young: it does not hold, at ";
    assert!(
        !has_passed && at_once.first().is_some_and(|line| line.starts_with(first)),
        "{at_once:?}"
    );
    assert!(at_once[1].contains("ORRERY_SEED=messages::breaks_a_claim@7~"), "{at_once:?}");
    assert!(at_the_end.contains("The smallest run"), "{at_the_end}");
    assert!(at_the_end.contains('●'), "no lanes:\n{at_the_end}");
}

#[test]
#[ignore = "fails on purpose"]
fn hangs() {
    peers(Flaw::HangsInTimer).faults(faults::none()).run(0..100);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_handler_that_never_returns_is_named_and_fails_its_test() {
    let (has_passed, at_once, at_the_end) = under_cargo_test("hangs", "3");
    // The node hangs without any fault, and so already in the run of seed 0 that measures its timers.
    let first = "messages::hangs: seed 0: `on_timer` of n2 has not returned for 2s, in event ";
    assert!(!has_passed && at_once.len() == 1 && at_once[0].starts_with(first), "{at_once:?}");
    for part in ["`on_timer` of n2 has not returned for 3s", "ORRERY_HANG=60", "ORRERY_SEED=0 "] {
        assert!(at_the_end.contains(part), "{part} is missing in:\n{at_the_end}");
    }
    let (.., at_the_end) = under_cargo_test("hangs", "soon");
    assert!(at_the_end.contains("ORRERY_HANG=soon is not a number of seconds"), "{at_the_end}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_restart_a_claim_or_a_smaller_run_that_hangs_is_named() {
    let error = |test: PropertyTest<Peer>| {
        test.hangs_after(secs(1)).find(0..100).expect_err("a call hangs").to_string()
    };
    let restart = error(peers(Flaw::HangsInRestart));
    assert!(restart.contains("`on_start` of n"), "{restart}");
    let claim = error(peers(Flaw::None).always("endless", |w| hang_if(w.world().events() == 50)));
    assert!(claim.contains("the property `endless` has not returned for 1s"), "{claim}");
    let test = peers(Flaw::None).faults(faults::none());
    let smaller = error(test.always("young", |w| {
        hang_if(w.world().node_count() < 3) && w.up().all(|peer| peer.ticks < 3)
    }));
    assert!(smaller.starts_with("seed 0: ") && smaller.contains("in a smaller run"), "{smaller}");
}

#[test]
#[ignore = "needs an optimised build"]
fn the_limit_is_for_one_call_and_can_be_lifted() {
    let slow = || peers(Flaw::Dawdles).faults(faults::none());
    let seeds = 10 * std::thread::available_parallelism().unwrap().get() as u64;
    // Each thread is busy for three seconds.
    assert!(slow().hangs_after(secs(2)).find(0..seeds).unwrap().is_none());
    assert!(slow().hangs_after(secs(0)).find(0..1).unwrap().is_none());
}

#[test]
fn a_claim_that_panics_fails_its_test() {
    let test = peers(Flaw::None).always("careless", |w| w.node(1).unwrap().ticks < 1_000);
    assert!(catch_unwind(AssertUnwindSafe(|| test.find(0..100))).is_err());
}
