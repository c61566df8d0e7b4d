//! A `sweep` line, whose assertions are about the statistics of many runs.
#![expect(
    clippy::float_arithmetic,
    clippy::cast_precision_loss,
    clippy::cast_sign_loss,
    reason = "statistics of finished runs"
)]

use orrery_harness::sweep::SweepReport;
use orrery_scenarios::Scenario;
use orrery_search::sweep::two_sided;

use super::{Assertion, case_of, combinations};
use crate::known_answers::support::agrees;
use crate::support::sweep;

/// The significance level of the exact, two-sided test of a proportion.
const LEVEL: f64 = 6e-5;

pub(super) fn check(scenario: &Scenario, line: &str, all: &[Assertion<'_>]) -> Result<(), String> {
    let parse = || {
        let (options, seeds) = line.split_once(" --seeds ")?;
        let (first, end) = seeds.split_once("..")?;
        let seeds = first.parse::<u64>().ok()?..end.parse().ok()?;
        Some((combinations(options)?, seeds)).filter(|it| !it.1.is_empty())
    };
    let (commands, seeds) = parse().ok_or("a sweep ends with a range such as `--seeds 0..20`")?;
    for command in commands {
        let report = sweep(&case_of(scenario, &command)?, seeds.clone());
        if !report.as_expected {
            return Err(format!("{command}: {:?} {:?}", report.failures, report.problems));
        }
        if let Some(wrong) = all.iter().find(|it| holds(it, &report) != Some(true)) {
            let found = (report.stats.get(wrong.argument), report.probes.get(wrong.argument));
            return Err(format!("`{}`: {command} has {found:?}", wrong.text));
        }
    }
    Ok(())
}

/// `None` if the assertion is malformed, or its statistic has no value.
fn holds(assertion: &Assertion<'_>, report: &SweepReport) -> Option<bool> {
    let Assertion { text, query, argument, expected, .. } = *assertion;
    let summary = report.stats.get(argument);
    let value = match text.split_once(' ')?.0 {
        "mean" => summary?.mean,
        "proportion" => summary.filter(|it| it.n == report.counts.values().sum::<u64>())?.mean,
        "min" => summary?.min,
        "max" => summary?.max,
        "probe" => report.probes.get(argument)?.runs as f64,
        _ => return None,
    };
    let is_about = |mean: f64| match (query, summary?) {
        ("mean", it) => Some(agrees(it, mean)),
        ("proportion", it) => {
            Some(LEVEL <= two_sided((value * it.n as f64).round() as u64, it.n, mean))
        }
        _ => None,
    };
    Some(match expected.split(' ').collect::<Vec<_>>()[..] {
        [exact] => (value - number(exact)?).abs() <= 1e-9,
        ["above", bound] => number(bound)? < value,
        ["below", bound] => value < number(bound)?,
        ["about", mean] => is_about(number(mean)?)?,
        ["not", "about", mean] => !is_about(number(mean)?)?,
        _ => return None,
    })
}

/// Reads `0.5` or `1/6`.
fn number(text: &str) -> Option<f64> {
    let (numerator, denominator) = text.split_once('/').unwrap_or((text, "1"));
    Some(numerator.parse::<f64>().ok()? / denominator.parse::<f64>().ok()?)
}
