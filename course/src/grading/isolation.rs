//! Keeps submissions and their compilers from reading anything but their own files.

use std::path::{Path, PathBuf};

use orrery_run::text::shell_path;
use orrery_scenarios::Override;

use crate::assignment::Answer;
use crate::build::{Builder, ToolFailure};
use crate::files::Files;
use crate::{Assignment, Built, Error, Language};

/// Returns the isolation gaps of this system during grading.
pub fn gaps() -> Vec<String> {
    let mut gaps = orrery_sandbox::gaps();
    if !orrery_sandbox::restricts_reads() {
        gaps.push("reads of tests, solutions, the secret and other submissions (needs Linux 5.13 with Landlock)".into());
    }
    gaps
}

pub(crate) struct Isolation {
    /// The lecturer's files. They stay unreadable even if they are in a folder of installed software.
    pub private: Vec<PathBuf>,
}

impl Isolation {
    /// The parameters that confine the student's program to its folder.
    pub(crate) fn overrides(&self, assignment: &Assignment, built: &Built) -> [Override; 2] {
        let list = |key: &str, paths: &[PathBuf]| {
            let paths: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
            Override { key: key.into(), value: toml::Value::from(paths).to_string() }
        };
        let key =
            if assignment.answer == Answer::Checker { "checker_readable" } else { "readable" };
        [list(key, &[built.folder().into()]), list("unreadable", &self.private)]
    }

    /// Fails if the tools for a language are missing, or do not work in isolation.
    pub(super) fn check_tools(&self, language: Language) -> Result<(), Error> {
        let commands: &[(&str, &str)] = match language {
            Language::Python => &[("python3", "-c 'import json, random'")],
            Language::Java => &[("javac", "-version"), ("java", "-version")],
            Language::Go => &[("go", "list fmt")],
            Language::Rust => &[("rustc", "--version"), ("cc", "--version")],
        };
        for (tool, arguments) in commands {
            if let Some(ToolFailure { output, .. }) =
                self.failure_of(&format!("{tool} {arguments}"))?
            {
                return Err(Error::Other(format!(
                    "`{tool}` does not run in isolation: install it for all users, and put its own folder on PATH\n{output}"
                )));
            }
        }
        Ok(())
    }

    /// Whether an isolated process starts, and fails to open this file.
    pub(super) fn hides(&self, file: &Path) -> Result<bool, Error> {
        let file = std::path::absolute(file).map_err(|error| Error::io("use", file, &error))?;
        Ok(self.failure_of(&format!("! (: <{})", shell_path(file)))?.is_none())
    }

    fn failure_of(&self, command: &str) -> Result<Option<ToolFailure>, Error> {
        let builder = Builder { private: &self.private, time_limit: None };
        Ok(builder.run(command, &Files::new(), Vec::new())?.err())
    }
}
