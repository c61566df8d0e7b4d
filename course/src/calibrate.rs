//! Tests an assignment with its own solutions.

use orrery_harness::Registry;
use serde::{Deserialize, Serialize};

use crate::assignment::{Answer, Kind};
use crate::evaluate::{evaluate_until, failure_in};
use crate::idle_faults::IdleFaults;
use crate::{
    Assignment, Error, Mishap, Observer, Options, Outcome, Requirement, Results, evaluate,
};

/// The results of an assignment's own solutions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Calibration {
    /// The results of the reference, which must earn all points.
    pub reference: Results,
    /// The results of the unchanged skeleton, which must earn none.
    pub skeleton: Results,
    /// Each wrong solution, for each requirement that must reject it.
    pub wrong: Vec<Rejection>,
}

/// The result of a wrong solution on a requirement that must reject it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rejection {
    /// The name of the wrong solution.
    pub solution: String,
    /// The result on the public seeds.
    pub outcome: Outcome,
}

impl Rejection {
    /// The seed of the run that rejects the solution, if it is rejected.
    pub fn seed(&self) -> Option<u64> {
        self.outcome.failure.as_ref().filter(|_| self.problem().is_none())?.seed
    }

    /// The reason why the solution does not count as rejected, if it does not.
    pub fn problem(&self) -> Option<String> {
        let (solution, name) = (&self.solution, &self.outcome.name);
        let Some(failure) = &self.outcome.failure else {
            return Some(format!(
                "the wrong solution `{solution}` passes `{name}`: add seeds, or a scenario that shows its mistake"
            ));
        };
        // A misspelled name ends the program at once, which proves nothing about the test.
        let never_starts = failure.mishap == Some(Mishap::NoStart);
        (failure.is_unknown || never_starts).then(|| {
            format!(
                "the wrong solution `{solution}` must start and then fail `{name}`: {}",
                failure.sentence
            )
        })
    }
}

impl Calibration {
    /// The problems that the author must correct, each in one sentence.
    pub fn problems(&self) -> Vec<String> {
        let lost = self.reference.requirements.iter().filter_map(|outcome| {
            let failure = outcome.failure.as_ref()?;
            let seed = failure.seed.map(|seed| format!(" at seed {seed}")).unwrap_or_default();
            Some(format!(
                "the reference loses points in `{}`{seed}: {}",
                outcome.name, failure.sentence
            ))
        });
        let free = self.skeleton.requirements.iter().filter(|outcome| 0 < outcome.points);
        let free = free.map(|outcome| {
            format!(
                "the unchanged skeleton earns points in `{}`: add a goal, or `needs`",
                outcome.name
            )
        });
        lost.chain(free).chain(self.wrong.iter().filter_map(Rejection::problem)).collect()
    }
}

/// Evaluates the reference with the seeds of `options`, and the skeleton and the wrong solutions with the public ones.
///
/// # Errors
/// Returns an error if the assignment is invalid, or a solution is missing.
pub fn calibrate(
    registry: &Registry,
    assignment: &Assignment,
    options: &Options<'_>,
) -> Result<Calibration, Error> {
    Ok(calibrate_with_problems(registry, assignment, options)?.0)
}

/// Like [`calibrate()`], and also returns all problems, with one for each planned fault that happens in no run of the reference.
///
/// # Errors
/// Returns the same errors as [`calibrate()`].
#[doc(hidden)]
pub fn calibrate_with_problems(
    registry: &Registry,
    assignment: &Assignment,
    options: &Options<'_>,
) -> Result<(Calibration, Vec<String>), Error> {
    calibrate_with(registry, assignment, options, 0, &())
}

/// Like [`calibrate()`], and also gives the reference each run that is shown for a wrong solution. Returns all problems, with
/// one for each such run that it fails.
///
/// # Errors
/// Returns the same errors as [`calibrate()`].
#[doc(hidden)]
pub fn calibrate_with_shown_runs(
    registry: &Registry,
    assignment: &Assignment,
    options: &Options<'_>,
    observer: &dyn Observer,
) -> Result<(Calibration, Vec<String>), Error> {
    let stories = usize::from(assignment.answer == Answer::Node);
    let (calibration, mut problems) =
        calibrate_with(registry, assignment, options, stories, observer)?;
    // A wrong reference says nothing about a run.
    if stories == 0 || calibration.reference.first_failing().is_some() {
        return Ok((calibration, problems));
    }
    let reference = assignment.reference()?;
    let whole = assignment.with_hidden_scenarios()?;
    for Rejection { solution, outcome } in &calibration.wrong {
        if let Some(run) = outcome.failure.as_ref().and_then(|failure| failure.saved.as_ref())
            && let Some(why) = failure_in(run, registry, &whole, &reference, options)?
        {
            problems.push(format!(
                "the reference fails the shrunk run that `{}` shows for `{solution}`: {why}. \
                Make the rule right for fewer nodes, fewer requests and a shorter run",
                outcome.name
            ));
        }
    }
    Ok((calibration, problems))
}

/// Each wrong solution gets so many `stories`.
fn calibrate_with(
    registry: &Registry,
    assignment: &Assignment,
    options: &Options<'_>,
    stories: usize,
    observer: &dyn Observer,
) -> Result<(Calibration, Vec<String>), Error> {
    let whole = assignment.with_hidden_scenarios()?;
    let idle_faults = IdleFaults::default();
    let try_reference = |tests: &Assignment| {
        let built = assignment.reference()?;
        evaluate_until(registry, tests, &built, options, None, &[], &idle_faults).map(Results::from)
    };
    let mut reference = try_reference(&whole)?;
    // A budget can hold for the mean of some scenarios and not for that of others, so both are tried.
    let has_two_means =
        |it: &Requirement| it.kind == Kind::Budget && !assignment.hidden_scenarios(it).is_empty();
    if assignment.requirements.iter().any(has_two_means) && reference.first_failing().is_none() {
        reference = try_reference(assignment)?;
    }
    let public = Options {
        seeds: &Requirement::public_seeds,
        verify_below: None,
        stories: 0,
        stop_at_first: false,
        ..*options
    };
    let skeleton = assignment.evaluate_skeleton(registry, &Options { only: &[], ..public })?;
    let mut all = 0;
    for Outcome { name, .. } in &reference.requirements {
        all += assignment.requirement(name)?.rejects.len();
    }
    let mut wrong = Vec::new();
    for Outcome { name, .. } in &reference.requirements {
        let options = Options { only: std::slice::from_ref(name), stories, ..public };
        for solution in &assignment.requirement(name)?.rejects {
            observer.wrong_solution_begins(solution, wrong.len(), all);
            let mut results =
                evaluate(registry, assignment, &assignment.wrong(solution)?, &options)?;
            if assignment.has_hidden_scenarios() && results.first_failing().is_none() {
                results = evaluate(registry, &whole, &assignment.wrong(solution)?, &options)?;
            }
            wrong.push(Rejection {
                solution: solution.clone(),
                outcome: results.requirements.remove(0),
            });
        }
    }
    let calibration = Calibration { reference, skeleton, wrong };
    let mut problems = calibration.problems();
    // A run that fails ends before its later faults.
    if calibration.reference.first_failing().is_none() {
        problems.extend(idle_faults.problems());
    }
    Ok((calibration, problems))
}
