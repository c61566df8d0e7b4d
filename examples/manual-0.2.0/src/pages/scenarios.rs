//! `scenarios/README.md`

fn runs() {
    use orrery_scenarios::harness::{RunOptions, Verdict};
    use orrery_scenarios::{Catalogue, registry};

    let registry = registry();
    let scenario = Catalogue::builtin().load("raft/leader-crash").unwrap();
    let case = scenario.case(&registry, None, &[], &[]).unwrap();
    let protocol = registry.get(&case.protocol).expect("the case names a known protocol");
    let report = protocol.run(&case, &RunOptions::default()).unwrap();
    assert_eq!(report.verdict, Verdict::Pass);
}
