//! `orrery run`: makes one run and describes it.

use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};

use orrery_check::formats;
use orrery_explain::recording::{self, Recorder};
use orrery_explain::report::{Explained, Narrative, Progress};
use orrery_run::files::{NewFiles, write_atomically};
use orrery_run::runner::Runner;
use orrery_run::spec::RunOptions;
use orrery_run::text::shell_path;
use orrery_run::verdict::{PropertyResult, Report, Verdict};
use orrery_scenarios::internal::Trial;
use orrery_search::shrink::{Deadline, Stop, TIME_LIMIT};
use orrery_sim::internal::grouped;
use serde::Serialize;

use super::args::{Run, Tui};
use super::file_kind::FileKind;
use super::output::Output;
use super::output_files::{OutputFiles, cannot_write, exit_after_writing};
use super::resolve::{Resolved, TURNS, resolve};
use super::settings::Baseline;
use super::telling::{self, Telling, is_experiment};
use super::{Cli, CliError, Exit, environment, gauge};

/// A report, with additional data from the command.
#[derive(Serialize)]
struct Json<'a> {
    #[serde(flatten)]
    report: &'a Report,
    properties: &'a [PropertyResult],
    #[serde(skip_serializing_if = "Option::is_none")]
    progress: Option<Progress>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    answers: Vec<Explained>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    not_checked: Vec<String>,
    stats: std::collections::BTreeMap<&'a str, f64>,
    wall_ns: u64,
    /// Whether the run cannot be reproduced from its seed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    real_time: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    recording: Option<String>,
}

pub(super) fn run(cli: &Cli, arguments: &Run, output: &mut Output) -> Result<Exit, CliError> {
    output.set_verbose(arguments.verbose);
    run_resolved(cli, &resolve(cli, &arguments.which)?.announced(), arguments, output)
}

pub(super) fn run_resolved(
    cli: &Cli,
    resolved: &Resolved,
    arguments: &Run,
    output: &mut Output,
) -> Result<Exit, CliError> {
    OutputFiles::default()
        .reading_run(resolved)
        .check("--record", arguments.record.as_deref(), FileKind::Recording)?
        .check("--history", arguments.history.as_deref(), FileKind::History)?;
    if arguments.shrink && resolved.is_real_time() {
        return Err(CliError::Input(format!("`--shrink` needs a reproducible run.\n{TURNS}")));
    }
    let exit = execute(cli, resolved, arguments, output)?;
    // Only a failing run can be shrunk.
    if arguments.shrink
        && resolved.subject.run(&resolved.case, &RunOptions::default())?.verdict == Verdict::Fail
    {
        // The deadline outlives the debugger, so that a signal leaves it time to restore the terminal.
        let deadline = Deadline::after(TIME_LIMIT);
        let Some(token) = super::shrink::after_run(cli, resolved, &deadline, output)? else {
            return Ok(Exit::NotAsExpected);
        };
        if arguments.tui && deadline.stop() != Some(Stop::Interrupt) {
            let at = Some(String::from("violation"));
            super::tui::tui(cli, &Tui { what: Some(token), at, ..Tui::default() }, output)?;
        }
    }
    Ok(exit)
}

/// A run that has been made.
struct Made {
    report: Report,
    properties: Vec<PropertyResult>,
    narrative: Option<Narrative>,
}

/// Makes the run, and records it in `recording`. Also returns whether that has succeeded: without its file, a run still has a verdict.
fn make(
    cli: &Cli,
    resolved: &Resolved,
    arguments: &Run,
    recording: Option<&Path>,
) -> Result<(Made, Result<(), CliError>), CliError> {
    let real_time = resolved.is_real_time();
    let is_told = if arguments.json { !real_time } else { !arguments.quiet };
    let has_figure = !arguments.json && (arguments.verbose || !is_experiment(resolved));
    let is_silent = arguments.json || arguments.quiet || real_time;
    let run = |options: &RunOptions| {
        resolved.subject.conclude(&resolved.case, options).map(|it| (it.report, it.properties))
    };
    let tell = || {
        gauge::shown(is_silent, |options| {
            resolved.subject.narrate(&resolved.case, options, has_figure)
        })
    };
    // Telling would slow down a run in real time.
    if is_told && !real_time && recording.is_none() {
        let (report, properties, narrative) = tell()?;
        return Ok((Made { report, properties, narrative: Some(narrative) }, Ok(())));
    }
    let recorded = recording
        .map(|path| gauge::shown(is_silent, |options| record(cli, resolved, options, path)));
    let ((report, properties), written) = match recorded {
        Some(Ok(made)) => (made, Ok(())),
        Some(Err(error)) => (gauge::shown(is_silent, run)?, Err(error)),
        None => (gauge::shown(is_silent, run)?, Ok(())),
    };
    let narrative = if is_told { Some(tell()?.2) } else { None };
    Ok((Made { report, properties, narrative }, written))
}

