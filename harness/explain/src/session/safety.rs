//! Which safety properties have held up to an event.

use orrery_run::runner::Runner;
use orrery_run::support::panics;
use orrery_run::verdict::{Failure, PropertyKind, PropertyResult, PropertyStatus};

/// The results of a run that goes on. They also answer for all earlier events.
pub(crate) struct Interim {
    pub(crate) event: u64,
    results: Vec<PropertyResult>,
    failure: Option<Failure>,
}

impl Interim {
    pub(crate) fn of(runner: &Runner) -> Self {
        // A check of the history would end the run itself at a violation.
        let mut copy = runner.clone();
        let results = copy.safety_results_so_far();
        Self { event: copy.world().events(), results, failure: copy.failure().cloned() }
    }

    pub(crate) fn at(&self, event: u64) -> Vec<PropertyResult> {
        at(event, self.results.clone(), self.failure.as_ref())
    }
}

/// The safety results directly after `event`, from the results and the failure of a later moment.
pub(crate) fn at(
    event: u64,
    mut results: Vec<PropertyResult>,
    failure: Option<&Failure>,
) -> Vec<PropertyResult> {
    results.retain(|it| matches!(it.kind, PropertyKind::Invariant | PropertyKind::History));
    let Some(failure) = failure else { return results };
    for result in results.iter_mut().filter(|it| it.status == PropertyStatus::Violated) {
        // A checker that can blame no single answer names event 0.
        let is_dated = failure.event > 0
            && (result.kind == PropertyKind::Invariant || failure.is_of_history());
        if !is_dated {
            result.status = PropertyStatus::NotChecked;
        } else if event < failure.event {
            result.status = PropertyStatus::Held;
        }
    }
    results
}

/// The invariants that would not hold if the run ended now, such as convergence while a rumor spreads.
pub(crate) fn undecided(runner: &Runner) -> Vec<String> {
    let mut monitors = runner.monitors();
    let names: Vec<String> = monitors.names().into_iter().map(String::from).collect();
    let open = panics::catch(|| {
        let complaints = monitors.finish(runner.world().into()).into_iter().map(|(index, _)| index);
        let skipped =
            monitors.not_checked(runner.world().into()).into_iter().map(|(index, _)| index);
        complaints.chain(skipped).map(|index| names[index].clone()).collect()
    });
    open.unwrap_or(names)
}
