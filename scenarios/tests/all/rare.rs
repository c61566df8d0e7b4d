//! Schedules that sweeps seldom or never draw. Each file in `rare` is a script for one of them.

use std::path::{Path, PathBuf};

use orrery_harness::{Case, RunOptions, Verdict};
use orrery_scenarios::{Catalogue, registry};

#[test]
fn scripts_of_rare_schedules_pass() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/all/rare");
    let mut paths: Vec<PathBuf> = folder.read_dir().unwrap().map(|it| it.unwrap().path()).collect();
    paths.sort();
    assert!(!paths.is_empty());
    let (catalogue, registry) = (Catalogue::builtin(), registry());
    for path in paths {
        let scenario = catalogue.load(path.to_str().unwrap()).unwrap();
        let mut case = scenario.case(&registry, None, &[], &[]).unwrap();
        let subject = registry.get(&case.protocol).unwrap();
        if subject.has_conformance_rules() {
            case.checks.add_conformance();
        }
        let report = subject.run(&case, &RunOptions::default()).unwrap();
        assert_eq!(report.verdict, Verdict::Pass, "{}\n{:#?}", path.display(), report.violation);
    }
}

#[test]
fn heuristic_damage_is_reported_once_and_only_for_a_wrong_decision() {
    for (name, damage) in [("unused", 0), ("right", 0), ("confirmed", 0), ("wrong", 1)] {
        let path = format!("{}/tests/all/rare/{name}-heuristic.toml", env!("CARGO_MANIFEST_DIR"));
        let scenario = Catalogue::builtin().load(&path).unwrap();
        let case = scenario.case(&registry(), None, &[], &[]).unwrap();
        let report = registry().get("commit").unwrap().run(&case, &RunOptions::default()).unwrap();
        assert_eq!(report.stats["damage"].value, damage, "{name}");
    }
}

#[test]
fn a_chain_survives_old_configurations() {
    let scenario = Catalogue::builtin().load("replication/chain-repair-chaos").unwrap();
    // In the first run, two servers take each other for the tail. In the second, a former tail restarts and is told
    // that it is the tail.
    for seed in [5_002_550, 5_002_687] {
        let case = scenario.case(&registry(), Some(seed), &[], &[]).unwrap();
        let case = Case { event_budget: 50_000, ..case };
        let report = registry().get("chain").unwrap().run(&case, &RunOptions::default()).unwrap();
        assert_eq!(report.verdict, Verdict::Pass, "{seed}: {:#?}", report.violation);
    }
}
