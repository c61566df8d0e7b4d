//! The consistency that a scenario requires of a history.

use super::history::consistencies;

/// A consistency that a clients' history must have, with the names that `orrery check` uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryCheck {
    /// The model, such as `rw-register`.
    pub model: String,
    /// The required consistency, such as `serializable`; the model's default if absent.
    pub consistency: Option<String>,
}

impl HistoryCheck {
    /// The required consistency.
    pub fn asked(&self) -> &str {
        let first = || consistencies(&self.model)?.first().copied();
        self.consistency.as_deref().or_else(first).unwrap_or("consistent")
    }
}
