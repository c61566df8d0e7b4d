//! `orrery compare`: compares protocols with the same seeds, clients, links and faults.

mod hops;
mod table;

use std::collections::BTreeMap;
use std::ops::Range;

use orrery_run::runner::Cost;
use orrery_run::verdict::{Answer, Question, Verdict};
use orrery_scenarios::Override;
use orrery_scenarios::internal::Trial;
use orrery_search::sweep::{
    AnswerOfRuns, Column, FailedSeed, Shard, Summary, SweepOptions, SweepReport, idle_cost,
};
use serde::Serialize;

use super::args::{Compare, Which};
use super::file_kind::FileKind;
use super::output::Output;
use super::output_files::OutputFiles;
use super::plot::Plot;
use super::resolve::{Resolved, is_token, scenario_named};
use super::{Cli, CliError, Exit, environment, sweep as sweep_command};

/// The number of failures to describe for each entry.
const SHOWN: usize = 3;
/// The default number of runs for each entry. One run can put two protocols in either order, and five show whether luck can do that.
const SEEDS: u64 = 5;

/// An entry of the comparison, with its results.
#[derive(Serialize)]
struct Row {
    /// Its name in the table.
    name: String,
    scenario: String,
    protocol: String,
    nodes: u32,
    /// The fewest nodes, if each run draws their number.
    #[serde(skip_serializing_if = "Option::is_none")]
    nodes_at_least: Option<u32>,
    /// The token that reproduces its first run.
    token: String,
    as_expected: bool,
    /// Runs by verdict.
    counts: BTreeMap<&'static str, u64>,
    /// Runs by their answers to each question.
    answers: BTreeMap<Question, BTreeMap<Answer, AnswerOfRuns>>,
    /// Completed operations per second of simulated time.
    operations_per_s: Option<f64>,
    /// The costs of a completed operation, without those of idle time.
    messages_per_operation: Option<f64>,
    bytes_per_operation: Option<f64>,
    forced_writes_per_operation: Option<f64>,
    /// Every statistic over the runs.
    stats: BTreeMap<String, Summary>,
    failures: Vec<FailedSeed>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    problems: Vec<String>,
    #[serde(skip)]
    known: Vec<Column>,
}

/// The complete result, as printed by `--json`.
#[derive(Serialize)]
struct Comparison<'a> {
    /// The first seed, and the one after the last.
    seeds: [u64; 2],
    compared: &'a [Row],
}

pub(super) fn compare(
    cli: &Cli,
    arguments: &Compare,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let contestants = contestants(cli, arguments)?;
    let runs = contestants.iter().map(|(_, resolved)| resolved);
    let files = runs.clone().fold(OutputFiles::default(), OutputFiles::reading_run);
    files.check("--svg", arguments.plot.svg.as_deref(), FileKind::Export)?;
    let plotted = arguments.plot.statistics(runs, arguments.vary.is_some())?;
    let values = varied(arguments)?;
    let is_alone = contestants.len() == values.len();
    let mut counted = Vec::new();
    let seeds = seeds(arguments, contestants[0].1.case.seed);
    let total = (seeds.end - seeds.start) * contestants.len() as u64;
    let bar = sweep_command::progress(total, arguments.json);
    let mut rows = Vec::new();
    let mut notes = Vec::new();
    let mut exit = Exit::AsExpected;
    for (place, (entry, resolved)) in contestants.into_iter().enumerate() {
        let mut case = resolved.case.clone();
        // The scenario's selection of statistics is for its own reports. A comparison shows all of them.
        let chosen = std::mem::take(&mut case.checks.statistics);
        let before = bar.position();
        let options = SweepOptions {
            jobs: arguments.jobs,
            stops_at_failure: false,
            failures_shown: SHOWN,
            progress: &|done, _| bar.set_position(before + done),
        };
        let token = |seed: u64| resolved.token(seed);
        let sweep = resolved.subject.sweep(&case, seeds.clone(), Shard::WHOLE, &options);
        let results = sweep.results(&token, plotted.first().map(|statistic| &*statistic.name))?;
        let name = match &arguments.vary {
            None => entry.clone(),
            Some(vary) if is_alone => format!("{}={}", vary.key, values[place]),
            Some(_) => format!("{entry} {}", values[place % values.len()]),
        };
        bar.suspend(|| sweep_command::note_fault_model(cli, &resolved, &results))?;
        let this_exit = sweep_command::exit(&results);
        let idle = idle_cost(&results);
        counted.push((entry.clone(), results.distribution));
        if this_exit != Exit::AsExpected && exit != Exit::NotAsExpected {
            exit = this_exit;
        }
        let row = row(name, &resolved, &chosen, seeds.start, results.report, idle);
        rows.push(Row { answers: results.answers, ..row });
        if !arguments.json && ends_equal_values(&rows, values.len()) {
            // The setting may well matter to the other entries.
            let whose = if is_alone { String::new() } else { format!("for `{entry}`, ") };
            let reason = why_equal(cli, &resolved, seeds.start, &values[0]);
            notes.extend(reason.map(|reason| format!("note: {whose}{reason}")));
        }
    }
    bar.finish_and_clear();
    for note in notes {
        Output::aside(&note);
    }
    if arguments.json {
        output.json(&Comparison { seeds: [seeds.start, seeds.end], compared: &rows })?;
    } else {
        table::tell(&rows, &seeds, &environment::command(), output)?;
    }
    if let Some(statistic) = plotted.first() {
        let plots = if let Some(vary) = &arguments.vary {
            plots_of_means(&plotted, &counted, &rows, (&vary.key, &values))
        } else {
            let entries = counted.iter().map(|(name, counts)| (name.as_str(), counts));
            Plot::distributions(statistic, &entries.collect::<Vec<_>>())
        };
        return arguments.plot.show(&plots, exit, output);
    }
    Ok(exit)
}

