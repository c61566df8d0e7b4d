//! Identifies the user's code, so that a progress file never mixes runs of two versions of it.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;

use orrery_harness::Subject;
use orrery_run::spec::Case;
use orrery_run::support::digest_of_bytes;

use super::output::Output;
use super::{Cli, CliError};

/// The fingerprint of the code that `cases` run. A protocol that comes with Orrery has none: its revision identifies it on
/// every platform.
pub(super) fn of(
    cli: &Cli,
    subject: &Subject,
    cases: impl IntoIterator<Item = Case>,
) -> Result<Option<String>, CliError> {
    let mut digests = BTreeSet::new();
    if cli.added.contains(&subject.name()) {
        let own = std::env::current_exe().and_then(File::open).and_then(digest_of_bytes);
        digests.insert(own.map_err(|error| {
            CliError::Input(format!("`--progress` must read this program's own file: {error}"))
        })?);
    }
    if subject.runs_programs() {
        let definition = subject.definition();
        let mut seen = BTreeSet::new();
        let versions = cases.into_iter().flat_map(|case| case.upgraded().into_iter().chain([case]));
        for case in versions.filter(|case| seen.insert(case.parameters.to_string())) {
            if let Some(host) = definition.with(&case.parameters).map_err(CliError::Input)?.host() {
                digests.extend(host.fingerprint(&case).map_err(CliError::Input)?);
            }
        }
    }
    Ok(digests.into_iter().reduce(u128::wrapping_add).map(|sum| format!("{sum:032x}")))
}

/// Warns of a progress file that has no fingerprint.
pub(super) fn note_unknown(path: &Path) {
    Output::aside(&format!(
        "note: {} does not say which version of the program it ran. Remove it if the program has changed",
        path.display()
    ));
}

#[cfg(all(test, feature = "builtin"))]
mod tests {
    use super::{Cli, File, digest_of_bytes, of};

    #[test]
    fn an_added_protocol_is_known_by_the_executable() {
        let cli = Cli::builtin();
        let raft = cli.registry.get("raft").unwrap().clone();
        assert_eq!(of(&cli, &raft, []).unwrap(), None);
        let own = std::env::current_exe().and_then(File::open).and_then(digest_of_bytes).unwrap();
        assert_eq!(of(&cli.with(raft.clone()), &raft, []).unwrap(), Some(format!("{own:032x}")));
    }
}
