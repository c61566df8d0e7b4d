//! Compares two states of a node, and words each difference: `quota 1000 -> 30`.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::{NodeId, Value};

use super::Notation;
use crate::run::notation::{default_label, is_ballot, key_text};
use crate::support::wrap::clipped;

/// The most characters of a value in a change.
const VALUE_WIDTH: usize = 72;
/// An old value with at most so many characters is shown on narrow screens too.
const SHORT_VALUE: usize = 6;
/// Lists with at most so many characters are shown whole, because they are mostly tuples.
const SHORT_LIST: usize = 16;

/// A map or struct with more characters is divided into [`Piece`]s.
const MAX_PIECE_WIDTH: usize = 40;

/// The path of a state that has no fields, such as an enum.
pub(super) const WHOLE_STATE: &str = "state";

/// The numbers, ids and texts in some data. A story follows them from event to event.
pub(super) type Scalars = BTreeSet<String>;

/// A part of a state that an event has changed.
pub(super) struct Change {
    /// The part, such as `peers[n2].next`.
    pub path: String,
    /// The path without its keys and indices, such as `peers.next`.
    pub field: String,
    edit: Edit,
    /// What came or went.
    value: Value,
    /// Those of its keys, and of what came or went.
    pub scalars: Scalars,
    pub kind: ChangeKind,
}

enum Edit {
    /// The part is new.
    Insert,
    /// It had this value.
    Replace(Value),
    Remove,
    AddItems,
    RemoveItems,
}

/// A row has the earlier kinds first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    Value,
    Removal,
    /// A position in the journal, or a queue of effects that wait for one.
    Position,
}

impl Change {
    /// `quota = 30`, or with the old value `quota 1000 -> 30`. A value that the row's `input` has shown is called by its name there.
    pub(super) fn told(&self, notation: Notation, input: &str, with_old: bool) -> String {
        let path = &self.path;
        let mut value = notation.brief(&self.value, VALUE_WIDTH);
        if let Some((name, text)) = shown_part(&self.value, notation, input) {
            value = clipped(&notation.write(&self.value).replace(&text, &name), VALUE_WIDTH);
        }
        match &self.edit {
            Edit::Replace(old) => {
                let text = notation.brief(old, VALUE_WIDTH);
                let is_short = text.len() <= SHORT_VALUE && *old != Value::Null;
                if with_old || is_short || self.kind == ChangeKind::Removal {
                    format!("{path} {text} -> {value}")
                } else {
                    format!("{path} = {value}")
                }
            }
            Edit::Insert => format!("{path} = {value}"),
            Edit::Remove => format!("{path} removed (was {value})"),
            Edit::AddItems => format!("{path} += {value}"),
            Edit::RemoveItems => format!("{path} -= {value}"),
        }
    }

    /// `queue -= the same`, if it removes the items that `other` has added elsewhere.
    pub(super) fn told_as_move(&self, other: &Self) -> Option<String> {
        let is_move = matches!((&self.edit, &other.edit), (Edit::RemoveItems, Edit::AddItems));
        if is_move && self.value == other.value {
            Some(format!("{} -= the same", self.path))
        } else {
            None
        }
    }

    pub(super) fn is_time(&self) -> bool {
        matches!(self.value, Value::Id("SimTime" | "LocalTime" | "WallTime", _))
    }

    /// By how much a whole number has grown.
    pub(super) const fn difference(&self) -> Option<i128> {
        match (&self.edit, &self.value) {
            (Edit::Replace(Value::Int(old)), Value::Int(new)) => Some(new.saturating_sub(*old)),
            _ => None,
        }
    }

    /// Whether it adds to a list, set or text, which keeps what it had.
    pub(super) fn is_addition(&self) -> bool {
        match (&self.edit, &self.value) {
            (Edit::Replace(Value::Text(old)), Value::Text(new)) => new.starts_with(old),
            (edit, _) => matches!(edit, Edit::AddItems),
        }
    }

    /// Whether it has one of these values. Small numbers occur everywhere, so they do not count.
    pub(super) fn has_any(&self, values: &Scalars) -> bool {
        self.scalars.intersection(values).any(|value| value.parse::<u8>().is_err())
    }

    /// Whether the two parts are the same, or one contains the other.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        paths_overlap(&self.path, &other.path)
    }

    /// The change without its keys and numbers.
    pub(super) fn transition(&self) -> Transition<'_> {
        let mut from = Labels::new();
        if let Edit::Replace(old) = &self.edit {
            add_labels(old, &mut from);
        }
        let mut to = Labels::new();
        add_labels(&self.value, &mut to);
        let is_decrease = self.difference().is_some_and(i128::is_negative);
        Transition { field: &self.field, kind: self.kind, from, to, is_decrease }
    }
}

/// The names of the variants in some data, its booleans, and its texts that are single words, such as `"done"`.
pub(super) type Labels = BTreeSet<String>;

/// What changes of different entries have in common: `jobs[1].state Running -> Done` has the transition of `jobs[7]`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Transition<'a> {
    field: &'a str,
    kind: ChangeKind,
    from: Labels,
    to: Labels,
    is_decrease: bool,
}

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

/// Whether two paths are the same, or one leads into the other, as `jobs` and `jobs[1].state` do.
fn paths_overlap(one: &str, other: &str) -> bool {
    let contains = |outer: &str, inner: &str| {
        let rest = inner.strip_prefix(outer);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
    };
    contains(one, other) || contains(other, one)
}

/// A field of a state, or an entry of a long map in it.
pub(super) struct Piece {
    /// The path that a [`Change`] of it has. It is empty for a state without fields.
    pub path: String,
    pub value: Value,
    pub entry: Option<MapEntry>,
}