/// The seeds that the arguments name, or else several from `first` on.
fn seeds(arguments: &Compare, first: u64) -> Range<u64> {
    if let Some(seeds) = &arguments.seeds {
        return seeds.0.clone();
    }
    let count = if arguments.seed.is_some() { 1 } else { SEEDS };
    first..first.saturating_add(count)
}

/// For each statistic, its means over the values of the `varied` setting. `entries` has the name of the entry of each row.
fn plots_of_means<T>(
    statistics: &[Column],
    entries: &[(String, T)],
    rows: &[Row],
    varied: (&str, &[String]),
) -> Vec<Plot> {
    let lines = |statistic: &Column| {
        let means = rows.iter().map(|row| row.mean(&statistic.name));
        let means: Vec<_> = entries.iter().map(|(name, _)| name.as_str()).zip(means).collect();
        Plot::means(statistic, varied, &means)
    };
    statistics.iter().flat_map(lines).collect()
}

/// Whether the last row is that of the last of so many varied values, and all these values have given the same numbers.
fn ends_equal_values(rows: &[Row], values: usize) -> bool {
    if values < 2 || !rows.len().is_multiple_of(values) {
        return false;
    }
    rows[rows.len() - values..].windows(2).all(|pair| pair[0].stats == pair[1].stats)
}

/// Why the varied setting, which is the last one of `resolved`, gives the same run as with its first value.
fn why_equal(cli: &Cli, resolved: &Resolved, seed: u64, first_value: &str) -> Option<String> {
    let Resolved { scenario, overrides, bugs, .. } = resolved;
    let trial = Trial::new(scenario, &cli.registry, seed, overrides, bugs);
    trial.why_values_are_equal(overrides.last()?, first_value)
}

/// The values of `--vary`; none without it.
fn varied(arguments: &Compare) -> Result<Vec<String>, CliError> {
    arguments.vary.as_ref().map_or(Ok(vec![]), values)
}

/// The values of one `--vary`.
pub(super) fn values(vary: &Override) -> Result<Vec<String>, CliError> {
    let values: Vec<String> = vary.value.split(',').map(|value| value.trim().to_string()).collect();
    if values.iter().any(String::is_empty) {
        return Err(CliError::Input(String::from(
            "--vary has an empty value: write it as in nodes=3,5,7",
        )));
    }
    Ok(values)
}

