//! The commands that build and start a submission: those of the assignment, or else those of its language.

use crate::assignment::Answer;
use crate::files::Files;
use crate::project::MAKEFILES;
use crate::submission::CHECKER_FILE;
use crate::{Assignment, Error, Language, Submission, files};

/// Separates what a submission lacks from the list of its files.
pub(crate) const INSTEAD: &str = ", and the submission has ";

impl Submission {
    /// The command that starts the submission in its folder.
    pub(crate) fn command(&self, assignment: &Assignment) -> Result<String, Error> {
        if let Some(command) = &assignment.command {
            return Ok(command.trim().into());
        }
        let expected = match (assignment.answer, self.language) {
            (Answer::Run, _) => return Ok(String::new()),
            (Answer::Node, Some(language)) => return Ok(language.command().into()),
            (Answer::Checker, _) if self.files.contains_key(CHECKER_FILE) => {
                return Ok(format!("python3 {CHECKER_FILE}"));
            }
            (Answer::Checker, _) => CHECKER_FILE.into(),
            (Answer::Node, None) => Language::ALL.map(Language::main_file).join(" or "),
        };
        Err(self.lacks(&format!("the main file is missing: it must be {expected}")))
    }

    /// The command that builds the submission in its folder, if one is needed.
    pub(crate) fn build_command<'a>(&self, assignment: &'a Assignment) -> Option<&'a str> {
        match assignment.build.as_deref().map(str::trim) {
            None if assignment.answer == Answer::Node => self.language?.build(),
            None | Some("") => None,
            // A script needs no build, but `make` fails if it finds no rule.
            Some("make") if !self.has_make_rules() => None,
            own => own,
        }
    }

    fn has_make_rules(&self) -> bool {
        let is_statement = |line: &str| !line.is_empty() && !line.starts_with('#');
        let mut texts = MAKEFILES.iter().filter_map(|name| files::text(&self.files, name));
        texts.any(|text| text.lines().map(str::trim).any(is_statement))
    }

    /// Fails if `command` begins with a relative path that is not among the `files`.
    pub(super) fn check_program(&self, command: &str, files: &Files) -> Result<(), Error> {
        let first = command.split_whitespace().next().unwrap_or_default();
        let is_plain = first.chars().all(|it| it.is_alphanumeric() || "./_-".contains(it));
        let is_relative = first.contains('/') && !first.starts_with('/');
        if is_plain && is_relative && !files.contains_key(first.trim_start_matches("./")) {
            return Err(self.lacks(&format!("`{first}` is missing: it must be written or built")));
        }
        Ok(())
    }

    fn lacks(&self, what: &str) -> Error {
        let mut names: Vec<&str> = self.files.keys().map(String::as_str).collect();
        names.retain(|path| !path.split('/').any(files::is_of_system));
        names.sort_by_key(|path| path.matches('/').count());
        names.truncate(8);
        let found = if names.is_empty() { "no source files".into() } else { names.join(", ") };
        Error::Submission(format!("{what}{INSTEAD}{found}"))
    }
}

impl Assignment {
    /// The words of a command, and those of the scripts in `tests/` that it names.
    pub(crate) fn words_of(&self, command: &str) -> Vec<String> {
        let tests = self.test_programs();
        let mut all = words(command);
        for script in words(command).iter().filter(|path| files::has_extension(path, &["sh"])) {
            let text = files::text(&tests, script).unwrap_or_default();
            all.extend(text.lines().filter(|line| !line.trim().starts_with('#')).flat_map(words));
        }
        all
    }
}

/// The words of a shell command that could name a file.
fn words(command: &str) -> Vec<String> {
    let is_separator = |letter: char| letter.is_whitespace() || ";&|()<>`'\"=:".contains(letter);
    let words = command.split(is_separator).map(|word| word.trim_start_matches("./"));
    words.filter(|word| !word.is_empty()).map(String::from).collect()
}
