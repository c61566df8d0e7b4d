//! Brings the lines of an earlier release's progress file up to date.

use std::collections::BTreeMap;

use orrery_run::verdict::{PropertyKind, current_rule_name};
use serde::Deserialize;

use super::outcome::SweepHeader;
use super::program::ProgramFiles;
use super::properties::Run;

/// Before 0.2.0, `text` was a token's whole fingerprint, which has so many digits. They also covered the scenario's prose.
const DIGITS_WITH_PROSE: usize = 8;

/// Whether the `text` of both headers was made in the same way. If not, only the digests can tell two scenarios apart.
pub(super) fn can_compare_texts(one: &SweepHeader, other: &SweepHeader) -> bool {
    (one.text.len() == DIGITS_WITH_PROSE) == (other.text.len() == DIGITS_WITH_PROSE)
}

pub(super) fn run(run: &mut Run) {
    if let Some(failure) = &mut run.outcome.failure {
        failure.found_by = current_rule_name(&failure.found_by).into();
    }
    for result in run.properties.iter_mut().flatten() {
        result.name = current_rule_name(&result.name).into();
        // Release 0.1.3 did not say what a pass requires. A history is checked only on request.
        result.is_required |= result.kind == PropertyKind::History;
    }
}

/// Whether a run has recorded that its new version has run. Release 0.1.3 did not, and a pass needs that.
pub(super) fn tells_of_new_version(run: &Run) -> bool {
    run.properties.iter().flatten().any(|result| result.kind == PropertyKind::NewVersion)
}

/// The key `program` of a progress file. Before 0.3.0, it was one digest of all files.
#[derive(Deserialize)]
#[serde(untagged)]
pub(super) enum StoredProgram {
    Files(BTreeMap<String, Option<String>>),
    Digest(String),
}

impl From<StoredProgram> for ProgramFiles {
    fn from(stored: StoredProgram) -> Self {
        match stored {
            StoredProgram::Files(files) => Self(files),
            StoredProgram::Digest(digest) => Self([("the program".into(), Some(digest))].into()),
        }
    }
}
