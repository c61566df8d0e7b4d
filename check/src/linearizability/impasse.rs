//! Finds where the attempts to order a window end.

use crate::picture::Around;

use super::consistency::Consistency;
use super::erased::{Erased, Operation, State};
use super::inquiry::Inquiry;
use super::search::{Answer, Search};
use super::window::Window;

/// The response that no order of a window explains, and how the best attempt came there.
pub(super) struct Impasse<'a> {
    pub(super) stuck: &'a Operation,
    pub(super) prefix: Vec<&'a Operation>,
    /// All states in which attempts reached the response; empty if they are not known.
    pub(super) states: Vec<String>,
    pub(super) around: Vec<Around>,
    /// An earlier response that is right only if `stuck` has another response.
    pub(super) witness: Option<&'a Operation>,
}

/// Returns the impasse of a window that begins in the state `start`.
pub(super) fn find<'a>(
    model: &dyn Erased,
    window: &[&'a Operation],
    start: State<'_>,
    inquiry: &Inquiry<'_>,
) -> Impasse<'a> {
    let consistency = inquiry.consistency;
    let blamed = inquiry.blamed_in(window).filter(|_| consistency == Consistency::Linearizable);
    let known = match blamed.and_then(Operation::completed) {
        Some(end) => Window::until(model, window, end),
        None => Window::whole(window, (0..window.len()).collect()),
    };
    let operations = known.operations();
    // A guard would end the search before the response that is to be explained.
    let mut search = Search::new(model, &operations, consistency).recording().starting_at(&start);
    let is_complete = inquiry.run(&mut search, u64::MAX) == Answer::None;
    let (frontier, states) = search.into_frontier().expect("the search was recorded");
    let blocked = window[known.kept[frontier.stuck]];
    let stuck = blamed.unwrap_or(blocked);
    let witness = (is_complete && blocked.id != stuck.id).then_some(blocked);
    let mut states: Vec<String> = if is_complete && witness.is_none() {
        states.iter().map(|state| model.describe_state(state)).collect()
    } else {
        Vec::new()
    };
    states.sort();
    let placed = frontier.prefix.iter().copied().take_while(|&at| operations[at].id != stuck.id);
    let around = around(model, start, placed.clone().map(|at| operations[at]).chain([stuck]));
    let prefix = placed.map(|at| window[known.kept[at]]).collect();
    Impasse { stuck, prefix, states, around, witness }
}

/// Returns the states before and after each operation, up to the first one that is impossible.
fn around<'a>(
    model: &'a dyn Erased,
    start: State<'a>,
    order: impl Iterator<Item = &'a Operation>,
) -> Vec<Around> {
    let mut state = Some(start);
    let one = |operation: &Operation| {
        let before = state.take()?;
        state = model.step(&before, operation.input, operation.output());
        let after = state.as_ref().map(|after| model.describe_state(after));
        Some(Around { before: model.describe_state(&before), after })
    };
    order.map_while(one).collect()
}
