//! Measures the tests of an assignment with mutants of its reference.
#![expect(clippy::disallowed_types, reason = "a mutant has a limit of real time")]

mod changes;

use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use orrery_harness::Registry;
use orrery_harness::sim::Digest;
use orrery_sandbox::Instant;
use orrery_sandbox::internal::Stopwatch;
use serde::Serialize;

use crate::assignment::{Answer, Kind};
use crate::evaluate::evaluate_until;
use crate::reasons::{self, Reasons};
use crate::time_limit::TimeLimit;
use crate::{Assignment, Built, Error, Options, Requirement, Results, evaluate};

use changes::Change;

/// The share of the wrong mutants that the tests must reject, in percent.
const GOAL: usize = 90;
/// A mutant gets this time, and [`SLOWDOWN`] times that of the reference. One that floods the network needs minutes
/// to spend the event budget of a run.
const PATIENCE: Duration = Duration::from_secs(20);
const SLOWDOWN: u32 = 4;

/// The mutants to try.
#[derive(Clone, Copy, Debug)]
pub struct Sample<'a> {
    size: usize,
    seed: u64,
    parts: &'a [String],
}

impl<'a> Sample<'a> {
    /// All mutants.
    pub const ALL: Self = Self::drawn(usize::MAX, 0);

    /// At most `size` mutants. A larger sample with the same seed contains the smaller one.
    pub const fn drawn(size: usize, seed: u64) -> Self {
        Self { size, seed, parts: &[] }
    }

    /// Keeps the mutants whose names contain one of `parts`, or all if there is none. Mutants that are chosen in this
    /// way get all tests, without a limit of time.
    #[must_use]
    pub const fn named(self, parts: &'a [String]) -> Self {
        Self { parts, ..self }
    }

    fn draw(&self, mut changes: Vec<Change>) -> Vec<Change> {
        let rank = |change: &Change| {
            Digest::of(&(self.seed, &change.name)).ok().map(|digest| digest.bits())
        };
        changes.sort_by_cached_key(rank);
        changes.truncate(self.size);
        changes.retain(|change| {
            self.parts.is_empty() || self.parts.iter().any(|part| change.name.contains(part))
        });
        changes
            .sort_by_cached_key(|change| (change.file.clone(), change.line, change.name.clone()));
        changes
    }
}

/// The reference with one changed condition or one deleted line.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Mutant {
    /// The function and the change. `solutions/mutants.toml` uses this name.
    pub name: String,
    /// The file of the change.
    pub file: String,
    /// Its line, counted from 1.
    pub line: u32,
    /// What the tests did.
    #[serde(flatten)]
    pub fate: Fate,
    /// The author's reason why it is no mistake.
    pub harmless: Option<String>,
}

/// What the tests did with a mutant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "fate", rename_all = "lowercase")]
#[non_exhaustive]
pub enum Fate {
    /// It lost points.
    Rejected {
        /// The requirement in which it lost them.
        requirement: String,
        /// What went wrong.
        sentence: String,
    },
    /// It lost no points. A harmless mutant gets only the shortest tests.
    Survived,
    /// It took several times as long as the reference, and was stopped.
    Undecided,
}

/// The fates of a sample of mutants.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Measurement {
    /// The name of the assignment.
    pub assignment: String,
    /// The number of mutants that the reference has.
    pub all: usize,
    /// The number of mutants in the sample that have no reason.
    pub wrong: usize,
    /// The number of those that lost points.
    pub rejected: usize,
    /// The sample, in the order of the lines.
    pub mutants: Vec<Mutant>,
    /// The problems that the author must correct, each in one sentence.
    pub problems: Vec<String>,
}

/// Tests mutants of the reference with the public seeds, `jobs` at a time. `progress` gets the numbers of finished and
/// of drawn mutants.
///
/// # Errors
/// Returns an error if the assignment is invalid, its answer is no program, or its reference loses points.
pub fn measure(
    registry: &Registry,
    assignment: &Assignment,
    sample: Sample<'_>,
    jobs: usize,
    progress: &(dyn Fn(usize, usize) + Sync),
) -> Result<Measurement, Error> {
    if assignment.answer == Answer::Run {
        let name = &assignment.name;
        return Err(Error::Other(format!(
            "`{name}` is answered by runs: only programs have mutants"
        )));
    }
    let assignment = &assignment.with_hidden_scenarios()?;
    let reference = assignment.reference()?;
    let reasons = Reasons::of(assignment)?.by_mutant();
    let changes = changes::of(&reference)?;
    let stale = reasons.keys().filter(|name| changes.iter().all(|change| change.name != **name));
    let problems = stale.map(|name| format!("{} names no mutant: {name}", reasons::FILE)).collect();
    let all = changes.len();
    let changes = sample.draw(changes);
    progress(0, changes.len());
    let mut trial = Trial::new(registry, assignment, &reference)?;
    trial.limit = trial.limit.filter(|_| sample.parts.is_empty());
    let slots: Vec<OnceLock<_>> = changes.iter().map(|_| OnceLock::new()).collect();
    let (next, done) = (AtomicUsize::new(0), AtomicUsize::new(0));
    let work = || loop {
        let at = next.fetch_add(1, Ordering::Relaxed);
        let Some(change) = changes.get(at) else { break };
        slots[at].get_or_init(|| trial.mutant(change, reasons.get(&change.name)));
        progress(1 + done.fetch_add(1, Ordering::Relaxed), changes.len());
    };
    std::thread::scope(|scope| {
        for _ in 1..jobs.min(changes.len()) {
            scope.spawn(work);
        }
        work();
    });
    let mutants = slots.into_iter().filter_map(OnceLock::into_inner).collect::<Result<_, _>>()?;
    Ok(Measurement::new(assignment, all, mutants, problems))
}

