//! The one place that makes a verdict.
//!
//! A [`Checklist`] starts from what the user has named. Each item begins as not checked, and only the result of a check
//! changes that. So a command that forgets a check, or has no way to make it, ends as unknown and never as a pass.
//!
//! A sweep, a hunt or an assignment enters the results of all its runs into one list. The two tests named `useless_nodes` try each
//! kind of property with each command that gives a verdict. A new property or command gets a row there.

use serde::{Deserialize, Serialize};

use crate::spec::case::Case;
use crate::verdict::node_protocol::is_same_rule;
use crate::verdict::properties::{
    NEW_VERSION_RUNS, PropertyKind, PropertyResult, PropertyStatus, Recovery, history_name,
};
use crate::verdict::report::Verdict;

/// The properties that a verdict depends on, with the evidence so far. The evidence may come from one run or from many.
///
/// ```
/// use orrery_run::checks::Checklist;
/// use orrery_run::verdict::{PropertyKind, Verdict};
///
/// let mut list = Checklist::default();
/// list.require(PropertyKind::Goal, "a leader", "no run has ended");
/// assert_eq!(list.verdict(), Verdict::Unknown);
///
/// list.record(PropertyKind::Goal.held("a leader"));
/// assert_eq!(list.verdict(), Verdict::Pass);
/// ```
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checklist {
    items: Vec<Item>,
    /// Whether something has failed that is no item, as when a node panics.
    has_failure: bool,
    /// The first reason why the evidence is incomplete, such as a spent budget.
    incomplete: Option<String>,
    /// The goal that has taken longest after the faults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slowest_recovery: Option<Recovery>,
    /// The sites whose rare paths the run has taken.
    #[serde(skip)]
    pub rare_paths: std::collections::BTreeSet<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Item {
    result: PropertyResult,
    /// Whether a pass needs it to have held. Any other item only must not be violated.
    is_required: bool,
    /// Whether `result` comes from a check, and not from [`Checklist::require`].
    is_recorded: bool,
}

impl Checklist {
    /// The reason of an item about which no check has said anything.
    pub const NO_RESULT: &str = "no run has a result for it";

    /// What `case` names: invariants, checks of the history, goals and a new version. None of it is checked.
    pub fn of_case(case: &Case) -> Self {
        let mut list = Self::default();
        for name in case.checks.invariants.iter().flatten() {
            list.require(PropertyKind::Invariant, name, Self::NO_RESULT);
        }
        for check in &case.checks.state_checks {
            list.require(PropertyKind::Invariant, &check.name(), Self::NO_RESULT);
        }
        for rule in &case.checks.never {
            list.require(PropertyKind::Invariant, &rule.name(), Self::NO_RESULT);
        }
        for (model, consistency) in case.checks.judged() {
            list.require(PropertyKind::History, &history_name(model, consistency), Self::NO_RESULT);
        }
        for goal in &case.checks.goals {
            list.require(PropertyKind::Goal, &goal.name, Self::NO_RESULT);
        }
        if case.new_version.is_some() {
            list.require(PropertyKind::NewVersion, NEW_VERSION_RUNS, Self::NO_RESULT);
        }
        list
    }

    /// Adds a property that must have held for a pass. `why_not_checked` is its reason until a result is recorded.
    pub fn require(&mut self, kind: PropertyKind, name: &str, why_not_checked: &str) {
        match self.item_mut(kind, name) {
            Some(item) => item.is_required = true,
            None => self.items.push(Item {
                result: PropertyResult {
                    is_required: true,
                    ..kind.not_checked(name, why_not_checked)
                },
                is_required: true,
                is_recorded: false,
            }),
        }
    }

    /// Adds the result of a check. A violation outweighs all other results of that property, and "held" outweighs "not checked"
    /// unless that is [undecided](PropertyResult::is_undecided).
    pub fn record(&mut self, result: PropertyResult) {
        let Some(item) = self.item_mut(result.kind, &result.name) else {
            self.items.push(Item { result, is_required: false, is_recorded: true });
            return;
        };
        if !item.is_recorded || result.outweighs(&item.result) {
            item.result = result;
            item.is_recorded = true;
        }
    }

    /// Adds the results of one of several runs. What that run [requires](PropertyResult::is_required) must hold in some run.
    pub fn record_run<'a>(&mut self, results: impl IntoIterator<Item = &'a PropertyResult>) {
        for result in results {
            self.record(result.clone());
            if result.is_required {
                self.require(result.kind, &result.name, Self::NO_RESULT);
            }
        }
    }

    /// Adds the items and the evidence of another list.
    pub fn merge(&mut self, other: &Self) {
        for Item { result, is_required, is_recorded } in &other.items {
            if *is_required {
                self.require(
                    result.kind,
                    &result.name,
                    result.reason.as_deref().unwrap_or_default(),
                );
            }
            if *is_recorded {
                self.record(result.clone());
            }
        }
        self.has_failure |= other.has_failure;
        if let Some(reason) = &other.incomplete {
            self.record_incomplete(reason);
        }
    }

    /// Records a failure that belongs to no property.
    pub const fn record_failure(&mut self) {
        self.has_failure = true;
    }

    /// Records why the evidence is incomplete. The verdict is then no pass, whatever has held.
    pub fn record_incomplete(&mut self, reason: impl Into<String>) {
        self.incomplete.get_or_insert_with(|| reason.into());
    }

    /// Whether nothing was [recorded as incomplete](Self::record_incomplete).
    pub const fn is_complete(&self) -> bool {
        self.incomplete.is_none()
    }

    /// Fail if anything is violated. Pass if the evidence is complete, and all required properties have held. Otherwise unknown.
    pub fn verdict(&self) -> Verdict {
        let is_violated = |result: &PropertyResult| result.status == PropertyStatus::Violated;
        if self.has_failure || self.results().any(is_violated) {
            Verdict::Fail
        } else if self.incomplete.is_some() || self.missing().next().is_some() {
            Verdict::Unknown
        } else {
            Verdict::Pass
        }
    }

    /// The first reason why the verdict is unknown. `None` for any other verdict.
    pub fn why_unknown(&self) -> Option<String> {
        if self.verdict() != Verdict::Unknown {
            return None;
        }
        if let Some(reason) = &self.incomplete {
            return Some(reason.clone());
        }
        self.missing().next().map(PropertyResult::not_checked_sentence)
    }

    /// Whether the verdict is unknown only because of [missing](Self::missing) properties, which another run can check.
    pub fn lacks_only_evidence(&self) -> bool {
        self.verdict() == Verdict::Unknown
            && self.incomplete.is_none()
            && !self.missing().any(|it| it.is_undecided)
    }

    /// Whether a pass needs this property to have held.
    pub fn requires(&self, kind: PropertyKind, name: &str) -> bool {
        let mut required = self.items.iter().filter(|item| item.is_required);
        required.any(|item| item.result.kind == kind && is_same_rule(&item.result.name, name))
    }

    /// The required properties that were not checked.
    pub fn missing(&self) -> impl Iterator<Item = &PropertyResult> {
        let required = self.items.iter().filter(|item| item.is_required);
        let results = required.map(|item| &item.result);
        results.filter(|result| result.status == PropertyStatus::NotChecked)
    }

    /// The results of all properties, in the order in which they were added.
    pub fn results(&self) -> impl Iterator<Item = &PropertyResult> {
        self.items.iter().map(|item| &item.result)
    }

    /// The result of each check.
    pub fn into_results(self) -> Vec<PropertyResult> {
        self.items.into_iter().map(|item| item.result).collect()
    }

    /// Removes the properties that do not apply. Those that are required stay.
    pub(crate) fn retain(&mut self, applies: impl Fn(&PropertyResult) -> bool) {
        self.items.retain(|item| item.is_required || applies(&item.result));
    }

    fn item_mut(&mut self, kind: PropertyKind, name: &str) -> Option<&mut Item> {
        self.items
            .iter_mut()
            .find(|item| item.result.kind == kind && is_same_rule(&item.result.name, name))
    }
}
