//! Finds a session that an earlier release has saved. Its file is named after a token with another fingerprint.

use std::path::{Path, PathBuf};

use orrery_scenarios::{Catalogue, Token};
use serde::Deserialize;

/// The file beside `path` that holds the session of the run with this `token`.
pub(super) fn earlier_file(path: &Path, token: &str, catalogue: &Catalogue) -> Option<PathBuf> {
    #[derive(Deserialize)]
    struct Session {
        token: String,
    }
    let today: Token = token.parse().ok()?;
    let run = without_fingerprint(path)?;
    let files = std::fs::read_dir(path.parent()?).ok()?.flatten().map(|entry| entry.path());
    let is_of_run = |file: &PathBuf| {
        let session = std::fs::read(file)
            .ok()
            .and_then(|bytes| serde_json::from_slice::<Session>(&bytes).ok());
        let stored = session.and_then(|session| session.token.parse::<Token>().ok());
        stored.is_some_and(|stored| stored.names_run_of(&today, catalogue))
    };
    // The order of a folder's entries differs between systems.
    files.filter(|file| without_fingerprint(file) == Some(run)).filter(is_of_run).max()
}

/// Gives `ping-lossy-1` for `ping-lossy-1-f3a862e6.json`.
fn without_fingerprint(path: &Path) -> Option<&str> {
    let (run, _) = path.file_name()?.to_str()?.strip_suffix(".json")?.rsplit_once('-')?;
    Some(run)
}
