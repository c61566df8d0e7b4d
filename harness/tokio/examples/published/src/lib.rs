//! What the tests of earlier versions share. `README.md` describes their bugs.

use std::ops::Range;

use orrery_tokio::orrery::harness::RunOptions;
use orrery_tokio::prelude::*;

/// Whether the script `fixed` runs the tests.
pub fn is_fixed() -> bool {
    std::env::var_os("FIXED").is_some()
}

/// Whether one of `seeds` fails with this text in its rule or its facts. Prints the smallest such run. Other failures are
/// passed over, because a frequent bug would hide a rare one.
pub fn finds<A: App>(
    test: impl Fn() -> PropertyTest<Hosted<A>>,
    mut seeds: Range<u64>,
    text: &str,
) -> bool {
    let (subject, mut case) = test().built();
    let found = seeds.find(|seed| {
        case.seed = *seed;
        let report = subject.run(&case, &RunOptions::default()).expect("the test can be run");
        report
            .violation
            .is_some_and(|it| it.rule.contains(text) || it.facts.concat().contains(text))
    });
    let Some(seed) = found else { return false };
    let failing = test().find(seed..seed + 1).expect("the test can be run");
    println!("seed {seed}: {}", failing.expect("the seed fails again"));
    true
}
