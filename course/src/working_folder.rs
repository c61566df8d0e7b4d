//! The folder in which a student works.

use std::fs;
use std::path::{Path, PathBuf};

use orrery_harness::sim::Digest;
use orrery_scenarios::read_text;

use crate::assignment::Hints;
use crate::build::compile;
use crate::submission::BUILD;
use crate::{Assignment, Built, Error, Marker, Requirement, Results, Submission, files};

/// A folder with a [`Marker`].
#[derive(Clone, Debug)]
pub struct WorkingFolder {
    /// The absolute path of the folder.
    pub path: PathBuf,
    /// The built-in assignment that the marker names, or else the copy in the folder.
    pub assignment: Assignment,
    marker: Marker,
}

impl WorkingFolder {
    /// Finds the working folder that is `inside` or one of its ancestors.
    ///
    /// # Errors
    /// Returns an error if there is no working folder, or if its marker or its assignment is invalid.
    pub fn around(inside: &Path) -> Result<Self, Error> {
        let inside =
            dunce::canonicalize(inside).map_err(|error| Error::io("read", inside, &error))?;
        let Some(path) = inside.ancestors().find(|folder| folder.join(Marker::FILE).is_file())
        else {
            return Err(Error::Other(format!(
                "there is no {} here: change to the folder that `orrery assignment start NAME` wrote",
                Marker::FILE
            )));
        };
        let file = path.join(Marker::FILE);
        let marker =
            Marker::parse(&read_text(&file).map_err(|error| Error::io("read", &file, &error))?)?;
        let mut assignment = if marker.builtin {
            Assignment::load(&marker.assignment)
        } else {
            Assignment::from_folder(path)
        }?;
        assignment.name.clone_from(&marker.assignment);
        Ok(Self { path: path.into(), assignment, marker })
    }

    /// Builds the work in this folder, where tokens expect it, unless it is unchanged since the last build.
    ///
    /// # Errors
    /// Returns the same errors as [`Submission::build`].
    pub fn build(&self) -> Result<Built, Error> {
        let submission = Submission::open(&self.path)?;
        let command = submission.command(&self.assignment)?;
        if let Some(compiler) = submission.compiler(&self.assignment) {
            let digest = Digest::of(&(&compiler, &submission.files))
                .expect("bytes have a digest")
                .to_string();
            let stamp = format!("{BUILD}sources.digest");
            if !fs::read_to_string(self.path.join(&stamp)).is_ok_and(|last| last == digest) {
                // A build that fails may have replaced some of the old files.
                self.write(&stamp, "")?;
                compile(&compiler, &self.path)?;
                self.write(&stamp, &digest)?;
            }
        }
        Ok(Built::in_place(command, submission.files, self.path.clone()))
    }

    /// Writes the tests that are missing, because tokens need them. Returns the paths of those that were changed.
    ///
    /// # Errors
    /// Returns an error if a file cannot be written.
    pub fn restore_tests(&self) -> Result<Vec<String>, Error> {
        let mut tests = self.assignment.public_files();
        tests.retain(|path, _| path.starts_with("tests/"));
        let is_changed = |path: &&String| {
            let written = read_text(&self.path.join(path));
            written.is_ok_and(|text| Some(text.replace("\r\n", "\n")) != files::text(&tests, path))
        };
        let changed = tests.keys().filter(is_changed).cloned().collect();
        tests.retain(|path, _| !self.path.join(path).exists());
        files::write(&self.path, &tests)?;
        Ok(changed)
    }

    /// Writes the files that the tokens in `results` need.
    ///
    /// # Errors
    /// Returns an error if a file cannot be written.
    pub fn save_runs(&self, results: &Results) -> Result<(), Error> {
        let failures = results.requirements.iter().filter_map(|outcome| outcome.failure.as_ref());
        failures
            .filter_map(|failure| failure.saved.as_ref())
            .try_for_each(|run| self.write(&run.path, &run.text))
    }

    /// The number of hints that were used for a requirement.
    pub fn hints_used(&self, requirement: &Requirement) -> u32 {
        self.marker.hints.get(&requirement.name).copied().unwrap_or(0)
    }

    /// Records the use of the next hint, if there is one.
    ///
    /// # Errors
    /// Returns an error if the marker cannot be written.
    pub fn use_hint(&mut self, requirement: &Requirement) -> Result<(), Error> {
        let used = Hints::LEVELS.min(self.hints_used(requirement) + 1);
        self.marker.hints.insert(requirement.name.clone(), used);
        self.write(Marker::FILE, &self.marker.text())
    }

    fn write(&self, path: &str, text: &str) -> Result<(), Error> {
        files::write(&self.path, &files::of_texts(&[(path, text)]))
    }
}
