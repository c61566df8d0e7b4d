//! Says which version of the user's code and data a progress file belongs to.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The digest of each file that the code under test can depend on, by the file's name.
///
/// A file without a digest is an output of the search itself, such as `report.txt` in `orrery sweep .. > report.txt`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "super::migrate::StoredProgram")]
pub struct ProgramFiles(pub BTreeMap<String, Option<String>>);

impl ProgramFiles {
    /// Whether there is no such code, as for a protocol that comes with Orrery.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The name of a file that has been changed, added or removed since `earlier`.
    pub fn changed_since<'a>(&'a self, earlier: &'a Self) -> Option<&'a str> {
        let mut names = earlier.0.keys().chain(self.0.keys());
        let changed = names.find(|name| match (earlier.0.get(*name), self.0.get(*name)) {
            (Some(None), _) | (None, Some(None)) => false,
            (before, now) => before != now,
        });
        changed.map(String::as_str)
    }

    /// The name of a file that both have, with different contents. The folders of two machines may have different
    /// further files, such as the report of an earlier shard.
    pub(super) fn conflict_with(&self, other: &Self) -> Option<&str> {
        for (name, digest) in &self.0 {
            if let (Some(digest), Some(Some(other))) = (digest, other.0.get(name))
                && digest != other
            {
                return Some(name);
            }
        }
        None
    }
}
