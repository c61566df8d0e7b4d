//! Needs the crate `orrery`: `orrery = { git = "URL" }` in Cargo.toml, where URL is the address that Orrery was cloned
//! from.

use orrery::harness::RunOptions;
use orrery::scenarios::{Catalogue, Token, registry};

/// Figure 8: an entry on a majority of disks, and not committed
/// It failed: n1 committed entry 2 of term 2 as leader of term 4 at 0.456000s (#109); n5 leads term 5 and has entry 2 of term 3 at 0.652000s (#141)
#[test]
fn raft_figure_8_seed_8() {
    let token: Token = "raft/figure-8@8+bug=R1~95623301".parse().expect("a token");
    let (scenario, seed, overrides, bugs) =
        token.resolve(&Catalogue::builtin()).expect("its scenario");
    let registry = registry();
    let case = scenario.case(&registry, Some(seed), &overrides, &bugs).expect("its case");
    let subject = registry.get(&case.protocol).expect("its protocol");
    let fitted = scenario.fit(subject, case).expect("a case that can be run");
    let report = fitted.subject.run(&fitted.case, &RunOptions::default()).expect("a run");
    let failure = report.violation.expect("the planted bug is caught");
    assert_eq!(failure.rule, "Leader Completeness");
}
