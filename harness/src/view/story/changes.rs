//! Compares two states of a node, and words each difference: `quota 1000 -> 30`.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::{NodeId, Value};

use super::Notation;
use crate::run::readable::readable;
use crate::support::wrap::clipped;

/// The most characters of a value in a change.
const VALUE_WIDTH: usize = 48;
/// An old value with at most so many characters is shown on narrow screens too.
const SHORT_VALUE: usize = 6;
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
    /// What happened to it: `= 4`, `+= x` or `-= x`.
    pub text: String,
    /// The value that was replaced, and the new one.
    replaced: Option<[String; 2]>,
    /// Those of its keys, and of what came or went.
    pub scalars: Scalars,
    pub kind: ChangeKind,
    /// Whether it adds to a list, set or text, which keeps what it had.
    pub is_addition: bool,
    /// The text or the single item that the part has gained.
    pub added: Option<String>,
}

/// A line has room for the earlier kinds first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    Value,
    Removal,
    /// A position in the journal, or a queue of effects that wait for one.
    Position,
}

impl Change {
    /// `quota = 30`, or with the old value `quota 1000 -> 30`.
    pub(super) fn told(&self, with_old: bool) -> String {
        match &self.replaced {
            Some([old, new]) if with_old => format!("{} {old} -> {new}", self.path),
            _ => format!("{} {}", self.path, self.text),
        }
    }

    pub(super) fn has_short_old_value(&self) -> bool {
        self.replaced.as_ref().is_some_and(|[old, _]| old.len() <= SHORT_VALUE && old != "null")
    }

    /// Whether it has one of these values. Small numbers occur everywhere, so they do not count.
    pub(super) fn has_any(&self, values: &Scalars) -> bool {
        self.scalars.intersection(values).any(|value| value.parse::<u8>().is_err())
    }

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
pub(super) fn between(before: &Value, after: &Value, notation: Option<Notation>) -> Vec<Change> {
    let mut changes = vec![];
    compare(&Place { notation, ..Place::default() }, before, after, &mut changes);
    changes
}

#[derive(Clone, Default)]
struct Place {
    path: String,
    field: String,
    keys: Scalars,
    notation: Option<Notation>,
}

impl Place {
    fn brief(&self, value: &Value) -> String {
        match self.notation {
            Some(notation) => clipped(&(notation.value)(value), VALUE_WIDTH),
            None => brief(value),
        }
    }

    fn field(&self, name: &str) -> Self {
        let dot = if self.path.is_empty() { "" } else { "." };
        Self {
            path: format!("{}{dot}{name}", self.path),
            field: format!("{}{dot}{name}", self.field),
            keys: self.keys.clone(),
            notation: self.notation,
        }
    }

    fn entry(&self, key: &Value) -> Self {
        // A flattened struct is a map, and so is a program's object.
        if matches!(key, Value::Text(text) if self.path.is_empty() || is_name(text)) {
            return self.field(&key.to_string());
        }
        let name = clipped(&key_text(&readable(key.clone())), VALUE_WIDTH);
        let mut place = Self { path: format!("{}[{name}]", self.path), ..self.clone() };
        add_scalars(key, &mut place.keys);
        place
    }

    fn change(&self, text: String, value: &Value) -> Change {
        let Self { path, field, keys: mut scalars, .. } = self.clone();
        add_scalars(value, &mut scalars);
        let path = if path.is_empty() { String::from("state") } else { path };
        let kind =
            if begins_with_position(value) { ChangeKind::Position } else { ChangeKind::Value };
        let added = match value {
            Value::Text(text) => Some(text.clone()),
            Value::List(items) if items.len() == 1 => Some(items[0].to_string()),
            _ => None,
        };
        Change { path, field, text, replaced: None, scalars, kind, is_addition: false, added }
    }

    fn removal(&self, text: String, value: &Value) -> Change {
        let change = self.change(text, value);
        Change { kind: change.kind.max(ChangeKind::Removal), added: None, ..change }
    }

