//! `KEY=VALUE`, as options, tokens and plan files write it. `overrides` applies it.

use std::fmt;
use std::str::FromStr;

/// A new value for a knob, for a parameter of the protocol, or, with dots, for a path in the document.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Override {
    /// `servers`, `link.loss`, `plan.crash.at`.
    pub key: String,
    /// A TOML value. Anything that is not valid TOML counts as a text.
    pub value: String,
}

/// Why a text is not an override.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("`{0}` sets nothing: write KEY=VALUE, as in `servers=7` or `link.loss=5%`")]
pub struct OverrideError(String);

impl FromStr for Override {
    type Err = OverrideError;

    fn from_str(text: &str) -> Result<Self, OverrideError> {
        let split = text.split_once('=').filter(|(key, _)| !key.trim().is_empty());
        let (key, value) = split.ok_or_else(|| OverrideError(text.into()))?;
        Ok(Self { key: key.trim().into(), value: value.trim().into() })
    }
}

impl fmt::Display for Override {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}
