//! Two async libraries in versions with known bugs. The tests have general claims and random faults, and no script.
//!
//! `Cargo.lock` holds the versions with the bugs, and each test expects to find one. The script `fixed` runs the same tests on the
//! next versions, and expects them to pass.

use std::ops::Range;

use orrery_tokio::prelude::*;

/// Checks that one of `seeds` fails with this text in its summary, or that none fails if `FIXED` is set.
pub fn expect_bug<A: App>(test: PropertyTest<Hosted<A>>, seeds: Range<u64>, summary: &str) {
    let is_fixed = std::env::var_os("FIXED").is_some();
    match test.find(seeds).expect("the test can be run") {
        Some(failing) => {
            assert!(!is_fixed && failing.summary().contains(summary), "{failing}");
            println!("seed {}: {failing}", failing.seed);
        }
        None => assert!(is_fixed, "the bug was not found"),
    }
}
