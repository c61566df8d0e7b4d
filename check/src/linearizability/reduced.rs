//! Decides a history by its [`Automaton`], with what all responses together say about each state.
//!
//! A state that must occur, and that only one call can enter, is like a value that is written once. So
//! [`zones`] decide a history of such states without a search, and find most violations in others. For the
//! rest, [`Reduced`] is a model that refuses a step as soon as it makes a later response impossible. These
//! reductions are this project's own.
//!
//! Only a slow search continues here, so easy histories never build the automaton. All unobserved values are one state
//! in it. An order that is found is replayed on the model before it counts.

use std::collections::BTreeMap;

use crate::history::{Operation, Outcome};
use crate::model::automaton::{Action, Automaton, UNSEEN};
use crate::model::{Model, Shortcut};
use crate::models::monitors::zones::{self, Access, Kind};

use super::candidate;
use super::erased::{self, Erased};
use super::search::Answer;

/// What holds for a state in every valid order.
#[derive(Clone, Copy, Default)]
struct Facts {
    can_occur: bool,
    must_occur: bool,
    /// Whether it never occurs again after it was left.
    is_once: bool,
    /// The only call that can enter it.
    writer: Option<usize>,
    /// The only state that it can follow.
    before: Option<u32>,
    /// If it occurs once: the state that must follow it, and the read of it that was invoked last.
    after: Option<u32>,
    last_read: Option<usize>,
}

/// A call of the automaton. Calls that write different unseen values are equal, so a search tries one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Input {
    action: Action,
    /// The state that it must lead to, because no other call can.
    target: Option<u32>,
    is_last_read: bool,
}

/// An automaton and its history. They have the same valid orders as the model and the history that they are made of.
pub(super) struct Reduced {
    automaton: Automaton,
    facts: Vec<Facts>,
    pub(super) operations: Vec<Operation<Input, ()>>,
}

impl Reduced {
    /// Returns `None` if the model has no automaton for these operations.
    pub(super) fn new(model: &dyn Erased, operations: &[&erased::Operation]) -> Option<Self> {
        let automaton = model.automaton(operations)?;
        let reduce = |(operation, &action): (&&erased::Operation, &Action)| {
            let Operation { id, process, invoked, returned, commit, .. } = **operation;
            let outcome = operation.output().map_or(Outcome::Info, |_| Outcome::Ok(()));
            let input = Input { action, target: None, is_last_read: false };
            Operation { id, process, input, outcome, invoked, returned, commit }
        };
        let operations = operations.iter().zip(&automaton.actions).map(reduce).collect();
        let mut reduced =
            Self { facts: vec![Facts::default(); automaton.states], automaton, operations };
        reduced.find_entries();
        reduced.find_needs();
        Some(reduced)
    }

    /// Determines how each state can be entered.
    fn find_entries(&mut self) {
        // By action: its call, if there is only one.
        let mut calls = BTreeMap::new();
        for (index, &action) in self.automaton.actions.iter().enumerate() {
            calls.entry(action).and_modify(|only| *only = None).or_insert(Some(index));
        }
        let facts = &mut self.facts;
        facts[self.automaton.initial as usize] =
            Facts { can_occur: true, is_once: true, ..Facts::default() };
        facts[UNSEEN as usize] = Facts { can_occur: true, ..Facts::default() };
        for (action, writer) in calls {
            for (from, to) in self.automaton.transitions(action) {
                let to = &mut facts[to as usize];
                to.writer = writer.filter(|_| !to.can_occur || to.writer == writer);
                to.before = from.filter(|_| !to.can_occur || to.before == from);
                (to.can_occur, to.is_once) = (true, to.writer.is_some());
            }
        }
        for state in 0..facts.len() {
            let follows_once =
                facts[state].before.is_some_and(|before| facts[before as usize].is_once);
            facts[state].is_once |= follows_once;
        }
    }

