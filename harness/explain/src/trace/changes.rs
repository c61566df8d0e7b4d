//! Compares two states of a node, and describes each difference.
//!
//! A *change* is an innermost part in which the states differ. Its *path* names that part, and its *field* is the path without keys.
//!
//! ```text
//! before                      after                       change                        field
//! quota: 1000                 quota: 30                   quota 1000 -> 30              quota
//! peers: {n2: {next: 4}}      peers: {n2: {next: 5}}      peers[n2].next 4 -> 5         peers.next
//! votes: [n1]                 votes: [n1, n2]             votes += [n2]                 votes
//! locks: {a: c1}              locks: {}                   locks[a] removed (was c1)     locks
//! ```

use std::collections::BTreeMap;

use orrery_run::notation::{default_label, is_ballot};
use orrery_run::text::clipped;
use orrery_sim::Value;

use super::Notation;
use super::path::{self, Path, WHOLE_STATE};
use super::scalars::{Labels, Scalars, add_labels, add_scalars, is_name, words};
use crate::differing::Differing;

/// The most characters of a value in a change.
const MAX_VALUE_WIDTH: usize = 72;
/// An old value with at most this many characters is shown on narrow screens too.
const MAX_SHORT_VALUE: usize = 6;
/// A value with at most this many characters is written whole. Such a list is mostly a tuple, such as `[3 red]`.
const MAX_SHORT_LIST: usize = 16;

/// A part of a state that an event has changed.
pub(super) struct Change {
    /// The part, such as `peers[n2].next`.
    pub path: String,
    /// The path without its keys and indices, such as `peers.next`.
    pub field: String,
    edit: Edit,
    /// The value that came or went.
    value: Value,
    /// The scalars of the path's keys, and of the value.
    pub scalars: Scalars,
    pub kind: ChangeKind,
}

enum Edit {
    /// A map has gained this entry.
    Insert,
    /// The part had this other value before.
    Replace(Value),
    /// A map has lost this entry.
    Remove,
    /// A list or set has gained these items.
    AddItems,
    /// A list or set has lost these items.
    RemoveItems,
}

/// How much a change says to a reader. A row has the earlier kinds first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeKind {
    Value,
    /// Something is removed, or has become `None`.
    Removal,
    /// A position in the journal, or a queue of effects that wait for one.
    Position,
}

/// When the words for a replaced value have the old value too.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum OldValue {
    Always,
    /// Only if it is short, or if the new value is `None` and says nothing by itself.
    IfNeeded,
}

/// What changes of different entries have in common: `jobs[1].state Running -> Done` has the transition of `jobs[7]`.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Transition<'a> {
    field: &'a str,
    kind: ChangeKind,
    from: Labels,
    to: Labels,
    is_decrease: bool,
}

impl Change {
    fn new(path: &Path, edit: Edit, value: &Value) -> Self {
        let mut scalars = path.keys.clone();
        add_scalars(value, &mut scalars);
        let kind = match edit {
            _ if begins_with_position(value) => ChangeKind::Position,
            Edit::Remove | Edit::RemoveItems => ChangeKind::Removal,
            Edit::Replace(_) if *value == Value::Null => ChangeKind::Removal,
            _ => ChangeKind::Value,
        };
        let text = if path.is_root() { WHOLE_STATE } else { &path.text };
        Self {
            path: text.into(),
            field: path.field.clone(),
            edit,
            value: value.clone(),
            scalars,
            kind,
        }
    }

    fn replacement(path: &Path, before: &Value, after: &Value) -> Self {
        Self::new(path, Edit::Replace(before.clone()), after)
    }

