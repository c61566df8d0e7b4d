//! Data that released types carry in a special value or a text, because they cannot gain a variant or a field.
//!
//! Only this module knows the encodings. A change of version or a termination is an [`Action::Fire`] of a reserved timer. No file contains it,
//! and the engine sees only the [`EngineAction`] that it stands for.

use crate::faults::plan::{Action, EngineAction, Family, Target, Version};

const UPGRADE: &str = "(upgrade)";
const ROLLBACK: &str = "(rollback)";
const TERMINATE: &str = "(terminate)";

const fn is_termination(timer: &str) -> bool {
    const BYTES: &[u8] = TERMINATE.as_bytes();
    matches!(timer.as_bytes(), BYTES)
}

const fn version_of(timer: &str) -> Option<Version> {
    const NEW: &[u8] = UPGRADE.as_bytes();
    const OLD: &[u8] = ROLLBACK.as_bytes();
    match timer.as_bytes() {
        NEW => Some(Version::New),
        OLD => Some(Version::Old),
        _ => None,
    }
}

/// The family of an [`Action::Fire`]. A change of version and a termination count as crashes.
pub(crate) const fn family_of_fire(timer: &str) -> Family {
    if version_of(timer).is_some() || is_termination(timer) {
        Family::Crash
    } else {
        Family::Intervention
    }
}

impl<O> Action<O> {
    /// An upgrade or a rollback. A node that is up crashes, and restarts at once on its journal as `version`. A node that is down
    /// runs `version` when it restarts.
    ///
    /// [`installed`](Self::installed) recognizes this action. Its variant, kind and parts mean nothing.
    pub fn install(node: Target, version: Version) -> Self {
        let timer = match version {
            Version::Old => ROLLBACK,
            Version::New => UPGRADE,
        };
        Self::Fire { node, timer: timer.into() }
    }

    /// The node and its next version, if this is an [upgrade or a rollback](Self::install).
    pub const fn installed(&self) -> Option<(&Target, Version)> {
        match self {
            Self::Fire { node, timer } if let Some(version) = version_of(timer.as_str()) => {
                Some((node, version))
            }
            _ => None,
        }
    }

    pub(crate) const fn is_termination(&self) -> bool {
        matches!(self, Self::Fire { timer, .. } if is_termination(timer.as_str()))
    }

    /// The action that this one stands for, if it is of no declared kind.
    #[doc(hidden)]
    pub fn undeclared(&self) -> Option<EngineAction<O>> {
        if let Self::Fire { node, timer } = self
            && is_termination(timer)
        {
            return Some(EngineAction::Terminate(node.clone()));
        }
        let (node, version) = self.installed()?;
        Some(EngineAction::Install { node: node.clone(), version })
    }
}

impl<O> From<Action<O>> for EngineAction<O> {
    fn from(action: Action<O>) -> Self {
        action.undeclared().unwrap_or(Self::Declared(action))
    }
}

#[deny(clippy::wildcard_enum_match_arm)]
impl<O> From<EngineAction<O>> for Action<O> {
    fn from(action: EngineAction<O>) -> Self {
        match action {
            EngineAction::Declared(action) => action,
            EngineAction::Install { node, version } => Self::install(node, version),
            EngineAction::Terminate(node) => Self::Fire { node, timer: TERMINATE.into() },
        }
    }
}
