//! `orrery assignment`: lists, prints and starts assignments.

use std::path::Path;

use orrery_course::{Assignment, files};
use orrery_harness::text::{shell_path, shell_word};

use super::args::{Action, Assignments, Start};
use crate::cli::environment::THEN;
use crate::cli::output::{Output, Tone};
use crate::cli::{CliError, Exit, environment};

pub(super) fn assignment(arguments: &Assignments, output: &mut Output) -> Result<Exit, CliError> {
    match (&arguments.action, &arguments.name) {
        (Some(Action::Start(arguments)), _) => start(arguments, output)?,
        (None, Some(name)) => describe(name, output)?,
        (None, None) => list(output)?,
    }
    Ok(Exit::AsExpected)
}

fn list(output: &mut Output) -> Result<(), CliError> {
    let (names, command) = (Assignment::builtin_names(), environment::command());
    let width = names.iter().map(|name| name.len()).max().unwrap_or(0);
    output.line(output.paint(Tone::Strong, &format!("{:width$}  points  hours  topic", "name")))?;
    for name in names {
        let assignment = Assignment::load(name)?;
        output.line(format!(
            "{name:width$}  {:>6}  {:>5}  {}",
            assignment.points(),
            assignment.hours,
            assignment.title
        ))?;
    }
    output.line(format!("\nread one:   {command} assignment echo"))?;
    Ok(output.line(format!("start it:   {command} assignment start echo --in python"))?)
}

fn describe(name: &str, output: &mut Output) -> Result<(), CliError> {
    let assignment = Assignment::load(name)?;
    let Assignment { idea, hours, requirements, .. } = &assignment;
    output.line(assignment.handout().trim_end())?;
    let heading = format!("{} points, about {hours} h. {idea}", assignment.points());
    output.line(format!("\n{}", output.paint(Tone::Strong, &heading)))?;
    let width = requirements.iter().map(|requirement| requirement.name.len()).max().unwrap_or(0);
    for requirement in requirements {
        output.line(format!(
            "  {:width$}  {:>3}  {}",
            requirement.name, requirement.points, requirement.title
        ))?;
    }
    Ok(output.line(format!(
        "\nstart it:  {} assignment start {}",
        environment::command(),
        shell_word(name)
    ))?)
}

fn start(arguments: &Start, output: &mut Output) -> Result<(), CliError> {
    let assignment = Assignment::load(&arguments.name)?;
    let folder = arguments.out.as_deref().unwrap_or(Path::new(&assignment.name));
    if folder.read_dir().map_or(folder.exists(), |mut entries| entries.next().is_some()) {
        return Err(CliError::Input(format!(
            "{} exists: name a new folder with `--out FOLDER`",
            folder.display()
        )));
    }
    files::write(folder, &assignment.working_files(arguments.language)?)?;
    output.line(format!(
        "wrote {}: {}, {} points",
        folder.display(),
        assignment.title,
        assignment.points()
    ))?;
    output.line(format!("  read:  {}", folder.join("handout.md").display()))?;
    output.line(format!(
        "  edit:  {}",
        folder.join(assignment.answer_path(arguments.language)).display()
    ))?;
    Ok(output.line(format!(
        "  test:  cd {}{THEN}{} test",
        shell_path(folder),
        environment::command()
    ))?)
}
