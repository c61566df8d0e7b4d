//! Maelstrom's consistency models, and the isolation levels of `orrery-check` that they stand for.

use crate::Test;
use crate::workload::named;

pub(crate) const READ_UNCOMMITTED: &str = "read-uncommitted";
/// Maelstrom's read committed is Adya's. The level `read-committed` of `orrery-check` is stronger.
pub(crate) const READ_COMMITTED: &str = "PL-2";
const STRONG_SNAPSHOT: &str = "strong-snapshot-isolation";
pub(crate) const STRICT: &str = "strict-serializable";

const LEVELS: [(&str, &str); 15] = [
    ("read-uncommitted", READ_UNCOMMITTED),
    ("read-committed", READ_COMMITTED),
    ("monotonic-atomic-view", "read-committed"),
    ("read-atomic", "read-atomic"),
    ("causal-cerone", "causal"),
    ("prefix", "prefix"),
    ("parallel-snapshot-isolation", "parallel-snapshot-isolation"),
    ("snapshot-isolation", "snapshot-isolation"),
    ("repeatable-read", "serializable"),
    ("serializable", "serializable"),
    ("strong-session-snapshot-isolation", "strong-session-snapshot-isolation"),
    ("strong-session-serializable", "strong-session-serializable"),
    ("strong-snapshot-isolation", STRONG_SNAPSHOT),
    ("strong-serializable", STRICT),
    ("strict-serializable", STRICT),
];

/// Returns the names of the models, the strongest first.
pub(crate) fn models() -> Vec<&'static str> {
    LEVELS.iter().rev().map(|(model, _)| *model).collect()
}

/// Returns the level that a model stands for.
pub(crate) fn level(model: &str) -> Result<&'static str, String> {
    named("consistency model", model, &LEVELS)
}

impl Test {
    /// Returns the models to check, each with its level.
    pub(crate) fn models(&self) -> Vec<(&str, &'static str)> {
        if self.consistency_models.is_empty() {
            return vec![(STRICT, STRICT)];
        }
        let models = self.consistency_models.iter();
        models.filter_map(|model| Some((model.as_str(), level(model).ok()?))).collect()
    }

    /// Whether final reads must show that transactions are replicated. A model with real-time order
    /// already requires that of every read.
    pub(crate) fn has_final_transactions(&self) -> bool {
        !self.as_maelstrom
            && !self.models().iter().any(|(_, level)| matches!(*level, STRICT | STRONG_SNAPSHOT))
    }
}
