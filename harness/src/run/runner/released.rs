//! The methods of a runner that take or give released types.

use std::sync::{Arc, OnceLock};

use orrery_sim::plan::Item;
use serde_json::Value as Json;

use super::Runner;
use crate::run::protocol::definition::Definition;
use crate::run::spec::RunSpec;
use crate::run::spec::case::{Case, CaseError, RunOptions};
use crate::run::verdict::finding::Finding;
use crate::run::verdict::report::Failure;

/// The released forms of a runner's specification and of its finding.
#[derive(Clone, Default)]
pub(super) struct Released {
    /// It is made when it is first needed.
    case: OnceLock<Arc<Case>>,
    failure: Option<Failure>,
}

impl Released {
    pub(super) fn case(&self, spec: &RunSpec) -> &Case {
        self.case.get_or_init(|| Arc::new(spec.to_case()))
    }

    pub(super) fn forget_case(&mut self) {
        self.case.take();
    }
}

impl Runner {
    /// Prepares the run of `case`, and draws its swarm.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn new(
        definition: &dyn Definition,
        case: &Case,
        options: &RunOptions,
    ) -> Result<Self, CaseError> {
        Self::of(definition, &case.into(), *options)
    }

    /// The case, with its swarm drawn.
    pub fn case(&self) -> &Case {
        self.released.case(&self.spec)
    }

    /// Adds the interventions that the plan does not have yet: those after the first ones of `interventions`, which it
    /// has already. They must happen after the last event or later.
    ///
    /// # Errors
    /// If one of them refers to something that does not exist, or lies in the past.
    pub fn intervene(&mut self, interventions: &[Item<Json>]) -> Result<(), CaseError> {
        let known = self.spec.interventions.len();
        interventions.iter().skip(known).try_for_each(|item| self.add_item(item.clone().into()))
    }

    /// Why the run failed, if it has.
    pub const fn failure(&self) -> Option<&Failure> {
        self.released.failure.as_ref()
    }

    pub(super) fn set_finding(&mut self, finding: Option<Finding>) {
        self.released.failure = finding.as_ref().map(Finding::to_failure);
        self.finding = finding;
    }

    /// The interventions in its plan.
    pub fn interventions(&self) -> &[Item<Json>] {
        &self.case().interventions
    }
}
