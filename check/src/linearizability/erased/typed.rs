//! Turns numbers back into inputs, outputs and states, and passes them to a model.

use std::borrow::Cow;
use std::cell::{LazyCell, RefCell};
use std::hash::Hash;
use std::sync::mpsc::{self, Receiver, Sender};

use crate::history;
use crate::linearizability::candidate;
use crate::model::{Asked, Automaton, Call, Guard, Model, Rest, Shortcut, Sources};
use crate::pool::Pool;
use crate::table::{self, States, footprint};

use super::{Doubt, Erased, Input, Operation, Output, Partial, Places, Remainder, State};
use super::{StateTable, Stepped};

/// A model, with the values that the numbers stand for.
pub(in crate::linearizability) struct Typed<'a, M: Model> {
    model: &'a M,
    /// The input and the response of each operation of the history.
    recorded: Vec<Asked<'a, M::Input, M::Output>>,
    states: RefCell<Pool<M::State>>,
    partial: RefCell<Pool<M::Output>>,
    /// The places in `partial` that are no longer needed.
    dropped: (Sender<usize>, Receiver<usize>),
}

impl<'a, M: Model> Typed<'a, M> {
    /// Creates the model for these operations, once they are [numbered](super::numbered).
    pub(in crate::linearizability) fn new(
        model: &'a M,
        operations: &'a [history::Operation<M::Input, M::Output>],
    ) -> Self {
        Self::of(model, operations.iter().map(|it| (&it.input, it.output())).collect())
    }

    /// Like [`new`](Self::new), for the input and the response of each operation.
    pub(in crate::linearizability) fn of(
        model: &'a M,
        recorded: Vec<Asked<'a, M::Input, M::Output>>,
    ) -> Self {
        let states = RefCell::new(Pool::new());
        let partial = RefCell::new(Pool::new());
        Self { model, recorded, states, partial, dropped: mpsc::channel() }
    }

    fn input(&self, input: Input) -> &'a M::Input {
        self.recorded[input.0 as usize].0
    }

    fn output<'p>(
        &'p self,
        partial: &'p Pool<M::Output>,
        output: Option<&Output>,
    ) -> Option<&'p M::Output> {
        match output? {
            Output::Recorded(index) => self.recorded[*index as usize].1,
            Output::Partial(output) => Some(&partial[output.place]),
        }
    }

    /// Calls `ask` with the values of this input and output.
    fn with_values<T>(
        &self,
        input: Input,
        output: Option<&Output>,
        ask: impl FnOnce(&M::Input, Option<&M::Output>) -> T,
    ) -> T {
        ask(self.input(input), self.output(&self.partial.borrow(), output))
    }

    fn calls<'p>(
        &'p self,
        partial: &'p Pool<M::Output>,
        operations: &[&Operation],
    ) -> Vec<Call<'p, M::Input, M::Output>> {
        let call = |(operation, (invoked, returned)): (&&Operation, (u32, u32))| Call {
            process: operation.process,
            input: self.input(operation.input),
            output: self.output(partial, operation.output()),
            invoked,
            returned,
        };
        operations.iter().zip(candidate::ranks(operations)).map(call).collect()
    }

    fn keep_state(&self, state: M::State) -> State<'_> {
        State { places: &self.states, place: self.states.borrow_mut().insert(state) }
    }

    fn keep_partial(&self, output: M::Output) -> Output {
        let (sender, receiver) = &self.dropped;
        let mut partial = self.partial.borrow_mut();
        for place in receiver.try_iter() {
            partial.remove(place);
        }
        let place = partial.insert(output);
        Output::Partial(Box::new(Partial { place, dropped: sender.clone() }))
    }
}

