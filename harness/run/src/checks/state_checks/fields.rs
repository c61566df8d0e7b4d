//! Reads named fields from the state that a node shows.

use std::cell::Cell;
use std::ops::Range;

use orrery_sim::election::without_unreported_epoch;
use orrery_sim::erased::AnyNode;
use orrery_sim::field::Query;
use orrery_sim::internal::{Difference, differences};
use orrery_sim::predicate::is_placeholder;
use orrery_sim::suggest::did_you_mean;
use orrery_sim::text::beginning;
use orrery_sim::{Node, Value};

/// The most characters of a value in a message.
const QUOTED: usize = 240;

/// The part of a node's state that these paths lead into. If none does, it is the whole state.
pub(super) fn state(node: &AnyNode, paths: &[&str]) -> Value {
    let has_match = Cell::new(false);
    let part = Value::of_declared_fields(node, &|field| {
        let is_wanted = paths.iter().any(|path| path.split('.').next() == Some(field));
        has_match.set(has_match.get() || is_wanted);
        is_wanted
    });
    if matches!(part, Value::Struct(..)) && !has_match.get() {
        return whole_state(node);
    }
    without_unreported_epoch(node, part)
}

/// Whether `node` is a struct without the first field of `path`, as the nodes of another group are. It reads no value.
pub(super) fn is_undeclared(node: &AnyNode, path: &str) -> bool {
    let first = path.split('.').next();
    let has_match = Cell::new(first == Some("epoch"));
    let nothing = Value::of_declared_fields(node, &|field| {
        has_match.set(has_match.get() || first == Some(field));
        false
    });
    matches!(nothing, Value::Struct(_, fields) if fields.is_empty()) && !has_match.get()
}

/// All fields of a node. They include its `epoch`, which programs report beside their state.
fn whole_state(node: &AnyNode) -> Value {
    let mut state = Value::of_declared_fields(node, &|_| true);
    if state.field("epoch").is_none()
        && let Value::Struct(_, fields) = &mut state
        && !fields.is_empty()
    {
        fields.push(("epoch", Value::Int(node.epoch().into())));
    }
    without_unreported_epoch(node, state)
}

/// The value at `path`. `None` if it is absent for now: behind a null, in another variant, or not yet in a map.
fn at<'a>(state: &'a Value, path: &str) -> Result<Option<&'a Value>, String> {
    let mut value = state;
    let mut owner = None;
    for name in path.split('.') {
        let missing = || {
            let owner = owner.map_or_else(|| "the nodes' state".into(), |it| format!("`{it}`"));
            format!("{owner} has no field `{name}`")
        };
        value = match value {
            Value::Variant(variant, content) if *variant == name => content,
            _ if let Some(field) = value.field(name) => field,
            Value::Null | Value::Variant(..) | Value::Map(_) => return Ok(None),
            Value::List(items) if name == "last" => {
                let Some(last) = items.last() else { return Ok(None) };
                last
            }
            Value::List(items) if let Ok(index) = name.parse::<usize>() => {
                let Some(item) = items.get(index) else { return Ok(None) };
                item
            }
            // A program may have shown nothing yet.
            Value::Struct(_, fields) if fields.is_empty() => return Ok(None),
            Value::Struct(_, fields) => {
                let names: Vec<&str> = fields.iter().map(|(name, _)| *name).collect();
                return Err(format!("{}: {}", missing(), did_you_mean(name, &names, "fields")));
            }
            _ => return Err(format!("{}: it is {}", missing(), quoted(value))),
        };
        owner = Some(name);
    }
    Ok(Some(value))
}

/// The field of a node. One that is absent for now is null.
pub(super) fn value(node: &AnyNode, path: &str) -> Result<Value, String> {
    if let Some(reading) = node.read(Query::tree(path)) {
        return Ok(reading.tree);
    }
    if path == "epoch" && matches!(Value::of_declared_fields(node, &|_| false), Value::Struct(..)) {
        return Ok(Value::Int(node.epoch().into()));
    }
    value_in(&state(node, &[path]), path)
}

/// The same for a state that is a tree already.
pub(super) fn value_in(state: &Value, path: &str) -> Result<Value, String> {
    Ok(at(state, path)?.cloned().unwrap_or(Value::Null))
}

/// The fields of a node after one event.
pub(super) enum Shown<'a> {
    /// Each field is read by itself.
    Node(&'a AnyNode),
    /// A program shows its whole state at once.
    Program(Value),
}

impl<'a> Shown<'a> {
    /// `None` if a program has shown nothing yet.
    pub(super) fn of(node: &'a AnyNode, is_program: bool) -> Option<Self> {
        if !is_program {
            return Some(Self::Node(node));
        }
        let state = whole_state(node);
        if is_unshown(&state) { None } else { Some(Self::Program(state)) }
    }