    /// `quota = 30`, or with the old value `quota 1000 -> 30`. `input` is the text of the row's input.
    pub(super) fn describe(&self, notation: Notation, input: &str, old_value: OldValue) -> String {
        let path = &self.path;
        let value = match Quotation::of(&self.value, notation, input) {
            Some(Quotation { text, name }) => {
                clipped(&notation.write(&self.value).replace(&text, &name), MAX_VALUE_WIDTH)
            }
            None => notation.brief(&self.value, MAX_VALUE_WIDTH),
        };
        match &self.edit {
            Edit::Replace(old) => {
                let old_text = notation.brief(old, MAX_VALUE_WIDTH);
                let is_short = old_text.len() <= MAX_SHORT_VALUE && *old != Value::Null;
                if old_value == OldValue::Always || is_short || self.kind == ChangeKind::Removal {
                    format!("{path} {old_text} -> {value}")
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

    /// `queue -= the same`, if this change removes the items that `previous` has added elsewhere, as in `done += [7]`.
    pub(super) fn describe_as_move(&self, previous: &Self) -> Option<String> {
        let is_move = matches!((&previous.edit, &self.edit), (Edit::AddItems, Edit::RemoveItems));
        if is_move && self.value == previous.value {
            Some(format!("{} -= the same", self.path))
        } else {
            None
        }
    }

    /// `locks[a] removed` or `log -= 7 items`, if this change removes something long. An earlier row mostly has that value.
    pub(super) fn describe_as_removal(&self, notation: Notation) -> Option<String> {
        if notation.write(&self.value).len() <= MAX_SHORT_LIST {
            return None;
        }
        match (&self.edit, &self.value) {
            (Edit::Remove, _) => Some(format!("{} removed", self.path)),
            (Edit::RemoveItems, Value::List(items)) if items.len() > 2 => {
                Some(format!("{} -= {} items", self.path, items.len()))
            }
            _ => None,
        }
    }

    /// Whether the new value is the reading of a clock.
    pub(super) fn is_time(&self) -> bool {
        matches!(self.value, Value::Id("SimTime" | "LocalTime" | "WallTime", _))
    }

    /// By how much a whole number has grown. `None` for any other change.
    pub(super) const fn difference(&self) -> Option<i128> {
        match (&self.edit, &self.value) {
            (Edit::Replace(Value::Int(old)), Value::Int(new)) => Some(new.saturating_sub(*old)),
            _ => None,
        }
    }

    /// Whether the change adds to a list, set or text, which keeps what it had.
    pub(super) fn is_addition(&self) -> bool {
        match (&self.edit, &self.value) {
            (Edit::Replace(Value::Text(old)), Value::Text(new)) => new.starts_with(old),
            (edit, _) => matches!(edit, Edit::AddItems),
        }
    }

    /// Whether the change has one of these values. Numbers below 256 occur everywhere, so they do not count.
    pub(super) fn has_any(&self, values: &Scalars) -> bool {
        self.scalars.intersection(values).any(|value| value.parse::<u8>().is_err())
    }

    /// Whether the two changed parts are the same, or one contains the other.
    pub(super) fn overlaps(&self, other: &Self) -> bool {
        path::overlap(&self.path, &other.path)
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

fn begins_with_position(value: &Value) -> bool {
    match value {
        Value::List(items) => items.first().is_some_and(begins_with_position),
        _ => matches!(value, Value::Id("Position", _)),
    }
}

/// A long part of a changed value that the row's input has shown already, so that a name can stand for it.
///
/// After the input `Append entry=(term=3 command=Put(a))`, a row says `log += [input.entry]`. If the value is the input itself,
/// the row says `last = Put(..)`.
struct Quotation {
    text: String,
    name: String,
}

impl Quotation {
    /// The outermost part of `value` that `input` has.
    fn of(value: &Value, notation: Notation, input: &str) -> Option<Self> {
        let inner_values: Vec<&Value> = match value {
            Value::List(items) => items.iter().collect(),
            Value::Map(entries) => entries.iter().map(|(_, entry)| entry).collect(),
            Value::Struct(_, fields) => fields.iter().map(|(_, field)| field).collect(),
            Value::Variant(_, content) => vec![content],
            _ => return None,
        };
        let text = notation.write(value);
        if text.len() <= MAX_SHORT_LIST {
            return None;
        }
        if let Some((before, _)) = input.split_once(&format!("={text}")) {
            let field = words(before).last().filter(|word| is_name(word))?;
            return Some(Self { text, name: format!("input.{field}") });
        }
        if let Some(variant) = value.kind()
            && input.ends_with(&default_label(value.clone()))
        {
            return Some(Self { text, name: format!("{variant}(..)") });
        }
        inner_values.into_iter().find_map(|inner| Self::of(inner, notation, input))
    }
}

/// The innermost parts in which two states differ.
pub(super) fn between(before: &Value, after: &Value) -> Vec<Change> {
    let mut changes = vec![];
    compare(&Path::default(), before, after, &mut changes);
    changes
}

fn compare(path: &Path, before: &Value, after: &Value, changes: &mut Vec<Change>) {
    match (before, after) {
        _ if before == after => {}
        // `promised 1.n1 -> 2.n3` is one fact, and not one about a round and another about a node.
        (Value::Struct(..), Value::Struct(..)) if !path.is_root() && is_ballot(after) => {
            changes.push(Change::replacement(path, before, after));
        }
        (Value::Struct(_, old_fields), Value::Struct(_, new_fields)) => {
            // A field that is not serialized when it is empty counts as `None`.
            let removed = old_fields.iter().filter(|(name, _)| after.field(name).is_none());
            for (name, _) in new_fields.iter().chain(removed) {
                let old = before.field(name).unwrap_or(&Value::Null);
                let new = after.field(name).unwrap_or(&Value::Null);
                if old != new {
                    compare(&path.to_field(name), old, new, changes);
                }
            }
        }
        (Value::Variant(old_name, old), Value::Variant(new_name, new)) if old_name == new_name => {
            compare(path, old, new, changes);
        }
        (Value::Map(old), Value::Map(new)) => compare_maps(path, old, new, changes),
        (Value::List(old), Value::List(new)) => {
            let is_tuple =
                old.len() == new.len() && Notation::RUST.write(after).len() <= MAX_SHORT_LIST;
            if is_tuple {
                changes.push(Change::replacement(path, before, after));
            } else if is_array(old, new) {
                compare_arrays(path, old, new, changes);
            } else {
                compare_collections(path, old, new, changes);
            }
        }
        _ => changes.push(Change::replacement(path, before, after)),
    }
}

fn compare_maps(
    path: &Path,
    old: &[(Value, Value)],
    new: &[(Value, Value)],
    changes: &mut Vec<Change>,
) {
    let differing = Differing::of(old, new);
    let mut unmatched: BTreeMap<String, _> =
        differing.old.iter().map(|entry| (entry.0.to_string(), entry)).collect();
    for (key, value) in differing.new {
        let path = path.to_entry(key);
        match unmatched.remove(&key.to_string()) {
            Some((_, before)) if is_wholly_replaced(before, value) => {
                changes.push(Change::replacement(&path, before, value));
            }
            Some((_, before)) => compare(&path, before, value, changes),
            None => changes.push(Change::new(&path, Edit::Insert, value)),
        }
    }
    for (key, value) in unmatched.into_values() {
        changes.push(Change::new(&path.to_entry(key), Edit::Remove, value));
    }
}

/// Whether all parts of a short tuple or struct differ. `replies[c1] = [c1.2 Done(3)]` is then one fact, and not one about each part.
fn is_wholly_replaced(before: &Value, after: &Value) -> bool {
    let differences: Vec<bool> = match (before, after) {
        (Value::List(old), Value::List(new)) if is_array(old, new) => {
            old.iter().zip(new).map(|(old, new)| old != new).collect()
        }
        (Value::Struct(..), Value::Struct(_, fields)) => {
            fields.iter().map(|(name, new)| before.field(name) != Some(new)).collect()
        }
        _ => return false,
    };
    differences.len() > 1
        && !differences.contains(&false)
        && Notation::RUST.write(after).len() <= MAX_VALUE_WIDTH / 2
}

/// Whether the items of a list are known by their indices. A list that keeps its length mostly is such an array.
/// But `[a b c]` to `[b c d]` is a queue, whose items have moved.
fn is_array(old: &[Value], new: &[Value]) -> bool {
    let differing = Differing::of(old, new);
    let has_moved = differing.old.len() > 1 && differing.new.starts_with(&differing.old[1..]);
    old.len() == new.len() && !has_moved
}

fn compare_arrays(path: &Path, old: &[Value], new: &[Value], changes: &mut Vec<Change>) {
    for (index, (before, after)) in old.iter().zip(new).enumerate() {
        if before != after {
            compare(&path.to_index(index), before, after, changes);
        }
    }
}

/// Compares two lists by the items that came and went. If these are none, the order or the number of equal items has changed.
fn compare_collections(path: &Path, old: &[Value], new: &[Value], changes: &mut Vec<Change>) {
    let only_in = |items: &[Value], others: &[Value]| {
        Value::List(items.iter().filter(|item| !others.contains(item)).cloned().collect())
    };
    let differing = Differing::of(old, new);
    let removed = only_in(differing.old, differing.new);
    let added = only_in(differing.new, differing.old);
    if removed.is_empty() && added.is_empty() {
        changes.push(Change::replacement(
            path,
            &Value::List(old.to_vec()),
            &Value::List(new.to_vec()),
        ));
    }
    if !removed.is_empty() {
        changes.push(Change::new(path, Edit::RemoveItems, &removed));
    }
    if !added.is_empty() {
        changes.push(Change::new(path, Edit::AddItems, &added));
    }
}
