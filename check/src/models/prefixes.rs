//! Makes the [`Automaton`] of a key of the key-value store. Its states are the prefixes of observed values at which
//! a written text can end. Texts may be equal, empty or prefixes of each other: every way to split a value counts.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::Call;
use crate::model::automaton::{ABSENT, Action, Automaton, EMPTY, UNSEEN};
use crate::table::States;

use super::kv::{Input, Output};
use super::provenance::shared_prefix;

/// An automaton with more transitions would take too much memory.
const MAX_TRANSITIONS: usize = 1 << 20;

/// Returns `None` if the automaton is too large, or if a response does not belong to its input.
pub(super) fn automaton(
    initial: Option<&str>,
    calls: &[Call<'_, Input, Output>],
) -> Option<Automaton> {
    let (mut set, mut texts, mut observed) = (Vec::from_iter(initial), States::new(), Vec::new());
    let (mut can_be_absent, mut can_be_empty) = (initial.is_none(), false);
    for call in calls {
        match (call.input, call.output) {
            (Input::Put { value, .. }, _) => set.push(value),
            (Input::Append { value, .. }, _) if value.is_empty() => can_be_empty = true,
            (Input::Append { value, .. }, _) => _ = texts.number(value.as_bytes()),
            (Input::Cas { expected, new, .. }, output) => {
                observed.extend(expected.as_deref());
                set.extend((output != Some(&Output::Swapped(false))).then_some(&**new));
            }
            (Input::Get { .. }, Some(Output::Value(found))) => observed.extend(found.as_deref()),
            (Input::Get { .. }, _) => {}
            (Input::Delete { .. }, _) => can_be_absent = true,
        }
    }
    let roots = [(can_be_absent, ABSENT), (can_be_empty || set.contains(&""), EMPTY)];
    let roots: Vec<u32> = roots.iter().filter(|root| root.0).map(|root| root.1).collect();
    let mut prefixes = Prefixes {
        texts,
        named: BTreeMap::new(),
        is_seen: vec![false, true, true],
        appends: vec![],
    };
    prefixes.split(set, observed, &roots)?;
    let appends = prefixes.seen_appends();
    Some(Automaton {
        states: prefixes.is_seen.len(),
        initial: prefixes.state(initial),
        actions: calls.iter().map(|call| prefixes.action(call, &appends)).collect::<Option<_>>()?,
        appends,
    })
}

struct Prefixes<'a> {
    /// The appended texts.
    texts: States<&'a [u8]>,
    /// The states of the values that calls set or observe.
    named: BTreeMap<&'a str, u32>,
    /// By state: whether it is observed, or appends lead from it to an observed state.
    is_seen: Vec<bool>,
    /// The text, the state before and the state after, in the order of the latter.
    appends: Vec<(u32, u32, u32)>,
}

impl<'a> Prefixes<'a> {
    /// Finds the states and the appends between them. `roots` are the possible states without any text.
    fn split(&mut self, set: Vec<&'a str>, observed: Vec<&'a str>, roots: &[u32]) -> Option<()> {
        let lengths: BTreeSet<usize> =
            (0..self.texts.len() as u32).map(|text| self.texts.get(text).len()).collect();
        let set = set.into_iter().map(|value| (value, false));
        let mut values: Vec<_> =
            set.chain(observed.into_iter().map(|value| (value, true))).collect();
        // A value then comes before those that extend it, so each prefix is examined once.
        values.sort_unstable();
        // By length: the state of each prefix of the last value.
        let (mut last, mut path) = ("", vec![EMPTY]);
        for (value, is_observed) in values {
            path.truncate(shared_prefix(last, value) + 1);
            last = value;
            for end in path.len()..=value.len() {
                let (state, known) = (self.is_seen.len() as u32, self.appends.len());
                for start in lengths.range(..=end).map(|length| end - length) {
                    if path[start] != UNSEEN
                        && let Some(text) = self.texts.find(&&value.as_bytes()[start..end])
                    {
                        let before = if start == 0 { roots } else { &path[start..=start] };
                        self.appends.extend(before.iter().map(|&from| (text, from, state)));
                    }
                }
                if self.appends.len() > MAX_TRANSITIONS {
                    return None;
                }
                let is_state = self.appends.len() > known || end == value.len();
                self.is_seen.extend(is_state.then_some(false));
                path.push(if is_state { state } else { UNSEEN });
            }
            let state = path[value.len()];
            self.is_seen[state as usize] |= is_observed;
            self.named.insert(value, state);
        }
        Some(())
    }

    /// Returns the appends on the way to an observed state, and marks the states on that way.
    fn seen_appends(&mut self) -> BTreeMap<(u32, u32), u32> {
        let mut seen = BTreeMap::new();
        for &(text, from, to) in self.appends.iter().rev() {
            if self.is_seen[to as usize] {
                self.is_seen[from as usize] = true;
                seen.insert((text, from), to);
            }
        }
        seen
    }

    fn state(&self, value: Option<&str>) -> u32 {
        let state = value.map_or(ABSENT, |value| self.named[value]);
        if self.is_seen[state as usize] { state } else { UNSEEN }
    }

    /// A call of unknown outcome can be left out, so its action is only what it does if it has an effect.
    fn action(
        &self,
        call: &Call<'a, Input, Output>,
        appends: &BTreeMap<(u32, u32), u32>,
    ) -> Option<Action> {
        Some(match (call.input, call.output) {
            (Input::Put { value, .. }, None | Some(Output::Written)) => {
                Action::Set(self.state(Some(value)))
            }
            (Input::Append { value, .. }, None | Some(Output::Written)) => {
                let is_seen = |text| appends.range((text, 0)..=(text, u32::MAX)).next().is_some();
                match self.texts.find(&value.as_bytes()) {
                    Some(text) if is_seen(text) => Action::Append(text),
                    Some(_) => Action::Set(UNSEEN),
                    None => Action::Touch,
                }
            }
            (Input::Get { .. }, Some(Output::Value(found))) => {
                Action::Is(self.state(found.as_deref()))
            }
            (Input::Get { .. }, None) => Action::Is(UNSEEN),
            (Input::Cas { expected, .. }, Some(Output::Swapped(false))) => {
                Action::IsNot(self.state(expected.as_deref()))
            }
            (Input::Cas { expected, new, .. }, None | Some(Output::Swapped(true))) => {
                let (from, to) = (self.state(expected.as_deref()), self.state(Some(new)));
                if from == to { Action::Is(from) } else { Action::Swap(from, to) }
            }
            (Input::Delete { .. }, None | Some(Output::Written)) => Action::Set(ABSENT),
            (Input::Delete { .. }, Some(Output::Deleted(true))) => Action::Remove,
            (Input::Delete { .. }, Some(Output::Deleted(false))) => Action::Is(ABSENT),
            _ => return None,
        })
    }
}
