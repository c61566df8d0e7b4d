//! Lets an interrupted sweep say what it has found.

use std::sync::{Mutex, PoisonError};

use indicatif::ProgressBar;
use orrery_run::spec::CaseError;
use orrery_search::shrink::Deadline;
use orrery_search::sweep::{Sweep, SweepReport, SweepResults};
use orrery_sim::Duration;
use orrery_sim::internal::grouped;

use crate::environment;
use crate::output::Output;
use crate::resolve::Resolved;

/// Runs a sweep. After Ctrl-C, it finishes the current runs, prints the failures, and lets the signal end the process.
pub(super) fn results(
    sweep: Sweep<'_>,
    resolved: &Resolved,
    statistic: Option<&str>,
    bar: &ProgressBar,
) -> Result<SweepResults, CaseError> {
    let deadline = Mutex::new(Deadline::after(Duration::ZERO));
    let is_interrupted = || deadline.lock().unwrap_or_else(PoisonError::into_inner).is_due();
    let results = sweep.until(&is_interrupted).results(&|seed| resolved.token(seed), statistic);
    bar.finish_and_clear();
    deadline.into_inner().unwrap_or_else(PoisonError::into_inner).obey_signal(|| {
        if let Ok(results) = &results {
            tell(&results.report);
        }
    });
    results
}

/// Writes to standard error, because Ctrl-C also ends the reader of a pipe.
fn tell(report: &SweepReport) {
    let [from, to] = report.seeds;
    let failed = grouped(report.failed);
    Output::aside(&format!(
        "interrupted  {}  seeds {from}..{to}: {failed} not as expected",
        report.scenario
    ));
    for failure in &report.failures {
        Output::aside(&format!(
            "  seed {}: {} {}",
            failure.seed, failure.verdict, failure.found_by
        ));
        Output::aside(&format!("    {}", failure.fact));
        Output::aside(&format!(
            "    {} tui {} --at violation",
            environment::command(),
            failure.token
        ));
    }
}
