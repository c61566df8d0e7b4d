//! Prints the report of a sweep. It depends only on the seeds, so the duration is printed separately.

use orrery_harness::Verdict;
use orrery_harness::sweep::{SweepHeader, SweepReport};

use crate::cli::digits::significant;
use crate::cli::output::{Output, Tone};
use crate::cli::story::grouped;
use crate::cli::{CliError, environment};

/// Prints the report: as JSON, as one word, or in full.
pub(super) fn print(
    header: &SweepHeader,
    report: &SweepReport,
    (is_json, is_quiet): (bool, bool),
    output: &mut Output,
) -> Result<(), CliError> {
    if is_json {
        output.json(report)?;
    } else if is_quiet {
        output.line(word(report.as_expected))?;
    } else {
        verdicts(report, output)?;
        statistics(header, report, output)?;
        rates(report, output)?;
    }
    Ok(())
}

pub(super) const fn word(is_as_expected: bool) -> &'static str {
    if is_as_expected { "as expected" } else { "not as expected" }
}

/// The duration, and the runs per second. The first `before` runs were already done.
pub(super) fn pace(report: &SweepReport, before: u64) -> String {
    let runs = report.counts.values().sum::<u64>().saturating_sub(before);
    let millis = report.wall_ns / 1_000_000;
    let rate = u128::from(runs) * 1_000_000_000 / u128::from(report.wall_ns.max(1));
    let rate = u64::try_from(rate).unwrap_or(u64::MAX);
    let (runs, rate) = (grouped(runs), grouped(rate));
    format!("{runs} runs in {}.{:03} s, {rate} a second", millis / 1_000, millis % 1_000)
}

/// Prints the counts of the verdicts, the problems, and the runs that were not as expected.
pub(super) fn verdicts(report: &SweepReport, output: &mut Output) -> Result<(), CliError> {
    let command = environment::command();
    let [from, to] = report.seeds;
    let counts: Vec<String> =
        report.counts.iter().map(|(word, count)| format!("{} {word}", grouped(*count))).collect();
    let tone = if report.as_expected { Tone::Good } else { Tone::Bad };
    let word = output.paint(tone, word(report.as_expected));
    let shard = report.shard.map_or(String::new(), |shard| format!(", shard {shard}"));
    let counts = counts.join(", ");
    output.line(format!("{word}  {}  seeds {from}..{to}{shard}: {counts}", report.scenario))?;
    if report.shard.is_some() {
        output.line("  `merge` runs the checks over all seeds once all shards are complete")?;
    }
    for problem in &report.problems {
        output.line(format!("  - {problem}"))?;
    }
    for failure in &report.failures {
        output
            .line(format!("  seed {}: {} {}", failure.seed, failure.verdict, failure.found_by))?;
        output.line(format!("    {}", failure.fact))?;
        output.line(format!("    {command} tui {} --at violation", failure.token))?;
        if failure.verdict == Verdict::Fail {
            output.line(format!("    {command} shrink {}", failure.token))?;
        }
    }
    let hidden = report.failed.saturating_sub(report.failures.len() as u64);
    if 0 < hidden {
        output.line(format!("  ... and {} more; `--failures N` shows N", grouped(hidden)))?;
    }
    Ok(())
}

fn statistics(
    header: &SweepHeader,
    report: &SweepReport,
    output: &mut Output,
) -> Result<(), CliError> {
    if report.stats.is_empty() {
        return Ok(());
    }
    output.line("")?;
    output.line(format!(
        "  {:<22} {:>14} {:>12} {:>12} {:>12} {:>12}",
        "per run", "mean", "sd", "min", "median", "max"
    ))?;
    for known in &header.statistics {
        let Some(summary) = report.stats.get(&known.name) else { continue };
        let name = match known.unit.as_str() {
            "" => known.name.clone(),
            unit => format!("{} ({unit})", known.name),
        };
        let numbers = [summary.mean, summary.sd, summary.min, summary.p50, summary.max];
        let cells = numbers.map(|number| format!("{:>12}", significant(number, 4, 4)));
        output.line(format!("  {name:<24} {}", cells.join(" ")))?;
    }
    Ok(())
}

fn rates(report: &SweepReport, output: &mut Output) -> Result<(), CliError> {
    let runs: u64 = report.counts.values().sum();
    output.line("")?;
    for (name, family) in &report.ledger {
        output.line(format!(
            "  faults    {name:<16} on in {} runs, effective in {}: {} planned, {} applied, {} effective",
            grouped(family.runs),
            grouped(family.runs_effective),
            grouped(family.planned),
            grouped(family.applied),
            grouped(family.effective)
        ))?;
    }
    for (name, reached) in &report.goals {
        output.line(format!("  goal      {name}: in {} of {runs} runs", grouped(reached.runs)))?;
    }
    for (name, reached) in &report.probes {
        let never = if reached.runs == 0 { "  NEVER" } else { "" };
        output.line(format!(
            "  probe     {name}: in {} of {runs} runs{never}",
            grouped(reached.runs)
        ))?;
    }
    Ok(())
}
