//! Builds submissions. A build that can run a submission's own commands is always isolated.
//!
//! That also holds in a student's own folder, because a lecturer may open that folder to replay a run.

mod commands;
mod in_place;
mod isolated;

use std::path::{MAIN_SEPARATOR, Path, PathBuf};
use std::process::{Command, Stdio};

use crate::files::{Files, Scratch};
use crate::submission::BUILD;
use crate::{Assignment, Error, Submission};

pub(crate) use commands::INSTEAD;
pub(crate) use in_place::{Stamp, build_in_place};
pub(crate) use isolated::{Builder, ToolFailure, is_error};

/// The maximum number of lines of compiler output that an error quotes.
pub(crate) const QUOTED: usize = 40;

/// Keeps Go from using the network, a C compiler, and files above the folder.
pub(crate) const ENVIRONMENT: [(&str, &str); 4] =
    [("CGO_ENABLED", "0"), ("GOPROXY", "off"), ("GOTOOLCHAIN", "local"), ("GOWORK", "off")];

/// A submission that is ready to run.
#[derive(Debug)]
pub struct Built {
    /// The command, relative to the folder. It is empty if the answer is a run.
    pub(crate) command: String,
    pub(crate) files: Files,
    folder: PathBuf,
    /// The folder in which the student works. Grading has none.
    pub(crate) working_folder: Option<PathBuf>,
    _scratch: Option<Scratch>,
}

impl Built {
    /// Writes the files to a new temporary folder.
    pub(crate) fn temporary(command: String, files: Files) -> Result<Self, Error> {
        let scratch = Scratch::for_processes(&files)?;
        Ok(Self {
            command,
            files,
            folder: scratch.path().into(),
            working_folder: None,
            _scratch: Some(scratch),
        })
    }

    /// Uses the files that are already in `folder`.
    pub(crate) fn in_place(command: String, files: Files, folder: PathBuf) -> Self {
        Self { command, files, working_folder: Some(folder.clone()), folder, _scratch: None }
    }

    /// The absolute path of the submission's folder.
    pub fn folder(&self) -> &Path {
        &self.folder
    }
}

impl Submission {
    /// Builds a copy of the submission in a temporary folder.
    ///
    /// # Errors
    /// Returns [`Error::Submission`] if the main file is missing or does not compile, and another error if the compiler
    /// is missing.
    pub fn build(&self, assignment: &Assignment) -> Result<Built, Error> {
        if assignment.takes_projects() {
            let built = Builder::default().build(self, assignment)?;
            return built.map_err(|failure| Error::Submission(failure.refusal()));
        }
        let built = Built::temporary(self.command(assignment)?, self.files.clone())?;
        if let Some(compiler) = self.build_command(assignment) {
            compile(compiler, built.folder())?;
            orrery_sandbox::share(built.folder());
        }
        Ok(built)
    }
}

/// Runs the compiler of a language in `folder`, without a shell, which Windows lacks. It writes to the subfolder [`BUILD`].
pub(crate) fn compile(compiler: &str, folder: &Path) -> Result<(), Error> {
    let mut words = compiler.split(' ');
    let program = words.next().unwrap_or_default();
    let out = folder.join(BUILD);
    std::fs::create_dir_all(&out).map_err(|error| Error::io("create", &out, &error))?;
    let output = Command::new(program)
        .args(words)
        .envs(ENVIRONMENT)
        .current_dir(folder)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| {
            Error::Other(format!(
                "cannot start `{program}`: {error}. Install it, and add it to PATH"
            ))
        })?;
    if output.status.success() {
        return Ok(());
    }
    let printed = relative(&String::from_utf8_lossy(&output.stderr), folder);
    let lines: Vec<&str> = printed.lines().take(QUOTED).collect();
    Err(Error::Submission(format!("the program does not compile:\n{}", lines.join("\n"))))
}

/// The text with its paths relative to `folder`.
pub(crate) fn relative(text: &str, folder: &Path) -> String {
    let folder = folder.display().to_string();
    text.replace(&format!("{folder}{MAIN_SEPARATOR}"), "").replace(&folder, ".")
}