/// Makes the run, prints its result, and writes the files that were asked for.
///
/// A file that cannot be written does not keep the verdict from being printed. Its error is reported last.
#[expect(clippy::disallowed_types, reason = "how long a run took is told beside it, not in it")]
pub(super) fn execute(
    cli: &Cli,
    resolved: &Resolved,
    arguments: &Run,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let started = std::time::Instant::now();
    cancel_on_interrupt(resolved);
    // In real time, the verdict does not wait for the recording.
    let recording = if resolved.is_real_time() { None } else { arguments.record.as_deref() };
    let (made, mut written) = make(cli, resolved, arguments, recording)?;
    let mut reserved = NewFiles::default();
    let late_recording = late_recording(resolved, arguments, &mut reserved);
    let wall_ns = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
    check_moments(resolved, made.report.verdict)?;
    for note in notes_on_options(cli, resolved, arguments, &made.report) {
        Output::aside(&format!("note: {note}"));
    }
    if let Some(exception) = &made.report.uncaught {
        let exception = exception.replace('\n', "\n  ");
        Output::aside(&format!("Maelstrom's rules ignore this exception: {exception}"));
    }

    let mut files = Files {
        recording: recording.filter(|_| written.is_ok()),
        late_recording: late_recording.as_deref(),
        history: None,
    };
    if let Some(path) = &arguments.history {
        match write_history(resolved, path) {
            Ok(entries) => files.history = Some((path, entries)),
            Err(error) => written = Err(error),
        }
    }

    let printed = if arguments.json {
        print_json(resolved, &made, &files, wall_ns, output)
    } else if arguments.quiet {
        output.line(made.report.verdict.to_string()).map_err(CliError::from)
    } else {
        let baseline = output.screen().and_then(|_| Baseline::of(cli, resolved));
        let telling = telling_of(resolved, arguments, &made, &files, baseline.as_ref())?;
        telling.print(output).and_then(|()| tell_files(resolved, &files, output))
    };
    if let Some(path) = files.late_recording {
        // The run is kept even if nobody reads the output.
        let _ = output.flush();
        match record(cli, resolved, &RunOptions::default(), path) {
            Ok(_) => reserved.keep(),
            Err(error) => written = Err(error),
        }
    }
    printed?;
    exit_after_writing(Exit::of(made.report.verdict, made.report.as_expected), written, output)
}

/// The files that the result of a run names.
struct Files<'a> {
    /// The recording, if it has been written.
    recording: Option<&'a Path>,
    /// The recording of a run in real time, which is written after the result is printed.
    late_recording: Option<&'a Path>,
    /// The history with its number of entries, if it has been written.
    history: Option<(&'a Path, usize)>,
}

/// The path for the recording of a run in real time. No seed repeats such a run, so it is recorded also without `--record`.
fn late_recording(
    resolved: &Resolved,
    arguments: &Run,
    reserved: &mut NewFiles,
) -> Option<PathBuf> {
    if !resolved.is_real_time() {
        return None;
    }
    if let Some(path) = &arguments.record {
        return Some(path.clone());
    }
    let new = super::tui::new_recording(&resolved.case, reserved);
    new.inspect_err(|error| Output::aside(&format!("note: no recording: {error}"))).ok()
}

fn print_json(
    resolved: &Resolved,
    made: &Made,
    files: &Files<'_>,
    wall_ns: u64,
    output: &mut Output,
) -> Result<(), CliError> {
    let Made { report, properties, narrative } = made;
    output.json(&Json {
        report,
        properties,
        progress: narrative.as_ref().and_then(Narrative::progress),
        answers: narrative.iter().flat_map(|it| it.answers(report, properties)).collect(),
        not_checked: telling::unchecked(resolved, report),
        stats: shown_statistics(report),
        wall_ns,
        real_time: resolved.is_real_time(),
        recording: files.late_recording.map(|path| path.display().to_string()),
    })?;
    Ok(())
}

/// The result of the run as people read it.
fn telling_of<'a>(
    resolved: &'a Resolved,
    arguments: &Run,
    made: &'a Made,
    files: &Files<'_>,
    baseline: Option<&'a Baseline>,
) -> Result<Telling<'a>, CliError> {
    let Made { report, properties, narrative } = made;
    Ok(Telling {
        resolved,
        report,
        properties,
        narrative: narrative.as_ref(),
        baseline,
        // A token does not repeat a run in real time, so the suggested commands name its recording.
        run: files.late_recording.map_or_else(|| report.token.clone(), shell_path),
        is_verbose: arguments.verbose,
        stall: telling::stall(resolved, report)?,
    })
}

/// Refuses a fault whose moment has never come.
fn check_moments(resolved: &Resolved, verdict: Verdict) -> Result<(), CliError> {
    let Resolved { scenario, case, overrides, subject, .. } = resolved;
    if verdict == Verdict::Unknown {
        scenario.check_moments(case, overrides, subject)?;
    }
    Ok(())
}

