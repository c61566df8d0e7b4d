//! The calls on one key as a finite automaton.
//!
//! Twenty concurrent appends can make 20! values, but a history tells only a few values apart: those that a call
//! read or expected, and those on the way there. Each of them is a state, and all others are one more. An order of
//! the calls is valid for the automaton if and only if it is valid for the model.

use std::collections::BTreeMap;

/// The state of all values that no call reads or expects, whatever is appended to them.
pub(crate) const UNSEEN: u32 = 0;
/// The state without a value.
pub(crate) const ABSENT: u32 = 1;
/// The state of the empty text.
pub(crate) const EMPTY: u32 = 2;

/// What a call does, given its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Action {
    /// It finds this state.
    Is(u32),
    /// It finds any other state.
    IsNot(u32),
    /// It leads to this state.
    Set(u32),
    /// It finds the first state and leads to the second, which is another.
    Swap(u32, u32),
    /// It finds a value and removes it.
    Remove,
    /// It appends the text with this number, which is not empty.
    Append(u32),
    /// It appends the empty text.
    Touch,
}

/// The calls on one key, with numbers in place of values.
#[derive(Debug)]
pub struct Automaton {
    /// The number of states.
    pub(crate) states: usize,
    pub(crate) initial: u32,
    /// By call.
    pub(crate) actions: Vec<Action>,
    /// By text and state: the higher state that an append leads to, unless it is [`UNSEEN`].
    pub(crate) appends: BTreeMap<(u32, u32), u32>,
}

impl Automaton {
    /// Returns the state after the action, or `None` if the action is impossible in this state.
    pub(crate) fn step(&self, state: u32, action: Action) -> Option<u32> {
        match action {
            Action::Is(found) => (state == found).then_some(state),
            Action::IsNot(other) => (state != other).then_some(state),
            Action::Set(to) => Some(to),
            Action::Swap(from, to) => (state == from).then_some(to),
            Action::Remove => (state != ABSENT).then_some(ABSENT),
            Action::Append(text) => Some(*self.appends.get(&(text, state)).unwrap_or(&UNSEEN)),
            Action::Touch => Some(if state == ABSENT { EMPTY } else { state }),
        }
    }

    /// Returns the transitions by which the action enters a state: the state before, if only one fits, and the
    /// state after.
    pub(crate) fn transitions(&self, action: Action) -> Vec<(Option<u32>, u32)> {
        match action {
            Action::Is(_) | Action::IsNot(_) => Vec::new(),
            Action::Set(to) => vec![(None, to)],
            Action::Swap(from, to) => vec![(Some(from), to)],
            Action::Remove => vec![(None, ABSENT)],
            Action::Append(text) => {
                let all = self.appends.range((text, 0)..=(text, u32::MAX));
                all.map(|(&(_, from), &to)| (Some(from), to)).chain([(None, UNSEEN)]).collect()
            }
            Action::Touch => vec![(Some(ABSENT), EMPTY)],
        }
    }
}
