//! Schedules that sweeps seldom or never draw. Each file in `rare` is a script for one of them.

use std::path::{Path, PathBuf};

use orrery_harness::Verdict;
use orrery_scenarios::registry;

use crate::support::{case, run};

#[test]
#[ignore = "needs an optimised build"]
fn scripts_of_rare_schedules_pass() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/all/rare");
    let mut paths: Vec<PathBuf> = folder.read_dir().unwrap().map(|it| it.unwrap().path()).collect();
    paths.sort();
    assert!(!paths.is_empty());
    for path in paths {
        let mut case = case(path.to_str().unwrap(), &[]);
        if registry().get(&case.protocol).unwrap().definition().conformance().is_some() {
            case.checks.has_conformance = true;
        }
        let report = run(&case);
        assert_eq!(report.verdict, Verdict::Pass, "{}\n{:#?}", path.display(), report.violation);
    }
}
