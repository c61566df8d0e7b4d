//! Replays the run that failed in a working folder last time. After an edit, the seeds may miss a bug that is still there.

use orrery_run::spec::{Case, RunOptions};
use orrery_run::verdict::{FailureKind, Verdict};
use orrery_scenarios::{Scenario, read_text};

use super::bench::{Bench, Recipe};
use super::explain::{self, Lost, Origin};
use super::fairness::judges_any_run;
use super::replies::{self, REPLIES};
use super::trials;
use crate::assignment::Kind;
use crate::submission::FAILURES;
use crate::{Language, Requirement, SavedRun};

/// A replay makes about twenty runs near the saved one. With more events than these, that takes minutes.
const LONG_RUN: u64 = 10_000;

/// The failure, if the saved run still violates its rule of safety. Otherwise the requirement's own runs decide.
pub(super) fn replay(bench: &Bench<'_>, requirement: &Requirement) -> Option<Lost> {
    let folder =
        bench.built.working_folder.as_ref().filter(|_| requirement.kind == Kind::Safety)?;
    let path = format!("{FAILURES}{}.toml", requirement.name);
    let text = read_text(&folder.join(&path)).ok()?;
    let scenario = Scenario::from_text(&path, &text).ok()?;
    let recipe = Recipe { scenario: &scenario, seed: scenario.default_seed(), overrides: vec![] };
    let (saved, mut case) = (scenario.saved_failure()?, bench.case(&recipe).ok()?);
    // Without `command`, each group has its own Python file.
    let command = case.parameters["command"].as_str().unwrap_or(Language::Python.command());
    // The form of a reply alone costs no points.
    if command != bench.built.command || !case.parameters[REPLIES].is_null() {
        return None;
    }
    case.parameters[explain::VERIFY] = false.into();
    // The file names the working folder, and the test runs a copy of the hand-in.
    case.parameters["folder"] = bench.built.folder().display().to_string().into();
    let is_of_checker = saved.kind() == FailureKind::History;
    if is_of_checker && !judges_any_run(bench, requirement, &case, saved.rule()) {
        return None;
    }
    if is_long_without_failure(bench, &case) {
        return None;
    }
    let replay = saved.replay(bench.subject(&case), &case).ok()?;
    let (case, report) = (&replay.case, &replay.report);
    let is_same = report.violation.as_ref().is_some_and(|it| saved.is_like(it));
    if !(is_same && replay.violates_safety(bench.subject(case)))
        || trials::mishap(case, report).is_some()
        || !replies::violated(bench, case).ok()?.is_empty()
    {
        return None;
    }
    let mut failure = explain::of_report(&explain::for_student(bench, report));
    let remark = format!("this is the run that failed before, from {path}");
    failure.saved = Some(SavedRun { token: recipe.token(), path, text });
    Some(Lost::new(failure, case.clone(), report.clone(), Origin::File).with_remark(remark))
}

/// Whether the saved `case` does not fail as it is written, and is too long for a search near it.
pub(super) fn is_long_without_failure(bench: &Bench<'_>, case: &Case) -> bool {
    let report = bench.subject(case).run(case, &RunOptions::default());
    report.is_ok_and(|report| report.events > LONG_RUN && report.verdict != Verdict::Fail)
}
