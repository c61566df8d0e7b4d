//! Reads the text with which a protocol or a parser rejects a value. Users write such texts in `Registration::set_up`.

use crate::document::error::Problem;

/// The error of a protocol or a parser. Its text is `what is wrong: how to correct it`, with names in backticks.
pub(crate) struct Rejection<'a> {
    wrong: &'a str,
    help: Option<&'a str>,
}

impl<'a> Rejection<'a> {
    pub(crate) fn of(text: &'a str) -> Self {
        let (wrong, help) = text.split_once(": ").unzip();
        Self { wrong: wrong.unwrap_or(text), help }
    }

    /// The names of what is wrong.
    pub(crate) fn names(&self) -> impl Iterator<Item = &'a str> {
        self.wrong.split('`').skip(1).step_by(2)
    }

    /// Whether the number of nodes is wrong.
    pub(crate) fn is_of_nodes(&self) -> bool {
        self.wrong.starts_with("`nodes`")
    }

    /// The problem that `locate` makes of what is wrong, with the correction.
    pub(crate) fn problem(&self, locate: impl FnOnce(&'a str) -> Problem) -> Problem {
        let problem = locate(self.wrong);
        Problem { help: self.help.map(String::from).or(problem.help), ..problem }
    }
}
