//! A few ordinary runs of a case. A search makes them, so that it does not miss what `run` or a short sweep shows.

use super::Runner;
use crate::protocol::definition::Definition;
use crate::spec::case::{Case, CaseError, RunOptions};
use crate::verdict::report::{Report, Verdict};

/// No further run begins after so many events.
const EVENTS: u64 = 20_000;
/// The same for programs, which are slower.
const EVENTS_OF_PROGRAMS: u64 = 2_000;

/// The first run that fails among those with the first few `seeds`. `record` gets each other run.
///
/// # Errors
/// If the case cannot be run.
pub fn failing_run(
    definition: &dyn Definition,
    case: &Case,
    seeds: impl IntoIterator<Item = u64>,
    record: &mut dyn FnMut(&Runner),
) -> Result<Option<(Case, Report)>, CaseError> {
    let kind = definition.node_kind();
    let start = if kind.has_slow_starts() { kind.start_cost() } else { 0 };
    let mut left = if kind.has_slow_events() { EVENTS_OF_PROGRAMS } else { EVENTS };
    for seed in seeds {
        let case = Case { seed, ..case.clone() };
        let mut runner = Runner::new(definition, &case, &RunOptions::default())?;
        runner.run_to_end();
        let report = runner.conclude();
        if report.verdict == Verdict::Fail {
            return Ok(Some((case, report)));
        }
        record(&runner);
        if report.reached_limit().is_some() {
            break;
        }
        let Some(rest) = left.checked_sub(start + report.events.max(1)) else { break };
        left = rest;
    }
    Ok(None)
}