impl<M: Model> Erased for Typed<'_, M> {
    fn initial(&self) -> State<'_> {
        self.keep_state(self.model.initial())
    }

    fn step(&self, state: &State<'_>, input: Input, output: Option<&Output>) -> Option<State<'_>> {
        let after = self.with_values(input, output, |input, output| {
            self.model.step(&self.states.borrow()[state.place], input, output)
        })?;
        Some(self.keep_state(after))
    }

    fn answers(&self, state: &State<'_>, input: Input, output: Option<&Output>) -> bool {
        let state = &self.states.borrow()[state.place];
        self.with_values(input, output, |input, output| self.model.answers(state, input, output))
    }

    fn weight(&self, state: &State<'_>) -> usize {
        self.model.weight(&self.states.borrow()[state.place])
    }

    fn key(&self, input: Input) -> Option<Cow<'_, str>> {
        self.model.key(self.input(input))
    }

    fn keys(&self, input: Input) -> Vec<Cow<'_, str>> {
        self.model.keys(self.input(input))
    }

    fn observes(&self, input: Input, output: Option<&Output>) -> bool {
        self.with_values(input, output, |input, output| self.model.observes(input, output))
    }

    fn is_pure(&self, input: Input, output: Option<&Output>) -> bool {
        self.with_values(input, output, |input, output| self.model.is_pure(input, output))
    }

    fn builds_on_state(&self, input: Input) -> bool {
        self.model.builds_on_state(self.input(input))
    }

    fn replaces(&self, input: Input, output: Option<&Output>) -> bool {
        self.with_values(input, output, |input, output| self.model.replaces(input, output))
    }

    fn may_see(
        &self,
        input: Input,
        output: Option<&Output>,
        writer: Input,
        written: Option<&Output>,
        in_parts: bool,
    ) -> Option<bool> {
        let partial = self.partial.borrow();
        self.model.may_see(
            self.input(input),
            self.output(&partial, output),
            self.input(writer),
            self.output(&partial, written),
            in_parts,
        )
    }

    fn observed(
        &self,
        reader: &Operation,
        writers: &[&Operation],
        in_parts: bool,
        doubt: Doubt,
    ) -> Vec<usize> {
        let model = self.model;
        let partial = self.partial.borrow();
        let input = self.input(reader.input);
        let output = self.output(&partial, reader.output());
        let initial = LazyCell::new(|| model.initial());
        let needs_writer =
            LazyCell::new(|| output.is_some() && !model.answers(&initial, input, output));
        let explains = |writer| {
            model
                .step(&initial, writer, None)
                .is_some_and(|state| model.answers(&state, input, output))
        };
        let mut observed = Vec::new();
        for (index, writer) in writers.iter().enumerate() {
            let written = self.output(&partial, writer.output());
            let writer = self.input(writer.input);
            // A pure operation has no effect to observe.
            if model.is_pure(writer, written) {
                continue;
            }
            let promised = model.may_see(input, output, writer, written, in_parts);
            if promised
                .unwrap_or_else(|| doubt == Doubt::Assume || (*needs_writer && explains(writer)))
            {
                observed.push(index);
            }
        }
        observed
    }

    fn explains(&self, operations: &[&Operation], order: &[usize]) -> bool {
        let partial = self.partial.borrow();
        let asked = |&index: &usize| {
            let operation = operations[index];
            (self.input(operation.input), self.output(&partial, operation.output()))
        };
        self.model.explains(&order.iter().map(asked).collect::<Vec<_>>())
    }

    fn certain(&self, operations: &[&Operation]) -> Vec<usize> {
        self.model.certain(&self.calls(&self.partial.borrow(), operations))
    }

    fn shortcut(&self, operations: &[&Operation]) -> Option<Shortcut> {
        self.model.shortcut(&self.calls(&self.partial.borrow(), operations))
    }

    fn automaton(&self, operations: &[&Operation]) -> Option<Automaton> {
        self.model.automaton(&self.calls(&self.partial.borrow(), operations))
    }

    fn remainder(&self, operations: &[&Operation]) -> Option<Remainder<'_>> {
        let remainder = self.model.remainder(&self.calls(&self.partial.borrow(), operations))?;
        Some(Box::new(move |index, is_removed| match remainder(index, is_removed) {
            Rest::Whole => Rest::Whole,
            Rest::Part(output, words) => Rest::Part(self.keep_partial(output), words),
            Rest::Nothing => Rest::Nothing,
        }))
    }

    fn sources(&self, read: &Operation, writes: &[&Operation]) -> Option<Sources> {
        let writes: Vec<_> = writes.iter().map(|write| self.input(write.input)).collect();
        self.with_values(read.input, read.output(), |input, output| {
            self.model.sources(input, output?, &writes)
        })
    }

    fn describe(&self, input: Input, output: Option<&Output>) -> String {
        self.with_values(input, output, |input, output| self.model.describe(input, output))
    }

    fn describe_action(&self, input: Input, output: Option<&Output>) -> Option<String> {
        self.with_values(input, output, |input, output| self.model.describe_action(input, output))
    }

    fn describe_expected(&self, state: &State<'_>, input: Input) -> Option<String> {
        self.model.describe_expected(&self.states.borrow()[state.place], self.input(input))
    }

    fn describe_responses(&self, state: &State<'_>, input: Input) -> Vec<String> {
        self.model.describe_responses(&self.states.borrow()[state.place], self.input(input))
    }

    fn describe_state(&self, state: &State<'_>) -> String {
        self.model.describe_state(&self.states.borrow()[state.place])
    }

    fn is_same_input(&self, one: Input, other: Input) -> bool {
        self.input(one) == self.input(other)
    }

    fn is_same_output(&self, one: Option<&Output>, other: Option<&Output>) -> bool {
        let partial = self.partial.borrow();
        self.output(&partial, one) == self.output(&partial, other)
    }

    fn debug_input(&self, input: Input) -> String {
        format!("{:?}", self.input(input))
    }

    fn debug_output(&self, output: &Output) -> String {
        let partial = self.partial.borrow();
        format!("{:?}", self.output(&partial, Some(output)).expect("the response was recorded"))
    }

    fn state_table(&self) -> Box<dyn StateTable<'_> + '_> {
        let mut states = States::new();
        states.number(self.model.initial());
        Box::new(TypedTable { typed: self, states, guard: None })
    }
}

