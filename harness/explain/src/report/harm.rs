//! Finds out what harm follows the violation of an inner invariant.
//!
//! An *inner invariant* is a step of a protocol's proof, such as "no two proposals have one number". A run stops there, before a client
//! could notice anything. That does not tell a learner why the rule is needed. So the run is repeated without the inner invariants, until
//! it violates a promise to the clients, such as "only one value is chosen".

use orrery_run::protocol::Definition;
use orrery_run::runner::{CONFORMANCE, Runner};
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::safety::violation;
use orrery_run::verdict::{Failure, FailureKind, PropertyResult, PropertyStatus, Report};

/// A run that has stopped at an inner invariant, with what happens if it goes on.
#[derive(Clone, Debug)]
pub struct InnerViolation {
    /// The rule at which the run has stopped.
    pub rule: String,
    /// The rules that the run must ignore to go on, in the order in which it violates them.
    pub ignored: Vec<String>,
    /// The violation at which the run then ends. `None` if it violates no further rule.
    pub harm: Option<Failure>,
}

impl InnerViolation {
    /// Repeats the run of `case` without its inner invariants, if `report` says that it has stopped at one.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn of(
        definition: &dyn Definition,
        case: &Case,
        report: &Report,
        properties: &[PropertyResult],
    ) -> Result<Option<Self>, CaseError> {
        let Some(failure) = violation(report) else { return Ok(None) };
        let inner_rules = inner_rules(definition, case, failure, properties)?;
        if !inner_rules.contains(&failure.rule) {
            return Ok(None);
        }

        let mut continued = case.clone();
        continued.checks.ignored.extend(inner_rules);
        let mut runner = Runner::at_end(definition, &continued, &RunOptions::default())?;
        let ending = runner.conclude();
        let mut ignored: Vec<String> = vec![];
        for violated in runner.ignored() {
            if !ignored.contains(&violated.rule) {
                ignored.push(violated.rule.clone());
            }
        }
        // A node may panic in a state that its protocol excludes. That is a trait of this implementation, and teaches nothing.
        let harm = violation(&ending).filter(|failure| failure.kind != FailureKind::Panic);
        Ok(Some(Self { rule: failure.rule.clone(), ignored, harm: harm.cloned() }))
    }
}

/// The inner invariants of a case. If its protocol declares any, then its assertions and conformance rules are among them.
fn inner_rules(
    definition: &dyn Definition,
    case: &Case,
    failure: &Failure,
    properties: &[PropertyResult],
) -> Result<Vec<String>, CaseError> {
    let monitors = definition.with(&case.parameters).map_err(CaseError)?.monitors(case.nodes);
    let mut rules = monitors.inner_rules();
    if rules.is_empty() {
        return Ok(vec![]);
    }
    rules.extend(monitors.assertions());
    let mut rules: Vec<String> = rules.into_iter().map(String::from).collect();
    let violates_conformance = properties
        .iter()
        .any(|result| result.name == CONFORMANCE && result.status == PropertyStatus::Violated);
    if violates_conformance {
        rules.push(failure.rule.clone());
    }
    Ok(rules)
}
