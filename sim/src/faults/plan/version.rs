//! The two versions of a run with upgrades.

/// The version of a node. [`Action::install`](super::Action::install) changes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Version {
    /// All nodes start with this version.
    Old,
    /// An upgrade installs this version.
    New,
}

impl Version {
    /// The word of the action that installs it, in plans and stories.
    pub const fn action(self) -> &'static str {
        match self {
            Self::Old => "rollback",
            Self::New => "upgrade",
        }
    }

    /// The version to which a node can change from this one.
    #[must_use]
    pub const fn other(self) -> Self {
        match self {
            Self::Old => Self::New,
            Self::New => Self::Old,
        }
    }
}

impl std::fmt::Display for Version {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(match self {
            Self::Old => "old",
            Self::New => "new",
        })
    }
}
