//! Checks a run's history for linearizability, by the protocol's own model or by a built-in one.

use orrery_check::linearizability::{Detail, Examined};
use orrery_sim::Sequence;
use orrery_sim::client::HistoryEntry;
use orrery_sim::erased::AnyProtocol;

use crate::histories::history::{Judgement, examine, examine_records, judgement_of, records};
use crate::protocol::definition::Definition;

/// Checks whether the history of a run is linearizable for `model`, which is either the protocol's own or one of
/// [`MODELS`].
///
/// # Errors
/// If there is no such model, or if the model does not know an operation or output.
pub fn check_linearizable(
    definition: &dyn Definition,
    model: &str,
    history: &Sequence<HistoryEntry<AnyProtocol>>,
) -> Result<Judgement, String> {
    let by_protocol = definition.linearizable(model, history.into());
    by_protocol.unwrap_or_else(|| {
        Ok(judgement_of(examine_run(definition, model, history, Detail::Explanation)?, history))
    })
}

/// Like [`check_linearizable`], but computes no explanation. The failure has the same kind, rule, event and time. Its
/// facts differ, so the class of its first fact must not be compared with that of an explained failure.
pub(crate) fn find_nonlinearizable(
    definition: &dyn Definition,
    model: &str,
    history: &Sequence<HistoryEntry<AnyProtocol>>,
) -> Result<Judgement, String> {
    let by_protocol = definition.find_nonlinearizable(model, history.into());
    by_protocol.unwrap_or_else(|| {
        Ok(judgement_of(examine_run(definition, model, history, Detail::Blame)?, history))
    })
}

/// Like [`examine`]. The replies of programs have no types, so they are checked as the records of their exported history.
pub(crate) fn examine_run(
    definition: &dyn Definition,
    model: &str,
    history: &Sequence<HistoryEntry<AnyProtocol>>,
    detail: Detail,
) -> Result<Examined, String> {
    let administrative = definition.administrative();
    if model == "kv" && !definition.node_kind().has_typed_state() {
        return examine_records(model, None, records(history, administrative), detail);
    }
    examine(model, history, administrative, detail)
}
