//! `orrery test`: tests the work in the current folder, once or after each change.

use std::time::Duration;

use crossterm::cursor::MoveTo;
use crossterm::terminal::{Clear, ClearType};
use orrery_course::{
    Assignment, DetailedResults, Marker, Options, Remark, Results, Verdict, WorkingFolder,
};
use orrery_debugger::terminal;
use orrery_harness::Registry;
use orrery_process::lab::Layout;
use orrery_run::text::shell_path;
use serde::Serialize;

use super::args::Test;
use super::breakpoints::Advice;
use super::{order, report, with_progress};
use crate::output::{Output, Tone};
use crate::{Cli, CliError, Exit, environment};

/// How often `--watch` reads the files.
const POLL: Duration = Duration::from_millis(250);

#[derive(Serialize)]
struct Json<'a> {
    points: u32,
    possible: u32,
    #[serde(flatten)]
    results: &'a Results,
    remarks: &'a [Remark],
}

pub(super) fn test(
    cli: &Cli,
    folder: &WorkingFolder,
    arguments: &Test,
    output: &mut Output,
) -> Result<Exit, CliError> {
    if let Some(name) = &arguments.requirement {
        folder.assignment.requirement(name)?;
    }
    if !cfg!(target_os = "linux") {
        Output::aside(
            "note: not isolated on this system: a node can use the network, your files and all memory",
        );
    }
    if let Some(note) = folder.assignment.note_on_kernel() {
        Output::aside(&format!("note: {note}"));
    }
    output.fit_screen();
    let sources = || {
        let mut files = folder.submission().ok()?.files;
        files.remove(Marker::FILE);
        Some(files)
    };
    repeat(arguments, output, sources, &|output| once(cli, folder, arguments, output))
}

pub(super) fn test_lab(
    lab: &Layout,
    arguments: &Test,
    output: &mut Output,
) -> Result<Exit, CliError> {
    output.fit_screen();
    repeat(arguments, output, || lab.sources(), &|output| {
        // A subject keeps the module that it has built.
        let registry = orrery_process::Pool::default().add_to(Registry::default());
        super::lab::once(&Cli { registry, ..Cli::new() }, lab, arguments, output)
    })
}

/// Tests once, and with `--watch` again whenever the `sources` change.
#[expect(clippy::disallowed_methods, reason = "it waits for a person between runs")]
fn repeat<T: PartialEq>(
    arguments: &Test,
    output: &mut Output,
    sources: impl Fn() -> T,
    once: &dyn Fn(&mut Output) -> Result<Exit, CliError>,
) -> Result<Exit, CliError> {
    if !arguments.watch {
        return once(output);
    }
    loop {
        let tested = sources();
        if !arguments.json && terminal::can_draw(&std::io::stdout()) {
            crossterm::execute!(std::io::stdout(), Clear(ClearType::All), MoveTo(0, 0))?;
        }
        match once(output) {
            Ok(_) => output.flush()?,
            Err(CliError::Input(message)) => Output::complain(&message),
            Err(error) => return Err(error),
        }
        Output::aside("\nSave a file to test again. Ctrl-C ends.");
        while sources() == tested {
            std::thread::sleep(POLL);
        }
    }
}

