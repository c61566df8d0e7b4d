//! `.check()` finds six classic mistakes at every pace, and passes their correct twins.
//!
//! Each test tries one pace with one seed, and all paces with three seeds if `ORRERY_ALL` is set.

mod ack_before_sync;
mod dual_write;
mod lease_from_reply;
mod lock_without_fencing;
mod pace;
mod read_at_deposed_leader;
mod retry_without_key;

use orrery_harness::Testable;
use orrery_harness::prelude::*;
use serde::Serialize;

use pace::Pace;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct Config {
    is_wrong: bool,
    pace: Pace,
}

/// `sample` is the pace that is always tried.
#[expect(clippy::print_stdout, reason = "the nightly job reports these counts")]
fn check_row<N: Testable>(test: fn(bool, Pace) -> PropertyTest<N>, rule: &str, sample: Pace) {
    let is_whole = crate::tests_all();
    for pace in Pace::ALL.into_iter().filter(|pace| is_whole || *pace == sample) {
        let seeds = if is_whole { 3 } else { 1 };
        let mut finds = 0;
        for seed in 1..=seeds {
            if let Some(found) = test(true, pace).find_by_checking(seed).unwrap() {
                let failure = found.report.violation.as_ref().unwrap();
                assert_eq!(failure.rule, rule, "{pace:?}: {found}");
                finds += 1;
            }
        }
        println!("{pace:?}: {finds} of {seeds} seeds find the mistake");
        assert_eq!(finds, seeds, "{pace:?}: a seed misses the mistake");
        let twin = test(false, pace);
        let found = if is_whole { twin.find_by_checking(1) } else { twin.find_by_hunting(50_000) };
        if let Some(found) = found.unwrap() {
            panic!("{pace:?}: the twin fails: {found}");
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn retry_without_key() {
    check_row(retry_without_key::test, retry_without_key::RULE, Pace::Ticks);
}

#[test]
#[ignore = "needs an optimised build"]
fn lock_without_fencing() {
    check_row(lock_without_fencing::test, lock_without_fencing::RULE, Pace::Times15);
}

#[test]
#[ignore = "needs an optimised build"]
fn lease_from_reply() {
    check_row(lease_from_reply::test, lease_from_reply::RULE, Pace::Times1000);
}

#[test]
#[ignore = "needs an optimised build"]
fn read_at_deposed_leader() {
    check_row(read_at_deposed_leader::test, read_at_deposed_leader::RULE, Pace::Times15);
}

#[test]
#[ignore = "needs an optimised build"]
fn ack_before_sync() {
    check_row(ack_before_sync::test, ack_before_sync::RULE, Pace::Short);
}

#[test]
#[ignore = "needs an optimised build"]
fn dual_write() {
    check_row(dual_write::test, dual_write::RULE, Pace::Times1000);
}
