//! Runs the tests of an assignment on a submission, and awards the points.

mod bench;
mod budget;
mod conversions;
mod detection;
mod diagnosis;
mod exceptions;
mod explain;
mod exploration;
mod fairness;
mod hunt;
mod node;
mod probes;
mod replies;
mod saved;
mod shared_runs;
mod source;
mod task;
mod timeouts;
mod trials;

use std::num::NonZero;

use orrery_harness::Registry;
use orrery_process::Pool;
use orrery_scenarios::Override;
use orrery_search::sweep::PlannedFault;

use crate::assignment::Answer;
use crate::files::Scratch;
use crate::results::{Evaluation, Judged};
use crate::time_limit::TimeLimit;
use crate::{
    Assignment, Built, Counts, DetailedResults, Error, Failure, Mishap, Outcome, Remark,
    Requirement, Results, Verdict,
};

use bench::Bench;
pub(crate) use explain::FailedRun;
pub(crate) use fairness::failure_in;
pub(crate) use probes::{Usage, failures_in_empty_runs, replies_of_reference, usage_of_reference};
use shared_runs::SharedRuns;
use source::Source;
pub use timeouts::untested_timeouts;

/// Why a requirement earns nothing if the time limit ends before its test does.
const OUT_OF_TIME: &str = "the time limit of the whole submission ended before this test did";

/// The options of an evaluation.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// Returns the seeds of a requirement, at least one. The default returns the public seeds.
    pub seeds: &'a (dyn Fn(&Requirement) -> Vec<u64> + Sync),
    /// Additional parameters for programs, such as limits. Tokens and saved runs do not contain them.
    pub overrides: &'a [Override],
    /// Only runs with a smaller seed are repeated to check that the node is deterministic. `None` checks all.
    pub verify_below: Option<u64>,
    /// The number of concurrent runs. The results do not depend on it.
    pub jobs: usize,
    /// Whether the requirements after the first one that loses points are skipped.
    pub stop_at_first: bool,
    /// The names of the requirements to try; all if empty. Prerequisites that are not among them count as met.
    pub only: &'a [String],
    /// The maximum number of runs for shrinking one failure. Long runs get fewer.
    pub shrink: u64,
    /// The number of failing requirements that are shrunk and get a story.
    pub stories: usize,
    /// Called before a requirement is tried.
    pub progress: &'a (dyn Fn(&Requirement) + Sync),
}

impl Default for Options<'_> {
    fn default() -> Self {
        Self {
            seeds: &Requirement::public_seeds,
            overrides: &[],
            verify_below: None,
            jobs: std::thread::available_parallelism().map_or(1, NonZero::get),
            stop_at_first: false,
            only: &[],
            shrink: 150,
            stories: usize::MAX,
            progress: &|_| {},
        }
    }
}

/// Is told how an evaluation proceeds within a requirement. `()` ignores it.
pub trait Observer: Sync {
    /// A run begins, after so many of `all` others.
    fn run_begins(&self, _earlier: usize, _all: usize) {}
    /// A run of `scenario` that had planned these faults counts for the points.
    #[doc(hidden)]
    fn run_has_planned(&self, _scenario: &str, _faults: &[PlannedFault]) {}
    /// The test of a wrong solution begins, after so many of `all` others.
    #[doc(hidden)]
    fn wrong_solution_begins(&self, name: &str, earlier: usize, all: usize) {
        self.solution_begins(&format!("wrong solution {} of {all}, `{name}`", earlier + 1));
    }
    /// The test of one of the assignment's own solutions begins.
    #[doc(hidden)]
    fn solution_begins(&self, _what: &str) {}
    /// A hunt has found nothing so far.
    fn hunt_continues(&self) {}
    /// A requirement has lost points, and its failure is about to be shrunk and told.
    fn explanation_begins(&self, _outcome: &Outcome) {}
}

impl Observer for () {}

/// Tests a submission with a fresh copy of the assignment's tests. It starts its own processes, and ends them.
///
/// # Errors
/// Returns an error if the assignment or the options are invalid. A faulty submission yields a result, not an
/// error.
pub fn evaluate(
    registry: &Registry,
    assignment: &Assignment,
    built: &Built,
    options: &Options<'_>,
) -> Result<Results, Error> {
    evaluate_until(registry, assignment, built, options, None, &[], &()).map(Results::from)
}

