//! Finds the step at which a failing run may have gone wrong.

use crate::run::case::{Case, RunOptions};
use crate::run::definition::Definition;
use crate::run::oracles::{Oracles, Weight};
use crate::run::report::Report;
use crate::run::runner::Runner;

/// A longer run has suspects that have nothing to do with its failure.
const EVENTS_AT_MOST: u64 = 3_000;

/// The number of the first suspect event up to the failure in `report`, and what is suspect about it.
pub(crate) fn first(
    definition: &dyn Definition,
    case: &Case,
    report: &Report,
) -> Option<(u64, String)> {
    let failed = report.violation.as_ref().map(|failure| failure.event).filter(|event| 0 < *event);
    let last = failed.unwrap_or(report.events);
    // The fair end of an episode can be long, but its moves come first.
    if EVENTS_AT_MOST < last && !case.is_episode() {
        return None;
    }
    let mut runner = Runner::new(definition, case, &RunOptions::default()).ok()?;
    runner.trace();
    let mut oracles = Oracles::new(runner.world().node_count(), case.checks.harmless_suspects());
    while runner.world().events() < last.min(EVENTS_AT_MOST)
        && runner.step()
        && !runner.has_panicked()
    {
        let alarm = oracles.observe(runner.world(), &mut |_, _, _| true);
        // A verdict that ends the run is its failure already.
        let is_told = |weight| weight == Weight::Verdict && runner.has_ended();
        if let Some(alarm) = alarm.filter(|it| Weight::Hint < it.weight && !is_told(it.weight)) {
            return Some((runner.world().events(), alarm.fact));
        }
        if !case.is_episode() {
            oracles.remember_state(runner.world());
        }
    }
    None
}
