//! The shrinker's interface in released types.

use std::collections::BTreeSet;
use std::sync::Arc;

use orrery_sim::SimTime;
use orrery_sim::plan::Action;
use serde_json::Value as Json;

use crate::compat::subject::Subject;
use crate::find::counterexample::Counterexample;
use crate::find::shrink::{Fingerprint, Knowledge, ShrinkOptions, Size};
use crate::find::witness::Witnessed;
use crate::run::protocol::definition::{Definition, NodeKind};
use crate::run::runner::Runner;
use crate::run::spec::RunSpec;
use crate::run::spec::case::{Case, CaseError, RunOptions};
use crate::run::verdict::report::{Failure, Report};
use crate::view::session::why;

/// The result of shrinking a failure.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The smallest case that was found.
    pub case: Case,
    /// The report of its run.
    pub report: Report,
    /// What all smaller runs have in common with the first failure.
    pub fingerprint: Fingerprint,
    /// The original size, with the items of the plan and the operations before the end.
    pub before: Size,
    /// The size of the smallest case.
    pub after: Size,
    /// How many runs were made.
    pub runs: u64,
    /// Whether the limit on runs was reached, so that a smaller case may exist.
    pub is_spent: bool,
    /// Whether each smaller run was repeated without the planted bugs, and then did not fail in this way.
    pub has_control: bool,
    /// Whether every item has a fixed time and node. Otherwise the failure disappeared when they were made explicit.
    pub is_explicit: bool,
}

/// Shrinks the failing run of `case` as far as possible.
///
/// # Errors
/// If the case cannot be run, or does not fail.
pub fn shrink(
    subject: &dyn Subject,
    case: &Case,
    options: &ShrinkOptions<'_>,
) -> Result<Shrunk, CaseError> {
    shrink_until(subject, case, options, &|| false)
}

/// Like [`shrink`], but returns the smallest run so far once `is_due` returns true. It is asked between runs.
///
/// # Errors
/// If the case cannot be run, or does not fail.
pub fn shrink_until(
    subject: &dyn Subject,
    case: &Case,
    options: &ShrinkOptions<'_>,
    is_due: &dyn Fn() -> bool,
) -> Result<Shrunk, CaseError> {
    shrink_with(subject, case, options, Knowledge::default(), is_due)
}

/// Like [`shrink_until`], with what the caller knows about the test.
///
/// # Errors
/// If the case cannot be run, or does not fail.
#[doc(hidden)]
pub fn shrink_with(
    subject: &dyn Subject,
    case: &Case,
    options: &ShrinkOptions<'_>,
    knowledge: Knowledge,
    is_due: &dyn Fn() -> bool,
) -> Result<Shrunk, CaseError> {
    crate::find::shrink::run(Tested(subject), &case.into(), options, knowledge, is_due)
}

/// The [story](Counterexample::story) of the run of `case`, whose report is `report`.
///
/// # Errors
/// If the case cannot be run.
pub fn story(
    subject: &dyn Subject,
    case: &Case,
    report: &Report,
) -> Result<Vec<String>, CaseError> {
    Ok(Counterexample::of(subject, case, report)?.story())
}

/// The figure at the end of the run of `case`, as a paragraph below its story. It is empty if the nodes have no state.
///
/// # Errors
/// If the case cannot be run.
pub fn last_figure(subject: &dyn Subject, case: &Case) -> Result<Vec<String>, CaseError> {
    let told = subject.illustrate(case, &|_, _| false, &mut drop)?;
    let lines = told.figure.text(&told.curves);
    let indented = lines.iter().map(|line| format!("    {line}").trim_end().to_string());
    Ok(lines.first().map(|_| String::new()).into_iter().chain(indented).collect())
}

impl Fingerprint {
    /// The fingerprint of a failure.
    pub fn of(failure: &Failure) -> Self {
        Self::of_finding(&failure.into())
    }
}

/// Whether an action makes random draws when it happens or while it lasts. Its place then matters, because it is the
/// address of the draws.
pub fn draws(action: &Action<Json>) -> bool {
    crate::find::shrink::explicit::draws(&action.clone().into())
}

/// What the shrinker needs of a subject. A user's subject may have no definition, so each question goes to the subject itself.
#[derive(Clone, Copy)]
pub(crate) struct Tested<'a>(&'a dyn Subject);

impl Tested<'_> {
    pub(crate) fn definition(self) -> Option<Arc<dyn Definition>> {
        self.0.definition()
    }

    pub(crate) fn node_kind(self, spec: &RunSpec) -> NodeKind {
        self.0.node_kind(&spec.to_case())
    }

    pub(crate) fn complete_parameters(self, parameters: &Json, nodes: u32) -> Result<Json, String> {
        self.0.complete_parameters(parameters, nodes)
    }

    pub(crate) fn run(self, spec: &RunSpec) -> Result<Report, CaseError> {
        self.0.run(&spec.to_case(), &RunOptions::default())
    }

    pub(crate) fn witness(self, spec: &RunSpec) -> Result<Witnessed, CaseError> {
        Ok(self.0.witness(&spec.to_case())?.into())
    }

    /// The run of `spec`, without an explanation of its history.
    pub(crate) fn unexplained(self, spec: &RunSpec) -> Result<Witnessed, CaseError> {
        let Some(definition) = self.definition() else { return self.witness(spec) };
        let mut runner = Runner::of(&*definition, spec, RunOptions::default())?;
        runner.skip_explanation();
        Witnessed::of_runner(runner)
    }

    /// The times of the causes of an event in the run of `spec`.
    pub(crate) fn times_of_causes(self, spec: &RunSpec, event: u64) -> Option<BTreeSet<SimTime>> {
        let session = self.0.open(&spec.to_case()).ok()?;
        let cone = why::cone(session.as_ref(), event);
        let time_of = |event: &u64| Some(session.marks().get(*event as usize - 1)?.time);
        Some(cone.events.iter().filter_map(time_of).collect())
    }
}
