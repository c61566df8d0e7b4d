//! Prints the report of a sweep. It depends only on the seeds, so the duration is printed separately.

use std::io;

use orrery_explain::counterexample::Counterexample;
use orrery_explain::report::labelled;
use orrery_explain::searches;
use orrery_run::verdict::{Answer, PropertyKind, PropertyStatus, Verdict};
use orrery_scenarios::significant;
use orrery_search::sweep::{
    AnswerOfRuns, FailedSeed, FailureGroup, ProgressOfRuns, PropertyOfRuns, SweepHeader,
    SweepReport, SweepResults, slowest_recovery,
};
use orrery_sim::internal::grouped;
use orrery_sim::text::in_seconds;

use crate::output::{Output, Tone};
use crate::resolve::Resolved;
use crate::summary::{PAGE, counted, counts, wrapped};
use crate::{CliError, counterexample, environment};

/// What only the command knows that has made the runs.
#[derive(Default)]
pub(super) struct Details<'a> {
    /// The counterexample of the [`shortest`] failure.
    pub found: Option<&'a Counterexample>,
    pub resolved: Option<&'a Resolved>,
    /// Whether no node has sent a message in any run.
    pub is_idle: bool,
}

#[derive(serde::Serialize)]
struct Json<'a> {
    #[serde(flatten)]
    results: &'a SweepResults,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    not_checked: Vec<String>,
}

/// Prints the report: as JSON, as one word, or in full.
pub(super) fn print(
    header: &SweepHeader,
    results: &SweepResults,
    &Details { found, resolved, is_idle }: &Details<'_>,
    (is_json, is_quiet): (bool, bool),
    output: &mut Output,
) -> Result<(), CliError> {
    let report = &results.report;
    if is_json {
        let not_checked = resolved.map(|it| it.unchecked(is_idle)).unwrap_or_default();
        output.json(&Json { results, not_checked })?;
    } else if is_quiet {
        output.line(word(report.as_expected))?;
    } else if let Some(shortest) = shortest(results)
        && output.screen().is_some()
    {
        if let Some(found) = found {
            let below = output.rows_of(|trial| failed_runs(results, shortest, trial))?;
            counterexample::print(found, below, output)?;
        }
        failed_runs(results, shortest, output)?;
    } else {
        verdicts(results, output)?;
        if let Some(resolved) = resolved {
            let mut remarks = resolved.unchecked(is_idle);
            if report.as_expected {
                let Resolved { scenario, case, overrides, subject, .. } = resolved;
                remarks.extend(scenario.untested_timeout(case, overrides, subject));
            }
            crate::summary::unchecked(&remarks, output)?;
        }
        if output.screen().is_some() {
            brief(results, output)?;
            if let Some(bug) = resolved.and_then(|it| it.bugs.first())
                && report.counts.get(Verdict::Fail.word()).is_none_or(|runs| *runs == 0)
            {
                let command = environment::command();
                output.line(format!(
                    "  bug       not caught here; `{command} bugs {bug}` names a run that fails"
                ))?;
            }
        } else {
            let protocol = resolved.map(|it| it.case.protocol.as_str());
            statistics(header, report, protocol, output)?;
            output.line("")?;
            properties(results, output)?;
            rates(report, output)?;
        }
        answers(results, resolved, output)?;
        if let (Some(found), Some(shortest)) = (found, shortest(results)) {
            // `merge` cannot repeat a run, and must print the same report.
            output.flush()?;
            Output::aside(&format!(
                "\nSeed {} fails after the fewest events:\n\n{found}\n",
                shortest.seed
            ));
        }
    }
    Ok(())
}

/// What a screen shows of a sweep that is as expected.
fn brief(results: &SweepResults, output: &mut Output) -> io::Result<()> {
    let all = results.properties.iter().map(|sum| sum.result.clone()).collect::<Vec<_>>();
    wrapped("  held      ", &crate::summary::held(&all), output)?;
    let faults = results.report.ledger.iter().filter(|(_, family)| family.runs_effective > 0);
    wrapped("  faults    ", &faults.map(|(name, _)| name.clone()).collect::<Vec<_>>(), output)?;
    output.line("  more      --verbose shows statistics, faults and probes")
}

