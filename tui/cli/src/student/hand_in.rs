//! `orrery hand-in`: packs the work into one zip file.

use orrery_course::WorkingFolder;

use super::args::HandIn;
use crate::file_kind::FileKind;
use crate::output::Output;
use crate::output_files::{OutputFiles, is_same_file};
use crate::{CliError, Exit, environment};

pub(super) fn hand_in(
    folder: &WorkingFolder,
    arguments: &HandIn,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let path =
        arguments.out.clone().unwrap_or_else(|| format!("{}.zip", folder.assignment.name).into());
    let shown = path.display();
    if path.extension().is_none_or(|extension| extension != "zip") {
        return Err(CliError::Input(format!(
            "{shown} is not the name of a zip file: end it with `.zip`"
        )));
    }
    let work = folder.hand_in()?;
    if work.files.keys().any(|name| is_same_file(&folder.path.join(name), &path)) {
        return Err(CliError::Input(format!(
            "{shown} is an input of this command: give `--out` another name"
        )));
    }
    OutputFiles::default().check("--out", arguments.out.as_deref(), FileKind::HandIn)?;
    if let Some(place) = work.write(&path)? {
        output.line(format!(
            "moved the earlier {shown} to {}, because it may have been edited",
            place.display()
        ))?;
    }
    output.line(format!("wrote {shown} with"))?;
    for name in work.files.keys() {
        output.line(format!("  {name}"))?;
    }
    if !work.left_out.is_empty() {
        Output::aside(&format!(
            "note: these files are left out, so your program cannot use them: {}",
            work.left_out.join(", ")
        ));
    }
    if !work.missing.is_empty() {
        output.line(format!("The assignment also asks for {}.", work.missing.join(", ")))?;
    }
    // The file is written in any case, because a deadline may be near.
    if let Err(error) =
        folder.submission()?.with_given_files(&folder.assignment).build(&folder.assignment)
    {
        output.line(format!("These files cannot be tested: {error}"))?;
        return Ok(Exit::NotAsExpected);
    }
    if !work.missing.is_empty() {
        return Ok(Exit::NotAsExpected);
    }
    output.line(format!(
        "Upload this file. `{} test --all` shows its points on the public seeds.",
        environment::command()
    ))?;
    Ok(Exit::AsExpected)
}
