//! Runs the seeds of a part, and shrinks the run that fails.
#![expect(clippy::disallowed_types, reason = "a run has a limit of real time")]

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Instant;

use orrery_process::lab::{Explanation, Layout, Part, Trial};
use orrery_run::checks::Checklist;
use orrery_run::spec::Case;
use orrery_run::text::shell_path;
use orrery_run::verdict::{Failure, Verdict};
use orrery_scenarios::{Scenario, write_case};
use orrery_search::seeds::try_seeds;
use orrery_search::shrink::Deadline;
use orrery_sim::internal::grouped;
use orrery_sim::{Duration, SimTime};

use super::Outcome;
use super::state::{file_of, save};
use crate::output::Output;
use crate::resolve::{Resolved, complete};
use crate::student::args::Test;
use crate::student::progress::Progress;
use crate::{Cli, CliError};

/// A run that takes more real time has no verdict. Events alone are no bound, because their cost grows with the log.
pub(super) const RUN_MINUTES: u64 = 5;
/// Shrinking ends after this time, or after this many runs.
const SHRINK_TIME: Duration = Duration::from_secs(25);
const SHRINK_RUNS: u64 = 600;

fn resolve(cli: &Cli, lab: &Layout, part: Part, seed: u64) -> Result<Resolved, CliError> {
    complete(
        cli,
        Scenario::from_text(part.name(), &lab.scenario(part, seed))?,
        None,
        vec![],
        vec![],
    )
}

pub(super) fn test(
    cli: &Cli,
    lab: &Layout,
    part: Part,
    arguments: &Test,
) -> Result<Outcome, CliError> {
    if let Some(method) = lab.empty_method(part) {
        return Ok(Outcome { not_begun: Some(method), ..Outcome::without_runs(part) });
    }
    let progress = Progress::new(arguments.json);
    progress.show(format!("building your {}", lab.title()));
    resolve(cli, lab, part, 0)?;
    let trials = trials(cli, lab, part, arguments, &progress)?;
    let last = trials.last().expect("a part has at least one run");
    let failure =
        if last.report.verdict == Verdict::Pass { None } else { last.report.violation.clone() };
    if trials.len() == 1 && last.is_idle {
        return Err(CliError::Input(format!(
            "the {} in {} does nothing yet: {}",
            lab.title(),
            shell_path(lab.folder()),
            lab.first_step()
        )));
    }
    let checklist = checklist(&trials);
    Ok(Outcome {
        verdict: checklist.verdict(),
        runs: trials.len() as u64,
        events: trials.iter().map(|trial| trial.report.events).sum(),
        not_checked: checklist
            .missing()
            .filter_map(|it| Some((it.name.clone(), it.reason.clone()?)))
            .collect(),
        failure,
        have_runs_passed: last.report.verdict == Verdict::Pass,
        ..Outcome::without_runs(part)
    })
}

/// A part passes if all its runs have passed, and each rule was checked in one of them.
fn checklist(trials: &[Trial]) -> Checklist {
    let mut checklist = Checklist::default();
    for trial in trials {
        for result in &trial.properties {
            checklist.require(result.kind, &result.name, "no run has evaluated it");
            checklist.record(result.clone());
        }
        match trial.report.verdict {
            Verdict::Pass => {}
            Verdict::Fail => checklist.record_failure(),
            Verdict::Unknown | Verdict::Error => {
                checklist.record_incomplete("a run has no verdict");
            }
        }
    }
    checklist
}

/// The runs of the seeds from 0, up to the first that does not pass. The result does not depend on the number of threads.
fn trials(
    cli: &Cli,
    lab: &Layout,
    part: Part,
    arguments: &Test,
    progress: &Progress,
) -> Result<Vec<Trial>, CliError> {
    let events_by_seed = Mutex::new(BTreeMap::new());
    let seeds = 0..arguments.seeds.unwrap_or(u64::MAX);
    let trials = try_seeds(seeds, arguments.jobs(), |seed, cutoff| {
        let started = Instant::now();
        let is_due = |events: u64| {
            if events.is_multiple_of(100) {
                let events = grouped(events);
                progress.show(format!("testing {}: seed {seed}, {events} events", part.name()));
            }
            // An earlier seed may have decided the part meanwhile.
            cutoff.excludes(seed) || started.elapsed().as_secs() > 60 * RUN_MINUTES
        };
        let trial = resolve(cli, lab, part, seed)
            .and_then(|it| Ok(Trial::until(&it.subject, part, &it.case, &is_due)?))
            .inspect_err(|_| cutoff.stop_after(seed))?;
        if trial.report.verdict != Verdict::Pass {
            cutoff.stop_after(seed);
        }
        // Without a given number of seeds, the part ends once its first runs have enough events together.
        let mut events_by_seed = events_by_seed.lock().expect("no run holds the lock");
        events_by_seed.insert(seed, trial.report.events);
        let mut total = 0;
        for (seed, events) in &*events_by_seed {
            total += events;
            if arguments.seeds.is_none() && lab.is_enough(part, seed + 1, total) {
                cutoff.stop_after(*seed);
            }
        }
        Ok(trial)
    });
    trials.into_iter().collect()
}

/// Shrinks the last run of `outcome`, tells it, and saves it.
pub(super) fn explain(
    cli: &Cli,
    lab: &Layout,
    outcome: &mut Outcome,
    is_silent: bool,
) -> Result<(), CliError> {
    let mut resolved = resolve(cli, lab, outcome.part, outcome.runs - 1)?;
    let subject = &resolved.subject;
    let mut text = resolved.scenario.text().to_string();
    let mut case = resolved.case.clone();
    let path = file_of(&lab.folder(), outcome.part);
    let name = path.clone().unwrap_or_default().display().to_string();
    if outcome.verdict == Verdict::Fail
        && let Some(failure) = &outcome.failure
    {
        end_after(&mut resolved.case, failure);
        let deadline = Deadline::after(SHRINK_TIME);
        outcome.is_shrinking_incomplete = true;
        // A failure that cannot be shrunk is still told.
        if let Ok(shrunk) =
            crate::shrink::search(&resolved, SHRINK_RUNS, &|| deadline.is_due(), is_silent)
            && let Ok(written) = write_case(&shrunk.case, &name, &case.title, &[], &cli.registry)
        {
            outcome.is_shrinking_incomplete = shrunk.is_spent || deadline.is_due();
            (text, case, outcome.failure) = (written, shrunk.case, shrunk.report.violation);
        }
    }
    // A run without a verdict has reached a limit, and telling it would take as long again.
    if outcome.verdict == Verdict::Fail
        && let Some(failure) = &outcome.failure
    {
        let explanation = Explanation::of(subject, &case, failure)?;
        outcome.story = explanation.story;
        outcome.counterexample = Some(explanation.counterexample);
        outcome.beyond_the_lab = explanation.beyond_the_lab;
    }
    match save(path.as_deref(), &text) {
        Ok(file) => outcome.file = Some(file),
        Err(problem) => Output::aside(&format!("note: {problem}")),
    }
    Ok(())
}

/// Ends the case soon after its failure.
///
/// A trial ends once the servers have recovered, but an attempt to shrink does not. One that passes would go on to the
/// scenario's end, with clients that fill the log. That takes many times as long as the failing run.
fn end_after(case: &mut Case, failure: &Failure) {
    let end = SimTime::from_nanos(failure.time_ns).saturating_add(Duration::from_secs(1));
    case.stop_at = case.stop_at.min(end);
}