/// Which of the typed options have made the run fail, and which have had no effect. It repeats the run without them.
fn notes_on_options(
    cli: &Cli,
    resolved: &Resolved,
    arguments: &Run,
    report: &Report,
) -> Vec<String> {
    let Resolved { scenario, case, overrides, bugs, .. } = resolved;
    // A saved failure is steered to its rule, so its run is not that of its options.
    if resolved.fit.is_some() {
        return vec![];
    }
    let trial = Trial::new(scenario, &cli.registry, case.seed, overrides, bugs);
    let mut notes = Vec::from_iter(trial.blame(report));
    if !arguments.json && !arguments.quiet {
        notes.extend(trial.options_without_effect(report));
    }
    notes
}

/// Makes the run and writes its recording.
fn record(
    cli: &Cli,
    resolved: &Resolved,
    options: &RunOptions,
    path: &Path,
) -> Result<(Report, Vec<PropertyResult>), CliError> {
    let (Resolved { subject, case, .. }, source) = (resolved, resolved.source(cli));
    // Only the subject knows the verdict of a saved failure.
    if resolved.fit.is_some() {
        let lines = subject.record(case, &source)?;
        recording::write(path, lines).map_err(|error| not_recorded(&error))?;
        let concluded = subject.conclude(case, options)?;
        return Ok((concluded.report, concluded.properties));
    }
    let mut recorder = Recorder::of(Runner::new(subject.definition(), case, options)?, &source);
    let report = recording::write(path, &mut recorder).map_err(|error| not_recorded(&error))?;
    Ok((report, recorder.properties().to_vec()))
}

fn not_recorded(error: &recording::RecordingError) -> CliError {
    CliError::Input(format!("cannot write {error}"))
}

/// Says what can be done with the recording and with the history.
fn tell_files(resolved: &Resolved, files: &Files<'_>, output: &mut Output) -> Result<(), CliError> {
    let command = environment::command();
    // A device or a pipe cannot be opened again.
    if let Some(path) = files.recording.filter(|path| path.is_file()).map(shell_path) {
        output.line(format!("  recorded: {command} tui {path}"))?;
        output.line(format!("  prove it: {command} replay {path}"))?;
    }
    if let Some((path, entries)) = files.history {
        output.line(format!("  history:  {} entries", grouped(entries as u64)))?;
        if entries > 0 && resolved.hosting.as_ref().is_none_or(|it| it.workload.is_none()) {
            tell_checks(resolved, path, output)?;
        }
    }
    Ok(())
}

/// Proposes the checks of the history that the run itself makes. Any other model would judge a promise that nobody has made.
fn tell_checks(resolved: &Resolved, history: &Path, output: &mut Output) -> Result<(), CliError> {
    let command = environment::command();
    let path = shell_path(history);
    let mut checks = resolved.case.checks.judged().peekable();
    if checks.peek().is_none() {
        output.line("            This scenario names no consistency model for them.")?;
    }
    for (model, asked) in checks {
        let asked = if asked == LINEARIZABLE { "" } else { &format!(" --consistency {asked}") };
        output.line(format!("  judge it: {command} check {path} --model {model}{asked}"))?;
    }
    Ok(())
}

/// Makes Ctrl-C end a run in real time, which is then recorded and judged. A second Ctrl-C ends the program.
pub(super) fn cancel_on_interrupt(resolved: &Resolved) {
    if resolved.is_real_time() {
        #[cfg(feature = "builtin")]
        orrery_run::files::cancel_on_interrupt(orrery_process::cancellation());
    }
}

/// The default consistency of all models.
const LINEARIZABLE: &str = "linearizable";

/// Makes the run again and writes the clients' history. Returns the number of entries.
fn write_history(resolved: &Resolved, path: &Path) -> Result<usize, CliError> {
    let records = resolved.subject.history(&resolved.case)?;
    let written = write_atomically(path, |file| {
        let mut file = BufWriter::new(file);
        if path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("edn")) {
            formats::write_edn(&records, &mut file)?;
        } else {
            formats::write_jsonl(&records, &mut file)?;
        }
        file.flush()
    });
    written.map_err(|error| cannot_write(path, error))?;
    Ok(records.len())
}

/// A statistic in its unit.
#[expect(
    clippy::float_arithmetic,
    clippy::cast_precision_loss,
    reason = "an integer becomes a printed decimal here"
)]
pub(super) fn in_unit(measured: &orrery_run::verdict::Measured) -> f64 {
    measured.value as f64 / measured.scale as f64
}

pub(super) fn shown_statistics(report: &Report) -> std::collections::BTreeMap<&str, f64> {
    report.stats.iter().map(|(name, measured)| (name.as_str(), in_unit(measured))).collect()
}
