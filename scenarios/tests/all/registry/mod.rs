//! What every registered protocol must do, also a new one. The data files are read at each start, so a change needs no
//! build.

mod sweeps;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use orrery_harness::{Case, RunOptions, Verdict};
use orrery_run::runner::Runner;
use orrery_scenarios::{Catalogue, registry};
use orrery_sim::Digest;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use crate::support::case;

/// The rows of a file in this folder, by protocol.
fn read<Row: DeserializeOwned>(name: &str) -> BTreeMap<String, Vec<Row>> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/all/registry").join(name);
    let text = std::fs::read_to_string(path).unwrap();
    toml::from_str(&text).unwrap_or_else(|error| panic!("{name}: {error}"))
}

pub(crate) fn start(case: &Case, check_purity: bool) -> Runner {
    let definition = registry().get(&case.protocol).unwrap().shared_definition();
    Runner::new(&*definition, case, &RunOptions { check_purity, ..RunOptions::default() }).unwrap()
}

/// All scenarios with random faults, and one scenario of each protocol that has none.
fn cases_of_all_protocols() -> Vec<Case> {
    let catalogue = Catalogue::builtin();
    let all = catalogue.names().map(|name| case(name, &[]));
    let (mut cases, scripts): (Vec<_>, Vec<_>) =
        all.filter(|case| case.expect == Verdict::Pass).partition(|case| case.swarm.is_some());
    for subject in registry().all().filter(|subject| !subject.runs_programs()) {
        let name = subject.name();
        if cases.iter().all(|case| case.protocol != name) {
            let script = scripts.iter().find(|case| case.protocol == name);
            cases.push(script.unwrap_or_else(|| panic!("`{name}` has no scenario")).clone());
        }
    }
    cases
}

#[test]
#[ignore = "needs an optimised build"]
fn handlers_are_pure_and_a_seed_or_a_copy_gives_the_same_run() {
    let mut seen = BTreeSet::new();
    for mut case in cases_of_all_protocols() {
        let name = &case.scenario;
        if !crate::tests_all() {
            let is_first = seen.insert(case.protocol.clone());
            case.event_budget = if is_first { 1_500 } else { 300 };
        }
        let report = start(&case, true).finish();
        assert!(matches!(report.verdict, Verdict::Pass | Verdict::Unknown), "{report:#?}");

        let mut original = start(&case, false);
        while original.world().events() < report.events / 2 && original.step() {}
        for (id, node) in original.world().up() {
            assert!(Digest::of(node).is_ok(), "{name}: the state of {id} has no digest");
        }
        let copy = original.clone();
        assert_eq!(original.finish(), report, "{name}: the same seed");
        assert_eq!(copy.finish(), report, "{name}: a copy");

        if case.swarm.is_some() {
            let other = start(&Case { seed: case.seed + 1, ..case.clone() }, false).finish();
            assert_ne!(other.digest, report.digest, "{name}: another seed");
        }
    }
}

/// A row of `parameters.toml`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Configuration {
    nodes: u32,
    parameters: Json,
    error: Option<String>,
}

#[test]
fn parameters_that_make_no_sense_are_refused() {
    for (protocol, rows) in read::<Configuration>("parameters.toml") {
        let definition = registry().get(&protocol).expect(&protocol).shared_definition();
        for row in rows {
            let found = definition.with(&row.parameters).expect(&protocol).set_up(row.nodes).err();
            match (&found, &row.error) {
                (Some(found), Some(words)) if found.contains(words) => {}
                _ => assert_eq!(found, row.error, "{protocol}: {row:?}"),
            }
        }
    }
}

#[test]
fn unknown_parameters_and_operations_are_refused() {
    let workload = orrery_sim::testing::workload(1, &[("misspelt", 1)]);
    for subject in registry().all().filter(|subject| !subject.runs_programs()) {
        let name = subject.name();
        let error = subject.complete_parameters(&json!({ "misspelt": 1 }), 5).expect_err(name);
        assert!(error.contains("misspelt"), "{name}: {error}");
        subject.definition().generator(&workload).map(drop).expect_err(name);
    }
}
