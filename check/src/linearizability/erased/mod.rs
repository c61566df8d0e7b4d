//! A model and its history, without their types.
//!
//! The search and the explanation are much code, and would be compiled again for each model. So
//! they see only [`Erased`], and numbers in place of inputs, outputs and states. Only [`Typed`] is
//! compiled for each model. It includes the hot part of a search, the [`StateTable`].

mod typed;

use std::borrow::Cow;
use std::hash::{Hash, Hasher};
use std::sync::mpsc::Sender;

use crate::history::{self, Outcome};
use crate::model::{Automaton, Rest, Shortcut, Sources};

pub(super) use typed::Typed;

/// An operation whose input and output only its [`Erased`] model can read.
pub(super) type Operation = history::Operation<Input, Output>;

/// The input of the operation with this index in the history.
#[derive(Clone, Copy)]
pub(super) struct Input(pub(super) u32);

pub(super) enum Output {
    /// The response of the operation with this index in the history.
    Recorded(u32),
    /// What [remains](Erased::remainder) of a response.
    Partial(Box<Partial>),
}

/// The place of a response that is not in the history. Shrinking makes many large ones, so the
/// model is told when it can free one.
pub(super) struct Partial {
    place: usize,
    dropped: Sender<usize>,
}

impl Drop for Partial {
    fn drop(&mut self) {
        // If the model is gone, so is the response.
        _ = self.dropped.send(self.place);
    }
}

/// Returns the operations with their indexes in place of their inputs and outputs.
pub(super) fn numbered<I, O>(operations: &[history::Operation<I, O>]) -> Vec<Operation> {
    let one = |(index, operation): (usize, &history::Operation<I, O>)| {
        let history::Operation { id, process, invoked, returned, commit, .. } = *operation;
        let outcome = match operation.outcome {
            Outcome::Ok(_) => Outcome::Ok(Output::Recorded(index as u32)),
            Outcome::Fail => Outcome::Fail,
            Outcome::Info => Outcome::Info,
            Outcome::Open => Outcome::Open,
        };
        Operation { id, process, input: Input(index as u32), outcome, invoked, returned, commit }
    };
    operations.iter().enumerate().map(one).collect()
}

/// Like [`crate::model::Remainder`].
pub(super) type Remainder<'m> = Box<dyn Fn(usize, &dyn Fn(usize) -> bool) -> Rest<Output> + 'm>;

/// A model with a history. A method without a comment is that of [`Model`](crate::Model).
pub(super) trait Erased {
    fn initial(&self) -> State<'_>;
    fn step(&self, state: &State<'_>, input: Input, output: Option<&Output>) -> Option<State<'_>>;
    fn answers(&self, state: &State<'_>, input: Input, output: Option<&Output>) -> bool;
    fn weight(&self, state: &State<'_>) -> usize;

    fn key(&self, input: Input) -> Option<Cow<'_, str>>;
    fn keys(&self, input: Input) -> Vec<Cow<'_, str>>;
    fn observes(&self, input: Input, output: Option<&Output>) -> bool;
    fn is_pure(&self, input: Input, output: Option<&Output>) -> bool;
    fn builds_on_state(&self, input: Input) -> bool;
    fn replaces(&self, input: Input, output: Option<&Output>) -> bool;
    fn may_see(
        &self,
        input: Input,
        output: Option<&Output>,
        writer: Input,
        written: Option<&Output>,
        in_parts: bool,
    ) -> Option<bool>;

    /// Returns the indexes of the writers whose effect the reader may have observed. Checks ask
    /// this for all pairs of operations, so the loop is compiled for each model.
    fn observed(
        &self,
        reader: &Operation,
        writers: &[&Operation],
        in_parts: bool,
        doubt: Doubt,
    ) -> Vec<usize>;

    fn explains(&self, operations: &[&Operation], order: &[usize]) -> bool;
    fn certain(&self, operations: &[&Operation]) -> Vec<usize>;
    fn shortcut(&self, operations: &[&Operation]) -> Option<Shortcut>;
    fn automaton(&self, operations: &[&Operation]) -> Option<Automaton>;
    fn remainder(&self, operations: &[&Operation]) -> Option<Remainder<'_>>;
    fn sources(&self, read: &Operation, writes: &[&Operation]) -> Option<Sources>;

    fn describe(&self, input: Input, output: Option<&Output>) -> String;
    fn describe_action(&self, input: Input, output: Option<&Output>) -> Option<String>;
    fn describe_expected(&self, state: &State<'_>, input: Input) -> Option<String>;
    fn describe_responses(&self, state: &State<'_>, input: Input) -> Vec<String>;
    fn describe_state(&self, state: &State<'_>) -> String;

    // What `PartialEq` and `Debug` do for inputs and outputs.
    fn is_same_input(&self, one: Input, other: Input) -> bool;
    fn is_same_output(&self, one: Option<&Output>, other: Option<&Output>) -> bool;
    fn debug_input(&self, input: Input) -> String;
    fn debug_output(&self, output: &Output) -> String;

    /// Returns a table that has only the initial state, with the number [`INITIAL`].
    fn state_table(&self) -> Box<dyn StateTable<'_> + '_>;
}

/// Whether a reader counts as having observed a writer if the model makes no promise.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Doubt {
    /// It does. This is for decisions that affect a verdict.
    Assume,
    /// It does if the writer alone makes a response right that was wrong without it. This is for
    /// decisions that affect only an explanation.
    Guess,
}

/// The number of the initial state in a [`StateTable`].
pub(super) const INITIAL: u32 = 0;

/// The states of one search. Equal states have the same number.
pub(super) trait StateTable<'m> {
    fn step(&mut self, state: u32, input: Input, output: Option<&Output>) -> Option<Stepped>;
    fn answers(&self, state: u32, input: Input, output: Option<&Output>) -> bool;

    /// Asks the model for a [guard](crate::Model::guard), and returns whether it has one.
    fn guard(&mut self, operations: &[&Operation]) -> bool;
    /// Returns whether the guard lets the operation with this index take effect in the state.
    fn allows(&self, index: usize, state: u32) -> bool;

    fn number(&mut self, state: &State<'_>) -> u32;
    fn get(&self, state: u32) -> State<'m>;
}

/// The state after a step, and what it costs.
pub(super) struct Stepped {
    pub(super) state: u32,
    /// How many words of memory the model made for it.
    pub(super) made: u64,
    /// How many words the table has grown by: none if it knew the state.
    pub(super) held: u64,
}

/// A state outside of a search. It lies in a place of its model, until it is dropped.
pub(super) struct State<'m> {
    places: &'m dyn Places,
    place: usize,
}

/// Keeps the values of [`State`]s.
trait Places {
    fn duplicate(&self, place: usize) -> usize;
    fn free(&self, place: usize);
    fn are_equal(&self, one: usize, other: usize) -> bool;
    fn hash(&self, place: usize) -> u64;
}

impl Clone for State<'_> {
    fn clone(&self) -> Self {
        Self { places: self.places, place: self.places.duplicate(self.place) }
    }
}

impl Drop for State<'_> {
    fn drop(&mut self) {
        self.places.free(self.place);
    }
}

impl PartialEq for State<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.places.are_equal(self.place, other.place)
    }
}

impl Eq for State<'_> {}

impl Hash for State<'_> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u64(self.places.hash(self.place));
    }
}
