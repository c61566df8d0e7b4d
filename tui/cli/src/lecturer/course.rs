//! `orrery course new` and `orrery course export`.

use std::path::Path;

use orrery_course::Assignment;
use orrery_course::grading::{Course, Installation, Kit};
use orrery_run::text::shell_path;
use orrery_scenarios::git_address;

use super::args::{ExportCourse, NewCourse};
use crate::environment::THEN;
use crate::output::Output;
use crate::student::author::note_unused_files;
use crate::{CliError, Exit, environment};

pub(super) fn new(arguments: &NewCourse, output: &mut Output) -> Result<Exit, CliError> {
    let (folder, mut names) = (&arguments.name, arguments.assignments.clone());
    if names.is_empty() {
        names.extend(Assignment::builtin_names().into_iter().map(String::from));
    }
    Course::create(folder, &names)?;
    let (command, file) = (environment::command(), folder.join(Course::FILE));
    output.line(format!(
        "wrote {}: set weights and dates there, and keep it secret",
        file.display()
    ))?;
    output.line(format!(
        "check it:  cd {}{THEN}{command} course calibrate --seeds 20",
        shell_path(folder)
    ))?;
    output.line("collect:   a platform's download, or STUDENT.zip, in submissions/ASSIGNMENT")?;
    output.line("the class: a platform's list of it, as roster.csv or with `--roster`")?;
    output.line(format!("grade:     {command} grade submissions"))?;
    Ok(Exit::AsExpected)
}

pub(super) fn export(arguments: &ExportCourse, output: &mut Output) -> Result<Exit, CliError> {
    let course = Course::load(&arguments.course)?;
    let assignment = &course.unit(&arguments.assignment)?.assignment;
    let out = arguments.out.clone().unwrap_or_else(|| Path::new("export").join(&assignment.name));
    let installation = match (&arguments.wheel, &arguments.program) {
        (Some(path), _) => linux_wheel(path)?,
        (None, Some(path)) => Installation::Program(linux_program(path)?),
        (None, None) => Installation::Git(git_address(arguments.git.as_deref())),
    };
    note_unused_files(assignment);
    for note in course.notes() {
        Output::aside(&format!("note: {note}"));
    }
    if !installation.is_for_students() {
        Output::aside(
            "note: students can get the built-in solutions from what the template repository installs. For that, name the students' wheel with `--wheel`",
        );
    }
    let kit = Kit { course: &course, assignment, installation };
    let inputs: Vec<_> = arguments.wheel.iter().chain(&arguments.program).cloned().collect();
    super::tell_moved(&kit.write(&out, arguments.language, &inputs)?, output)?;
    let [archive, github] = [Kit::GRADESCOPE, Kit::GITHUB].map(|name| out.join(name));
    let points = assignment.tested_points();
    output.line(format!(
        "wrote {}: the autograder for {points} points; it contains the secret",
        archive.display()
    ))?;
    let minutes = kit.gradescope_minutes();
    if 10 < minutes {
        output.line(format!("  set its timeout on Gradescope to at least {minutes} minutes"))?;
    }
    output.line(format!("wrote {}: a template repository for GitHub Actions", github.display()))?;
    if let Some(system) = assignment.needed_system() {
        output.line(format!(
            "Students and the services need {system}, as RUNNING.md in each kit says."
        ))?;
    }
    if assignment.is_for_servers() {
        output.line(
            "A service must also allow `ptrace`: submit the reference there before students do.",
        )?;
    }
    Ok(Exit::AsExpected)
}

fn read(path: &Path) -> Result<Vec<u8>, CliError> {
    std::fs::read(path)
        .map_err(|error| CliError::Input(format!("cannot read {}: {error}", path.display())))
}

/// Reads a wheel for the machines of the services.
fn linux_wheel(path: &Path) -> Result<Installation, CliError> {
    Installation::wheel(read(path)?).ok_or_else(|| {
        CliError::Input(format!(
            "{} is not a wheel of orrery-lab for Linux on x86-64: take the one with `manylinux` in its name",
            path.display()
        ))
    })
}

/// Reads an executable for the machines of the services, or a script that starts one.
fn linux_program(path: &Path) -> Result<Vec<u8>, CliError> {
    /// The field `e_machine` of an ELF file for x86-64.
    const X86_64: &[u8] = &[62, 0];
    let (shown, bytes) = (path.display(), read(path)?);
    if bytes.starts_with(b"#!")
        || (bytes.starts_with(b"\x7fELF") && bytes.get(18..20) == Some(X86_64))
    {
        return Ok(bytes);
    }
    Err(CliError::Input(format!(
        "{shown} is not a program for Linux on x86-64: build Orrery on such a machine, or use `--wheel`"
    )))
}
