//! Finds the main file of an upload that has it under another name, such as `Node.py`, `node (1).py` or `lab1.py`.

use crate::assignment::Answer;
use crate::submission::CHECKER_FILE;
use crate::{Assignment, Error, Language, Submission, files};

/// A file that is tested under another name.
#[derive(Clone, Debug)]
pub(crate) struct MainFile {
    pub uploaded: String,
    pub tested: &'static str,
}

impl Submission {
    /// Renames the only file of the student's code, if the main file is missing.
    ///
    /// # Errors
    /// Returns [`Error::Submission`] if it is not certain which file that is, so that the work gets no mark.
    pub(crate) fn find_main_file(
        &mut self,
        assignment: &Assignment,
    ) -> Result<Option<MainFile>, Error> {
        if assignment.takes_projects() || self.command(assignment).is_ok() {
            return Ok(None);
        }
        let mut candidates: Vec<_> =
            self.files.keys().filter_map(|path| candidate(path, assignment)).collect();
        let differs_only_in_case =
            |it: &MainFile| base_name(&it.uploaded).eq_ignore_ascii_case(base_name(it.tested));
        if candidates.iter().any(differs_only_in_case) {
            candidates.retain(differs_only_in_case);
        }
        let main_file = match &candidates[..] {
            [] => return Ok(None),
            [only] if self.can_be_renamed(only) => only.clone(),
            [first, ..] => {
                let names: Vec<&str> = candidates.iter().map(|it| &*it.uploaded).collect();
                return Err(Error::Submission(format!(
                    "the main file must be {}, and it is not certain that one of these is meant: {}",
                    first.tested,
                    names.join(", ")
                )));
            }
        };
        self.rename(&main_file);
        Ok(Some(main_file))
    }

    /// Java demands that a file has the name of its class.
    fn can_be_renamed(&self, file: &MainFile) -> bool {
        file.tested != Language::Java.main_file()
            || files::text(&self.files, &file.uploaded)
                .is_some_and(|text| text.contains("class Main"))
    }

    /// The files beside the main file move with it.
    fn rename(&mut self, MainFile { uploaded, tested }: &MainFile) {
        let folder = |path: &str| path[..path.len() - base_name(path).len()].to_owned();
        let content = self.files.remove(uploaded).unwrap_or_default();
        let (from, to) = (folder(uploaded), folder(tested));
        let beside = files::below(&self.files, &from);
        self.files =
            beside.into_iter().map(|(path, content)| (format!("{to}{path}"), content)).collect();
        self.files.retain(|path, _| !path.starts_with(&format!("{tested}/")));
        self.files.insert((*tested).into(), content);
        self.language = Language::ALL.into_iter().find(|language| language.main_file() == *tested);
    }
}

/// The file as a main file, unless it is no code or is given to students.
fn candidate(path: &str, assignment: &Assignment) -> Option<MainFile> {
    let language = Language::of_file(path)?;
    let tested = match assignment.answer {
        Answer::Node => language.main_file(),
        Answer::Checker if language == Language::Python => CHECKER_FILE,
        Answer::Checker | Answer::Run => return None,
    };
    let mut given = assignment.library(Some(language));
    given.extend(assignment.starter_files(language));
    given.remove(tested);
    let is_given = given.keys().any(|name| base_name(name) == base_name(path));
    (!is_given).then(|| MainFile { uploaded: path.into(), tested })
}

fn base_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
