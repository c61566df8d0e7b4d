//! Sweeps and statistical tests.

use orrery_harness::sweep::SweepReport;
use orrery_scenarios::{Answer, AnswerTable};
use orrery_search::sweep::Summary;
pub(crate) use orrery_search::sweep::exp;

use crate::support::{case_with, sweep};

/// How many standard errors a mean may be off. The test is two-sided, with a false alarm in 150 000.
const Z: f64 = 4.5;

/// The statistics of `runs` runs of a scenario. None may miss a goal. With a bug, invariants are not checked, so that a
/// wrong variant still reaches its statistic.
#[track_caller]
pub(crate) fn measure(name: &str, settings: &[&str], bug: Option<&str>, runs: u64) -> SweepReport {
    let mut case = case_with(name, Some(0), settings, bug.as_slice());
    if bug.is_some() {
        case.checks.invariants = Some(vec![]);
    }
    let report = sweep(&case, 0..runs);
    assert!(report.as_expected, "{name}: {:?} {:?}", report.failures, report.problems);
    report
}

/// The same, with settings that are separated by spaces.
#[track_caller]
pub(crate) fn measure_words(name: &str, words: &str, bug: Option<&str>, runs: u64) -> SweepReport {
    measure(name, &words.split_whitespace().collect::<Vec<_>>(), bug, runs)
}

/// Mean and variance of the `k`-th smallest of `n` independent exponential times of mean one.
pub(crate) fn order_statistic(n: u32, k: u32) -> (f64, f64) {
    let missing = (n - k + 1)..=n;
    missing.fold((0.0, 0.0), |(mean, variance), j| {
        let step = 1.0 / f64::from(j);
        (mean + step, variance + step * step)
    })
}

/// Whether the mean of independent runs agrees with `expected`, by the standard error of the runs.
pub(crate) fn agrees(measured: &Summary, expected: f64) -> bool {
    (measured.mean - expected).abs() <= Z * measured.se
}

/// Whether the mean of `count` independent draws with a known variance agrees with `expected`.
pub(crate) fn agrees_exactly(measured: &Summary, expected: f64, variance: f64, count: u64) -> bool {
    (measured.mean - expected).abs() <= Z * (variance / count as f64).sqrt()
}

/// The measured cells of the table in `scenarios/answers` that begins with this column. Each must agree with its answer.
pub(crate) fn measure_table(family: &str, first_column: &str, runs: u64) -> Vec<Vec<Summary>> {
    let (_, tables) = AnswerTable::builtin().into_iter().find(|it| it.0 == family).unwrap();
    let table = tables.iter().find(|table| table.columns[0] == first_column).unwrap();
    let mut rows = vec![];
    for row in &table.rows {
        let report = measure(&table.scenario, &table.settings(row).collect::<Vec<_>>(), None, runs);
        let cells: Vec<Summary> = table.columns.iter().map(|name| report.stats[name]).collect();
        for (cell, text) in cells.iter().zip(&row.answers) {
            let Answer { value, rounding } = Answer::read(text).unwrap();
            assert!(cell.agrees(value, rounding), "{:?}: {cell:?}, not {text}", row.set);
        }
        rows.push(cells);
    }
    rows
}
