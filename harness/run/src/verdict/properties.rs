//! The result of each property: held, violated or not checked.
//!
//! They are no part of the `Report`, which recordings store.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The name of the property that a case with a new version has.
pub(crate) const NEW_VERSION_RUNS: &str = "the new version runs";

/// The name of a check of the history, such as `linearizable (kv)`.
pub(crate) fn history_name(model: &str, consistency: &str) -> String {
    format!("{consistency} ({model})")
}

/// How long a goal has taken after the end of the faults. A slower one is greater.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Recovery {
    /// The time from the end of the faults until the goal was reached.
    pub time: orrery_sim::Duration,
    /// The name of the goal.
    pub goal: String,
}

/// What a property is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PropertyKind {
    /// An invariant, or the conformance rules.
    Invariant,
    /// A consistency of the clients' history.
    History,
    /// A goal.
    Goal,
    /// The rule that a saved failure has violated.
    SavedRule,
    /// The version that upgrades install. It has held if it has run.
    NewVersion,
    /// A probe or a property that some run must reach.
    Sometimes,
    /// A kind of operation that clients have asked for. It has held if one has completed. It counts the operations that are
    /// `completed`, `refused` and `unanswered`.
    Operation,
}

/// How a property ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PropertyStatus {
    /// It was evaluated, and was true.
    Held,
    /// It was evaluated, and was false.
    Violated,
    /// Nothing is known about it.
    NotChecked,
}

/// The result of one invariant, goal or check of the history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each is a field of the JSON")]
pub struct PropertyResult {
    /// The property's name.
    pub name: String,
    /// What it is about.
    pub kind: PropertyKind,
    /// How it ended.
    pub status: PropertyStatus,
    /// Why it was violated or not checked. If it has held: what it names that never occurred.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Whether the user has named it, so that a sweep passes only if it has held in some run.
    #[serde(rename = "required", default, skip_serializing_if = "std::ops::Not::not")]
    pub is_required: bool,
    /// Whether it is not checked because a state could not be judged. No other run makes up for that.
    #[serde(rename = "undecided", default, skip_serializing_if = "std::ops::Not::not")]
    pub is_undecided: bool,
    /// Whether it has held without a look at some field that it names. That cannot make up for a run which misses the field.
    #[serde(rename = "unseen_field", default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unseen_field: bool,
    /// Whether it is violated, and the violated rule is one [of liveness](orrery_sim::Monitor::liveness_rules).
    #[serde(rename = "liveness", default, skip_serializing_if = "std::ops::Not::not")]
    pub violates_liveness: bool,
    /// What the check has counted, such as the upgrades to a new version.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub counts: BTreeMap<String, u64>,
}

impl PropertyResult {
    /// Whether it is an invariant or a check of the history, unless it is known to be about liveness.
    pub const fn is_about_safety(&self) -> bool {
        matches!(self.kind, PropertyKind::Invariant | PropertyKind::History)
            && !self.violates_liveness
    }

    /// Says that the property was not checked, and why.
    pub fn not_checked_sentence(&self) -> String {
        format!("`{}` was not checked: {}", self.name, self.reason.as_deref().unwrap_or_default())
    }

    /// Whether this result decides, if a property has had both. One check is enough to hold, and one violation to fail.
    pub fn outweighs(&self, other: &Self) -> bool {
        let weight = |result: &Self| match result.status {
            PropertyStatus::Violated => 5,
            PropertyStatus::NotChecked if result.is_undecided => 4,
            PropertyStatus::Held if result.reason.is_none() => 3,
            PropertyStatus::Held if !result.has_unseen_field => 2,
            PropertyStatus::NotChecked => 1,
            PropertyStatus::Held => 0,
        };
        weight(self) > weight(other)
    }
}

impl PropertyKind {
    /// The result of a property of this kind that was evaluated, and was true.
    pub fn held(self, name: &str) -> PropertyResult {
        self.result(name, PropertyStatus::Held, None)
    }

    /// The result of a property of this kind that was evaluated, and was false.
    pub fn violated(self, name: &str, reason: &str) -> PropertyResult {
        self.result(name, PropertyStatus::Violated, Some(reason))
    }

    /// The result of a property of this kind about which nothing is known.
    pub fn not_checked(self, name: &str, reason: &str) -> PropertyResult {
        self.result(name, PropertyStatus::NotChecked, Some(reason))
    }

    /// The result of a property of this kind that has met a state which it cannot judge.
    pub fn undecided(self, name: &str, reason: &str) -> PropertyResult {
        PropertyResult { is_undecided: true, ..self.not_checked(name, reason) }
    }

    fn result(self, name: &str, status: PropertyStatus, reason: Option<&str>) -> PropertyResult {
        PropertyResult {
            name: name.into(),
            kind: self,
            status,
            reason: reason.map(String::from),
            is_required: false,
            is_undecided: false,
            has_unseen_field: false,
            violates_liveness: false,
            counts: BTreeMap::new(),
        }
    }
}
