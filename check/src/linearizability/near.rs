//! Finds a small part of a long history that contradicts itself.

use super::erased::{Erased, Operation, State};
use super::inquiry::Inquiry;
use super::visibility::{Facts, Visibility};

/// How many operations each attempt begins with. Each of these is compared with every operation.
const ATTEMPTS: [usize; 3] = [8, 32, 128];

/// The maximum number of pairs of operations that are compared to determine which may have observed
/// which.
const COMPARED: usize = 100_000_000;

/// Returns a few of `operations` that contradict each other. `operations` as a whole is violated
/// from the response of `last` on. The result consists of the operations invoked last, those that
/// influence the response of `last`, and all whose effect these may have observed. Returns `None`
/// if such a part is not found quickly.
pub(super) fn violated<'a>(
    model: &dyn Erased,
    operations: &[&'a Operation],
    last: &Operation,
    facts: &Facts,
    inquiry: &Inquiry<'_>,
) -> Option<Vec<&'a Operation>> {
    let visibility = Visibility::new(model, operations);
    let bearing: Vec<usize> = (0..operations.len())
        .rev()
        .filter(|&index| bears(model, operations[index], last))
        .take(ATTEMPTS[2])
        .collect();
    for count in ATTEMPTS.into_iter().filter(|count| 8 * count < operations.len()) {
        let mut queue: Vec<usize> = (operations.len() - count..operations.len()).collect();
        queue.extend(bearing.iter().take(count));
        queue.extend(operations.iter().position(|operation| operation.id == last.id));
        let kept = with_sources(&visibility, operations, queue, facts)?;
        if 2 * kept.len() > operations.len() {
            return None;
        }
        if inquiry.is_shown_by(&kept) {
            return Some(kept);
        }
    }
    None
}

/// Returns the operations in the queue, all whose effect they may have observed, all whose effect
/// those may have observed, and so on. Returns `None` if this takes too long.
pub(super) fn with_sources<'a>(
    visibility: &Visibility<'_>,
    operations: &[&'a Operation],
    mut queue: Vec<usize>,
    facts: &Facts,
) -> Option<Vec<&'a Operation>> {
    let mut is_kept = vec![false; operations.len()];
    let mut compared = 0;
    while let Some(index) = queue.pop() {
        if !std::mem::replace(&mut is_kept[index], true) {
            compared += operations.len();
            if compared > COMPARED {
                return None;
            }
            queue.extend(visibility.sources(operations[index], operations, facts));
        }
    }
    let kept = operations.iter().zip(is_kept).filter(|(_, is_kept)| *is_kept);
    Some(kept.map(|(operation, _)| *operation).collect())
}

/// Returns whether the operation alone changes whether the response of `last` is right.
fn bears(model: &dyn Erased, operation: &Operation, last: &Operation) -> bool {
    let answers = |state: &State<'_>| model.answers(state, last.input, last.output());
    let initial = model.initial();
    !model.is_pure(operation.input, operation.output())
        && model
            .step(&initial, operation.input, None)
            .is_some_and(|after| answers(&after) != answers(&initial))
}
