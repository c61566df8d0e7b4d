//! Compares two states of a node, and words each difference: `quota 1000 -> 30`.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::{NodeId, Value};

use crate::run::readable::readable;

/// The most characters of a value in a change.
const VALUE_WIDTH: usize = 56;
/// Lists with at most so many characters are shown whole, because they are mostly tuples.
const SHORT_LIST: usize = 16;

/// The numbers, ids and texts in some data. A story follows them from event to event.
pub(super) type Scalars = BTreeSet<String>;

/// A part of a state that an event has changed.
pub(super) struct Change {
    /// The part, such as `peers[n2].next`.
    pub path: String,
    /// The path without its keys and indices, such as `peers.next`.
    pub field: String,
    /// What happened to it: `3 -> 4`, `+= x` or `-= x`.
    pub text: String,
    /// Those of its keys, and of what came or went.
    pub scalars: Scalars,
    pub kind: ChangeKind,
    /// Whether it adds to a list or set, which keeps what it had.
    pub is_addition: bool,
}

/// A line has room for the earlier kinds first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    Value,
    Removal,
    /// A position in the journal.
    Position,
}

impl Change {
    /// Whether the two parts are the same, or one contains the other.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        let contains = |outer: &str, inner: &str| {
            let rest = inner.strip_prefix(outer);
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
        };
        contains(&self.path, &other.path) || contains(&other.path, &self.path)
    }
}

/// The innermost parts in which two states differ.
pub(super) fn between(before: &Value, after: &Value) -> Vec<Change> {
    let mut changes = vec![];
    compare(&Place::default(), before, after, &mut changes);
    changes
}

#[derive(Clone, Default)]
struct Place {
    path: String,
    field: String,
    keys: Scalars,
}

impl Place {
    fn field(&self, name: &str) -> Self {
        let dot = if self.path.is_empty() { "" } else { "." };
        Self {
            path: format!("{}{dot}{name}", self.path),
            field: format!("{}{dot}{name}", self.field),
            keys: self.keys.clone(),
        }
    }

    fn entry(&self, key: &Value) -> Self {
        // A flattened struct is a map.
        if self.path.is_empty() && matches!(key, Value::Text(_)) {
            return self.field(&key.to_string());
        }
        let name = super::clipped(compact(&readable(key.clone()), false), VALUE_WIDTH);
        let mut place = Self { path: format!("{}[{name}]", self.path), ..self.clone() };
        add_scalars(key, &mut place.keys);
        place
    }

    fn change(&self, text: String, value: &Value) -> Change {
        let Self { path, field, keys: mut scalars } = self.clone();
        add_scalars(value, &mut scalars);
        let path = if path.is_empty() { String::from("state") } else { path };
        let is_position = matches!(value, Value::Id("Position", _));
        let kind = if is_position { ChangeKind::Position } else { ChangeKind::Value };
        Change { path, field, text, scalars, kind, is_addition: false }
    }

    fn removal(&self, text: String, value: &Value) -> Change {
        Change { kind: ChangeKind::Removal, ..self.change(text, value) }
    }

    fn replacement(&self, before: &Value, after: &Value) -> Change {
        let [old, new] = [before, after].map(brief);
        // The beginnings of two long values rarely show their difference.
        let text = if old.len() > VALUE_WIDTH && new.len() > VALUE_WIDTH {
            format!("= {new}")
        } else {
            format!("{old} -> {new}")
        };
        self.change(text, after)
    }
}

fn compare(place: &Place, before: &Value, after: &Value, changes: &mut Vec<Change>) {
    match (before, after) {
        _ if before == after => {}
        (Value::Struct(..), Value::Struct(..)) if !place.path.is_empty() && is_pair(after) => {
            changes.push(place.replacement(before, after));
        }
        (Value::Struct(_, old), Value::Struct(_, new)) => {
            let removed = old.iter().filter(|(name, _)| after.field(name).is_none());
            for (name, _) in new.iter().chain(removed) {
                let [old, new] = [before, after].map(|it| it.field(name).unwrap_or(&Value::Null));
                if old != new {
                    compare(&place.field(name), old, new, changes);
                }
            }
        }
        (Value::Variant(old_kind, old), Value::Variant(kind, new)) if old_kind == kind => {
            compare(place, old, new, changes);
        }
        (Value::Map(old), Value::Map(new)) => compare_maps(place, old, new, changes),
        (Value::List(old), Value::List(new)) => {
            if old.len() == new.len() && brief(after).len() <= SHORT_LIST {
                changes.push(place.replacement(before, after));
            } else {
                compare_lists(place, old, new, changes);
            }
        }
        _ => changes.push(place.replacement(before, after)),
    }
}

/// Whether a struct is two numbers, as a ballot or an id is. It then counts as one value.
fn is_pair(value: &Value) -> bool {
    let Value::Struct(_, fields) = value else { return false };
    let has_id =
        fields.iter().any(|(_, value)| matches!(value, Value::Id("NodeId" | "ClientId", _)));
    has_id && fields.len() == 2 && fields.iter().all(|(_, value)| value.as_int().is_some())
}

