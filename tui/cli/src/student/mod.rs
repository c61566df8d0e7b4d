//! The commands for students, and for the authors of their assignments.

pub(super) mod args;
mod assignment;
pub(super) mod author;
mod breakpoints;
mod check;
mod hand_in;
mod hint;
mod lab;
mod mutants;
mod order;
mod progress;
mod report;
mod test;

use std::path::Path;

use orrery_course::{Error, Language, Marker, Options, Requirement, WorkingFolder};
use orrery_process::lab::Layout;
use orrery_run::spec::Case;

use super::output::Output;
use super::{Cli, CliError, Exit};
use args::Command;
pub(super) use progress::Progress;

impl From<Error> for CliError {
    fn from(error: Error) -> Self {
        match error {
            Error::File(errors) => Self::Scenario(errors),
            Error::Submission(message) | Error::Other(message) => Self::Input(message),
        }
    }
}

pub(super) fn execute(cli: &Cli, command: &Command, output: &mut Output) -> Result<Exit, CliError> {
    match command {
        Command::Assignment(arguments) => assignment::assignment(arguments, output),
        Command::Test(arguments) => match go_lab()? {
            Some(lab) => test::test_lab(&lab, arguments, output),
            None => test::test(cli, &here()?, arguments, output),
        },
        Command::Hint(arguments) => hint::hint(cli, here()?, arguments, output),
        Command::HandIn(arguments) => hand_in::hand_in(&here()?, arguments, output),
    }
}

/// Builds the student's node if `case` runs it, so that a token runs the code as it is now.
pub(super) fn build_for(case: &Case) -> Result<(), CliError> {
    let is_own =
        Language::ALL.iter().any(|language| case.parameters["command"] == language.command());
    let folder = Path::new(case.parameters["folder"].as_str().unwrap_or("."));
    let working = [folder, Path::new(".")].into_iter().find(|it| it.join(Marker::FILE).is_file());
    let Some(working) = working else { return Ok(()) };
    let working = WorkingFolder::around(working);
    let command = case.parameters["command"].as_str().unwrap_or_default();
    if is_own || working.as_ref().is_ok_and(|it| it.is_started_by(command)) {
        working?.build()?;
    }
    Ok(())
}

/// The Go lab around the current folder, unless that belongs to an assignment.
fn go_lab() -> Result<Option<Layout>, CliError> {
    let folder = std::env::current_dir()?;
    if folder.ancestors().any(|folder| folder.join(Marker::FILE).is_file()) {
        return Ok(None);
    }
    Layout::around(&folder).map_err(CliError::Input)
}

fn here() -> Result<WorkingFolder, Error> {
    WorkingFolder::around(Path::new("."))
}

/// Calls `work` with options that try this many `seeds`, and that show the current requirement on standard error.
fn with_progress<T>(
    seeds: Option<u64>,
    is_silent: bool,
    work: impl FnOnce(Options<'_>, &Progress) -> T,
) -> T {
    let progress = Progress::new(is_silent);
    let options = Options {
        seeds: &|requirement: &Requirement| (0..seeds.unwrap_or(requirement.seeds)).collect(),
        progress: &|requirement| progress.begin(&requirement.name),
        stories: 1,
        ..Options::default()
    };
    work(options, &progress)
}
