//! The commands for lecturers.

pub(super) mod args;
pub(super) mod calibrate;
mod course;
mod grade;
mod progress;

use std::num::NonZero;

use super::output::Output;
use super::{Cli, CliError, Exit};
use args::{Command, CourseCommand};

pub(super) fn execute(cli: &Cli, command: &Command, output: &mut Output) -> Result<Exit, CliError> {
    match command {
        Command::Course(CourseCommand::New(arguments)) => course::new(arguments, output),
        Command::Course(CourseCommand::Export(arguments)) => course::export(arguments, output),
        Command::Course(CourseCommand::Calibrate(arguments)) => {
            calibrate::calibrate(cli, arguments, output)
        }
        Command::Grade(arguments) => grade::grade(cli, arguments, output),
    }
}

pub(super) fn jobs(chosen: Option<NonZero<usize>>) -> usize {
    chosen.or_else(|| std::thread::available_parallelism().ok()).map_or(1, NonZero::get)
}

/// Names the places to which files were moved before new ones took their names.
fn tell_moved(places: &[std::path::PathBuf], output: &mut Output) -> std::io::Result<()> {
    /// The first grading after an upgrade can move the pages of a whole class.
    const SHOWN: usize = 10;
    if places.is_empty() {
        return Ok(());
    }
    output.line("moved aside, because they may have been edited:")?;
    for place in places.iter().take(SHOWN) {
        output.line(format!("  {}", place.display()))?;
    }
    if SHOWN < places.len() {
        output.line(format!("  and {} more", places.len() - SHOWN))?;
    }
    Ok(())
}
