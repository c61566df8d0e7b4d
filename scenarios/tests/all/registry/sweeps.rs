//! The sweeps of `sweeps.toml`, which explains its keys.

use std::collections::BTreeMap;

use orrery_harness::case::Checks;
use orrery_harness::{Case, Report, Verdict};
use orrery_scenarios::registry;
use serde::Deserialize;

use super::{case, read, start};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Sweep {
    scenario: String,
    runs: u64,
    #[serde(default)]
    set: Vec<String>,
    #[serde(default)]
    vary: BTreeMap<String, Vec<toml::Value>>,
    #[serde(default)]
    totals_above: BTreeMap<String, i64>,
    #[serde(default)]
    bugs: Vec<String>,
}

impl Sweep {
    /// The seeds from 0 on, which take the combinations of `vary` in turn.
    fn cases(&self) -> impl Iterator<Item = Case> {
        let mut combinations = vec![self.set.clone()];
        for (key, values) in &self.vary {
            let extended = |set: Vec<String>| {
                let words = values.iter().map(|value| value.to_string().replace('"', ""));
                words.map(move |value| [&set[..], &[format!("{key}={value}")]].concat())
            };
            combinations = combinations.into_iter().flat_map(extended).collect();
        }
        assert!(combinations.len() as u64 <= self.runs, "{}: too few runs", self.scenario);
        let with = |set: &Vec<String>| {
            case(&self.scenario, &set.iter().map(String::as_str).collect::<Vec<_>>())
        };
        let cases: Vec<Case> = combinations.iter().map(with).collect();
        (0..).zip(cases.into_iter().cycle()).map(|(seed, case)| Case { seed, ..case })
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn nothing_goes_wrong_under_faults() {
    let mut problems = vec![];
    let by_protocol = read::<Sweep>("sweeps.toml");
    let most = crate::sample(1, usize::MAX);
    for sweep in by_protocol.values().flat_map(|sweeps| sweeps.iter().take(most)) {
        let runs = crate::sample(sweep.runs, 10 * sweep.runs);
        let cases = sweep.cases().take_while(|case| case.seed < runs);
        let reports: Vec<Report> = cases.map(|case| start(&case, false).finish()).collect();
        for Report { verdict, token, seed, violation, .. } in &reports {
            if *verdict != Verdict::Pass {
                problems.push(format!("{token} with seed {seed}: {verdict}, {violation:?}"));
            }
        }
        for (name, bound) in &sweep.totals_above {
            let values = reports.iter().filter_map(|report| report.stats.get(name));
            let total: i64 = values.map(|measured| measured.value).sum();
            if total <= *bound {
                problems.push(format!("{} {:?}: `{name}` is {total}", sweep.scenario, sweep.set));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
#[ignore = "needs an optimised build"]
fn random_faults_make_a_bug_violate_only_invariants_that_it_lists() {
    // The search for each bug ends after so many violations, or runs.
    let (violations, runs) = (crate::sample(1, 10), 200);
    let (registry, mut problems) = (registry(), vec![]);
    for (protocol, sweeps) in read::<Sweep>("sweeps.toml") {
        let bugs = registry.get(&protocol).expect(&protocol).bugs();
        for (sweep, id) in sweeps.iter().flat_map(|it| it.bugs.iter().map(move |id| (it, id))) {
            let bug = bugs.iter().find(|bug| bug.id == id).expect(id);
            let violated = sweep.cases().take(runs).filter_map(|case| {
                let case = Case { bugs: vec![id.clone()], checks: Checks::default(), ..case };
                let report = start(&case, false).finish();
                report.violation.filter(|_| report.verdict == Verdict::Fail).map(|it| it.rule)
            });
            let rules: Vec<String> = violated.take(violations).collect();
            if rules.is_empty() || rules.iter().any(|rule| !bug.breaks.contains(&rule.as_str())) {
                problems.push(format!("{id} violates {rules:?} in {}", sweep.scenario));
            }
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}