struct TypedTable<'m, 'a, M: Model> {
    typed: &'m Typed<'a, M>,
    states: States<M::State>,
    guard: Option<Guard<M::State>>,
}

impl<'m, M: Model> StateTable<'m> for TypedTable<'m, '_, M> {
    fn step(&mut self, state: u32, input: Input, output: Option<&Output>) -> Option<Stepped> {
        let model = self.typed.model;
        let before = self.states.get(state);
        let step = |input: &_, output: Option<&_>| model.step(before, input, output);
        let after = self.typed.with_values(input, output, step)?;
        let weight = model.weight(&after);
        let known = self.states.len();
        let state = self.states.number(after);
        let is_new = self.states.len() > known;
        let held = if is_new { footprint(self.states.get(state), weight) } else { 0 };
        Some(Stepped { state, made: weight as u64, held })
    }

    fn answers(&self, state: u32, input: Input, output: Option<&Output>) -> bool {
        let model = self.typed.model;
        let state = self.states.get(state);
        self.typed.with_values(input, output, |input, output| model.answers(state, input, output))
    }

    fn guard(&mut self, operations: &[&Operation]) -> bool {
        let partial = self.typed.partial.borrow();
        self.guard = self.typed.model.guard(&self.typed.calls(&partial, operations));
        self.guard.is_some()
    }

    fn allows(&self, index: usize, state: u32) -> bool {
        self.guard.as_ref().is_none_or(|allows| allows(index, self.states.get(state)))
    }

    fn number(&mut self, state: &State<'_>) -> u32 {
        self.states.number_of(&self.typed.states.borrow()[state.place])
    }

    fn get(&self, state: u32) -> State<'m> {
        self.typed.keep_state(self.states.get(state).clone())
    }
}

impl<S: Clone + Eq + Hash> Places for RefCell<Pool<S>> {
    fn duplicate(&self, place: usize) -> usize {
        let state = self.borrow()[place].clone();
        self.borrow_mut().insert(state)
    }

    fn free(&self, place: usize) {
        self.borrow_mut().remove(place);
    }

    fn are_equal(&self, one: usize, other: usize) -> bool {
        let states = self.borrow();
        states[one] == states[other]
    }

    fn hash(&self, place: usize) -> u64 {
        table::hash(&self.borrow()[place])
    }
}