/// How many runs gave each answer. A screen also gets the command for the worst run.
fn answers(
    results: &SweepResults,
    resolved: Option<&Resolved>,
    output: &mut Output,
) -> io::Result<()> {
    // Files of earlier releases have only this count.
    let ProgressOfRuns { steady, resumed, blocked, .. } = results.progress;
    if results.answers.is_empty() && steady + resumed + blocked > 0 {
        let runs = counted(steady + resumed + blocked, "run");
        return output.line(format!("  progress  {} of {runs} ended blocked", grouped(blocked)));
    }
    let (width, _) = output.screen().unwrap_or(PAGE);
    let mut rows = vec![];
    for (question, counts) in &results.answers {
        let part = |(answer, runs): (&Answer, &AnswerOfRuns)| match answer {
            Answer::Yes => format!("yes in {}", counted(runs.runs, "run")),
            _ => format!(
                "{} in {} (first: seed {})",
                answer.words(),
                counted(runs.runs, "run"),
                runs.first
            ),
        };
        let mut text = counts.iter().map(part).collect::<Vec<_>>().join(", ") + ".";
        text[..1].make_ascii_uppercase();
        rows.extend(labelled(question.label(), &text, width));
    }
    let runs: u64 = results.answers.values().take(1).flatten().map(|(_, it)| it.runs).sum();
    if let Some(mean) = (results.messages + runs / 2).checked_div(runs) {
        let text = format!("On average {}.", counted(mean, "message"));
        rows.extend(labelled("Cost", &text, width));
        let older = results.report.counts.values().sum::<u64>() - runs;
        if older > 0 {
            let text =
                format!("These answers leave out {} of an earlier release.", counted(older, "run"));
            rows.extend(labelled("", &text, width));
        }
        rows.insert(0, String::new());
    }
    rows.iter().try_for_each(|row| output.line(row))?;
    let worst =
        results.answers.values().filter_map(|counts| counts.last_key_value()).max_by_key(|it| it.0);
    match (worst, resolved, output.screen()) {
        (Some((answer, runs)), Some(resolved), Some(_)) if *answer != Answer::Yes => {
            let arguments = resolved.arguments(runs.first);
            output.line(format!("  see why   {} run {arguments}", environment::command()))
        }
        _ => Ok(()),
    }
}

/// The run that fails after the fewest events.
pub(super) fn shortest(results: &SweepResults) -> Option<&FailedSeed> {
    let failed = results.failure_groups.iter().filter(|group| group.verdict == Verdict::Fail);
    failed.map(|group| &group.shortest).min_by_key(|run| run.event)
}

/// The last rows of a failed sweep on a screen.
fn failed_runs(
    results: &SweepResults,
    shortest: &FailedSeed,
    output: &mut Output,
) -> io::Result<()> {
    let counts = &results.report.counts;
    let failed = grouped(counts.get(Verdict::Fail.word()).copied().unwrap_or(0));
    let all = grouped(counts.values().sum());
    let word = output.paint(Tone::Bad, Verdict::Fail.word());
    output.line(format!(
        "{word}  {failed} of {all} runs; --verbose shows statistics, faults and probes"
    ))?;
    groups(results, output)?;
    counterexample::step_it(&shortest.token, output)
}

/// A row for each rule, the most frequent first.
fn groups(results: &SweepResults, output: &mut Output) -> io::Result<()> {
    let mut groups = Vec::from_iter(&results.failure_groups);
    groups.sort_by_key(|group| std::cmp::Reverse(group.runs));
    let digits = groups.first().map_or(0, |group| grouped(group.runs).len());
    for FailureGroup { verdict, rule, runs, seeds, .. } in groups {
        let name = if *verdict == Verdict::Fail { rule } else { verdict.word() };
        let plural = if *runs == 1 { "" } else { "s" };
        let more = match runs - seeds.len() as u64 {
            0 => String::new(),
            more => format!(" and {} more", grouped(more)),
        };
        let seeds = seeds.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        let text = format!("  {:>digits$}  {name}: seed{plural} {seeds}{more}", grouped(*runs));
        output.folded(&text, digits + 4)?;
    }
    Ok(())
}

pub(super) const fn word(is_as_expected: bool) -> &'static str {
    if is_as_expected { "as expected" } else { "not as expected" }
}

/// The duration, and the runs per second. The first `before` runs were already done.
pub(super) fn pace(report: &SweepReport, before: u64) -> String {
    let runs = report.counts.values().sum::<u64>().saturating_sub(before);
    let rate = u128::from(runs) * 1_000_000_000 / u128::from(report.wall_ns.max(1));
    let rate = u64::try_from(rate).unwrap_or(u64::MAX);
    let pace = if rate == 0 && runs > 0 {
        format!("{} s each", in_seconds(report.wall_ns / runs, 1))
    } else {
        format!("{} a second", grouped(rate))
    };
    format!("{} in {} s, {pace}", counted(runs, "run"), in_seconds(report.wall_ns, 3))
}