impl Measurement {
    fn new(
        assignment: &Assignment,
        all: usize,
        mutants: Vec<Mutant>,
        mut problems: Vec<String>,
    ) -> Self {
        let (mut wrong, mut rejected) = (0, 0);
        for Mutant { name, fate, harmless, .. } in &mutants {
            wrong += usize::from(harmless.is_none());
            match (fate, harmless) {
                (Fate::Rejected { .. }, None) => rejected += 1,
                (Fate::Rejected { requirement, .. }, Some(_)) => problems.push(format!(
                    "`{requirement}` rejects a mutant that {} calls harmless: {name}",
                    reasons::FILE
                )),
                _ => {}
            }
        }
        if mutants.is_empty() {
            problems.push(String::from("no mutant was tried, so nothing is measured"));
        } else if 100 * rejected < GOAL * wrong {
            problems.push(format!(
                "the tests reject less than {GOAL} %: add a test for each survivor, or a reason in {}",
                reasons::FILE
            ));
        }
        Self { assignment: assignment.name.clone(), all, wrong, rejected, mutants, problems }
    }
}

/// The tests of all mutants.
struct Trial<'a> {
    registry: &'a Registry,
    reference: &'a Built,
    /// Parts of the assignment, the cheapest first. Who loses points in a part also loses points in the whole.
    stages: [Assignment; 3],
    /// The time for one mutant. Without a limit, harmless mutants get all stages too.
    limit: Option<Duration>,
}

impl<'a> Trial<'a> {
    fn new(
        registry: &'a Registry,
        assignment: &Assignment,
        reference: &'a Built,
    ) -> Result<Self, Error> {
        let started = Instant::now();
        let results = evaluate(registry, assignment, reference, &options())?;
        if let Some(outcome) = results.first_failing() {
            return Err(Error::Other(format!(
                "the reference loses points in `{}`: `--check` says why",
                outcome.name
            )));
        }
        let mut runs = assignment.clone();
        for requirement in &mut runs.requirements {
            requirement.hunt = None;
        }
        let with_one_seed = |whole: &Assignment, keeps: fn(&Requirement) -> bool| {
            let mut part = whole.clone();
            part.requirements.retain(keeps);
            for requirement in &mut part.requirements {
                (requirement.seeds, requirement.explore, requirement.crash_points) =
                    (1, None, false);
            }
            part
        };
        // Other kinds judge all their seeds together.
        let first = with_one_seed(&runs, |requirement| {
            matches!(requirement.kind, Kind::Safety | Kind::Liveness)
        });
        let hunts = with_one_seed(assignment, |requirement| requirement.hunt.is_some());
        let limit = Some(PATIENCE + started.elapsed() * SLOWDOWN);
        Ok(Self { registry, reference, stages: [first, runs, hunts], limit })
    }

    fn mutant(&self, change: &Change, reason: Option<&String>) -> Result<Mutant, Error> {
        let built = change.apply(self.reference)?;
        let own_time = Stopwatch::default();
        let time_limit = self.limit.map(|limit| TimeLimit::from_now(limit, &own_time));
        let is_brief = reason.is_some() && time_limit.is_some();
        let mut fate = Fate::Survived;
        for stage in &self.stages[..if is_brief { 1 } else { self.stages.len() }] {
            let evaluation =
                evaluate_until(self.registry, stage, &built, &options(), time_limit, &[], &())?;
            let (is_out_of_time, results) =
                (evaluation.is_out_of_time(), Results::from(evaluation));
            let Some(outcome) = results.first_failing() else { continue };
            let sentence = outcome.failure.clone().unwrap_or_default().sentence;
            fate = if is_out_of_time {
                Fate::Undecided
            } else {
                Fate::Rejected { requirement: outcome.name.clone(), sentence }
            };
            break;
        }
        let (name, file) = (change.name.clone(), change.file.clone());
        Ok(Mutant { name, file, line: change.line, fate, harmless: reason.cloned() })
    }
}

fn options() -> Options<'static> {
    Options {
        jobs: 1,
        stop_at_first: true,
        stories: 0,
        verify_below: Some(0),
        ..Options::default()
    }
}
