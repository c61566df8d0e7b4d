//! All keys of a model as one object.
//!
//! Its type does not depend on the model, so the search and the explanations are compiled only once for it. A search
//! refers to the operations of the history by their indexes and to the states of keys by numbers.

use std::cell::{Cell, RefCell};
use std::fmt;

use crate::history::{History, Operation};
use crate::model::Model;
use crate::table::{States, footprint};

/// The index of an operation, and whether its output is included in addition to its input.
type Asked = (u32, bool);

/// A type-erased model, applied to the operations of a history.
trait Object {
    fn step(&self, state: u32, asked: Asked) -> Option<u32>;
    fn answers(&self, state: u32, asked: Asked) -> bool;
    fn take_stored(&self) -> usize;
    fn is_pure(&self, asked: Asked) -> bool;
    fn may_see(&self, reader: Asked, writer: Asked, in_parts: bool) -> Option<bool>;
    fn builds_on_state(&self, operation: u32) -> bool;
    fn describe(&self, asked: Asked) -> String;
    fn describe_state(&self, state: u32) -> String;
    fn has_same_input(&self, one: u32, other: u32) -> bool;
    fn has_same_output(&self, one: u32, other: u32) -> bool;
}

/// A model of one key, with a history.
struct Typed<'a, M: Model> {
    model: &'a M,
    operations: &'a [Operation<M::Input, M::Output>],
    /// The states of single keys. The first one is the initial state.
    states: RefCell<States<M::State>>,
    /// The words of memory that the last step stored, until a search is charged for them.
    stored: Cell<usize>,
}

impl<M: Model> Typed<'_, M> {
    fn asked(&self, (index, has_output): Asked) -> (&M::Input, Option<&M::Output>) {
        let operation = &self.operations[index as usize];
        (&operation.input, operation.output().filter(|_| has_output))
    }
}

impl<M: Model> Object for Typed<'_, M> {
    fn step(&self, state: u32, asked: Asked) -> Option<u32> {
        let (input, output) = self.asked(asked);
        let after = self.model.step(self.states.borrow().get(state), input, output)?;
        let (mut states, weight) = (self.states.borrow_mut(), self.model.weight(&after));
        let known = states.len();
        let number = states.number(after);
        let is_new = states.len() > known;
        self.stored.set(if is_new { footprint(states.get(number), weight) as usize } else { 0 });
        Some(number)
    }
    fn take_stored(&self) -> usize {
        self.stored.take()
    }
    fn answers(&self, state: u32, asked: Asked) -> bool {
        let (input, output) = self.asked(asked);
        self.model.answers(self.states.borrow().get(state), input, output)
    }
    fn is_pure(&self, asked: Asked) -> bool {
        let (input, output) = self.asked(asked);
        self.model.is_pure(input, output)
    }
    fn may_see(&self, reader: Asked, writer: Asked, in_parts: bool) -> Option<bool> {
        let ((input, output), (writer, written)) = (self.asked(reader), self.asked(writer));
        self.model.may_see(input, output, writer, written, in_parts)
    }
    fn builds_on_state(&self, operation: u32) -> bool {
        self.model.builds_on_state(self.asked((operation, false)).0)
    }
    fn describe(&self, asked: Asked) -> String {
        let (input, output) = self.asked(asked);
        let text = self.model.describe(input, output);
        match self.model.key(input) {
            // A description that contains the key is clear enough.
            Some(key) if !text.contains(&*key) => format!("{key}: {text}"),
            Some(_) | None => text,
        }
    }
    fn describe_state(&self, state: u32) -> String {
        self.model.describe_state(self.states.borrow().get(state))
    }
    fn has_same_input(&self, one: u32, other: u32) -> bool {
        self.asked((one, false)).0 == self.asked((other, false)).0
    }
    fn has_same_output(&self, one: u32, other: u32) -> bool {
        self.asked((one, true)).1 == self.asked((other, true)).1
    }
}

/// A model of all keys of a history.
pub(super) struct Whole<'a> {
    object: &'a dyn Object,
    /// All keys, sorted. A state refers to them by their indexes.
    keys: Vec<String>,
    /// For each operation, the index of its key.
    key_of: Vec<u32>,
}

