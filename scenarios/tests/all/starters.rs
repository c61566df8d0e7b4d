//! The scenario that `orrery new` writes runs unchanged. `examples/store` tests the protocol that it writes.

use orrery_harness::Verdict;
use orrery_scenarios::starter_scenario;

use crate::support::{case_of, run};

#[test]
fn the_scenario_passes() {
    let report = run(&case_of(&starter_scenario("my scenario")).unwrap());
    assert_eq!(report.verdict, Verdict::Pass, "{:#?}", report.violation);
}