    /// Determines the states that responses require, and what follows for the states and calls before them.
    fn find_needs(&mut self) {
        for index in (0..self.operations.len()).rev() {
            let operation = &mut self.operations[index];
            let (action, Some(())) = (operation.input.action, operation.output()) else { continue };
            let (Action::Is(found) | Action::Swap(found, _)) = action else { continue };
            let facts = &mut self.facts[found as usize];
            match action {
                _ if !facts.is_once => {}
                Action::Swap(_, to) => facts.after = Some(to),
                _ => operation.input.is_last_read = *facts.last_read.get_or_insert(index) == index,
            }
            self.require(found);
        }
    }

    fn require(&mut self, mut state: u32) {
        while !std::mem::replace(&mut self.facts[state as usize].must_occur, true) {
            let Facts { writer, before, .. } = self.facts[state as usize];
            if let Some(writer) = writer {
                self.operations[writer].input.target = Some(state);
            }
            let Some(before) = before else { return };
            let earlier = &mut self.facts[before as usize];
            earlier.after = earlier.is_once.then_some(state);
            state = before;
        }
    }

    /// Decides a weaker question: it ignores what calls find in states that may occur twice. So [`Answer::None`] is
    /// final, but an order must be verified. `operations` are its own, numbered.
    pub(super) fn by_zones(&self, operations: &[&erased::Operation]) -> Answer {
        let is_impossible = |(state, facts): (u32, &Facts)| {
            let is_taken = |writer: usize| self.operations[writer].input.target != Some(state);
            facts.must_occur && (!facts.can_occur || facts.writer.is_some_and(is_taken))
        };
        if (0..).zip(&self.facts).any(is_impossible) {
            return Answer::None;
        }
        let initial = self.automaton.initial;
        let is_unique = |state: &u32| {
            let facts = self.facts[*state as usize];
            facts.must_occur && facts.is_once && (facts.writer.is_some() || *state == initial)
        };
        let write = |before: Option<u32>| before.filter(is_unique).map_or(Kind::Write, Kind::Swap);
        let mut accesses = Vec::with_capacity(operations.len());
        for (index, (invoked, returned)) in candidate::ranks(operations).into_iter().enumerate() {
            let call = &self.operations[index];
            let unread = (self.facts.len() + index) as u32;
            let (value, kind) = match (call.input.target, call.input.action) {
                (Some(state), _) => (state, write(self.facts[state as usize].before)),
                _ if call.output().is_none() => continue,
                (None, Action::Is(state)) if is_unique(&state) => (state, Kind::Read),
                (None, Action::Is(_) | Action::IsNot(_) | Action::Touch) => continue,
                (None, Action::Swap(from, _)) => (unread, write(Some(from))),
                (None, Action::Set(_) | Action::Remove | Action::Append(_)) => {
                    (unread, Kind::Write)
                }
            };
            accesses.push(Access { index, value, kind, invoked, returned });
        }
        match zones::decide(initial, &accesses) {
            Some(Shortcut::Order(order)) => Answer::Order(order),
            Some(Shortcut::Contradiction(_)) => Answer::None,
            None => Answer::Spent,
        }
    }
}

impl Model for Reduced {
    /// The state of the automaton, and whether its last read has taken effect.
    type State = (u32, bool);
    type Input = Input;
    type Output = ();

    fn initial(&self) -> (u32, bool) {
        (self.automaton.initial, false)
    }

    fn step(
        &self,
        &(from, is_read): &(u32, bool),
        input: &Input,
        _: Option<&()>,
    ) -> Option<(u32, bool)> {
        let to = self.automaton.step(from, input.action)?;
        if input.target.is_some_and(|target| target != to) {
            return None;
        }
        if to == from {
            return Some((to, is_read || input.is_last_read));
        }
        let Facts { after, last_read, .. } = self.facts[from as usize];
        let may_leave = (is_read || last_read.is_none()) && after.is_none_or(|after| after == to);
        may_leave.then_some((to, false))
    }

    fn is_pure(&self, input: &Input, _: Option<&()>) -> bool {
        matches!(input.action, Action::Is(_) | Action::IsNot(_)) && !input.is_last_read
    }
}