/// Prints the counts of the verdicts, the problems, the properties that no run checked, and the runs that were not as expected.
pub(super) fn verdicts(results: &SweepResults, output: &mut Output) -> Result<(), CliError> {
    let (command, report) = (environment::command(), &results.report);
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
    if report.as_expected && report.counts.len() > 1 {
        output.line("  the unknown runs could not check every property, and other runs did")?;
    }
    for problem in &report.problems {
        output.line(format!("  - {problem}"))?;
    }
    for PropertyOfRuns { result, .. } in &results.properties {
        let is_a_problem =
            result.is_required && report.expected == Verdict::Pass && report.failed == 0;
        if let (PropertyStatus::NotChecked, Some(reason)) = (result.status, &result.reason)
            && !is_a_problem
        {
            let text = format!("{}: {reason}", result.name);
            output.labelled(Tone::Doubtful, "not checked in any run:", &text, 4)?;
        }
    }
    groups(results, output)?;
    for failure in &report.failures {
        output
            .line(format!("  seed {}: {} {}", failure.seed, failure.verdict, failure.found_by))?;
        output.folded(&format!("    {}", failure.fact), 4)?;
        if failure.verdict == Verdict::Fail {
            output.line(format!("    {command} tui {} --at violation", failure.token))?;
            output.line(format!("    {command} shrink {}", failure.token))?;
        } else {
            output.line(format!("    {command} tui {}", failure.token))?;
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
    protocol: Option<&str>,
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
    for (place, known) in header.statistics.iter().enumerate() {
        let Some(summary) = report.stats.get(&known.name) else { continue };
        // A statistic of the protocol replaces the engine's with the same name.
        if header.statistics[place + 1..].iter().any(|later| later.name == known.name) {
            continue;
        }
        let name = match (protocol, known.name.as_str(), known.unit.as_str()) {
            // In files, these statistics have names that suggest all messages, and blocked transactions.
            (Some("commit"), "messages", _) => String::from("messages (of commits)"),
            (Some("commit"), "blocked", _) => String::from("blocked (by locks)"),
            (_, name, "") => name.to_string(),
            (_, name, unit) => format!("{name} ({unit})"),
        };
        let numbers = [summary.mean, summary.sd, summary.min, summary.p50, summary.max];
        let cells = numbers.map(|number| format!("{:>12}", significant(number, 4, 4)));
        output.line(format!("  {name:<24} {}", cells.join(" ")))?;
    }
    Ok(())
}

/// Prints the invariants and the checks of the history that some run has checked.
fn properties(results: &SweepResults, output: &mut Output) -> Result<(), CliError> {
    let runs: u64 = results.report.counts.values().sum();
    let (always, others): (Vec<_>, Vec<_>) = (results.properties.iter())
        .filter(|sum| !matches!(sum.result.kind, PropertyKind::Goal | PropertyKind::Sometimes))
        .filter(|sum| sum.result.kind != PropertyKind::Operation)
        .filter(|sum| sum.held + sum.violated > 0)
        .partition(|sum| sum.held == runs);
    let names: Vec<String> = always.iter().map(|sum| sum.result.name.clone()).collect();
    wrapped("  held      ", &names, output)?;
    for PropertyOfRuns { result, held, violated, not_checked, why_not_checked, .. } in others {
        let (label, count) = if 0 < *violated { ("violated", violated) } else { ("held", held) };
        let rest = (why_not_checked.as_ref())
            .map(|reason| format!("; not checked in {}: {reason}", grouped(*not_checked)));
        let (name, count, rest) = (&result.name, grouped(*count), rest.unwrap_or_default());
        output.line(format!("  {label:9} {name}: in {count} of {runs} runs{rest}"))?;
    }
    if results.report.as_expected
        && let Some(recovery) = slowest_recovery(results).map(searches::recovery)
    {
        output.line(format!("  goals     {recovery}"))?;
    }
    for sum in results.properties.iter().filter(|sum| !sum.result.counts.is_empty()) {
        let counts = counts(&sum.result);
        output.line(match sum.result.kind {
            PropertyKind::Operation => format!("  requests  {}: {counts}", sum.result.name),
            _ => format!("  versions  {counts}"),
        })?;
    }
    Ok(())
}

fn rates(report: &SweepReport, output: &mut Output) -> Result<(), CliError> {
    let runs: u64 = report.counts.values().sum();
    for (name, family) in &report.ledger {
        output.line(format!(
            "  faults    {name:<16} on in {}, effective in {}: {} planned, {} applied, {} effective",
            counted(family.runs, "run"),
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
