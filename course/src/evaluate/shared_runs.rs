//! A budget often measures the same runs that an earlier requirement has checked. These are made only once.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};

use orrery_run::checks::Checklist;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::{Report, Verdict};
use orrery_search::sweep::PlannedFault;

use crate::Assignment;
use crate::assignment::Kind;

/// What a run yields.
pub(super) type Run = (Report, Checklist, Vec<PlannedFault>);

/// The runs of the budgets' scenarios that have passed, by their tokens.
#[derive(Default)]
pub(super) struct SharedRuns(Mutex<BTreeMap<String, Run>>);

impl SharedRuns {
    /// Returns the earlier run of `case`, or else calls `make`.
    pub(super) fn get_or_make(
        &self,
        assignment: &Assignment,
        case: &Case,
        make: impl FnOnce() -> Result<Run, CaseError>,
    ) -> Result<Run, CaseError> {
        if let Some(run) = self.runs().get(&case.token) {
            return Ok(run.clone());
        }
        let run = make()?;
        let (report, ..) = &run;
        let is_measured = assignment.requirements.iter().any(|requirement| {
            requirement.kind == Kind::Budget && requirement.scenarios.contains(&report.scenario)
        });
        if is_measured && report.verdict == Verdict::Pass {
            self.runs().insert(case.token.clone(), run.clone());
        }
        Ok(run)
    }

    fn runs(&self) -> MutexGuard<'_, BTreeMap<String, Run>> {
        self.0.lock().expect("copying a run does not panic")
    }
}
