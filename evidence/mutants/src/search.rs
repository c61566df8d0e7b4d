//! Runs a protocol's scenarios with each of its mutants, until a run does not pass.

use rayon::prelude::*;

use orrery_harness::Registry;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{Report, Verdict};

use crate::switch;

/// A mutant is detected if a run has this many times the events of the correct one, and a thousand more.
/// Most such runs are storms of messages, which would take minutes to use up a scenario's own budget.
const STORM: u64 = 10;

/// What became of a mutant. A search only moves it down this list.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fate {
    /// It changed no value and skipped no statement.
    Unreached,
    /// All runs had the same digest with it as without it.
    Silent,
    /// It changed runs, and all of them passed.
    Survived,
    /// A run that passes without it did not pass.
    Detected {
        /// The number of that run in the search, from 1.
        run: u64,
        /// Its token.
        token: String,
        /// The invariant, check or goal.
        by: String,
    },
}

impl Fate {
    pub(crate) const fn is_detected(&self) -> bool {
        matches!(self, Self::Detected { .. })
    }
}

impl std::fmt::Display for Fate {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Unreached => f.write_str("not reached"),
            Self::Silent => f.write_str("changes no run"),
            Self::Survived => f.write_str("changes runs"),
            Self::Detected { run, token, by } => write!(f, "detected in run {run}, {token}: {by}"),
        }
    }
}

/// A mutant under test.
pub(crate) struct Trial {
    pub(crate) id: usize,
    /// The number of runs that it may take.
    pub(crate) runs: u64,
    pub(crate) fate: Fate,
}

/// Checks that the rewritten protocol without a mutant does exactly what the real one does.
pub(crate) fn compare(rewritten: &Registry, real: &Registry, case: &Case) -> Result<(), String> {
    let digest = |registry: &Registry| {
        let report = registry.get(&case.protocol)?.run(case, &RunOptions::default());
        report.ok().map(|report| report.digest)
    };
    if digest(rewritten) == digest(real) {
        return Ok(());
    }
    Err(format!("rewriting the protocol has changed the run {}", case.token))
}

/// Decides the fate of each trial. `progress` hears the number of runs so far, and of the mutants still under test.
///
/// # Errors
/// If a run does not pass without a mutant.
pub(crate) fn decide(
    run: impl Fn(&Case) -> Result<Report, CaseError> + Sync,
    cases: impl Iterator<Item = Case>,
    trials: &mut [Trial],
    progress: impl Fn(u64, usize),
) -> Result<(), String> {
    for (number, mut case) in (1..).zip(cases) {
        let is_open = |trial: &&mut Trial| number <= trial.runs && !trial.fate.is_detected();
        let mut open: Vec<_> = trials.iter_mut().filter(is_open).collect();
        if open.is_empty() {
            break;
        }
        progress(number, open.len());
        let correct = passed(switch::with(None, || run(&case)))
            .map_err(|by| format!("{} does not pass without a mutant: {by}", case.token))?;
        case.event_budget = case.event_budget.min(STORM * correct.events + 1000);
        let mattered = switch::mattered();
        open.retain(|trial| mattered[trial.id]);
        open.into_par_iter().for_each(|trial| {
            let fate = match passed(switch::with(Some(trial.id), || run(&case))) {
                Ok(report) if report.digest == correct.digest => Fate::Silent,
                Ok(_) => Fate::Survived,
                Err(by) => Fate::Detected { run: number, token: case.token.clone(), by },
            };
            trial.fate = fate.max(trial.fate.clone());
        });
    }
    Ok(())
}

/// The report of a run that passed, or what kept it from passing.
fn passed(report: Option<Result<Report, CaseError>>) -> Result<Report, String> {
    match report.and_then(Result::ok) {
        None => Err(String::from("error")),
        Some(report) if report.verdict == Verdict::Pass => Ok(report),
        Some(report) => Err(report.violation.map_or(report.verdict.to_string(), |f| f.found_by)),
    }
}
