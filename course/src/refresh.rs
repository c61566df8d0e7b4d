//! Brings a working folder up to date with a corrected assignment.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use crate::assignment::{STARTER, TESTS};
use crate::files::{self, Files};
use crate::submission::FAILURES;
use crate::{Assignment, Error, Language, Marker};

/// What a refresh does with a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileChange {
    /// The folder lacked the file.
    Added,
    /// The file has a new version. The old one is in `.replaced/`.
    Updated,
    /// The file belongs to earlier tests, and is moved to `.replaced/`.
    Removed,
    /// The file is not as the assignment has it, but stays because it may be the student's work.
    Kept,
}

type Changes = BTreeMap<String, FileChange>;

impl Assignment {
    /// Replaces the task and the tests in a working folder, and returns the changes by path. The student's code stays.
    ///
    /// # Errors
    /// Returns an error if the folder belongs to another assignment, or cannot be written.
    pub fn refresh(&self, folder: &Path) -> Result<BTreeMap<String, FileChange>, Error> {
        let marker = Marker::read(folder)?;
        if marker.assignment != self.name || (self.is_builtin && !marker.builtin) {
            let kind = if marker.builtin { "the built-in" } else { "your lecturer's" };
            return Err(Error::Other(format!(
                "{} exists, and has work on {kind} `{}`: name that assignment to refresh it, or a new folder with `--out FOLDER`",
                folder.display(),
                marker.assignment
            )));
        }
        let language = marker.language.unwrap_or(Language::Python);
        // A refresh also repairs a copy that is damaged.
        let old = Self::from_folder(folder).ok();
        let mut new = self.working_files(language)?;
        let mut changes = self.new_versions(folder, &new, old.as_ref(), language);
        changes.extend(self.leftovers(folder, &new, old.as_ref()));
        for (path, change) in &changes {
            if matches!(change, FileChange::Updated | FileChange::Removed) {
                files::set_aside(folder, path)?;
            }
        }
        new.retain(|path, _| {
            matches!(changes.get(path), Some(FileChange::Added | FileChange::Updated))
        });
        let marker = Marker { builtin: self.is_builtin, ..marker };
        new.insert(Marker::FILE.into(), marker.text(self).into());
        files::write(folder, &new)?;
        Ok(changes)
    }

    /// The changes to the files that a `new` working folder has.
    fn new_versions(
        &self,
        folder: &Path,
        new: &Files,
        old: Option<&Self>,
        language: Language,
    ) -> Changes {
        let public = self.public_files();
        let library = self.library(Some(language));
        let starter = self.starter_files(language);
        let old_starter = old.map(|old| old.starter_files(language)).unwrap_or_default();
        let is_same =
            |one: &[u8], other: &[u8]| files::with_line_feeds(one) == files::with_line_feeds(other);
        let mut changes = Changes::new();
        for (path, content) in new {
            let place = folder.join(path);
            let own = fs::read(&place).unwrap_or_default();
            let was_given =
                |content: &[u8]| old_starter.get(path).is_some_and(|old| is_same(old, content));
            let change = if place.symlink_metadata().is_err() {
                FileChange::Added
            } else if is_same(&own, content) {
                continue;
            } else if public.contains_key(path) || (starter.contains_key(path) && was_given(&own)) {
                FileChange::Updated
            } else if (starter.contains_key(path) || library.contains_key(path))
                && !was_given(content)
            {
                FileChange::Kept
            } else {
                continue;
            };
            changes.insert(path.clone(), change);
        }
        changes
    }

    /// The changes to the files that only the `old` version has. A saved failure may come from a test that was wrong.
    fn leftovers(&self, folder: &Path, new: &Files, old: Option<&Self>) -> Changes {
        let old_scenarios = old.map(Self::named_scenarios).unwrap_or_default();
        let old_tests = old.map(Self::public_fingerprints).unwrap_or_default();
        let new_tests = self.public_fingerprints();
        let is_outdated_failure = |path: &str| {
            let name = path.strip_prefix(FAILURES).and_then(|file| file.strip_suffix(".toml"));
            name.is_some_and(|name| old_tests.get(name) != new_tests.get(name))
        };
        let mut changes = Changes::new();
        for path in files::paths(folder).into_iter().filter(|path| !new.contains_key(path)) {
            if old_scenarios.contains(&path) || is_outdated_failure(&path) {
                changes.insert(path, FileChange::Removed);
            } else if path.starts_with(TESTS) || path.starts_with(STARTER) {
                changes.insert(path, FileChange::Kept);
            }
        }
        changes
    }
}