/// Like [`evaluate()`], and also returns the counterexamples, and a remark for each kind of suspect step that its hunts have seen.
///
/// # Errors
/// Returns the same errors as [`evaluate()`].
pub(crate) fn evaluate_in_detail(
    registry: &Registry,
    assignment: &Assignment,
    built: &Built,
    options: &Options<'_>,
    observer: &dyn Observer,
) -> Result<DetailedResults, Error> {
    evaluate_until(registry, assignment, built, options, None, &[], observer)
        .map(DetailedResults::from)
}

/// Like [`evaluate()`]. The requirements that are not decided within the `time_limit` earn nothing. Those with a
/// `known` outcome are not tested again.
pub(crate) fn evaluate_until(
    registry: &Registry,
    assignment: &Assignment,
    built: &Built,
    options: &Options<'_>,
    time_limit: Option<TimeLimit<'_>>,
    known: &[Outcome],
    observer: &dyn Observer,
) -> Result<Evaluation, Error> {
    for name in options.only {
        assignment.requirement(name)?;
    }
    let tests = Scratch::for_processes(&assignment.test_files())?;
    let source = Source::of(assignment, built);
    let bench = Bench {
        registry: registry.clone(),
        pool: Pool::default(),
        shared_runs: SharedRuns::default(),
        assignment,
        built,
        source: source.as_ref(),
        observer,
        tests: tests.path(),
        options: *options,
        time_limit,
    };
    let mut bench = bench.with_new_processes();
    let is_selected = |requirement: &&Requirement| {
        options.only.is_empty() || options.only.contains(&requirement.name)
    };
    let (mut requirements, mut remarks) = (Vec::<Judged>::new(), Vec::new());
    for requirement in assignment.requirements.iter().filter(is_selected) {
        let outcomes = requirements.iter().map(|judged| &judged.outcome);
        let mut failing = outcomes.filter(|outcome| outcome.verdict != Verdict::Pass);
        if let Some(obstacle) = failing
            .find(|outcome| options.stop_at_first || requirement.needs.contains(&outcome.name))
        {
            let next = format!("It is tried when `{}` has all its points.", obstacle.name);
            requirements.push(Outcome::skipped(requirement, Some(next)).into());
            continue;
        }
        if let Some(outcome) = known.iter().find(|outcome| outcome.name == requirement.name) {
            requirements.push(outcome.clone().into());
            continue;
        }
        (options.progress)(requirement);
        requirements.push(judge(&bench, requirement, &mut remarks)?);
    }
    for judged in &mut requirements {
        if judged.run.is_some() && bench.is_in_time() {
            if bench.options.stories > 0 {
                observer.explanation_begins(&judged.outcome);
            }
            explain::complete(&bench, judged)?;
        }
        if let Some(failure) = &mut judged.outcome.failure {
            bench.make_relative(failure, &mut judged.slips);
            if bench.options.stories == 0 {
                failure.story.clear();
            }
            bench.options.stories = bench.options.stories.saturating_sub(1);
        }
    }
    Ok(Evaluation { assignment: assignment.name.clone(), requirements, remarks })
}

fn judge(
    bench: &Bench<'_>,
    requirement: &Requirement,
    remarks: &mut Vec<Remark>,
) -> Result<Judged, Error> {
    if !bench.is_in_time() {
        let next =
            String::from("The time limit of the whole submission ended before this test began.");
        let outcome = Outcome::skipped(requirement, Some(next));
        return Ok(Judged { is_out_of_time: true, ..outcome.into() });
    }
    let judged = match bench.assignment.answer {
        Answer::Node => node::judge(bench, requirement, remarks),
        Answer::Run => task::judge(bench, requirement).map(Judged::from),
        Answer::Checker => detection::judge(bench, requirement).map(Judged::from),
    };
    if bench.is_in_time() { judged } else { Ok(out_of_time(requirement)) }
}

fn out_of_time(requirement: &Requirement) -> Judged {
    let failure = Failure { mishap: Some(Mishap::Limit), ..Failure::saying(OUT_OF_TIME) };
    let next = String::from(
        "Look for handlers that sleep or compute for long, and for floods of messages.",
    );
    let outcome = Outcome::lost(requirement, Counts::default(), 0, failure, next);
    Judged { is_out_of_time: true, ..outcome.into() }
}

/// The share of the points for `part` of `whole`, rounded down.
fn share(requirement: &Requirement, part: usize, whole: usize) -> u32 {
    (u64::from(requirement.points) * part as u64 / whole as u64) as u32
}
