//! `orrery new assignment`: writes an assignment, or loads one to check it.

use std::path::Path;

use orrery_course::{Assignment, Error, files};
use orrery_run::text::shell_path;

use super::args::NewAssignment;
use super::{check, mutants};
use crate::output::Output;
use crate::{Cli, CliError, Exit, environment, new};

pub(crate) fn new_assignment(
    cli: &Cli,
    arguments: &NewAssignment,
    output: &mut Output,
) -> Result<Exit, CliError> {
    if arguments.check {
        let assignment = load(&arguments.name)?;
        note_unused_files(&assignment);
        return output.text_or_json(arguments.json, "assignments", |output| {
            check::check(cli, &assignment, arguments, output)
        });
    }
    if arguments.mutants {
        let assignment = load(&arguments.name)?;
        return output.text_or_json(arguments.json, "assignments", |output| {
            mutants::measure(cli, &assignment, arguments, output)
        });
    }
    let original = arguments.from.as_deref().map(Assignment::load).transpose()?;
    if let Some(original) = &original {
        note_unused_files(original);
        if let Some(why) = original.why_no_solutions() {
            Output::aside(&format!("note: {why}"));
        }
    }
    let folder = Path::new(&arguments.name);
    let files = match original {
        Some(assignment) => assignment.own_files(),
        None if arguments.sockets => Assignment::template_with_sockets(),
        None => Assignment::template(),
    };
    if folder.exists() {
        return Err(new::exists(folder));
    }
    files::write_new(folder, &files)?;
    for path in files.keys() {
        output.line(format!("wrote {}", folder.join(path).display()))?;
    }
    let (command, folder) = (environment::command(), shell_path(Path::new(".").join(folder)));
    output.line(format!("check it:  {command} new assignment {folder} --check"))?;
    output.line(format!("try it:    {command} assignment start {folder} --out attempt"))?;
    Ok(Exit::AsExpected)
}

/// Names the files in an author's folder that have no effect.
pub(crate) fn note_unused_files(assignment: &Assignment) {
    if assignment.is_builtin {
        return;
    }
    if let Some(note) = assignment.note_on_kernel() {
        Output::aside(&format!("note: {note}"));
    }
    if !assignment.unused_files().is_empty() {
        Output::aside(&format!(
            "note: these files are left out: {}\n  Students get what is in starter/, and the pictures that the handout links to.",
            assignment.unused_files().join(", ")
        ));
    }
    for path in assignment.unused_scenarios() {
        Output::aside(&format!(
            "note: {path} never runs: name it in the `scenarios` of a requirement"
        ));
    }
}

/// An author who has a folder with a built-in name means the folder.
fn load(name: &str) -> Result<Assignment, Error> {
    let folder = Path::new(name);
    if folder.join("solutions").is_dir() {
        Assignment::from_folder(folder)
    } else {
        Assignment::load(name)
    }
}
