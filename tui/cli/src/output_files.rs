//! Checks the files that a user names as the outputs of a command, before its work begins.
//!
//! Such a file may replace an earlier output of its kind. It must be none of the command's inputs, and none of its other outputs.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use orrery_run::files::check_writable;

use super::file_kind::FileKind;
use super::output::Output;
use super::resolve::Resolved;
use super::{CliError, Exit};

/// The files that one command reads and writes.
#[derive(Default)]
pub(super) struct OutputFiles {
    inputs: Vec<PathBuf>,
    /// The outputs that have been checked, each with its option.
    outputs: Vec<(&'static str, PathBuf)>,
}

impl OutputFiles {
    /// Adds files that the command reads. A name that is no file, such as that of a built-in scenario, does no harm.
    pub(super) fn reading(mut self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        self.inputs.extend(paths.into_iter().map(|path| path.as_ref().to_path_buf()));
        self
    }

    /// Adds the files of a run. A token or a plan file can name them, so they need not be on the command line.
    pub(super) fn reading_run(self, run: &Resolved) -> Self {
        let plan = run.scenario.plan_file().map(orrery_scenarios::PlanFile::name);
        self.reading([run.scenario.name()]).reading(plan)
    }

    /// Refuses the `path` of `option` if it cannot be written, or if that would destroy something. An option may be absent.
    pub(super) fn check(
        mut self,
        option: &'static str,
        path: Option<&Path>,
        kind: FileKind,
    ) -> Result<Self, CliError> {
        let Some(path) = path else { return Ok(self) };
        let refuse = |why: &str| {
            CliError::Input(format!("{} {why}: give `{option}` another name", path.display()))
        };
        // Writing to a device or a pipe replaces nothing.
        let Some(target) = check_writable(path).map_err(|error| cannot_write(path, error))? else {
            return Ok(self);
        };
        if self.inputs.iter().any(|input| is_same_file(input, &target)) {
            return Err(refuse("is an input of this command"));
        }
        let is_taken =
            |(_, other): &&(_, PathBuf)| *other == target || is_same_file(other, &target);
        if let Some((other_option, _)) = self.outputs.iter().find(is_taken) {
            return Err(refuse(&format!("is also the file of `{other_option}`")));
        }
        let has_content = target.metadata().is_ok_and(|file| file.len() > 0);
        if has_content && !kind.is_at(&target) {
            return Err(CliError::Input(format!(
                "{} exists, and is no {}: give `{option}` another name, or remove the file first",
                path.display(),
                kind.noun()
            )));
        }
        self.outputs.push((option, target));
        Ok(self)
    }
}

/// Whether two paths lead to one regular file.
pub(super) fn is_same_file(one: &Path, other: &Path) -> bool {
    // The comparison opens both, and opening a pipe would block.
    one.is_file() && other.is_file() && same_file::is_same_file(one, other).unwrap_or(false)
}

pub(super) fn cannot_write(path: &Path, why: impl Display) -> CliError {
    CliError::Input(format!("cannot write {}: {why}", path.display()))
}

/// The result of a command whose verdict gives `exit`, and which has `written` a file or failed to. A bug that was found matters more
/// than the file, so it keeps its exit code.
pub(super) fn exit_after_writing(
    exit: Exit,
    written: Result<(), CliError>,
    output: &mut Output,
) -> Result<Exit, CliError> {
    match written {
        Err(error) if exit == Exit::NotAsExpected => {
            output.flush()?;
            Output::complain(&error.to_string());
            Ok(exit)
        }
        written => written.map(|()| exit),
    }
}

/// The name for the file with this number: `a.toml`, `a-2.toml`, and so on.
pub(super) fn numbered(path: &Path, number: u64) -> PathBuf {
    if number == 1 {
        return path.into();
    }
    let mut name = path.file_stem().unwrap_or_default().to_owned();
    name.push(format!("-{number}"));
    if let Some(extension) = path.extension() {
        name.push(".");
        name.push(extension);
    }
    path.with_file_name(name)
}