    fn replacement(&self, before: &Value, after: &Value) -> Change {
        let [old, new] = [before, after].map(|value| self.brief(value));
        let mut change = self.change(format!("= {new}"), after);
        // The beginnings of two long values rarely show their difference.
        if old.len().min(new.len()) <= VALUE_WIDTH / 2 {
            change.replaced = Some([old, new]);
        }
        if *after == Value::Null {
            change.kind = change.kind.max(ChangeKind::Removal);
        }
        if let (Value::Text(old), Value::Text(new)) = (before, after)
            && let Some(suffix) = new.strip_prefix(old)
        {
            change.added = Some(suffix.into());
            change.is_addition = !old.is_empty();
        }
        change
    }
}

fn begins_with_position(value: &Value) -> bool {
    match value {
        Value::List(items) => items.first().is_some_and(begins_with_position),
        _ => matches!(value, Value::Id("Position", _)),
    }
}

fn compare(place: &Place, before: &Value, after: &Value, changes: &mut Vec<Change>) {
    match (before, after) {
        _ if before == after => {}
        (Value::Struct(..), Value::Struct(..)) if !place.path.is_empty() && is_ballot(after) => {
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

/// Whether a struct is a node or client with a few numbers, as a ballot or an id is. It then counts as one value.
fn is_ballot(value: &Value) -> bool {
    let Value::Struct(name, fields) = value else { return false };
    let has_id = fields.iter().any(|(name, value)| {
        matches!(value, Value::Id("NodeId" | "ClientId", _)) || matches!(*name, "node" | "pid")
    });
    // Longer ones are mostly records, whose fields need their names.
    let most = if name.contains("Ballot") || name.ends_with("Id") { 4 } else { 2 };
    has_id
        && (2..=most).contains(&fields.len())
        && fields.iter().all(|(_, value)| value.as_int().is_some())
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
            None => changes.push(place.change(format!("= {}", place.brief(value)), value)),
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
        changes.push(place.removal(format!("-= {}", place.brief(&gone)), &gone));
    }
    if !added.is_empty() {
        let change = place.change(format!("+= {}", place.brief(&added)), &added);
        changes.push(Change { is_addition: true, ..change });
    }
}

fn without_common_ends<'a, T: PartialEq>(old: &'a [T], new: &'a [T]) -> (&'a [T], &'a [T]) {
    let start = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let (old, new) = (&old[start..], &new[start..]);
    let end = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
    (&old[..old.len() - end], &new[..new.len() - end])
}

/// A value in few characters. A long one loses its empty fields and then its end, but not the names of its fields.
pub(super) fn brief(value: &Value) -> String {
    let value = readable(value.clone());
    let whole = compact(&value, true);
    if whole.len() <= VALUE_WIDTH {
        return whole;
    }
    clipped(&compact(&value, false), VALUE_WIDTH)
}

/// A message or request with named fields, in the form of a program's: `Prepare key=a ballot=1.n2`. `None` for other data.
pub(super) fn as_label(value: &Value) -> Option<String> {
    let Value::Variant(name, content) = readable(value.clone()) else { return None };
    let Value::Struct(_, fields) = *content else {
        return Some(format!("{name} {}", as_label(&content)?));
    };
    let fields = fields.iter().map(|(name, value)| format!(" {name}={}", compact(value, true)));
    Some(String::from(name) + &fields.collect::<String>())
}

fn compact(value: &Value, with_empty: bool) -> String {
    let inner = |value| compact(value, with_empty);
    let joined = |parts: &mut dyn Iterator<Item = String>| {
        parts.take(VALUE_WIDTH).collect::<Vec<_>>().join(" ")
    };
    let fields_joined = |parts: &mut dyn Iterator<Item = String>| {
        let mut parts: Vec<_> = parts.take(VALUE_WIDTH).collect();
        // A long field must not push the short ones out.
        parts.sort_by_key(|part| !with_empty && part.len() > VALUE_WIDTH / 2);
        parts.join(" ")
    };
    let field = |name: &str, value| {
        let text = inner(value);
        let is_empty = matches!(text.as_str(), "null" | "[]" | "{}" | "()");
        (with_empty || !is_empty).then(|| format!("{name}={text}"))
    };
    match value {
        Value::Null => String::from("null"),
        Value::Text(text) if looks_like_no_text(text) => format!("\"{text}\""),
        Value::List(items) => format!("[{}]", joined(&mut items.iter().map(inner))),
        Value::Map(entries) => {
            let mut parts = entries.iter().filter_map(|(key, it)| field(&key_text(key), it));
            format!("{{{}}}", fields_joined(&mut parts))
        }
        Value::Struct(_, fields) if is_ballot(value) => {
            fields.iter().map(|(_, it)| it.to_string()).collect::<Vec<_>>().join(".")
        }
        Value::Struct(_, fields) => {
            format!(
                "({})",
                fields_joined(&mut fields.iter().filter_map(|(name, it)| field(name, it)))
            )
        }
        Value::Variant(name, content) => match **content {
            Value::Null => String::from(*name),
            Value::Struct(..) | Value::List(_) if !is_ballot(content) => {
                format!("{name}{}", inner(content))
            }
            _ => format!("{name}({})", inner(content)),
        },
        Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => value.to_string(),
    }
}

/// A key has no quotes, because JSON turns all keys into text.
fn key_text(key: &Value) -> String {
    match key {
        Value::Text(text) => text.clone(),
        Value::Struct(_, fields) if !is_ballot(key) => {
            fields.iter().map(|(_, value)| key_text(value)).collect::<Vec<_>>().join(" ")
        }
        _ => compact(key, true),
    }
}

fn is_name(key: &str) -> bool {
    key.len() > 1 && key.chars().all(|letter| letter.is_alphabetic() || letter == '_')
}

fn looks_like_no_text(text: &str) -> bool {
    matches!(text, "" | "null" | "true" | "false") || text.parse::<i64>().is_ok()
}

/// Adds the scalars of `value`. Booleans, nodes and positions in a journal do not tell where data came from.
pub(super) fn add_scalars(value: &Value, scalars: &mut Scalars) {
    let mut add = |value| add_scalars(value, scalars);
    match value {
        Value::Null | Value::Bool(_) | Value::Id("NodeId" | "Position", _) => {}
        Value::Int(_) | Value::Id(..) => scalars.extend([value.to_string()]),
        Value::Struct(..) if is_ballot(value) => scalars.extend([brief(value)]),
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
