//! Finds the response at which a history ceased to be linearizable. If no order explains the
//! responses up to some point, no order explains more responses. So a binary search finds the first
//! such point.

use crate::finding::Budget;
use crate::history::Moment;
use crate::model::Shortcut;
use crate::sorting;

use super::consistency::Consistency;
use super::erased::{Erased, Operation};
use super::parts::Part;
use super::settle::search;
use super::shortcut::shortcut;
use super::visibility;
use super::window::Window;

/// The divisor of the budget for each check of a prefix of the history.
const SHARE: u64 = 16;

/// Returns the operation at whose response a violated part ceased to be linearizable. If `from` is
/// known, it is that operation or one that returned later. `until` is the last response of a
/// contradiction, which may rest on the later responses of operations that were pending then.
pub(super) fn of_part(
    model: &dyn Erased,
    part: &Part<'_>,
    from: Option<usize>,
    until: Option<usize>,
    budget: Budget,
) -> usize {
    let Some(guess) = from.or(until) else { return between(model, part, None, None, budget) };
    let holds = |last| holds_until(model, part, last, budget) == Some(true);
    if !holds(guess) {
        return between(model, part, from, Some(guess), budget);
    }
    let all = &part.operations;
    let invoked: Vec<_> =
        (0..all.len()).take_while(|&index| !visibility::is_over(all[guess], all[index])).collect();
    let until = last_of(part, &invoked).filter(|&last| !holds(last));
    between(model, part, Some(guess), until, budget)
}

/// Like [`of_part`], but the part is violated at the response of `until`.
fn between(
    model: &dyn Erased,
    part: &Part<'_>,
    from: Option<usize>,
    until: Option<usize>,
    budget: Budget,
) -> usize {
    let returned = |index: usize| part.operations[index].completed().map(order);
    let (first, end) = (from.and_then(returned), until.and_then(returned));
    let mut returns: Vec<_> = (0..part.operations.len())
        .filter_map(|index| Some((returned(index)?, index)))
        .filter(|(at, _)| first.is_none_or(|first| first <= *at))
        .filter(|(at, _)| end.is_none_or(|end| *at <= end))
        .collect();
    sorting::sort(&mut returns);
    // With the last response, the part is certainly violated.
    let (&(_, last), before) = returns.split_last().expect("a part in violation has an answer");
    let is_whole = |&(_, index): &(_, usize)| !is_broken(model, part, index, budget);
    // The response is searched between these two. If `until` is known, it is usually the right one,
    // or close to it.
    let (mut start, mut end, mut stride) = (0, before.len(), 1);
    while until.is_some() && start < end {
        let place = end.saturating_sub(stride);
        if is_whole(&before[place]) {
            start = place + 1;
            break;
        }
        (end, stride) = (place, 2 * stride);
    }
    let place = start + before[start..end].partition_point(is_whole);
    before.get(place).map_or(last, |&(_, index)| index)
}

/// Returns the one of these operations that returned last.
pub(super) fn last_of(part: &Part<'_>, calls: &[usize]) -> Option<usize> {
    let returned = |index: &usize| part.operations[*index].completed().map(order);
    calls.iter().copied().max_by_key(returned).filter(|last| returned(last).is_some())
}

/// Returns the part that ceased to be linearizable first, and the operation at whose response it
/// did. One part is known to be violated. Nothing is known about the others.
pub(super) fn of_parts<'p, 'a>(
    model: &dyn Erased,
    violated: (&'p Part<'a>, usize),
    others: &[&'p Part<'a>],
    budget: Budget,
) -> (&'p Part<'a>, usize) {
    let mut first = violated;
    for &other in others {
        let returned =
            |part: &Part<'a>, index: usize| part.operations[index].completed().map(order);
        let end = returned(first.0, first.1);
        let early =
            (0..other.operations.len()).filter_map(|index| Some((returned(other, index)?, index)));
        let last = early.filter(|(at, _)| Some(*at) < end).max();
        if let Some((_, last)) = last
            && is_broken(model, other, last, budget)
        {
            first = (other, between(model, other, None, Some(last), budget));
        }
    }
    first
}

/// Returns whether no order explains the responses of the part up to that of this operation.
fn is_broken(model: &dyn Erased, part: &Part<'_>, last: usize, budget: Budget) -> bool {
    holds_until(model, part, last, budget) == Some(false)
}

/// Returns whether an order explains those responses, or `None` if the budget was exhausted.
fn holds_until(model: &dyn Erased, part: &Part<'_>, last: usize, budget: Budget) -> Option<bool> {
    let end = part.operations[last].completed()?;
    let window = Window::until(model, &part.operations, end);
    let operations = window.operations();
    let budget = Budget { steps: budget.steps / SHARE, ..budget };
    match shortcut(model, &operations, budget) {
        Some(Shortcut::Order(_)) => Some(true),
        Some(Shortcut::Contradiction(_)) => Some(false),
        None => {
            let matter = visibility::that_matter(model, &operations, Consistency::Linearizable);
            let operations: Vec<&Operation> =
                matter.into_iter().map(|index| operations[index]).collect();
            search(model, &operations, Consistency::Linearizable, budget)
        }
    }
}

/// Returns the sort key of a response. Responses at equal times are in the order of their entries.
fn order(returned: Moment) -> (u64, usize) {
    (returned.time, returned.position)
}
