//! `orrery sweep`: many seeds.

mod emit;
mod interrupt;
mod many;
mod merge;
mod report;
mod surroundings;

use indicatif::ProgressBar;
use orrery_explain::counterexample::Counterexample;
use orrery_run::spec::{Case, RunOptions};
use orrery_run::text::{shell_path, shell_word};
use orrery_run::verdict::Verdict;
use orrery_scenarios::internal::Trial;
use orrery_scenarios::{Override, Token};
use orrery_search::sweep as engine;
use orrery_search::sweep::{ProgressError, Shard, SweepOptions, SweepResults};
use orrery_sim::internal::grouped;

use super::args::{ShardChoice, Sweep, Which};
use super::file_kind::FileKind;
use super::output::{Output, bar};
use super::output_files::OutputFiles;
use super::plot::Plot;
use super::resolve::{Resolved, introduction_to_topic, is_protocol_or_topic, is_token, resolve};
use super::{Cli, CliError, Exit, environment, fingerprint};

pub(super) use merge::merge;

#[expect(clippy::disallowed_types, reason = "how long a sweep took is told beside it, not in it")]
pub(super) fn sweep(cli: &Cli, arguments: &Sweep, output: &mut Output) -> Result<Exit, CliError> {
    if is_token(&arguments.what) {
        return Err(CliError::Input(String::from(
            "a token names one run; a sweep takes a scenario and `--seeds A..B`",
        )));
    }
    if many::is_pattern(&arguments.what) {
        return many::sweep(cli, arguments, output);
    }
    let mut resolved = resolve(cli, &with_faults(cli, which(arguments)))?.announced();
    check_outputs(arguments, &resolved)?;
    let plotted = arguments.plot.statistics([&resolved], false)?.pop();
    // A scenario that names statistics reports only those.
    let named = &mut resolved.case.checks.statistics;
    if !named.is_empty() {
        named.extend(plotted.iter().map(|statistic| statistic.name.clone()));
    }
    if let Some(system) = arguments.emit {
        return emit::emit(cli, &resolved, arguments, system, output);
    }
    let shard = shard(arguments.shard, arguments.quiet)?;
    let seeds = arguments.seeds.0.clone();
    let is_silent = arguments.json || arguments.quiet;
    let bar = progress(shard.len(&seeds), is_silent);
    let heard = |done, failed| show_progress(&bar, done, failed);
    let options = SweepOptions {
        jobs: arguments.jobs,
        stops_at_failure: arguments.stop_at_failure,
        failures_shown: arguments.failures.unwrap_or(10),
        progress: &heard,
    };
    let mut sweep = resolved.subject.sweep(&resolved.case, seeds, shard, &options);
    if let Some(path) = &arguments.progress {
        sweep = resumed(cli, sweep, &resolved, arguments, path)?;
    }
    // Runs that were already done must not affect the rate and the remaining time.
    bar.set_position(sweep.done());
    bar.tick();
    bar.reset_eta();
    let (header, before) = (sweep.header().clone(), sweep.done());
    let started = std::time::Instant::now();
    let statistic = plotted.as_ref().map(|curve| &*curve.name);
    let mut results = interrupt::results(sweep, &resolved, statistic, &bar)?;
    results.report.wall_ns = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
    require_saved_rule(&resolved, &mut results)?;
    note_fault_model(cli, &resolved, &results)?;
    let found = if is_silent { None } else { counterexample(&resolved, &results)? };
    // On a screen, the statistics would push the verdict or the failure away.
    if (found.is_some() || results.report.as_expected) && arguments.failures.is_none() {
        output.set_verbose(arguments.verbose);
    }
    let is_idle = results.report.stats.get("messages").is_some_and(|sent| sent.max < 1.0);
    let details = report::Details { found: found.as_ref(), resolved: Some(&resolved), is_idle };
    report::print(&header, &results, &details, (arguments.json, arguments.quiet), output)?;
    let (report, mut exit) = (&results.report, exit(&results));
    if let Some(statistic) = &plotted {
        let plots = Plot::distributions(statistic, &[(&report.scenario, &results.distribution)]);
        exit = arguments.plot.show(&plots, exit, output)?;
    }
    if !is_silent {
        output.flush()?;
        if output.screen().is_none() {
            Output::aside(&report::pace(report, before));
        }
    }
    Ok(exit)
}

fn show_progress(bar: &ProgressBar, done: u64, failed: u64) {
    bar.set_position(done);
    if 0 < failed {
        bar.set_message(format!("{} not as expected", grouped(failed)));
    }
}

fn check_outputs(arguments: &Sweep, resolved: &Resolved) -> Result<(), CliError> {
    OutputFiles::default()
        .reading_run(resolved)
        .check("--progress", arguments.progress.as_deref(), FileKind::Progress)?
        .check("--svg", arguments.plot.svg.as_deref(), FileKind::Export)?;
    Ok(())
}

/// The arguments that decide the runs as the user has given them, if those in a token would not give this sweep again. A sweep has no
/// option `--plan`, and `--plot` can add a statistic to each run.
fn typed_arguments(arguments: &Sweep, resolved: &Resolved) -> Option<String> {
    let has_chosen_statistics = !resolved.case.checks.statistics.is_empty();
    let plot = arguments.plot.plot.as_ref().filter(|_| has_chosen_statistics);
    if plot.is_none() && resolved.scenario.plan_file().is_none() {
        return None;
    }
    let Which { what, set, bugs, .. } = which(arguments);
    let mut words = vec![shell_path(what)];
    words.extend(bugs.iter().map(|bug| format!("--bug {}", shell_word(bug))));
    words.extend(set.iter().map(|change| format!("--set {}", shell_word(&change.to_string()))));
    words.extend(plot.map(|statistic| format!("--plot {}", shell_word(statistic))));
    Some(words.join(" "))
}

