//! `orrery assignment`: lists, prints and starts assignments.

use std::path::Path;

use orrery_course::{Assignment, FileChange, Language, Marker, files};
use orrery_run::text::{shell_path, shell_word};

use super::args::{Action, Assignments, Start};
use super::author::note_unused_files;
use crate::environment::THEN;
use crate::output::{Output, Tone};
use crate::{CliError, Exit, environment};

pub(super) fn assignment(arguments: &Assignments, output: &mut Output) -> Result<Exit, CliError> {
    match (&arguments.action, &arguments.name) {
        (Some(Action::Start(arguments)), _) => start(arguments, output)?,
        (None, Some(name)) if name == "list" && !Path::new(name).is_dir() => list(output)?,
        (None, Some(name)) if name == "new" && !Path::new(name).is_dir() => {
            let command = environment::command();
            return Err(CliError::Input(format!(
                "to write an assignment, run `{command} new assignment NAME`"
            )));
        }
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
    for manual in &assignment.manual_requirements {
        output.line(format!(
            "  {:width$}  {:>3}  {} (marked by hand)",
            manual.name, manual.points, manual.title
        ))?;
    }
    if !assignment.limits().is_empty() {
        output.prose(
            &format!("The tests combine these limits: {}.", assignment.limits().join("; ")),
            0,
        )?;
    }
    Ok(output.line(format!(
        "\nstart it:  {} assignment start {}",
        environment::command(),
        shell_word(name)
    ))?)
}

/// Loads what the lecturer has handed out. That can be a working folder, under any name.
fn load_source(name: &str) -> Result<Assignment, CliError> {
    let mut assignment = Assignment::load(name)?;
    let source = Path::new(name);
    if assignment.is_builtin || !source.join(Marker::FILE).is_file() {
        note_unused_files(&assignment);
        return Ok(assignment);
    }
    let marker = Marker::read(source)?;
    // The name becomes that of a folder.
    if Path::new(&marker.assignment).file_name() == Some(marker.assignment.as_ref()) {
        assignment.name = marker.assignment;
    }
    let generated = assignment.working_files(marker.language.unwrap_or(Language::Python))?;
    let mut others = assignment.unused_files().to_vec();
    others.retain(|path| {
        path != Marker::FILE
            && std::fs::read(source.join(path)).ok().as_ref() != generated.get(path)
    });
    if !others.is_empty() {
        Output::aside(&format!(
            "note: these files of {name} are not copied: {}",
            others.join(", ")
        ));
    }
    Ok(assignment)
}

fn start(arguments: &Start, output: &mut Output) -> Result<(), CliError> {
    let assignment = load_source(&arguments.name)?;
    if arguments.edition.is_some() {
        Output::aside(&format!("note: {}", Assignment::NOTE_ON_EDITION));
    }
    let source = Path::new(&arguments.name);
    let folder = arguments.out.as_deref().unwrap_or(Path::new(&assignment.name));
    let is_source =
        !assignment.is_builtin && source.canonicalize().ok() == folder.canonicalize().ok();
    if folder.join(Marker::FILE).is_file() && !is_source {
        return refresh(&assignment, folder, arguments.language, output);
    }
    let language = arguments.language.unwrap_or(Language::Python);
    if folder.read_dir().map_or(folder.exists(), |mut entries| entries.next().is_some()) {
        return Err(CliError::Input(format!(
            "{} exists: name a new folder with `--out FOLDER`",
            folder.display()
        )));
    }
    files::write_new(folder, &assignment.working_files(language)?)?;
    output.line(format!(
        "wrote {}: {}, {} points",
        folder.display(),
        assignment.title,
        assignment.points()
    ))?;
    if let Some(system) = assignment.needed_system() {
        output.line(format!("  needs: {system}; see {}", folder.join("RUNNING.md").display()))?;
    }
    output.line(format!("  read:  {}", folder.join("handout.md").display()))?;
    output.line(format!("  edit:  {}", folder.join(assignment.answer_path(language)).display()))?;
    Ok(output.line(format!(
        "  test:  cd {}{THEN}{} test",
        shell_path(folder),
        environment::command()
    ))?)
}

fn refresh(
    assignment: &Assignment,
    folder: &Path,
    language: Option<Language>,
    output: &mut Output,
) -> Result<(), CliError> {
    let shown = folder.display();
    if let Some((own, asked)) = Marker::read(folder)?.language.zip(language)
        && own != asked
    {
        return Err(CliError::Input(format!(
            "{shown} exists, and has work in {own}: leave out `--in` to refresh it, or name a new folder with `--out FOLDER`"
        )));
    }
    let changes = assignment.refresh(folder)?;
    for (path, change) in &changes {
        output.line(match change {
            FileChange::Added => format!("  added    {path}"),
            FileChange::Updated => format!("  updated  {path}"),
            FileChange::Removed => format!("  removed  {path}"),
            _ => format!("  kept     {path}, which is not as the assignment has it: unless it is your work, delete it and repeat this command"),
        })?;
    }
    let version = assignment.tests_version();
    output.line(format!(
        "The folder is up to date, with version {version} of the tests. Your code is unchanged."
    ))?;
    if changes.values().any(|change| matches!(change, FileChange::Updated | FileChange::Removed)) {
        output.line(format!("The earlier files are in {}.", folder.join(".replaced").display()))?;
    }
    Ok(())
}
