//! Builds submissions. A submission cannot choose the commands that are run.

use std::path::{MAIN_SEPARATOR, Path, PathBuf};
use std::process::{Command, Stdio};

use crate::assignment::Answer;
use crate::files::{Files, Scratch};
use crate::submission::{BUILD, CHECKER_FILE};
use crate::{Assignment, Error, Language, Submission};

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
    scratch: Option<Scratch>,
}

impl Built {
    /// Writes the files to a new temporary folder.
    pub(crate) fn temporary(command: String, files: Files) -> Result<Self, Error> {
        let scratch = Scratch::for_processes(&files)?;
        Ok(Self { command, files, folder: scratch.path().into(), scratch: Some(scratch) })
    }

    /// Uses the files that are already in `folder`.
    pub(crate) const fn in_place(command: String, files: Files, folder: PathBuf) -> Self {
        Self { command, files, folder, scratch: None }
    }

    /// The folder in which the student works. Grading uses a copy, and has none.
    pub(crate) fn working_folder(&self) -> Option<&Path> {
        self.scratch.is_none().then_some(&self.folder)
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
        let built = Built::temporary(self.command(assignment)?, self.files.clone())?;
        if let Some(compiler) = self.compiler(assignment) {
            compile(&compiler, built.folder())?;
            orrery_sandbox::share(built.folder());
        }
        Ok(built)
    }

    pub(crate) fn command(&self, assignment: &Assignment) -> Result<String, Error> {
        let expected = match (assignment.answer, self.language) {
            (Answer::Run, _) => return Ok(String::new()),
            (Answer::Node, Some(language)) => return Ok(language.command().into()),
            (Answer::Checker, _) if self.files.contains_key(CHECKER_FILE) => {
                return Ok(format!("python3 {CHECKER_FILE}"));
            }
            (Answer::Checker, _) => CHECKER_FILE.into(),
            (Answer::Node, None) => Language::ALL.map(Language::main_file).join(" or "),
        };
        let names: Vec<&str> = self.files.keys().take(8).map(String::as_str).collect();
        let found = if names.is_empty() { "no source files".into() } else { names.join(", ") };
        Err(Error::Submission(format!(
            "the main file is missing: it must be {expected}, and the submission has {found}"
        )))
    }

    /// The command that compiles the submission in its folder, if one is needed.
    pub(crate) fn compiler(&self, assignment: &Assignment) -> Option<Vec<&'static str>> {
        let line = match self.language.filter(|_| assignment.answer == Answer::Node)? {
            Language::Python => return None,
            Language::Java => "javac -proc:none -encoding UTF-8 -cp . -d build Main.java",
            Language::Go => "go build -buildvcs=false -o build/node .",
            Language::Rust => {
                "rustc --edition 2021 -C opt-level=1 -C overflow-checks -A warnings -o build/node src/main.rs"
            }
        };
        Some(line.split(' ').collect())
    }
}

/// Runs a compiler in `folder`. It writes to the subfolder [`BUILD`].
pub(crate) fn compile(compiler: &[&str], folder: &Path) -> Result<(), Error> {
    let (program, out) = (compiler[0], folder.join(BUILD));
    std::fs::create_dir_all(&out).map_err(|error| Error::io("create", &out, &error))?;
    let output = Command::new(program)
        .args(&compiler[1..])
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
