//! Sequential consistency: some order of all operations explains every response and respects the
//! order of each process, but not necessarily real time (Lamport, *How to Make a Multiprocessor
//! Computer That Correctly Executes Multiprocess Programs*, 1979).
//!
//! Unlike linearizability, this property is not local: each key alone may be sequentially
//! consistent while the whole history is not. So all keys are checked together.

mod linearized;
mod whole;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use crate::finding::{Budget, Finding, Orders, Report, Unknown, Witness};
use crate::history::{History, OperationId};
use crate::model::Model;

use super::consistency::Consistency;
use super::erased::{Erased, Operation, Typed, numbered};
use super::{Detail, check_parts, decide_parts, parts, report};

/// Decides whether the history is sequentially consistent with respect to the model.
/// If the search spends its budget, a check of linearizability gets the same budget, because that property implies this one.
///
/// ```
/// use orrery_check::kv::{Input, Model, Output};
/// use orrery_check::{Budget, HistoryBuilder, linearizability};
/// use linearizability::sequential;
///
/// // A read of the old value after the write has returned.
/// let mut history = HistoryBuilder::new();
/// let put = history.invoke(1, 10, Input::put("x", "new"))?;
/// history.ok(put, 20, Output::Written)?;
/// let get = history.invoke(2, 30, Input::get("x"))?;
/// history.ok(get, 40, Output::absent())?;
/// let history = history.finish();
/// assert!(linearizability::check(&history, &Model, Budget::default()).is_violated());
/// assert!(sequential::check(&history, &Model, Budget::default()).holds());
/// # Ok::<(), orrery_check::HistoryError>(())
/// ```
pub fn check<M: Model>(
    history: &History<M::Input, M::Output>,
    model: &M,
    budget: Budget,
) -> Report {
    let model = Typed::new(model, history.operations());
    let operations = numbered(history.operations());
    check_erased(&operations, &model, budget)
}

pub(super) fn check_erased(operations: &[Operation], model: &dyn Erased, budget: Budget) -> Report {
    let parts = parts::whole(operations);
    let rule = (Consistency::Sequential, budget);
    let searched = whole::with_model(operations, model, |whole| {
        check_parts(operations, whole, &parts, rule, Detail::Explanation).report
    })
    .requiring_evidence(operations, |input, output| model.observes(*input, output));
    if matches!(searched.finding, Finding::Unknown(Unknown::BudgetSpent { .. }))
        && let Some(mut judged) = linearized::order(operations, model, budget)
    {
        judged.steps += searched.steps;
        let mut judged = std::iter::once(judged);
        return report(operations, model, &parts, &mut judged, rule, Detail::Explanation).report;
    }
    searched
}

/// Returns whether the history is sequentially consistent, without a witness or an explanation.
/// Returns `None` if the budget was exhausted or if there are no operations.
pub fn decide<M: Model>(
    history: &History<M::Input, M::Output>,
    model: &M,
    budget: Budget,
) -> Option<bool> {
    if history.is_empty() {
        return None;
    }
    let model = Typed::new(model, history.operations());
    let operations = numbered(history.operations());
    decide_by_search(&operations, &model, budget)
        .or_else(|| linearized::order(&operations, &model, budget).map(|_| true))
}

/// Like [`decide`], but does not try whether the history is linearizable.
pub(super) fn decide_by_search(
    operations: &[Operation],
    model: &dyn Erased,
    budget: Budget,
) -> Option<bool> {
    whole::with_model(operations, model, |whole| {
        decide_parts(whole, &parts::whole(operations), Consistency::Sequential, budget)
    })
}

/// Replays the order of a report that holds, independently of the search that found it. Checks that
/// every response is right, that no operation is missing, duplicated or failed, and that the order
/// of each process is respected.
///
/// # Errors
/// Returns a description of the first error in the order.
pub fn recheck<M: Model>(
    history: &History<M::Input, M::Output>,
    model: &M,
    report: &Report,
) -> Result<(), String> {
    let Finding::Holds(Witness::Orders(Orders { keys, .. })) = &report.finding else {
        return Err("there is no order".to_owned());
    };
    let is_by_key = history.operations().iter().all(|o| model.key(&o.input).is_some());
    let mut states: BTreeMap<Option<Cow<'_, str>>, M::State> = BTreeMap::new();
    let mut seen = BTreeSet::new();
    let mut latest_of = BTreeMap::new();
    for &id in keys.iter().flat_map(|order| &order.order) {
        let operation = history.operation(id).ok_or(format!("{id} does not exist"))?;
        if operation.is_failed() || !seen.insert(id) {
            return Err(format!("{id} failed, or takes effect twice"));
        }
        let previous = latest_of.insert(operation.process, operation.invoked.position);
        if previous > Some(operation.invoked.position) {
            return Err(format!("{id} comes after a later one of its process"));
        }
        let key = model.key(&operation.input).filter(|_| is_by_key);
        let state = states.entry(key).or_insert_with(|| model.initial());
        *state = model
            .step(state, &operation.input, operation.output())
            .ok_or_else(|| format!("{id} cannot answer so in state {state:?}"))?;
    }
    let missing = |id: &OperationId| !seen.contains(id);
    let mut completed = history.operations().iter().filter(|o| o.output().is_some());
    completed.find(|o| missing(&o.id)).map_or(Ok(()), |o| Err(format!("{} is in no order", o.id)))
}