    /// Like [`value`], and also cheap for a kind of node that lacks the field.
    pub(super) fn value(&self, path: &str) -> Result<Value, String> {
        match self {
            Self::Program(state) => value_in(state, path),
            Self::Node(node) => match node.read(Query::tree(path)) {
                Some(reading) => Ok(reading.tree),
                None if lacks(node, path) => Err(format!(
                    "a node has no field `{path}`, and no other one had anything to check"
                )),
                None => value(node, path),
            },
        }
    }

    /// The elements of a list within `window`. `None` if only the whole field can be read.
    pub(super) fn elements(&self, path: &str, window: Range<usize>) -> Option<Value> {
        let Self::Node(node) = self else { return None };
        let reading = node.read(Query::tree(path).within(&[window]))?;
        match &reading.collections[..] {
            [only] if only.is_list => Some(reading.tree),
            _ => None,
        }
    }
}

/// Whether the node is a struct in which `path` cannot begin.
fn lacks(node: &AnyNode, path: &str) -> bool {
    let first = path.split('.').next();
    let part = Value::of_declared_fields(node, &|field| first == Some(field));
    path != "epoch" && matches!(part, Value::Struct(_, fields) if fields.is_empty())
}

/// Whether the way to a field is missing for now. A field that is null itself is not absent.
pub(super) fn is_absent(node: &AnyNode, path: &str) -> bool {
    at(&state(node, &[path]), path) == Ok(None)
}

/// The number that the field at `path` has as its `value`. `None` for null.
pub(super) fn number(path: &str, value: &Value) -> Result<Option<i128>, String> {
    match value {
        Value::Null => Ok(None),
        Value::Int(number) | Value::Id(_, number) => Ok(Some(*number)),
        other => Err(format!("`{path}` must be a number, but is {}", quoted(other))),
    }
}

/// Whether a program has shown nothing yet. In real time, it does so some events after its start.
pub(super) const fn is_unshown(state: &Value) -> bool {
    matches!(state, Value::Struct(_, shown) if shown.is_empty())
}

/// The value with all maps in the order of their keys, so that the order of insertion makes no difference.
pub(super) fn sorted(mut value: Value) -> Value {
    sort(&mut value);
    value
}

fn sort(value: &mut Value) {
    match value {
        Value::List(items) => items.iter_mut().for_each(sort),
        Value::Struct(_, fields) => fields.iter_mut().map(|(_, field)| field).for_each(sort),
        Value::Variant(_, content) => sort(content),
        Value::Map(pairs) => {
            pairs.iter_mut().map(|(_, entry)| entry).for_each(sort);
            pairs.sort_by_cached_key(|(key, _)| (key.as_int(), key.to_string()));
        }
        _ => {}
    }
}

/// Why a program's value at `path` cannot be compared, if it cannot.
pub(super) fn why_opaque(path: &str, value: &Value) -> Option<String> {
    let text = placeholder(value)?;
    Some(format!(
        "`{path}` shows the placeholder `{text}`, which can stand for different values: define `show`, and give the value as text or numbers"
    ))
}

fn placeholder(value: &Value) -> Option<&str> {
    match value {
        Value::Text(text) if is_placeholder(text) => Some(text),
        Value::List(items) => items.iter().find_map(placeholder),
        Value::Map(pairs) => {
            pairs.iter().find_map(|(key, entry)| placeholder(key).or_else(|| placeholder(entry)))
        }
        _ => None,
    }
}

/// A value as a message quotes it.
pub(super) fn quoted(value: &Value) -> String {
    if *value == Value::Null {
        return "nothing".into();
    }
    let text = crate::notation::readable::readable(value.clone()).to_string();
    beginning(&text, QUOTED, " ..")
}

/// The path of the first part in which two values at `path` differ, with that part of each. Long logs differ at their ends.
pub(super) fn difference<'a>(
    path: String,
    one: &'a Value,
    other: &'a Value,
) -> (String, &'a Value, &'a Value) {
    // The parts of `one` come first, and a missing part counts as null.
    for Difference { path: steps, before, after } in differences(other, one, &parts) {
        let (one, other) = (after.unwrap_or(&Value::Null), before.unwrap_or(&Value::Null));
        if one != other {
            return (path + &steps.concat(), one, other);
        }
    }
    (path, one, other)
}

/// The parts of a struct, list or map, each with the step that leads to it.
fn parts(value: &Value) -> Vec<(String, &Value)> {
    match value {
        Value::Struct(_, fields) => {
            fields.iter().map(|(name, part)| (format!(".{name}"), part)).collect()
        }
        Value::List(items) => {
            items.iter().enumerate().map(|(index, part)| (format!("[{index}]"), part)).collect()
        }
        Value::Map(pairs) => pairs.iter().map(|(key, part)| (format!("[{key}]"), part)).collect(),
        _ => vec![],
    }
}