fn once(
    cli: &Cli,
    folder: &WorkingFolder,
    arguments: &Test,
    output: &mut Output,
) -> Result<Exit, CliError> {
    for path in folder.restore_tests()? {
        Output::aside(&format!(
            "note: {path} was changed, or is from another release. The test uses the original, which tokens need too: delete the file to get it back"
        ));
    }
    if std::fs::canonicalize(".").ok() != folder.path.canonicalize().ok() {
        Output::aside(&format!("note: tokens work after `cd {}`", shell_path(&folder.path)));
    }
    let only = arguments.requirement.as_slice();
    let DetailedResults { results, remarks, counterexamples, .. } =
        with_progress(arguments.seeds, arguments.json, |usual, progress| {
            let jobs = arguments.jobs();
            let options = Options { only, stop_at_first: !arguments.all, jobs, ..usual };
            // What a script reads must not depend on an earlier test.
            if arguments.all || arguments.json {
                order::as_listed(cli, folder, &options, progress)
            } else {
                order::last_failing_first(cli, folder, &options, progress)
            }
        })?;
    if only.is_empty() {
        folder.remember_failing(&results)?;
    }
    folder.save_runs(&results)?;
    if results.first_failing().is_some() {
        note_needed_files(folder, &results)?;
    }
    if arguments.json {
        output.json(&Json {
            points: results.points(),
            possible: results.possible(),
            results: &results,
            remarks: &remarks,
        })?;
    } else {
        report::remarks(&remarks, output)?;
        let first = results.first_failing();
        let found = first.and_then(|outcome| counterexamples.get(&outcome.name));
        // A screen ends with the failure, which would otherwise scroll away.
        let is_last = first.is_some() && output.screen().is_some();
        if is_last {
            tell_points(&folder.assignment, &results, arguments, output)?;
            output.line("")?;
        }
        let advice = Advice::of(folder, &results);
        if let Some(outcome) = first {
            report::failure_with_commands(&folder.assignment, outcome, found, &advice, output)?;
        } else if advice.note.is_some() {
            advice.print("replay:".len(), output)?;
            output.line("")?;
        }
        if !is_last {
            tell_points(&folder.assignment, &results, arguments, output)?;
        }
    }
    Ok(match results.first_failing().map(|outcome| outcome.verdict) {
        None => Exit::AsExpected,
        Some(Verdict::Unknown) => Exit::Unknown,
        Some(_) => Exit::NotAsExpected,
    })
}

/// A program that opens `step.json` fails although that file is in its folder, because no hand-in has it.
fn note_needed_files(folder: &WorkingFolder, results: &Results) -> Result<(), CliError> {
    let failures = results.requirements.iter().filter_map(|outcome| outcome.failure.as_ref());
    let lines: Vec<&String> =
        failures.flat_map(|failure| failure.facts.iter().chain([&failure.sentence])).collect();
    for path in folder.hand_in()?.left_out {
        if lines.iter().any(|line| line.contains(&path)) {
            Output::aside(&format!(
                "note: a hand-in does not have {path}, so the test has not either. Give it the ending .txt or .toml"
            ));
        }
    }
    Ok(())
}

fn tell_points(
    assignment: &Assignment,
    results: &Results,
    arguments: &Test,
    output: &mut Output,
) -> Result<(), CliError> {
    let (command, all) = (environment::command(), &results.requirements);
    let shown = all
        .iter()
        .take_while(|outcome| arguments.all || outcome.verdict != Verdict::Skipped)
        .count();
    report::table(&all[..shown], output)?;
    let points = output
        .paint(Tone::Strong, &format!("{} of {} points.", results.points(), results.possible()));
    let next = match results.first_failing() {
        Some(outcome) => outcome.next.clone().unwrap_or_default(),
        None if arguments.requirement.is_some() => {
            format!("`{command} test` tries the other requirements too.")
        }
        None => format!("`{command} hand-in` packs your work."),
    };
    output.line(format!("\n{points} {next}"))?;
    if arguments.requirement.is_some() {
        return Ok(());
    }
    if all.len() < assignment.requirements.len() {
        let text = format!(
            "This requirement failed last time, so it came first. `{command} test --all` tries all {}.",
            assignment.requirements.len()
        );
        output.prose(&text, 0)?;
    } else if shown == all.len() {
        for manual in &assignment.manual_requirements {
            output.line(format!(
                "{} more points are marked by hand: {}",
                manual.points, manual.title
            ))?;
        }
    } else {
        output.line(format!(
            "`{command} test --all` goes on after a failure, and lists all {} requirements.",
            all.len()
        ))?;
    }
    Ok(())
}
