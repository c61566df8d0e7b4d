//! Scenarios that only grading runs.

use std::ops::Range;

use toml::de::{DeTable, DeValue};

use super::version::is_scenario;
use super::{Assignment, HIDDEN, MANIFEST, TESTS};
use crate::files::{self, Files};
use crate::{Error, Requirement};

impl Assignment {
    /// Takes the hidden scenarios out of the requirements, so that they run only on request.
    pub(super) fn separate_hidden_scenarios(&mut self) {
        for Requirement { name, scenarios, .. } in &mut self.requirements {
            let hidden: Vec<_> =
                scenarios.extract_if(.., |path| path.starts_with(HIDDEN)).collect();
            if !hidden.is_empty() {
                self.hidden.insert(name.clone(), hidden);
            }
        }
    }

    /// The same assignment, whose requirements also run their hidden scenarios.
    ///
    /// # Errors
    /// Returns an error if a hidden scenario is missing, as in a copy for students.
    pub fn with_hidden_scenarios(&self) -> Result<Self, Error> {
        let mut whole = self.clone();
        for requirement in &mut whole.requirements {
            for name in self.hidden_scenarios(requirement) {
                self.scenario(name)?;
                if !requirement.scenarios.contains(name) {
                    requirement.scenarios.push(name.clone());
                }
            }
        }
        Ok(whole)
    }

    pub(crate) fn has_hidden_scenarios(&self) -> bool {
        !self.hidden.is_empty()
    }

    pub(crate) fn hidden_scenarios(&self, requirement: &Requirement) -> &[String] {
        self.hidden.get(&requirement.name).map_or(&[], Vec::as_slice)
    }

    /// The files of `hidden/`. A scenario finds its checker beside it, so they include copies of those in `tests/`.
    pub(crate) fn hidden_files(&self) -> Files {
        let mut files = self.files.clone();
        files.retain(|path, _| path.starts_with(HIDDEN));
        if files.is_empty() {
            return files;
        }
        let tests = files::below(&self.files, TESTS);
        for (path, content) in tests.iter().filter(|(path, _)| !is_scenario(&tests, path)) {
            files.entry(format!("{HIDDEN}{path}")).or_insert_with(|| content.clone());
        }
        files
    }

    /// The files that the scenarios of the requirements need.
    pub(crate) fn test_files(&self) -> Files {
        let mut files = self.public_files();
        let mut names = self.requirements.iter().flat_map(|requirement| &requirement.scenarios);
        if names.any(|name| name.starts_with(HIDDEN)) {
            files.extend(self.hidden_files());
        }
        files
    }

    /// The text of `assignment.toml` without the names of hidden scenarios.
    pub(super) fn public_manifest(&self) -> String {
        let mut text = files::text(&self.files, MANIFEST).unwrap_or_default();
        for (span, list) in public_lists(&text).into_iter().rev() {
            text.replace_range(span, &list);
        }
        text
    }
}

/// The place of each list that names a hidden scenario, and the list without these.
fn public_lists(manifest: &str) -> Vec<(Range<usize>, String)> {
    let document = DeValue::Table(DeTable::parse_recoverable(manifest).0.into_inner());
    let requirements = document.get("requirements").and_then(|list| list.get_ref().as_array());
    let mut lists = Vec::new();
    for requirement in requirements.into_iter().flatten() {
        let Some(list) = requirement.get_ref().get("scenarios") else { continue };
        let names = list.get_ref().as_array().into_iter().flatten();
        let (hidden, public): (Vec<_>, Vec<_>) = names
            .filter_map(|name| name.get_ref().as_str())
            .partition(|name| name.starts_with(HIDDEN));
        if !hidden.is_empty() {
            lists.push((list.span(), toml::Value::from(public).to_string()));
        }
    }
    lists
}
