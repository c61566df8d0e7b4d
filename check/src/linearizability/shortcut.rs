//! Verifies what a model has found without a search.

use std::collections::BTreeMap;

use crate::finding::Budget;
use crate::model::Shortcut;

use super::consistency::Consistency;
use super::erased::{Erased, Operation};
use super::settle::search;
use super::visibility;
use super::window::Window;

/// Returns the shortcut of the model for these operations, if there is one and if it is verified.
pub(super) fn shortcut(
    model: &dyn Erased,
    operations: &[&Operation],
    budget: Budget,
) -> Option<Shortcut> {
    let known = model.shortcut(operations)?;
    let is_right = match &known {
        Shortcut::Order(order) => explains(model, operations, order),
        Shortcut::Contradiction(calls) => {
            let (operations, few) = visibility::with_writers(model, operations, calls);
            let few: Window<'_> = match &model.remainder(&operations) {
                Some(remainder) => Window::part(&operations, few, remainder),
                None => Window::whole(&operations, few),
            };
            search(model, &few.operations(), Consistency::Linearizable, budget) == Some(false)
        }
    };
    is_right.then_some(known)
}

/// Returns whether the order explains every response, contains every completed operation and
/// respects real time.
pub(super) fn explains(model: &dyn Erased, operations: &[&Operation], order: &[usize]) -> bool {
    let mut is_placed = vec![false; operations.len()];
    let mut latest_of = BTreeMap::new();
    let mut latest = 0;
    for &at in order {
        let operation = operations[at];
        if std::mem::replace(&mut is_placed[at], true)
            || operation.completed().is_some_and(|returned| returned.time < latest)
            || latest_of.insert(operation.process, at) > Some(at)
        {
            return false;
        }
        latest = latest.max(operation.invoked.time);
    }
    operations.iter().zip(is_placed).all(|(o, is_placed)| is_placed || o.output().is_none())
        && model.explains(operations, order)
}