/// Where a piece stands in its map.
pub(super) struct MapEntry {
    /// The path of the map.
    pub map: String,
    pub key: Value,
}

impl Piece {
    /// Whether `change` has changed this piece.
    pub(super) fn has(&self, change: &Change) -> bool {
        self.path.is_empty() || paths_overlap(&self.path, &change.path)
    }

    /// Whether both are entries of one map.
    pub(super) fn is_sibling_of(&self, other: &Self) -> bool {
        matches!((&self.entry, &other.entry), (Some(own), Some(other)) if own.map == other.map)
    }
}

/// The pieces of which a state consists, in its own order.
pub(super) fn pieces(state: &Value) -> Vec<Piece> {
    let mut pieces = vec![];
    add_pieces(&Place::default(), state, &mut pieces);
    pieces
}

fn add_pieces(place: &Place, value: &Value, pieces: &mut Vec<Piece>) {
    let is_root = place.path.is_empty();
    let is_divided = is_root || Notation::RUST.write(value).len() > MAX_PIECE_WIDTH;
    match value {
        Value::Struct(_, fields) if is_divided && !fields.is_empty() => {
            for (name, field) in fields {
                add_pieces(&place.field(name), field, pieces);
            }
        }
        // The state of a program is a map from the names of its variables.
        Value::Map(variables) if is_root && !variables.is_empty() => {
            for (name, variable) in variables {
                add_pieces(&place.entry(name), variable, pieces);
            }
        }
        Value::Map(entries) if is_divided && !entries.is_empty() => {
            for (key, value) in entries {
                let entry = Some(MapEntry { map: place.path.clone(), key: key.clone() });
                pieces.push(Piece { path: place.entry(key).path, value: value.clone(), entry });
            }
        }
        _ => pieces.push(Piece { path: place.path.clone(), value: value.clone(), entry: None }),
    }
}

/// The name and the text of the first long part of `value` that `input` has as `name=text`, or that is the input itself.
fn shown_part(value: &Value, notation: Notation, input: &str) -> Option<(String, String)> {
    let parts: Vec<&Value> = match value {
        Value::List(items) => items.iter().collect(),
        Value::Map(entries) => entries.iter().map(|(_, entry)| entry).collect(),
        Value::Struct(_, fields) => fields.iter().map(|(_, field)| field).collect(),
        Value::Variant(_, content) => vec![content],
        _ => return None,
    };
    let text = notation.write(value);
    match input.split_once(&format!("={text}")) {
        _ if text.len() <= SHORT_LIST => None,
        Some((before, _)) => {
            Some((format!("input.{}", words(before).last().filter(|it| is_name(it))?), text))
        }
        None if let Some(kind) = value.kind()
            && input.ends_with(&default_label(value.clone())) =>
        {
            Some((format!("{kind}(..)"), text))
        }
        None => parts.into_iter().find_map(|part| shown_part(part, notation, input)),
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
        // A flattened struct is a map, and so is a program's object.
        if matches!(key, Value::Text(text) if self.path.is_empty() || is_name(text)) {
            return self.field(&key.to_string());
        }
        let name = clipped(&key_text(key), VALUE_WIDTH);
        let mut place = Self { path: format!("{}[{name}]", self.path), ..self.clone() };
        add_scalars(key, &mut place.keys);
        place
    }

    fn change(&self, edit: Edit, value: &Value) -> Change {
        let Self { path, field, keys: mut scalars } = self.clone();
        add_scalars(value, &mut scalars);
        let path = if path.is_empty() { String::from(WHOLE_STATE) } else { path };
        let kind = match edit {
            _ if begins_with_position(value) => ChangeKind::Position,
            Edit::Remove | Edit::RemoveItems => ChangeKind::Removal,
            Edit::Replace(_) if *value == Value::Null => ChangeKind::Removal,
            _ => ChangeKind::Value,
        };
        Change { path, field, edit, value: value.clone(), scalars, kind }
    }

    fn replacement(&self, before: &Value, after: &Value) -> Change {
        self.change(Edit::Replace(before.clone()), after)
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
            if old.len() == new.len() && Notation::RUST.write(after).len() <= SHORT_LIST {
                changes.push(place.replacement(before, after));
            } else {
                compare_lists(place, old, new, changes);
            }
        }
        _ => changes.push(place.replacement(before, after)),
    }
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
            None => changes.push(place.change(Edit::Insert, value)),
        }
    }
    for (key, value) in gone.into_values() {
        changes.push(place.entry(key).change(Edit::Remove, value));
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
        changes.push(place.change(Edit::RemoveItems, &gone));
    }
    if !added.is_empty() {
        changes.push(place.change(Edit::AddItems, &added));
    }
}

fn without_common_ends<'a, T: PartialEq>(old: &'a [T], new: &'a [T]) -> (&'a [T], &'a [T]) {
    let start = old.iter().zip(new).take_while(|(old, new)| old == new).count();
    let (old, new) = (&old[start..], &new[start..]);
    let end = old.iter().rev().zip(new.iter().rev()).take_while(|(old, new)| old == new).count();
    (&old[..old.len() - end], &new[..new.len() - end])
}

fn is_name(key: &str) -> bool {
    key.len() > 1 && key.chars().all(|letter| letter.is_alphabetic() || letter == '_')
}

/// Adds the scalars of `value`. Booleans, nodes and positions in a journal do not tell where data came from.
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

/// The words of a text. `c1.3` and `voted_for` are one each.
pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"._".contains(letter));
    words.map(|word| word.trim_matches('.')).filter(|word| !word.is_empty())
}