/// The entries with their names, each once for every varied value.
fn contestants(cli: &Cli, arguments: &Compare) -> Result<Vec<(String, Resolved)>, CliError> {
    let mut all = Vec::new();
    let settings: Vec<Option<Override>> = match &arguments.vary {
        Some(vary) => {
            varied(arguments)?.iter().map(|value| Some(chosen(&vary.key, value))).collect()
        }
        None => vec![None],
    };
    let given = arguments.shorthands.and(&arguments.set);
    for what in &arguments.what {
        if is_token(what) {
            return Err(CliError::Input(String::from(
                "a token names one run; a comparison takes scenarios, and `--seed` or `--seeds A..B`",
            )));
        }
        // A plan file belongs to one entry of its scenario.
        let is_plan = super::plans::load(cli, what)?.is_some();
        let scenario = if is_plan { None } else { Some(scenario_named(cli, what)?) };
        let compared =
            scenario.as_ref().map(orrery_scenarios::Scenario::compared).unwrap_or_default();
        let choices: Vec<Option<Override>> = if !arguments.protocols.is_empty() {
            arguments.protocols.iter().map(|name| Some(chosen("protocol", name))).collect()
        } else if compared.is_empty() {
            vec![None]
        } else {
            compared.iter().map(|name| Some(chosen("compare", name))).collect()
        };
        for choice in choices {
            let name = match &choice {
                Some(choice) if arguments.what.len() == 1 => choice.value.clone(),
                Some(choice) => format!("{what} {}", choice.value),
                None => what.clone(),
            };
            for setting in &settings {
                let set = choice.iter().cloned().chain(given.clone());
                let set = set.chain(setting.clone()).collect();
                let which =
                    Which { what: what.clone(), seed: arguments.seed, set, ..Which::default() };
                all.push((name.clone(), which));
            }
        }
    }
    for name in &arguments.only {
        if !all.iter().any(|(known, _)| known == name) {
            let known: Vec<&str> =
                all.iter().step_by(settings.len()).map(|(known, _)| known.as_str()).collect();
            let known = known.join(", ");
            return Err(CliError::Input(format!(
                "the comparison has no entry `{name}`: there are {known}"
            )));
        }
    }
    let is_meant = |name: &String| arguments.only.is_empty() || arguments.only.contains(name);
    let meant = all.into_iter().filter(|(name, _)| is_meant(name));
    meant
        .map(|(name, which)| Ok((name, hops::resolve_with_direct_clients(cli, which)?.announced())))
        .collect()
}

fn chosen(key: &str, value: &str) -> Override {
    Override { key: key.into(), value: value.into() }
}

fn row(
    name: String,
    resolved: &Resolved,
    chosen: &[String],
    first: u64,
    report: SweepReport,
    idle: Cost,
) -> Row {
    // The statistics of parts come last. They are many, so the table has only those that the scenario names.
    let mut known = Column::all(&resolved.subject, &resolved.case.parameters);
    match chosen {
        [] => known.truncate(resolved.subject.statistics().len()),
        _ => known.retain(|statistic| chosen.contains(&statistic.name)),
    }
    let stats = &report.stats;
    Row {
        name,
        scenario: report.scenario.clone(),
        protocol: resolved.case.protocol.clone(),
        nodes: resolved.case.nodes,
        nodes_at_least: resolved.case.swarm.as_ref().and_then(|swarm| swarm.nodes_at_least),
        token: resolved.token(first),
        as_expected: report.as_expected,
        operations_per_s: ratio(stats, "operations", "sim_time"),
        messages_per_operation: per_operation(stats, "messages", idle.messages)
            .map(|messages| hops::messages_of_servers(resolved, messages)),
        bytes_per_operation: per_operation(stats, "bytes", idle.bytes),
        forced_writes_per_operation: per_operation(stats, "forced_writes", idle.forced_writes),
        known,
        answers: BTreeMap::new(),
        counts: report.counts,
        stats: report.stats,
        failures: report.failures,
        problems: report.problems,
    }
}

/// The quotient of two statistics over all runs.
#[expect(clippy::float_arithmetic, reason = "a printed decimal")]
fn ratio(stats: &BTreeMap<String, Summary>, of: &str, per: &str) -> Option<f64> {
    let (of, per) = (stats.get(of)?.mean, stats.get(per)?.mean);
    (0.0 < per).then(|| of / per)
}

/// A cost for each completed operation. `idle` is the part of that cost, in all runs together, that no operation has caused.
#[expect(clippy::float_arithmetic, clippy::cast_precision_loss, reason = "a printed decimal")]
fn per_operation(stats: &BTreeMap<String, Summary>, cost: &str, idle: u64) -> Option<f64> {
    let cost = stats.get(cost)?;
    let operations = stats.get("operations")?.mean;
    let of_work = (cost.mean - idle as f64 / cost.n as f64).max(0.0);
    if operations > 0.0 { Some(of_work / operations) } else { None }
}

/// The verdicts, from the best to the worst.
const VERDICTS: [Verdict; 4] = [Verdict::Pass, Verdict::Unknown, Verdict::Fail, Verdict::Error];

impl Row {
    fn runs(&self) -> u64 {
        self.counts.values().sum()
    }

    /// The mean of a statistic; `None` if the runs do not have it.
    fn mean(&self, name: &str) -> Option<f64> {
        self.stats.get(name).map(|summary| summary.mean)
    }

    /// Its worst verdict, with the number of such runs if others differ.
    fn worst_verdict(&self) -> String {
        let all = self.runs();
        let worst = VERDICTS.iter().rev().find_map(|verdict| {
            let count = self.counts.get(verdict.word())?;
            Some((verdict.word(), *count))
        });
        match worst {
            None => String::from("-"),
            Some((word, count)) if count == all => String::from(word),
            Some((word, count)) => format!("{word} {count}/{all}"),
        }
    }
}
