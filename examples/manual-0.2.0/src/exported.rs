//! Needs the crate `orrery`: `orrery = { git = "URL" }` in Cargo.toml, where URL is the address that Orrery was cloned
//! from.

use orrery::harness::{RunOptions, Verdict};
use orrery::scenarios::{Catalogue, Token, registry};

/// A leader crashes; its successor has every committed entry
#[test]
fn raft_leader_crash_seed_42() {
    let token: Token = "raft/leader-crash@42~ed2eb300".parse().expect("a token");
    let (scenario, seed, overrides, bugs) =
        token.resolve(&Catalogue::builtin()).expect("its scenario");
    let registry = registry();
    let case = scenario.case(&registry, Some(seed), &overrides, &bugs).expect("its case");
    let subject = registry.get(&case.protocol).expect("its protocol");
    let fitted = scenario.fit(subject, case).expect("a case that can be run");
    let report = fitted.subject.run(&fitted.case, &RunOptions::default()).expect("a run");
    assert_eq!(report.verdict, Verdict::Pass, "{:#?}", report.violation);
}