fn compare_maps(
    place: &Place,
    old: &[(Value, Value)],
    new: &[(Value, Value)],
    changes: &mut Vec<Change>,
) {
    let (old, new) = without_common_ends(old, new);
    let mut gone: BTreeMap<_, _> = old.iter().map(|entry| (entry.0.to_string(), entry)).collect();
    for (key, value) in new {
        let place = place.entry(key);
        match gone.remove(&key.to_string()) {
            Some((_, before)) => compare(&place, before, value, changes),
            None => changes.push(place.change(format!("= {}", brief(value)), value)),
        }
    }
    for (key, value) in gone.into_values() {
        changes.push(place.entry(key).removal(String::from("removed"), value));
    }
}

fn compare_lists(place: &Place, old: &[Value], new: &[Value], changes: &mut Vec<Change>) {
    let (gone, added) = without_common_ends(old, new);
    // A list that keeps its length is mostly an array, unless its items have moved as in a queue.
    let has_moved = gone.len() > 1 && added.starts_with(&gone[1..]);
    if old.len() == new.len() && !has_moved {
        for (index, (before, after)) in old.iter().zip(new).enumerate() {
            if before != after {
                let place = Place { path: format!("{}[{index}]", place.path), ..place.clone() };
                compare(&place, before, after, changes);
            }
        }
        return;
    }
    let only_in = |items: &[Value], others: &[Value]| {
        Value::List(items.iter().filter(|item| !others.contains(item)).cloned().collect())
    };
    let [gone, added] = [only_in(gone, added), only_in(added, gone)];
    if gone.is_empty() && added.is_empty() {
        changes.push(place.replacement(&Value::List(old.to_vec()), &Value::List(new.to_vec())));
    }
    if !gone.is_empty() {
        changes.push(place.removal(format!("-= {}", brief(&gone)), &gone));
    }
    if !added.is_empty() {
        let change = place.change(format!("+= {}", brief(&added)), &added);
        changes.push(Change { is_addition: true, ..change });
    }
}

fn without_common_ends<'a, T: PartialEq>(old: &'a [T], new: &'a [T]) -> (&'a [T], &'a [T]) {
    let start = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let (old, new) = (&old[start..], &new[start..]);
    let end = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
    (&old[..old.len() - end], &new[..new.len() - end])
}

/// A value in few characters. It has the names of its fields if they fit.
pub(super) fn brief(value: &Value) -> String {
    let value = readable(value.clone());
    let named = compact(&value, true);
    if named.len() <= VALUE_WIDTH {
        return named;
    }
    super::clipped(compact(&value, false), VALUE_WIDTH)
}

fn compact(value: &Value, with_names: bool) -> String {
    let inner = |value| compact(value, with_names);
    let joined = |parts: &mut dyn Iterator<Item = String>| {
        parts.take(VALUE_WIDTH).collect::<Vec<_>>().join(" ")
    };
    match value {
        Value::Null => String::from("none"),
        Value::Text(text) if text.is_empty() => String::from("\"\""),
        Value::List(items) => format!("[{}]", joined(&mut items.iter().map(inner))),
        // The keys of a program's object are the names of its fields.
        Value::Map(entries) if !with_names && entries.iter().all(|(key, _)| is_name(key)) => {
            format!("({})", joined(&mut entries.iter().map(|(_, it)| inner(it))))
        }
        Value::Map(entries) => {
            let mut parts = entries.iter().map(|(key, it)| format!("{}={}", inner(key), inner(it)));
            format!("{{{}}}", joined(&mut parts))
        }
        Value::Struct(_, fields) if with_names && !is_pair(value) => {
            let mut parts = fields.iter().map(|(name, it)| format!("{name}={}", inner(it)));
            format!("({})", joined(&mut parts))
        }
        Value::Struct(_, fields) => {
            format!("({})", joined(&mut fields.iter().map(|(_, it)| inner(it))))
        }
        Value::Variant(name, content) => match **content {
            Value::Null => String::from(*name),
            Value::Struct(..) | Value::List(_) => format!("{name}{}", inner(content)),
            _ => format!("{name}({})", inner(content)),
        },
        Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => value.to_string(),
    }
}

fn is_name(key: &Value) -> bool {
    let Value::Text(text) = key else { return false };
    text.len() > 1 && text.chars().all(|letter| letter.is_alphabetic() || letter == '_')
}

/// Adds the scalars of `value`. Booleans, nodes and positions in a journal do not tell where data came from.
pub(super) fn add_scalars(value: &Value, scalars: &mut Scalars) {
    let mut add = |value| add_scalars(value, scalars);
    match value {
        Value::Null | Value::Bool(_) | Value::Id("NodeId" | "Position", _) => {}
        Value::Int(_) | Value::Id(..) => scalars.extend([value.to_string()]),
        Value::Struct(..) if is_pair(value) => scalars.extend([brief(value)]),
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

/// The words of a text. `c1.3` and `voted_for` are one each.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"._".contains(letter));
    words.map(|word| word.trim_matches('.')).filter(|word| !word.is_empty())
}
