//! Runs a case under one more check, which sees the payloads and outcomes that monitors do not get.

use orrery_harness::report::Failure;
use orrery_harness::{Case, CaseError, Definition, Report, RunOptions, Runner, Verdict};
use orrery_sim::erased::AnyNode;
use orrery_sim::{Violation, World};

/// Runs `case` while its world traces, and calls `check` after each event. A violation ends the run and fails it. The
/// conformance rules of `orrery-protocols` are such a check.
///
/// # Errors
/// If the case cannot be run.
pub fn run(
    definition: &dyn Definition,
    case: &Case,
    check: &mut dyn FnMut(&World<AnyNode>) -> Result<(), Violation>,
) -> Result<Report, CaseError> {
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    runner.trace();
    while runner.step() && !runner.has_ended() {
        let world = runner.world();
        if let Err(violation) = check(world) {
            let failure = Failure::of_violation(violation, world.events(), world.now().as_nanos());
            let (verdict, violation) = (Verdict::Fail, Some(failure));
            return Ok(Report { verdict, violation, ..runner.so_far() });
        }
    }
    Ok(runner.conclude())
}
