//! Executes the runs of a requirement on several threads. The result is the same as with one thread.

use std::collections::{BTreeMap, BTreeSet};

use orrery_process::{AT_LIMIT, FLOODED, is_breach};
use orrery_run::checks::Checklist;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{FailureKind, PropertyKind, PropertyStatus, Report, Verdict};
use orrery_scenarios::Scenario;
use orrery_search::seeds::try_seeds;
use orrery_search::sweep::{PlannedFault, run_with_faults};

use super::bench::{Bench, Recipe};
use super::shared_runs::Run;
use crate::assignment::Answer;
use crate::{Counts, Error, Mishap, Requirement};

/// The largest number of crash points in one run. If there are more, they are sampled evenly.
const MAX_CRASH_POINTS: usize = 500;

/// One scenario with one seed, and its repetitions with crash points.
pub(super) struct Trial<'a> {
    /// The first run that did not pass, or else the one without a crash point.
    pub recipe: Recipe<'a>,
    /// The report of that run.
    pub report: Report,
    /// The checklist of that run. In the end, it also has what the other runs of its scenario have checked.
    checklist: Checklist,
    pub mishap: Option<Mishap>,
    nodes: u32,
    /// Whether its clients have made requests, of which none has completed.
    is_unserved: bool,
    /// The digests of all runs.
    digests: Vec<String>,
    faults: Vec<PlannedFault>,
}

impl<'a> Trial<'a> {
    pub(super) fn make(
        bench: &Bench<'_>,
        recipe: &Recipe<'a>,
        has_crash_points: bool,
    ) -> Result<Self, Error> {
        let case = bench.case(recipe)?;
        if bench.subject(&case).hosting(&case)?.is_some_and(|hosting| hosting.is_real_time) {
            return Err(Error::Submission(String::from(
                "the node does not take turns, so its runs are not reproducible: use the library of the skeleton",
            )));
        }
        let run = bench.shared_runs.get_or_make(bench.assignment, &case, || run_once(bench, &case));
        let (report, checklist, faults) = run.map_err(|error| blame(bench, &case, error))?;
        let mut trial = Self {
            recipe: recipe.clone(),
            digests: vec![report.digest.clone()],
            mishap: mishap(&case, &report),
            nodes: case.nodes,
            is_unserved: is_unserved(&checklist),
            report,
            checklist,
            faults,
        };
        if has_crash_points && trial.may_pass() && !trial.is_corner(bench) {
            for recipe in crash_points(bench, recipe, &case)? {
                let crashed = Self::make(bench, &recipe, false)?;
                trial.digests.push(crashed.report.digest.clone());
                if !crashed.may_pass() {
                    return Ok(Self { digests: trial.digests, ..crashed });
                }
            }
        }
        Ok(trial)
    }

    fn is_corner(&self, bench: &Bench<'_>) -> bool {
        bench.assignment.is_corner(self.recipe.scenario.name())
    }

    pub(super) fn is_calm_corner(&self, bench: &Bench<'_>) -> bool {
        bench.assignment.is_calm_corner(self.recipe.scenario.name())
    }

    fn has_verdict(&self) -> bool {
        self.passes() || self.fails()
    }

    /// Whether it shows how the node behaves at its size. An unserved run passes only by the evidence of other runs.
    fn has_verdict_on_its_size(&self) -> bool {
        self.fails() || (self.passes() && !self.is_unserved)
    }

    pub(super) fn passes(&self) -> bool {
        self.checklist.verdict() == Verdict::Pass
    }

    /// Why it has no verdict, if it has none.
    pub(super) fn why_unknown(&self) -> Option<String> {
        self.checklist.why_unknown()
    }

    /// Whether it passes, provided that other runs check the properties that it has not.
    fn may_pass(&self) -> bool {
        self.passes() || self.checklist.lacks_only_evidence()
    }

    pub(super) fn fails(&self) -> bool {
        self.report.verdict == Verdict::Fail
    }

