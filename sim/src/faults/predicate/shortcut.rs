//! Reads a length or a number from the state of a node without building its tree.
//!
//! A goal such as `len(log.entries) = 11 and log.entries[-1].term = 8` is evaluated after every event. With the tree of the whole
//! log each time, a run would take quadratic time. These functions follow only the fields of structs and the positions in lists.
//! They return `None` for every other path, which the tree then answers.

use super::datum::Datum;
use super::expr::{Literal, Step};
use crate::support::value::Value;
use crate::support::value::parts::{Container, Label, Part};

/// The length of the list or map that `steps` lead to.
pub(super) fn length_at(state: &dyn Part, steps: &[Step]) -> Option<usize> {
    read_at(state, steps, &|part| {
        let mut shown = 0;
        let shape = part.split(1, &mut |_, _| shown += 1)?;
        let is_collection = matches!(shape.container, Container::List | Container::Map);
        if is_collection && shape.variant.is_none() { Some(shape.left_out + shown) } else { None }
    })
}

/// The number, id or boolean that `steps` lead to.
pub(super) fn scalar_at(state: &dyn Part, steps: &[Step]) -> Option<Datum<'static>> {
    let leaf = |part: &dyn Part| -> Option<Value> {
        let has_parts = part.split(1, &mut |_, _| {}).is_some();
        if has_parts { None } else { Some(part.tree(1)) }
    };
    match Datum::of_value(&read_at(state, steps, &leaf)?) {
        Datum::Bool(truth) => Some(Datum::Bool(truth)),
        Datum::Number(number) => Some(Datum::Number(number)),
        Datum::Id(letter, number) => Some(Datum::Id(letter, number)),
        _ => None,
    }
}

type Read<'a, T> = &'a dyn Fn(&dyn Part) -> Option<T>;

/// Applies `read` to the part that `steps` lead to.
fn read_at<T>(data: &dyn Part, steps: &[Step], read: Read<'_, T>) -> Option<T> {
    let Some((step, rest)) = steps.split_first() else { return read(data) };
    let read_rest = |part: &dyn Part| read_at(part, rest, read);
    match step {
        Step::Field(name) => read_field(data, name, &read_rest),
        Step::Index(Literal::Int(position)) => read_element(data, *position, &read_rest),
        Step::Index(_) => None,
    }
}

fn read_field<T>(data: &dyn Part, name: &str, read: Read<'_, T>) -> Option<T> {
    let mut found = None;
    let shape = data.split(1, &mut |label, part| {
        if matches!(label, Label::Field(field) if field == name) {
            found = read(part);
        }
    })?;
    if shape.variant.is_none() { found } else { None }
}

/// A negative `position` counts from the end, and takes constant time.
fn read_element<T>(data: &dyn Part, position: i128, read: Read<'_, T>) -> Option<T> {
    let length = length_at(data, &[])?;
    let distance = usize::try_from(position.unsigned_abs()).ok()?;
    let index = if position < 0 { length.checked_sub(distance)? } else { distance };
    // So many elements at the end include the wanted one.
    let needed = length.checked_sub(index)?.max(1);
    let mut next_index = data.split(needed, &mut |_, _| {})?.left_out;
    let mut found = None;
    let shape = data.split(needed, &mut |_, part| {
        if next_index == index {
            found = read(part);
        }
        next_index += 1;
    })?;
    if shape.container == Container::List { found } else { None }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Serialize;

    use super::super::datum::walk;
    use super::*;

    #[derive(Serialize)]
    struct Term(usize);

    #[derive(Serialize)]
    struct Entry {
        term: Term,
        text: &'static str,
    }

    #[derive(Serialize)]
    enum Role {
        Leader { next: Vec<u8> },
    }

    #[derive(Serialize)]
    struct State {
        log: Vec<Entry>,
        votes: BTreeMap<u8, u8>,
        role: Role,
    }

    fn state(length: usize) -> State {
        let log = (0..length).map(|term| Entry { term: Term(term), text: "put" }).collect();
        State { log, votes: [(1, 7), (2, 8)].into(), role: Role::Leader { next: vec![4] } }
    }

    fn field(name: &str) -> Step {
        Step::Field(name.into())
    }

    const fn index(position: i128) -> Step {
        Step::Index(Literal::Int(position))
    }

    #[test]
    fn lengths_and_elements_are_those_of_the_tree() {
        for length in [0, 1, 2, 3, 20] {
            let state = state(length);
            let tree = Value::of(&state);
            assert_eq!(length_at(&state, &[field("log")]), Some(length));
            for position in -22..22 {
                let steps = [field("log"), index(position), field("term")];
                let found = scalar_at(&state, &steps).unwrap_or(Datum::Missing);
                assert_eq!(found.to_string(), walk(Some(&tree), &steps).to_string(), "{position}");
            }
        }
    }

    #[test]
    fn keys_variants_and_texts_are_left_to_the_tree() {
        let state = state(3);
        assert_eq!(length_at(&state, &[field("votes")]), Some(2));
        assert!(scalar_at(&state, &[field("votes"), index(1)]).is_none());
        assert!(length_at(&state, &[field("role"), field("next")]).is_none());
        assert!(length_at(&state, &[field("log"), index(0)]).is_none());
        assert!(scalar_at(&state, &[field("log"), index(0), field("text")]).is_none());
    }
}
