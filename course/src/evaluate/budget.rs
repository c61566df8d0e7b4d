//! Compares the means of statistics with the bands of a budget.

use orrery_harness::sim::Millionths;

use super::bench::Bench;
use super::trials::Trial;
use crate::assignment::Band;
use crate::{Counts, Error, Failure, Outcome, Requirement};

/// Awards the points for trials that all pass.
pub(super) fn judge(
    bench: &Bench<'_>,
    requirement: &Requirement,
    trials: &[Trial<'_>],
    counts: Counts,
) -> Result<Outcome, Error> {
    let bands = requirement.bands.iter().map(|band| (band, exceeded(band, trials)));
    let kept = bands.clone().filter(|(_, exceeded)| exceeded.is_empty());
    let points = kept.map(|(band, _)| band.points).max().unwrap_or(0);
    let better = bands.filter(|(band, _)| points < band.points);
    let Some((band, exceeded)) = better.min_by_key(|(band, _)| band.points) else {
        return Ok(Outcome::passed(requirement, counts));
    };
    let compared = |name: &str| match mean(name, trials) {
        Some(mean) => format!(
            "the mean of {name} is {}, and the limit is {}",
            rounded_up(mean),
            band.most[name]
        ),
        None => format!("a run has no value for {name}, because no operation completed"),
    };
    let name = exceeded[0];
    let within = band.most.keys().filter(|statistic| !exceeded.contains(&statistic.as_str()));
    let costliest = trials.iter().rev().max_by_key(|trial| value(name, trial).unwrap_or(u128::MAX));
    let mut failure = Failure {
        sentence: exceeded
            .iter()
            .map(|statistic| compared(statistic))
            .collect::<Vec<_>>()
            .join("; "),
        facts: within.map(|statistic| compared(statistic)).collect(),
        seed: costliest.map(|trial| trial.recipe.seed),
        token: costliest.map(|trial| trial.recipe.token()),
        ..Failure::default()
    };
    if let Some(trial) = costliest
        && exceeded.contains(&"forced_writes")
    {
        failure.facts.extend(bench.pool.forced_writes(&bench.case(&trial.recipe)?)?);
    }
    let limits: Vec<String> =
        band.most.iter().map(|(name, most)| format!("{name} at most {most}")).collect();
    let next = format!(
        "With {}, you get {} of {} points.",
        limits.join(" and "),
        band.points,
        requirement.points
    );
    Ok(Outcome::lost(requirement, counts, points, failure, next))
}

/// The statistics that are not within their limits.
fn exceeded<'b>(band: &'b Band, trials: &[Trial<'_>]) -> Vec<&'b str> {
    let limits = band.most.iter();
    let over =
        limits.filter(|(name, most)| mean(name, trials).is_none_or(|measured| **most < measured));
    over.map(|(name, _)| name.as_str()).collect()
}

/// The mean, if every run has the statistic.
fn mean(name: &str, trials: &[Trial<'_>]) -> Option<Millionths> {
    let sum: u128 = trials.iter().map(|trial| value(name, trial)).sum::<Option<_>>()?;
    Some(Millionths(u64::try_from(sum / trials.len() as u128).unwrap_or(u64::MAX)))
}

/// The statistic in millionths of its unit.
fn value(name: &str, trial: &Trial<'_>) -> Option<u128> {
    let measured = trial.report.stats.get(name)?;
    let value = u128::try_from(measured.value).ok()?;
    Some(value * u128::from(Millionths::ONE.0) / u128::from(measured.scale))
}

/// Rounds up to two decimals, so that a mean above its limit is shown above it.
const fn rounded_up(number: Millionths) -> Millionths {
    Millionths(number.0.div_ceil(10_000).saturating_mul(10_000))
}
