//! The one error of this crate.

use std::path::Path;
use std::{fmt, io};

/// Why a node, a client or a merge cannot continue. The text also says what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error(pub(crate) String);

impl Error {
    /// Makes the error of a file that cannot be read or written.
    pub(crate) fn of_file(path: &Path) -> impl Fn(io::Error) -> Self {
        move |error| {
            let path = path.display();
            Self(match error.kind() {
                io::ErrorKind::StorageFull
                | io::ErrorKind::QuotaExceeded
                | io::ErrorKind::FileTooLarge => format!(
                    "no space is left for {path}. All synced records are safe: make room, and start the node again"
                ),
                _ => format!("cannot use {path}: {error}"),
            })
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Error {}
