//! Loads, runs and sweeps scenarios of the built-in protocols.

use std::ops::Range;
use std::sync::LazyLock;

use orrery_harness::sweep::SweepReport;
use orrery_harness::{Case, Report, RunOptions};
use orrery_scenarios::{Catalogue, Override, Scenario, Token, registry};
use orrery_search::sweep::SweepOptions;

/// A scenario of the catalogue, or a file.
pub(crate) fn load(name: &str) -> Scenario {
    Catalogue::builtin().load(name).unwrap_or_else(|errors| panic!("{}", errors.plain()))
}

/// The case of a scenario, with settings as `--set` takes them.
pub(crate) fn case(name: &str, settings: &[&str]) -> Case {
    case_with(name, None, settings, &[])
}

pub(crate) fn case_with(name: &str, seed: Option<u64>, settings: &[&str], bugs: &[&str]) -> Case {
    let set: Vec<Override> = settings.iter().map(|text| text.parse().unwrap()).collect();
    let bugs: Vec<String> = bugs.iter().map(ToString::to_string).collect();
    let case = load(name).case(&registry(), seed, &set, &bugs);
    case.unwrap_or_else(|errors| panic!("{name} {settings:?}: {}", errors.plain()))
}

/// The case of a file with this text, or its errors.
pub(crate) fn case_of(text: &str) -> Result<Case, String> {
    let scenario = Scenario::from_text("x.toml", text);
    scenario.and_then(|it| it.case(&registry(), None, &[], &[])).map_err(|errors| errors.plain())
}

/// One case for each entry of the scenario's comparison, or else its only case.
pub(crate) fn compared_cases(scenario: &Scenario, seed: u64) -> Vec<Case> {
    let case = |set: &[Override]| scenario.case(&registry(), Some(seed), set, &[]).unwrap();
    let entry = |value| case(&[Override { key: "compare".into(), value }]);
    let cases: Vec<Case> = scenario.compared().into_iter().map(entry).collect();
    if cases.is_empty() { vec![case(&[])] } else { cases }
}

/// How many seeds of each scenario to try: 1, or the value of `ORRERY_CASES`.
#[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
pub(crate) fn seed_count() -> u64 {
    std::env::var("ORRERY_CASES").map_or(1, |count| count.parse().unwrap())
}

pub(crate) fn run(case: &Case) -> Report {
    registry().get(&case.protocol).unwrap().run(case, &RunOptions::default()).unwrap()
}

/// The id of each planted bug, and the committed token of a run that catches it.
pub(crate) fn bug_tokens() -> impl Iterator<Item = (&'static str, &'static str)> {
    let lines = include_str!("../../../tui/cli/bug-tokens.txt").lines();
    lines.map(|line| line.split_once(' ').expect(line))
}

pub(crate) fn case_of_token(token: &str) -> Case {
    let token: Token = token.parse().unwrap();
    let (scenario, seed, overrides, bugs) = token.resolve(&Catalogue::builtin()).unwrap();
    scenario.case(&registry(), Some(seed), &overrides, &bugs).unwrap()
}

/// The run of a planted bug's token.
pub(crate) struct PlantedRun {
    pub(crate) bug: &'static str,
    pub(crate) case: Case,
    pub(crate) report: Report,
}

/// The runs of all tokens. They are made once, for all tests that read them.
pub(crate) static PLANTED_RUNS: LazyLock<Vec<PlantedRun>> = LazyLock::new(|| {
    let planted_run = |(bug, token)| {
        let case = case_of_token(token);
        let report = run(&case);
        PlantedRun { bug, case, report }
    };
    bug_tokens().map(planted_run).collect()
});

pub(crate) fn sweep(case: &Case, seeds: Range<u64>) -> SweepReport {
    let options =
        SweepOptions { jobs: 0, stops_at_failure: false, failures_shown: 1, progress: &|_, _| {} };
    let registry = registry();
    let subject = registry.get(&case.protocol).unwrap();
    orrery_search::sweep::sweep(subject, case, &|seed| seed.to_string(), seeds, &options).unwrap()
}
