//! An assignment's own solutions: the reference, the wrong ones and the skeleton.

use std::path::Path;

use orrery_harness::Registry;
use orrery_process::libraries::PYTHON_FILES;
use orrery_scenarios::{Override, Token};

use crate::assignment::{Answer, SOLUTIONS};
use crate::files::{self, Files};
use crate::project::{self, Keep, read_folder};
use crate::submission::ANSWERS;
use crate::{
    Assignment, Built, Error, Failure, Language, Options, Outcome, Results, Submission, evaluate,
};

/// The folder in `solutions/` of a reference that is laid out like a submission.
pub(crate) const REFERENCE: &str = "reference/";

impl Assignment {
    /// The solution that earns all points.
    ///
    /// # Errors
    /// Returns an error if its file is missing.
    pub fn reference(&self) -> Result<Built, Error> {
        if let Some(why) = self.why_no_solutions() {
            return Err(Error::Other(why));
        }
        match self.answer {
            Answer::Run => Built::temporary(String::new(), self.solutions()),
            Answer::Node if self.has_folder_for("reference.py", REFERENCE) => {
                self.built_folder(REFERENCE)
            }
            Answer::Node | Answer::Checker => self.program("reference.py", ""),
        }
    }

    /// The wrong solution with this name.
    ///
    /// # Errors
    /// Returns an error if its file is missing.
    pub fn wrong(&self, name: &str) -> Result<Built, Error> {
        let folder = format!("wrong/{name}/");
        if self.answer == Answer::Node && self.has_folder_for("wrong.py", &folder) {
            return self.built_folder(&folder);
        }
        if self.answer != Answer::Run {
            return self.program("wrong.py", &format!(" {name}"));
        }
        let mut files = self.solutions();
        files.retain(|path, _| !path.starts_with(ANSWERS));
        let found = files::below(&files, &format!("wrong/{name}.")).pop_first();
        let (extension, content) =
            found.ok_or_else(|| self.lacks(&format!("wrong/{name}.toml")))?;
        for requirement in &self.requirements {
            files.insert(format!("{ANSWERS}{}.{extension}", requirement.name), content.clone());
        }
        Built::temporary(String::new(), files)
    }

    /// Writes the reference and the tests into `folder`. Returns a token of the `failure`'s run that works in the current folder.
    ///
    /// # Errors
    /// Returns an error if a file cannot be written.
    #[doc(hidden)]
    pub fn keep_run_of_reference(
        &self,
        failure: &Failure,
        folder: &Path,
    ) -> Result<Option<String>, Error> {
        let saved = failure.saved.as_ref();
        let token = saved.map(|run| &run.token).or(failure.token.as_ref());
        let Some(Ok(mut token)) = token.map(|token| token.parse::<Token>()) else {
            return Ok(None);
        };
        let reference = self.reference()?;
        let built = read_folder(reference.folder(), Keep::Products).map_err(Error::Other)?;
        let mut files = self.with_hidden_scenarios()?.test_files();
        files.extend(saved.map(|run| (run.path.clone(), run.text.clone().into())));
        // It may be missing.
        let _ = std::fs::remove_dir_all(folder);
        project::write(folder, &built)?;
        files::write(folder, &files)?;

        let path = folder.to_string_lossy().replace('\\', "/");
        let within = |inner: &String| format!("{path}/{inner}");
        if files.contains_key(&token.scenario) {
            token.scenario = within(&token.scenario);
        }
        token.plan = token.plan.as_ref().map(within);
        if saved.is_none() && self.answer != Answer::Run {
            let key = if self.answer == Answer::Checker { "checker_folder" } else { "folder" };
            token.overrides.push(Override { key: key.into(), value: path });
        }
        Ok(Some(token.to_string()))
    }

    pub(crate) fn solutions(&self) -> Files {
        files::below(&self.files, SOLUTIONS)
    }

    /// Whether a solution belongs in this `folder`, and not in the Python `file`.
    fn has_folder_for(&self, file: &str, folder: &str) -> bool {
        let solutions = self.solutions();
        let has_file = solutions.contains_key(file);
        let has_folder = solutions.keys().any(|path| path.starts_with(folder));
        if self.takes_projects() { has_folder || !has_file } else { has_folder && !has_file }
    }

    /// Builds a folder like a submission. If it only replaces files of the reference, it gets the others.
    fn built_folder(&self, folder: &str) -> Result<Built, Error> {
        let solutions = self.solutions();
        let own = Submission::in_folder(&files::below(&solutions, folder), self).files;
        if own.is_empty() {
            return Err(self.lacks(folder));
        }
        let mut files = files::below(&solutions, REFERENCE);
        if !own.keys().all(|path| files.contains_key(path)) {
            files.clear();
        }
        files.extend(own);
        let built = Submission::in_folder(&files, self).with_given_files(self).build(self);
        built.map_err(|error| Error::Other(format!("{SOLUTIONS}{folder}: {error}")))
    }

    /// The results of an unchanged working folder. The starter files of a project need not build.
    pub(crate) fn evaluate_skeleton(
        &self,
        registry: &Registry,
        options: &Options<'_>,
    ) -> Result<Results, Error> {
        match Submission::in_folder(&self.working_files(Language::Python)?, self).build(self) {
            Err(Error::Submission(_)) if self.takes_projects() => {
                let skipped = self.requirements.iter().map(|it| Outcome::skipped(it, None));
                Ok(Results { assignment: self.name.clone(), requirements: skipped.collect() })
            }
            built => evaluate(registry, self, &built?, options),
        }
    }

    /// A solution in Python, together with the library, its examples and the starter files.
    fn program(&self, file: &str, arguments: &str) -> Result<Built, Error> {
        let mut files = files::of_texts(PYTHON_FILES);
        let solutions = self.solutions();
        if !solutions.contains_key(file) {
            return Err(self.lacks(file));
        }
        files.extend(self.starter_files(Language::Python));
        files.extend(solutions);
        Built::temporary(format!("python3 {file}{arguments}"), files)
    }

    fn lacks(&self, file: &str) -> Error {
        let advice = || format!("`{}` lacks a solution: write solutions/{file}", self.name);
        Error::Other(self.why_no_solutions().unwrap_or_else(advice))
    }
}
