//! Takes a value apart into what identifies it, and what classifies it.
//!
//! The *scalars* of `Finish { job: 17, by: n2, ok: true }` are `17`: a trace follows them from event to event.
//! Its *labels* are `Finish` and `true`: they tell which events are alike.

use std::collections::BTreeSet;

use orrery_run::notation::is_ballot;
use orrery_sim::{NodeId, Value};

use super::Notation;

/// The numbers, ids and words in some data.
pub(super) type Scalars = BTreeSet<String>;

/// The names of the variants in some data, its booleans, and its texts that are single words, such as `"done"`.
pub(super) type Labels = BTreeSet<String>;

/// Adds the scalars of `value`. Booleans, nodes and positions in a journal do not tell where data came from, so they are none.
pub(super) fn add_scalars(value: &Value, scalars: &mut Scalars) {
    let mut add = |value| add_scalars(value, scalars);
    match value {
        Value::Null | Value::Bool(_) | Value::Id("NodeId" | "Position", _) => {}
        Value::Int(_) | Value::Id(..) => scalars.extend([value.to_string()]),
        Value::Struct(..) if is_ballot(value) => scalars.extend([Notation::RUST.write(value)]),
        Value::Text(text) => {
            let is_node = |word: &str| word.parse::<NodeId>().is_ok();
            scalars.extend(words(text).filter(|word| !is_node(word)).map(String::from));
        }
        Value::List(items) => items.iter().for_each(add),
        Value::Struct(_, fields) => fields.iter().map(|(_, value)| value).for_each(add),
        Value::Map(entries) => entries.iter().flat_map(|(key, value)| [key, value]).for_each(add),
        Value::Variant(_, content) => add(content),
    }
}

/// Adds the labels of `value`.
pub(super) fn add_labels(value: &Value, labels: &mut Labels) {
    let mut add = |value| add_labels(value, labels);
    match value {
        Value::Bool(_) => labels.extend([value.to_string()]),
        Value::Text(text) if is_name(text) => labels.extend([text.clone()]),
        Value::Null | Value::Int(_) | Value::Id(..) | Value::Text(_) => {}
        Value::List(items) => items.iter().for_each(add),
        Value::Struct(_, fields) => fields.iter().map(|(_, field)| field).for_each(add),
        Value::Map(entries) => entries.iter().map(|(_, entry)| entry).for_each(add),
        Value::Variant(name, content) => {
            add(content);
            labels.insert((*name).into());
        }
    }
}

/// The words of a text. `c1.3` and `voted_for` are one each.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"._".contains(letter));
    words.map(|word| word.trim_matches('.')).filter(|word| !word.is_empty())
}

/// Whether a word could be the name of a field. A single letter is mostly the key of a workload.
pub(super) fn is_name(word: &str) -> bool {
    word.len() > 1 && word.chars().all(|letter| letter.is_alphabetic() || letter == '_')
}
