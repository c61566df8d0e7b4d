//! The errors of this crate.

use std::io;
use std::path::Path;

use orrery_harness::CaseError;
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
        ScenarioErrors::in_file(name, text, error.span().unwrap_or_default(), error.message())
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
