//! All keys of a model as one object. Its state refers to the states of the keys by numbers.

use std::cell::{Cell, RefCell};
use std::fmt;

use crate::linearizability::erased::{Erased, INITIAL, Operation, Output, StateTable, Typed};
use crate::model::Model;

/// Calls `judge` with a model of all keys. If some operation has no key, that is `model` itself.
pub(super) fn with_model<T>(
    operations: &[Operation],
    model: &dyn Erased,
    judge: impl FnOnce(&dyn Erased) -> T,
) -> T {
    let keys: Option<Vec<_>> = operations.iter().map(|it| model.key(it.input)).collect();
    let Some(key_of) = keys else { return judge(model) };
    let mut keys: Vec<&str> = key_of.iter().map(|key| &**key).collect();
    keys.sort_unstable();
    keys.dedup();
    let mut values = Vec::with_capacity(operations.len());
    for (operation, key) in operations.iter().zip(&key_of) {
        let key = keys.binary_search(&&**key).expect("every key is listed") as u32;
        values.push((Request { model, operation, key }, Response { model, operation }));
    }
    let recorded = values.iter().map(|(request, response)| {
        (request, Some(response).filter(|_| request.operation.output().is_some()))
    });
    let whole =
        Whole { model, keys, states: RefCell::new(model.state_table()), stored: Cell::new(0) };
    judge(&Typed::of(&whole, recorded.collect()))
}

/// A model of all keys of a history.
struct Whole<'a> {
    /// The model of one key.
    model: &'a dyn Erased,
    /// All keys, sorted. A state refers to them by their indexes.
    keys: Vec<&'a str>,
    /// The states of single keys.
    states: RefCell<Box<dyn StateTable<'a> + 'a>>,
    /// The words of memory that the last step stored, until a search is charged for them.
    stored: Cell<usize>,
}

/// The input of an operation.
#[derive(Clone, Copy)]
struct Request<'a> {
    model: &'a dyn Erased,
    operation: &'a Operation,
    /// The index of its key.
    key: u32,
}

/// The output of an operation.
struct Response<'a> {
    model: &'a dyn Erased,
    operation: &'a Operation,
}

impl PartialEq for Request<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.model.is_same_input(self.operation.input, other.operation.input)
    }
}

impl PartialEq for Response<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.model.is_same_output(self.operation.output(), other.operation.output())
    }
}

impl fmt::Debug for Request<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.operation.id.fmt(f)
    }
}

impl fmt::Debug for Response<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.operation.id.fmt(f)
    }
}

fn output<'a>(response: Option<&Response<'a>>) -> Option<&'a Output> {
    response?.operation.output()
}

/// Returns the place of the request's key in the state, or where it would be inserted.
fn place(states: &[(u32, u32)], request: &Request<'_>) -> Result<usize, usize> {
    states.binary_search_by_key(&request.key, |(key, _)| *key)
}

impl<'a> Model for Whole<'a> {
    /// The states of the keys, in the order of the keys. A key that is missing has its initial state.
    type State = Vec<(u32, u32)>;
    type Input = Request<'a>;
    type Output = Response<'a>;

    fn initial(&self) -> Self::State {
        Vec::new()
    }

    fn step(
        &self,
        states: &Self::State,
        request: &Request<'a>,
        response: Option<&Response<'a>>,
    ) -> Option<Self::State> {
        let place = place(states, request);
        let before = place.map_or(INITIAL, |at| states[at].1);
        let stepped =
            self.states.borrow_mut().step(before, request.operation.input, output(response))?;
        self.stored.set(stepped.held as usize);
        let after = stepped.state;
        let mut states = states.clone();
        match place {
            Ok(at) if after == INITIAL => _ = states.remove(at),
            Ok(at) => states[at].1 = after,
            Err(_) if after == INITIAL => {}
            Err(at) => states.insert(at, (request.key, after)),
        }
        Some(states)
    }

    fn answers(
        &self,
        states: &Self::State,
        request: &Request<'a>,
        response: Option<&Response<'a>>,
    ) -> bool {
        let before = place(states, request).map_or(INITIAL, |at| states[at].1);
        self.states.borrow().answers(before, request.operation.input, output(response))
    }

    /// The state of a key is stored once, so it counts for the first state that contains it.
    fn weight(&self, states: &Self::State) -> usize {
        states.len() + self.stored.take()
    }

    fn is_pure(&self, request: &Request<'a>, response: Option<&Response<'a>>) -> bool {
        self.model.is_pure(request.operation.input, output(response))
    }

    fn may_see(
        &self,
        reader: &Request<'a>,
        response: Option<&Response<'a>>,
        writer: &Request<'a>,
        written: Option<&Response<'a>>,
        in_parts: bool,
    ) -> Option<bool> {
        if reader.key != writer.key {
            return Some(false);
        }
        let reader = reader.operation.input;
        let writer = writer.operation.input;
        self.model.may_see(reader, output(response), writer, output(written), in_parts)
    }

    fn builds_on_state(&self, request: &Request<'a>) -> bool {
        self.model.builds_on_state(request.operation.input)
    }

    fn describe(&self, request: &Request<'a>, response: Option<&Response<'a>>) -> String {
        let text = self.model.describe(request.operation.input, output(response));
        let key = self.keys[request.key as usize];
        // A description that contains the key is clear enough.
        if text.contains(key) { text } else { format!("{key}: {text}") }
    }

    fn describe_state(&self, states: &Self::State) -> String {
        let one = |&(key, state): &(u32, u32)| {
            let state = self.states.borrow().get(state);
            format!("{} = {}", self.keys[key as usize], self.model.describe_state(&state))
        };
        let all: Vec<String> = states.iter().map(one).collect();
        if all.is_empty() { "nothing".to_owned() } else { all.join(", ") }
    }
}
