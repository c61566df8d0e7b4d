//! `orrery shrink`: finds the smallest run that fails in the same way as a given one.

use std::path::Path;

use orrery_explain::counterexample::Counterexample;
use orrery_explain::recording::Reader;
use orrery_run::spec::RunOptions;
use orrery_run::text::shell_path;
use orrery_run::verdict::FailureKind;
use orrery_search::shrink::{self, Deadline, ShrinkOptions, Shrunk, Size, Stop};
use orrery_sim::internal::grouped;
use serde::Serialize;

use super::args::Shrink;
use super::counterexample::{self, COMMAND_ROWS};
use super::file_kind::FileKind;
use super::output::{Output, Tone, bar};
use super::output_files::{OutputFiles, exit_after_writing};
use super::resolve::{Resolved, is_recording, recorded, resolve};
use super::saved::{Destination, SavedFile, default_path, save};
use super::{Cli, CliError, Exit, environment};

/// The JSON report of a shrunk failure.
#[derive(Serialize)]
struct Json<'a> {
    /// Null if the file cannot be written, like its token.
    file: Option<&'a str>,
    token: Option<&'a str>,
    found_by: &'a str,
    rule: &'a str,
    class: &'a str,
    facts: &'a [String],
    story: Vec<String>,
    before: Size,
    after: Size,
    runs: u64,
    is_spent: bool,
    stopped_by: Option<Stop>,
    has_control: bool,
    is_explicit: bool,
}

pub(super) fn shrink(cli: &Cli, arguments: &Shrink, output: &mut Output) -> Result<Exit, CliError> {
    output.set_verbose(arguments.verbose);
    let what = &arguments.which.what;
    let resolved = if is_recording(cli, what) {
        let reader = Reader::open(Path::new(what))?;
        let header = reader.header();
        // A recording of a property test has no scenario, only the run that the test has made as small as it could.
        if header.text.is_none() {
            let (name, protocol, path) = (&header.scenario, &header.protocol, shell_path(what));
            output.line(format!(
                "{what} is the smallest run that the test {name} found. Only the code of `{protocol}` can make a smaller one: \
                ORRERY_SHRINK=20000 cargo test {name}"
            ))?;
            output.line(format!("see why it fails:  {} why {path}", environment::command()))?;
            return Ok(Exit::AsExpected);
        }
        recorded(cli, what, header)?.announced()
    } else {
        resolve(cli, &arguments.which)?.repeatable()?.announced()
    };
    let (deadline, is_silent) =
        (Deadline::after(arguments.time), arguments.json || arguments.quiet);
    let out = arguments.out.as_deref();
    let files = OutputFiles::default().reading([what]).reading_run(&resolved);
    files.check("--out", out, FileKind::SavedFailure)?;
    let destination = Destination::of(out, default_path(&resolved.case));
    let shrunk = search(&resolved, arguments.max_runs, &|| deadline.is_due(), is_silent)?;
    let text = if is_silent { &mut Output::nowhere() } else { &mut *output };
    let found = Counterexample::of(&resolved.subject, &shrunk.case, &shrunk.report)?;
    let saved = save_shrunk(cli, &resolved, &shrunk, &found, &destination);
    let file = saved.as_ref().ok();
    tell(&shrunk, &found, file, deadline.stop(), text)?;
    if arguments.json {
        output.json(&Json {
            file: file.map(|file| file.path.as_str()),
            token: file.map(|file| file.token.as_str()),
            found_by: &shrunk.fingerprint.found_by,
            rule: &shrunk.fingerprint.rule,
            class: &shrunk.fingerprint.class,
            facts: shrunk.report.violation.as_ref().map_or(&[], |failure| &failure.facts),
            story: found.story(),
            before: shrunk.before,
            after: shrunk.after,
            runs: shrunk.runs,
            is_spent: shrunk.is_spent,
            stopped_by: deadline.stop(),
            has_control: shrunk.has_control,
            is_explicit: shrunk.is_explicit,
        })?;
    } else if arguments.quiet {
        match file {
            Some(file) => output.line(&file.path)?,
            None => Output::aside(&found.to_string()),
        }
    }
    let exit = if saved.is_ok() { Exit::AsExpected } else { Exit::NotAsExpected };
    exit_after_writing(exit, saved.map(drop), output)
}

/// Shrinks the run and writes the scenario to a file in the current folder, for commands that end with a failing run.
/// Returns its token. If the file cannot be written, it says so, and returns `None`.
pub(super) fn after_run(
    cli: &Cli,
    resolved: &Resolved,
    deadline: &Deadline,
    output: &mut Output,
) -> Result<Option<String>, CliError> {
    let shrunk = search(resolved, shrink::RUNS, &|| deadline.is_due(), false)?;
    let found = Counterexample::of(&resolved.subject, &shrunk.case, &shrunk.report)?;
    let destination = Destination::Free(default_path(&resolved.case));
    let saved = save_shrunk(cli, resolved, &shrunk, &found, &destination);
    output.line("")?;
    tell(&shrunk, &found, saved.as_ref().ok(), deadline.stop(), output)?;
    output.flush()?;
    Ok(saved.inspect_err(|error| Output::complain(&error.to_string())).ok().map(|file| file.token))
}

