//! Errors about recordings.

use std::io;

use orrery_run::text::shell_path;

use super::FORMAT;

/// Why a recording cannot be written or read.
#[derive(Debug, thiserror::Error)]
pub enum RecordingError {
    /// The file cannot be read or written.
    #[error("{path}: {error}")]
    File {
        /// Its path.
        path: String,
        /// The reason.
        error: io::Error,
    },
    /// The file is not a recording.
    #[error(
        "{0} is not a recording: it does not begin with a recording's header. `orrery run SCENARIO --record FILE` writes one"
    )]
    NoRecording(String),
    /// The file is empty.
    #[error(
        "{0} is empty: its writer was interrupted, or it is not a recording. `orrery run SCENARIO --record FILE` writes one"
    )]
    Empty(String),
    /// The recording has another version of the format.
    #[error(
        "{path} has format {found}; this release reads format {FORMAT}. Use the release {engine} that wrote it, or record the run again"
    )]
    Format {
        /// Its path.
        path: String,
        /// Its format.
        found: u32,
        /// The version of the engine that wrote it.
        engine: String,
    },
    /// The end of the file is missing.
    #[error(
        "{path} ends early, after {events} events: it was truncated, or its writer was interrupted. Copy it again, or record the run again; `orrery tui {}` shows the intact blocks",
        shell_path(.path)
    )]
    Truncated {
        /// Its path.
        path: String,
        /// The number of complete events.
        events: u64,
    },
    /// The content has changed since it was written.
    #[error("{path} is damaged: {what}. Use the original file, or record the run again")]
    Corrupt {
        /// Its path.
        path: String,
        /// What shows it.
        what: String,
    },
}