    /// Whether further runs are pointless: each would take as long, or could not be repeated.
    pub(super) fn ends_test(&self) -> bool {
        self.mishap.is_some_and(|mishap| mishap != Mishap::NoStart)
    }
}

/// Whether the checklist of a single run has requests, and no kind of request has ever completed.
fn is_unserved(checklist: &Checklist) -> bool {
    let requests = || checklist.results().filter(|result| result.kind == PropertyKind::Operation);
    requests().next().is_some() && requests().all(|result| result.status != PropertyStatus::Held)
}

fn run_once(bench: &Bench<'_>, case: &Case) -> Result<Run, CaseError> {
    let subject = bench.subject(case);
    let options = RunOptions::default();
    let definition = subject.definition();
    Ok(run_with_faults(Runner::new(definition, case, &options)?, case))
}

/// The error of a case that cannot run. It is the submission's if only the rules on its state prevent that, as when it lacks a field.
pub(super) fn blame(bench: &Bench<'_>, case: &Case, error: CaseError) -> Error {
    let definition = bench.subject(case).definition();
    let starts = |case: &Case| Runner::new(&*definition, case, &RunOptions::default()).is_ok();
    let without_rules = without_rules_on_state(case);
    if bench.assignment.answer == Answer::Node && starts(&without_rules) && !starts(case) {
        Error::Submission(error.0)
    } else {
        error.into()
    }
}

/// The case with only the protocol's own invariants, and no rules on the nodes' state.
fn without_rules_on_state(case: &Case) -> Case {
    let mut plain = case.clone();
    plain.checks.state_checks.clear();
    plain.checks.never.clear();
    plain.checks.administration.members.clear();
    plain
}

pub(super) fn mishap(case: &Case, report: &Report) -> Option<Mishap> {
    let failure = report.violation.as_ref()?;
    if failure.kind == FailureKind::Purity {
        Some(Mishap::NotDeterministic)
    } else if report.probes.contains_key(AT_LIMIT) {
        Some(Mishap::Limit)
    } else if case.event_budget <= report.events || report.probes.contains_key(FLOODED) {
        Some(Mishap::EventBudget)
    } else {
        (is_breach(&failure.found_by) && failure.time_ns == 0).then_some(Mishap::NoStart)
    }
}

/// The recipe with a crash after each event in which a node writes or syncs.
fn crash_points<'a>(
    bench: &Bench<'_>,
    recipe: &Recipe<'a>,
    case: &Case,
) -> Result<Vec<Recipe<'a>>, Error> {
    let points = bench.pool.disk_events(case)?;
    let step = points.len().div_ceil(MAX_CRASH_POINTS).max(1);
    let recipes = points.iter().step_by(step).map(|(event, node)| {
        recipe.clone().with("crash_event", &event.to_string()).with("crash_node", &node.to_string())
    });
    Ok(recipes.collect())
}

/// Runs the recipes and returns their trials in order, up to the first one that ends the test or satisfies
/// `is_last`.
pub(super) fn run<'a>(
    bench: &Bench<'_>,
    recipes: &[Recipe<'a>],
    has_crash_points: bool,
    is_last: fn(&Trial<'a>) -> bool,
) -> Result<Vec<Trial<'a>>, Error> {
    let jobs = bench.options.jobs.min(recipes.len());
    let trials = try_seeds(0..recipes.len() as u64, jobs, |index, cutoff| {
        bench.observer.run_begins(index as usize, recipes.len());
        let trial = Trial::make(bench, &recipes[index as usize], has_crash_points);
        if trial.as_ref().map_or(true, |trial| trial.ends_test() || is_last(trial)) {
            cutoff.stop_after(index);
        }
        trial
    });
    let mut trials = trials.into_iter().collect::<Result<Vec<_>, _>>()?;
    share_evidence(bench, &mut trials);
    // Nobody has chosen the faults of a corner.
    for trial in trials.iter().filter(|trial| !trial.is_corner(bench)) {
        bench.observer.run_has_planned(&trial.report.scenario, &trial.faults);
    }
    Ok(trials)
}