/// The smallest run that fails in the same way.
pub(super) fn search(
    resolved: &Resolved,
    runs: u64,
    is_due: &dyn Fn() -> bool,
    is_silent: bool,
) -> Result<Shrunk, CliError> {
    let bar = bar(runs, "{bar:30} {pos} of at most {len} runs  {msg}", is_silent);
    let progress = |made: u64, left: usize| {
        bar.set_position(made);
        bar.set_message(format!("{left} items and operations left"));
    };
    let options = ShrinkOptions { runs, progress: &progress };
    let (subject, mut case) = (&resolved.subject, resolved.case.clone());
    // A program that has repeated the whole run need not repeat each smaller one.
    let is_verified = resolved.hosting.is_some()
        && subject
            .run(&case, &RunOptions::default())?
            .violation
            .is_some_and(|failure| failure.kind != FailureKind::Purity);
    let verify =
        is_verified.then(|| std::mem::replace(&mut case.parameters["verify"], false.into()));
    let shrunk = shrink::shrink_until(subject, &case, &options, is_due);
    bar.finish_and_clear();
    let mut shrunk = shrunk?;
    if let Some(verify) = verify {
        shrunk.case.parameters["verify"] = verify;
    }
    Ok(shrunk)
}

fn save_shrunk(
    cli: &Cli,
    resolved: &Resolved,
    shrunk: &Shrunk,
    found: &Counterexample,
    destination: &Destination,
) -> Result<SavedFile, CliError> {
    let left = shrunk.after.left_of(&shrunk.before);
    let title = format!("{}, shrunk", resolved.case.title);
    let origin =
        format!("Shrunk from {} in {} runs:\nIt has {left}.", resolved.case.token, shrunk.runs);
    save(cli, found, destination, &title, &origin)
}

/// Prints the shrunk run, and the commands that open its file if it has one.
fn tell(
    shrunk: &Shrunk,
    found: &Counterexample,
    file: Option<&SavedFile>,
    stop: Option<Stop>,
    output: &mut Output,
) -> Result<(), CliError> {
    if output.screen().is_some() {
        output.prose(&format!("Shrunk to {}.", shrunk.after.left_of(&shrunk.before)), 0)?;
        if let Some(file) = file {
            tell_limits(shrunk, &file.path, stop, output)?;
        }
    } else {
        let word = output.paint(Tone::Strong, "shrunk");
        output.line(format!("{word}  {}\n", shrunk.fingerprint.rule))?;
    }
    counterexample::print(found, COMMAND_ROWS, output)?;
    let Some(SavedFile { path, token }) = file else { return Ok(()) };
    if output.screen().is_some() {
        Ok(counterexample::step_it(&shell_path(path), output)?)
    } else {
        tell_file(shrunk, path, token, stop, output)
    }
}

fn tell_file(
    shrunk: &Shrunk,
    file: &str,
    token: &str,
    stop: Option<Stop>,
    output: &mut Output,
) -> Result<(), CliError> {
    let command = environment::command();
    output.line("")?;
    let (before, after) = (shrunk.before, shrunk.after);
    let mut row = |what: &str, before: String, after: String| {
        output.line(format!("  {what:<12} {before:>12} -> {after}"))
    };
    row("plan items", before.items.to_string(), after.items.to_string())?;
    row("operations", before.operations.to_string(), after.operations.to_string())?;
    row("nodes", before.nodes.to_string(), after.nodes.to_string())?;
    row("events", grouped(before.events), grouped(after.events))?;
    let end = |size: Size| orrery_sim::Duration::from_nanos(size.stop_at_ns).to_string();
    row("ends at", end(before), end(after))?;
    output.line(format!("  in {} runs", grouped(shrunk.runs)))?;
    tell_limits(shrunk, file, stop, output)?;
    output.line("")?;
    output.line(format!("  see it:   {command} run {}", shell_path(file)))?;
    output.line(format!("  see why:  {command} tui {token} --at violation"))?;
    output.line(format!("  again:    {command} replay {token}"))?;
    Ok(())
}

/// Says why the run may not be the smallest.
fn tell_limits(
    shrunk: &Shrunk,
    file: &str,
    stop: Option<Stop>,
    output: &mut Output,
) -> Result<(), CliError> {
    if shrunk.is_spent {
        let text = "  the run limit was reached: a larger `--max-runs` may shrink it further";
        output.line(output.paint(Tone::Doubtful, text))?;
    }
    tell_stop(stop, file, output)?;
    if !shrunk.is_explicit {
        let text = "  the failure needs some times, targets or operations to stay random";
        output.line(output.paint(Tone::Doubtful, text))?;
    }
    Ok(())
}

/// Says that shrinking has ended early, and how to continue it from `file`.
pub(super) fn tell_stop(
    stop: Option<Stop>,
    file: &str,
    output: &mut Output,
) -> Result<(), CliError> {
    let Some(stop) = stop else { return Ok(()) };
    let why = if stop == Stop::Interrupt { "was interrupted" } else { "reached its time limit" };
    let (command, file) = (environment::command(), shell_path(file));
    let text = format!("  shrinking {why}; to go on: {command} shrink {file} --time 10min");
    Ok(output.line(output.paint(Tone::Doubtful, &text))?)
}
