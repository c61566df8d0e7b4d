//! The history of a released [`Case`].

use orrery_check::linearizability::Detail;
use orrery_check::{ClientNames, Explanation, Finding};

use crate::run::checks::linearizability::examine_run;
use crate::run::histories::history::{Record, client_names, examine_consistency, records};
use crate::run::protocol::definition::Definition;
use crate::run::runner::Runner;
use crate::run::spec::case::{Case, CaseError, RunOptions};
use crate::run::verdict::report::Failure;

/// The explanation from which the verdict of `case` has made `failure`. A released failure has no place for it, so the run and its
/// own checks are repeated. `None` if they have none, as with a protocol's own model.
///
/// # Errors
/// If the case cannot be run.
#[doc(hidden)]
pub fn explanation(
    definition: &dyn Definition,
    case: &Case,
    failure: &Failure,
) -> Result<Option<(Explanation, ClientNames)>, CaseError> {
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    while runner.step() {}
    let history = &*runner.administrative().for_checkers(runner.world().history());
    let names = client_names(history);
    let of_model = (case.checks.linearizable.iter())
        .map(|model| examine_run(definition, model, history, Detail::Explanation));
    let of_consistency = (case.checks.history.iter())
        .map(|check| examine_consistency(check, records(history, definition.administrative())));
    for examined in of_model.chain(of_consistency).flatten() {
        if let Finding::Violated(explanation) = examined.report.finding
            && failure.picture == Some(names.diagram(&explanation, &[]))
        {
            return Ok(Some((*explanation, names)));
        }
    }
    Ok(None)
}

/// The invocations and responses of the clients of `case`, as [`records`].
pub(crate) fn history_of(
    definition: &dyn Definition,
    case: &Case,
) -> Result<Vec<Record>, CaseError> {
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    while runner.step() {}
    Ok(records(runner.world().history(), runner.administrative().all()))
}