fn which(arguments: &Sweep) -> Which {
    Which {
        what: arguments.what.clone(),
        set: arguments.shorthands.and(&arguments.set),
        bugs: arguments.bugs.clone(),
        ..Which::default()
    }
}

/// The name of a protocol or a topic gets random faults, unless some are given.
fn with_faults(cli: &Cli, mut which: Which) -> Which {
    let is_own_fault = |change: &Override| change.gives_faults() && !change.changes_swarm();
    if !is_protocol_or_topic(cli, &which.what) || which.set.iter().any(is_own_fault) {
        return which;
    }
    if introduction_to_topic(cli, &which.what).is_some()
        && let Some(chaos) = cli.catalogue.chaos(&which.what)
    {
        Output::aside(&format!(
            "note: the topic `{}` has its random faults in {chaos}",
            which.what
        ));
        which.what = chaos.into();
    } else {
        which.shorthands.conditions.random_faults = true;
    }
    which
}

/// Repeats the shortest failing run. `None` if there is none, or if it does not fail again.
fn counterexample(
    resolved: &Resolved,
    results: &SweepResults,
) -> Result<Option<Counterexample>, CliError> {
    let Some(shortest) = report::shortest(results) else { return Ok(None) };
    if resolved.is_real_time() {
        return Ok(None);
    }
    let case = Case { seed: shortest.seed, ..resolved.case.clone() };
    let report = resolved.subject.run(&case, &RunOptions::default())?;
    if report.verdict != Verdict::Fail {
        return Ok(None);
    }
    Ok(Some(Counterexample::of(&resolved.subject, &case, &report)?))
}

/// Says so if typed faults outside the protocol's fault model have caused the shortest failure.
pub(super) fn note_fault_model(
    cli: &Cli,
    resolved: &Resolved,
    results: &SweepResults,
) -> Result<(), CliError> {
    let Resolved { scenario, subject, overrides, bugs, fit, .. } = resolved;
    let Some(shortest) = report::shortest(results) else { return Ok(()) };
    if overrides.is_empty() || fit.is_some() || subject.runs_programs() {
        return Ok(());
    }
    let case = Case { seed: shortest.seed, ..resolved.case.clone() };
    let report = subject.run(&case, &RunOptions::default())?;
    let trial = Trial::new(scenario, &cli.registry, case.seed, overrides, bugs);
    if let Some(note) = trial.blame(&report) {
        Output::aside(&format!("note: {note}"));
    }
    Ok(())
}

/// Other seeds can miss a saved failure. So its sweep passes only if its replay does too.
fn require_saved_rule(resolved: &Resolved, results: &mut SweepResults) -> Result<(), CliError> {
    if resolved.scenario.saved_failure().is_none() || !results.report.as_expected {
        return Ok(());
    }
    let replay = resolved.subject.run(&resolved.case, &RunOptions::default())?;
    if !replay.as_expected
        && let Some(failure) = replay.violation
    {
        let facts = failure.facts.join("; ");
        results
            .report
            .problems
            .push(format!("the saved run does not pass: {}: {facts}", failure.headline()));
        results.report.as_expected = false;
        results.verdict = replay.verdict;
    }
    Ok(())
}

/// The sweep after the runs that its progress file has.
fn resumed<'a>(
    cli: &Cli,
    sweep: engine::Sweep<'a>,
    resolved: &Resolved,
    arguments: &Sweep,
    path: &std::path::Path,
) -> Result<engine::Sweep<'a>, CliError> {
    let is_silent = arguments.json || arguments.quiet;
    let sweep = sweep.continued_by(typed_arguments(arguments, resolved));
    let token = Token::of(&resolved.scenario, 0, &resolved.overrides, &resolved.bugs);
    let program = fingerprint::of(cli, &resolved.subject, [resolved.case.clone()], path)?;
    let sweep = sweep.of_program(program.files, program.may_have_changed).kept_in(
        path,
        token.without_seed(),
        token.scenario_digits().into(),
    )?;
    if program.may_have_changed {
        fingerprint::explain_repetition(path);
    }
    if 0 < sweep.done() && !is_silent {
        let (done, all) = (grouped(sweep.done()), grouped(sweep.header().runs()));
        Output::aside(&format!("{} has {done} of {all} runs", path.display()));
    }
    Ok(sweep)
}

/// The selected shard of the work.
pub(super) fn shard(choice: Option<ShardChoice>, is_quiet: bool) -> Result<Shard, CliError> {
    match choice {
        None => Ok(Shard::WHOLE),
        Some(ShardChoice::Own(shard)) => Ok(shard),
        Some(ShardChoice::Auto) => {
            let (shard, read) =
                surroundings::shard(&environment::variable).map_err(CliError::Input)?;
            if !is_quiet {
                Output::aside(&format!("shard {shard}: {read}"));
            }
            Ok(shard)
        }
    }
}

impl From<ProgressError> for CliError {
    fn from(error: ProgressError) -> Self {
        Self::Input(error.0)
    }
}

pub(super) const fn exit(results: &SweepResults) -> Exit {
    Exit::of(results.verdict, results.report.as_expected)
}

/// A bar for this many runs.
pub(super) fn progress(count: u64, is_silent: bool) -> ProgressBar {
    bar(count, "{bar:30} {pos}/{len} seeds  {per_sec}  {eta} left  {msg}", is_silent)
}
