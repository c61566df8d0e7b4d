//! The rules that a hunt has seen violated, and what it has checked since.

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{Failure, FailureKind, PropertyResult};

use super::Coverage;

/// The rules that are known to be violated. A search can go on [past](super::Search::past) them.
#[derive(Clone, Debug, Default)]
pub struct Violated {
    rules: Vec<String>,
    /// Whether no search can go on.
    is_final: bool,
}

impl Violated {
    /// Adds the rule of `failure`. Returns whether it is new.
    pub fn add(&mut self, failure: &Failure) -> bool {
        let is_new = !self.rules.contains(&failure.rule);
        if is_new {
            self.rules.push(failure.rule.clone());
        }
        self.is_final |= failure.kind == FailureKind::Purity;
        is_new
    }

    /// Whether a search can go on. It cannot if the nodes are not deterministic.
    pub const fn can_be_passed(&self) -> bool {
        !self.is_final
    }

    /// The rules, in the order in which they were added.
    pub fn rules(&self) -> &[String] {
        &self.rules
    }

    /// The other properties that have held since the last of these rules was found. `coverage` is that of the search past them.
    pub fn still_checked<'a>(&self, coverage: &'a Coverage) -> Vec<&'a str> {
        let all = coverage.evidence.beside_ignored.iter();
        let held = all.filter(|(name, has_held)| **has_held && !self.rules.contains(name));
        held.map(|(name, _)| name.as_str()).collect()
    }

    /// The other properties of `cases` that were [left out](Coverage::left_out).
    pub fn left_out(&self, coverage: &Coverage, cases: &[Case]) -> Vec<PropertyResult> {
        let mut results = coverage.left_out(cases);
        let is_ignored_by_case =
            |name: &String| cases.iter().any(|case| case.checks.ignored.contains(name));
        results.retain(|PropertyResult { name, .. }| {
            let has_violation = coverage.evidence.beside_ignored.get(name) == Some(&false);
            is_ignored_by_case(name) || !(self.rules.contains(name) || has_violation)
        });
        results
    }

    /// The run of `case`, which these rules do not fail.
    pub(super) fn ignored_in(&self, case: &Case) -> Case {
        let mut case = case.clone();
        case.checks.ignored.extend_from_slice(&self.rules);
        case.checks.goals.retain(|goal| !self.rules.contains(&goal.name));
        case
    }
}

/// Lets `case` ignore only the rules that its run violates.
pub(super) fn ignore_fewest(definition: &dyn Definition, case: &mut Case) -> Result<(), CaseError> {
    let mut rules = case.checks.ignored.clone();
    if rules.is_empty() {
        return Ok(());
    }
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    runner.run_to_end();
    runner.conclude();
    rules.retain(|rule| runner.ignored().iter().any(|it| it.rule == *rule));
    case.checks.ignored = rules;
    Ok(())
}
