//! The errors of this crate.

use std::io;
use std::path::Path;

use orrery_run::spec::CaseError;
use orrery_scenarios::ScenarioErrors;

/// An error that prevents an evaluation.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// A file is invalid at a line and column.
    #[error("{}", .0.plain().trim_end())]
    File(Box<ScenarioErrors>),
    /// The submission cannot be opened or built. The message is for the student.
    #[error("{0}")]
    Submission(String),
    /// The command, the assignment or the machine is at fault.
    #[error("{0}")]
    Other(String),
}

impl Error {
    pub(crate) fn io(verb: &str, path: &Path, error: &io::Error) -> Self {
        Self::Other(format!("cannot {verb} {}: {error}", path.display()))
    }

    /// An error in the TOML file `name`.
    pub(crate) fn toml(name: &str, text: &str, error: &toml::de::Error) -> Self {
        Self::masked_toml(name, text, text, error)
    }

    /// The same, quoting `shown` in place of the text.
    pub(crate) fn masked_toml(
        name: &str,
        text: &str,
        shown: &str,
        error: &toml::de::Error,
    ) -> Self {
        let span = error.span().unwrap_or_default();
        let line = text.get(..span.end).and_then(|before| before.lines().next_back());
        let value = text.get(span.clone()).unwrap_or_default();
        let is_quoted_number =
            value.starts_with('"') && value.trim_matches('"').parse::<u32>().is_ok();
        let message = if line.is_some_and(|line| line.starts_with("```")) {
            "this line is a fence of Markdown: remove it"
        } else if is_quoted_number
            && ["expected u", "whole number"].iter().any(|part| error.message().contains(part))
        {
            "this is text: write the number without quotes"
        } else {
            error.message()
        };
        ScenarioErrors::of_typography(name, text, shown)
            .unwrap_or_else(|| ScenarioErrors::in_file(name, shown, span, message))
            .into()
    }
}

impl From<ScenarioErrors> for Error {
    fn from(errors: ScenarioErrors) -> Self {
        Self::File(Box::new(errors))
    }
}

impl From<CaseError> for Error {
    fn from(error: CaseError) -> Self {
        Self::Other(error.0)
    }
}