/// Judges the runs of each scenario as a sweep does: a property must have held in some run, and not in each. All corners are one sweep.
///
/// So a corner with one node passes although it has no second log to compare. But a calm corner must serve a request itself.
fn share_evidence(bench: &Bench<'_>, trials: &mut [Trial<'_>]) {
    let sweep_of = |trial: &Trial<'_>| {
        if trial.is_corner(bench) { None } else { Some(trial.report.scenario.clone()) }
    };
    let mut sweeps: BTreeMap<_, Checklist> = BTreeMap::new();
    for trial in trials.iter().filter(|trial| trial.may_pass()) {
        let sweep = sweeps.entry(sweep_of(trial)).or_default();
        sweep.record_run(trial.checklist.results());
    }
    for trial in trials.iter_mut().filter(|trial| trial.may_pass()) {
        if trial.is_unserved && trial.is_calm_corner(bench) {
            continue;
        }
        let sweep = &sweeps[&sweep_of(trial)];
        trial.checklist.record_run(sweep.results());
    }
}

/// Removes the corners that have shown nothing, as when their faults let no request through, and returns their number.
///
/// Nobody has tried a generated run before, so a correct node can leave it without a verdict. They stay if no corner has passed.
/// A calm corner has no such faults, so it always stays.
pub(super) fn remove_idle_corners(bench: &Bench<'_>, trials: &mut Vec<Trial<'_>>) -> usize {
    let all = trials.len();
    if trials.iter().any(|trial| trial.is_corner(bench) && trial.passes()) {
        trials.retain(|trial| {
            let is_idle = !trial.has_verdict() && trial.mishap.is_none();
            !(is_idle && trial.is_corner(bench)) || trial.is_calm_corner(bench)
        });
    }
    all - trials.len()
}

/// Runs the `calm` corner of each size at which no corner among the `trials` has a verdict. Adds those that do not pass, and returns their number.
///
/// Otherwise a node that never answers at some size would lose nothing, because its corners there are left out.
pub(super) fn add_calm_corners<'a>(
    bench: &Bench<'_>,
    requirement: &Requirement,
    calm: &'a [(u32, Scenario)],
    trials: &mut Vec<Trial<'a>>,
) -> Result<usize, Error> {
    let before = trials.len();
    for (size, scenario) in calm {
        let is_of_size = |trial: &&Trial<'_>| trial.is_corner(bench) && trial.nodes == *size;
        if trials.iter().filter(is_of_size).any(Trial::has_verdict_on_its_size) {
            continue;
        }
        let scenarios = std::slice::from_ref(scenario);
        let recipes = bench.recipes(requirement, scenarios, &bench.built.command)?;
        trials.push(Trial::make(bench, &recipes[0], false)?);
        share_evidence(bench, trials);
        trials.pop_if(|trial| trial.passes());
    }
    Ok(trials.len() - before)
}

/// The failing trial that ended the test, or else the first one that fails, or else the first one without a verdict.
pub(super) fn worst<'t, 'a>(trials: &'t [Trial<'a>]) -> Option<&'t Trial<'a>> {
    let last = trials.last().filter(|trial| trial.fails() && trial.ends_test());
    last.or_else(|| trials.iter().find(|trial| trial.fails()))
        .or_else(|| trials.iter().find(|trial| !trial.passes()))
}

pub(super) fn count(trials: &[Trial<'_>]) -> Counts {
    let digests = || trials.iter().flat_map(|trial| &trial.digests);
    let seeds: BTreeSet<u64> = trials.iter().map(|trial| trial.recipe.seed).collect();
    Counts {
        seeds: seeds.len() as u64,
        runs: digests().count() as u64,
        schedules: digests().collect::<BTreeSet<_>>().len() as u64,
        states: 0,
        unknown: trials.iter().filter(|trial| !trial.has_verdict()).count() as u64,
    }
}
