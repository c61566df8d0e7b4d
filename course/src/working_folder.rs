//! The folder in which a student works.

use std::fs;
use std::path::{Path, PathBuf};

use orrery_harness::Registry;
use orrery_harness::sim::Digest;
use orrery_scenarios::{PlanFile, Scenario, read_text};

use crate::build::{build_in_place, compile};
use crate::files::{Files, Links};
use crate::grading::Isolation;
use crate::submission::{self, BUILD, FAILURES, is_generated};
use crate::{
    Assignment, Built, DetailedResults, Error, Language, Marker, Observer, Options, Requirement,
    Results, Submission, evaluate_in_detail, files,
};

/// The file in `failures/` with the name of the requirement that failed last.
const LAST_FAILING: &str = "last.txt";

/// The work of a student, ready to be packed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct HandIn {
    /// The sources, the marker, and the files of the requirements that are marked by hand.
    pub files: Files,
    /// The student's other files.
    pub left_out: Vec<String>,
    /// The files that a requirement asks for, and that do not exist.
    pub missing: Vec<String>,
}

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
        let marker = Marker::read(path)?;
        let mut assignment = if marker.builtin {
            Assignment::load(&marker.assignment)
        } else {
            Assignment::from_folder(path)
        }?;
        assignment.name.clone_from(&marker.assignment);
        Ok(Self { path: path.into(), assignment, marker })
    }

    /// Reads the student's work.
    ///
    /// # Errors
    /// Returns [`Error::Submission`] if the folder is unreadable or too large.
    pub fn submission(&self) -> Result<Submission, Error> {
        let files = submission::read(&self.path, &self.assignment)?;
        Ok(Submission::in_folder(&files, &self.assignment))
    }

    /// Whether this is the assignment's own `command`.
    pub fn is_started_by(&self, command: &str) -> bool {
        self.assignment.command.as_deref().map(str::trim) == Some(command)
    }

    /// Builds the work in this folder, where tokens expect it, unless it is unchanged since the last build.
    ///
    /// # Errors
    /// Returns the same errors as [`Submission::build`].
    pub fn build(&self) -> Result<Built, Error> {
        let submission = self.submission()?;
        let command = submission.command(&self.assignment)?;
        if self.assignment.takes_projects() {
            build_in_place(
                &self.path,
                &submission.clone().with_given_files(&self.assignment),
                &self.assignment,
            )?;
        } else if let Some(compiler) = submission.build_command(&self.assignment) {
            let digest = Digest::of(&(&compiler, &submission.files))
                .expect("bytes have a digest")
                .to_string();
            let stamp = format!("{BUILD}sources.digest");
            if !fs::read_to_string(self.path.join(&stamp)).is_ok_and(|last| last == digest) {
                // A build that fails may have replaced some of the old files.
                self.write(&stamp, "")?;
                compile(compiler, &self.path)?;
                self.write(&stamp, &digest)?;
            }
        }
        Ok(Built::in_place(command, submission.files, self.path.clone()))
    }

    /// Builds what grading would get: a copy with only the files of the hand-in. A project hands in its whole folder, and stays there.
    ///
    /// # Errors
    /// Returns the same errors as [`Submission::build`].
    pub fn build_hand_in(&self) -> Result<Built, Error> {
        if self.assignment.takes_projects() {
            return self.build();
        }
        let submission = self.submission()?.with_given_files(&self.assignment);
        let mut built = submission.build(&self.assignment)?;
        built.working_folder = Some(self.path.clone());
        Ok(built)
    }

    /// Tests the [built hand-in](Self::build_hand_in). As in grading, it can read only its own files.
    ///
    /// # Errors
    /// Returns the same errors as [`evaluate()`](crate::evaluate()).
    pub fn test(
        &self,
        registry: &Registry,
        built: &Built,
        options: &Options<'_>,
        observer: &dyn Observer,
    ) -> Result<DetailedResults, Error> {
        let restrictions = Isolation { private: Vec::new() }.overrides(&self.assignment, built);
        let overrides = &[options.overrides, &restrictions].concat();
        evaluate_in_detail(
            registry,
            &self.assignment,
            built,
            &Options { overrides, ..*options },
            observer,
        )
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

    /// Writes the files that the tokens in `results` need. An earlier one that cannot be read is moved into `.replaced/`.
    ///
    /// # Errors
    /// Returns an error if a file cannot be written.
    pub fn save_runs(&self, results: &Results) -> Result<(), Error> {
        let failures = results.requirements.iter().filter_map(|outcome| outcome.failure.as_ref());
        for run in failures.filter_map(|failure| failure.saved.as_ref()) {
            let path = self.path.join(&run.path);
            let is_readable = read_text(&path).is_ok_and(|earlier| {
                Scenario::from_text(&run.path, &earlier).is_ok()
                    || PlanFile::from_text(&run.path, &earlier).is_ok()
            });
            if path.exists() && !is_readable {
                files::set_aside(&self.path, &run.path)?;
            }
            self.write(&run.path, &run.text)?;
        }
        Ok(())
    }

    /// The requirement that [`remember_failing`](Self::remember_failing) has recorded.
    pub fn last_failing(&self) -> Option<&Requirement> {
        let name = read_text(&self.path.join(FAILURES).join(LAST_FAILING)).ok()?;
        self.assignment.requirement(name.trim()).ok()
    }

    /// Records the first requirement that has lost points, or that none has.
    ///
    /// # Errors
    /// Returns an error if the file cannot be written.
    pub fn remember_failing(&self, results: &Results) -> Result<(), Error> {
        let path = format!("{FAILURES}{LAST_FAILING}");
        match results.first_failing() {
            Some(outcome) => self.write(&path, &outcome.name),
            None if self.last_failing().is_some() => self.write(&path, ""),
            None => Ok(()),
        }
    }

    /// Collects the files to hand in.
    ///
    /// # Errors
    /// Returns an error if the folder is unreadable or too large.
    pub fn hand_in(&self) -> Result<HandIn, Error> {
        let assignment = &self.assignment;
        let mut submission = self.submission()?;
        submission.remove_given(assignment);
        let mut files = submission.files;
        files.insert(Marker::FILE.into(), self.marker.text(assignment).into());

        let manual = assignment.manual_requirements.iter();
        let mut missing: Vec<_> = manual.flat_map(|manual| manual.files.clone()).collect();
        let asked_for =
            files::read(&self.path, Links::Follow, |path| missing.iter().any(|file| file == path));
        files.extend(asked_for.map_err(|error| Error::io("read", &self.path, &error))?);
        missing.retain(|path| !files.contains_key(path));

        if assignment.takes_projects() {
            // The student's build may need own files in `tests/`. Grading replaces those of the lecturer.
            files.extend(assignment.test_programs());
            return Ok(HandIn { files, left_out: Vec::new(), missing });
        }

        // Grading adds the starter files that a hand-in lacks.
        let mut given = assignment.starter_files(submission.language.unwrap_or(Language::Python));
        given.retain(|path, content| {
            fs::read(self.path.join(path)).is_ok_and(|own| own == *content)
        });
        given.extend(assignment.public_files());
        given.extend(assignment.hidden_files());
        let mut left_out = files::paths(&self.path);
        left_out.retain(|path| {
            !files.contains_key(path) && !given.contains_key(path) && !is_generated(path)
        });
        Ok(HandIn { files, left_out, missing })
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
        let used = self.hints_used(requirement) + 1;
        if used as usize > requirement.hints.written().len() {
            return Ok(());
        }
        self.marker.hints.insert(requirement.name.clone(), used);
        self.write(Marker::FILE, &self.marker.text(&self.assignment))
    }

    fn write(&self, path: &str, text: &str) -> Result<(), Error> {
        files::write(&self.path, &files::of_texts(&[(path, text)]))
    }
}