/// Calls `judge` with the model of all keys and its history. Every operation must have a key.
pub(super) fn judge<M: Model, T>(
    history: &History<M::Input, M::Output>,
    model: &M,
    judge: impl FnOnce(&WholeHistory<'_>, &Whole<'_>) -> T,
) -> T {
    let operations = history.operations();
    let mut states = States::new();
    states.number(model.initial());
    let object = Typed { model, operations, states: RefCell::new(states), stored: Cell::new(0) };
    let mut keys: Vec<_> = operations.iter().filter_map(|o| model.key(&o.input)).collect();
    keys.sort_unstable();
    keys.dedup();
    let place = |o: &Operation<M::Input, _>| keys.binary_search(&model.key(&o.input)?).ok();
    let key_of = operations.iter().map(|o| place(o).expect("every key is listed") as u32);
    let whole = Whole {
        object: &object,
        key_of: key_of.collect(),
        keys: keys.iter().map(ToString::to_string).collect(),
    };
    let history = history.numbered(
        |index| Input { object: &object, index },
        |index| Output { object: &object, index },
    );
    judge(&history, &whole)
}

/// A history whose inputs and outputs are indexes.
pub(super) type WholeHistory<'a> = History<Input<'a>, Output<'a>>;

/// The input of an operation.
#[derive(Clone, Copy)]
pub(super) struct Input<'a> {
    object: &'a dyn Object,
    index: u32,
}

/// The output of an operation.
pub(super) struct Output<'a> {
    object: &'a dyn Object,
    index: u32,
}

impl PartialEq for Input<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.object.has_same_input(self.index, other.index)
    }
}

impl PartialEq for Output<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.object.has_same_output(self.index, other.index)
    }
}

impl fmt::Debug for Input<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.object.describe((self.index, false)))
    }
}

impl fmt::Debug for Output<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.object.describe((self.index, true)))
    }
}

/// An output always comes with the input of its own operation.
const fn asked(input: &Input<'_>, output: Option<&Output<'_>>) -> Asked {
    (input.index, output.is_some())
}

impl Whole<'_> {
    /// Returns the index of this operation's key, and the place of the key in the state, or where
    /// it would be inserted.
    fn place(&self, states: &[(u32, u32)], input: &Input<'_>) -> (u32, Result<usize, usize>) {
        let key = self.key_of[input.index as usize];
        (key, states.binary_search_by_key(&key, |(other, _)| *other))
    }
}

/// The number of the initial state of a key.
const INITIAL: u32 = 0;

impl<'a> Model for Whole<'a> {
    /// The states of the keys, in the order of the keys. A key that is missing has its initial state.
    type State = Vec<(u32, u32)>;
    type Input = Input<'a>;
    type Output = Output<'a>;

    fn initial(&self) -> Self::State {
        Vec::new()
    }

    fn step(
        &self,
        states: &Self::State,
        input: &Input<'a>,
        output: Option<&Output<'a>>,
    ) -> Option<Self::State> {
        let (key, place) = self.place(states, input);
        let before = place.map_or(INITIAL, |at| states[at].1);
        let after = self.object.step(before, asked(input, output))?;
        let mut states = states.clone();
        match place {
            Ok(at) if after == INITIAL => _ = states.remove(at),
            Ok(at) => states[at].1 = after,
            Err(_) if after == INITIAL => {}
            Err(at) => states.insert(at, (key, after)),
        }
        Some(states)
    }

    fn answers(
        &self,
        states: &Self::State,
        input: &Input<'a>,
        output: Option<&Output<'a>>,
    ) -> bool {
        let before = self.place(states, input).1.map_or(INITIAL, |at| states[at].1);
        self.object.answers(before, asked(input, output))
    }

    /// The state of a key is stored once, so it counts for the first state that contains it.
    fn weight(&self, states: &Self::State) -> usize {
        states.len() + self.object.take_stored()
    }

    fn is_pure(&self, input: &Input<'a>, output: Option<&Output<'a>>) -> bool {
        self.object.is_pure(asked(input, output))
    }

    fn may_see(
        &self,
        input: &Input<'a>,
        output: Option<&Output<'a>>,
        writer: &Input<'a>,
        written: Option<&Output<'a>>,
        in_parts: bool,
    ) -> Option<bool> {
        if self.key_of[input.index as usize] != self.key_of[writer.index as usize] {
            return Some(false);
        }
        self.object.may_see(asked(input, output), asked(writer, written), in_parts)
    }

    fn builds_on_state(&self, input: &Input<'a>) -> bool {
        self.object.builds_on_state(input.index)
    }

    fn describe(&self, input: &Input<'a>, output: Option<&Output<'a>>) -> String {
        self.object.describe(asked(input, output))
    }

    fn describe_state(&self, states: &Self::State) -> String {
        let one = |(key, state): &(u32, u32)| {
            format!("{} = {}", self.keys[*key as usize], self.object.describe_state(*state))
        };
        let all: Vec<String> = states.iter().map(one).collect();
        if all.is_empty() { "nothing".to_owned() } else { all.join(", ") }
    }
}
