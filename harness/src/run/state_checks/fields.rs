//! Reads named fields from the state that a node shows.

use std::cell::Cell;

use orrery_sim::erased::AnyNode;
use orrery_sim::suggest::did_you_mean;
use orrery_sim::{Node, Value};

use super::{LogFields, StateCheck};

/// The most characters of a value in a message.
const QUOTED: usize = 240;

/// What a decision is about.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Slot {
    /// The only value.
    Single,
    Position(i128),
    /// A key that is an integer in a newtype.
    Id(&'static str, i128),
    /// Any other key of a map.
    Key(String),
}

impl Slot {
    fn of_key(key: &Value) -> Self {
        match key {
            Value::Int(position) => Self::Position(*position),
            Value::Id(name, number) => Self::Id(name, *number),
            // Programs show JSON, whose keys are texts.
            Value::Text(text) if let Ok(position) = text.parse() => Self::Position(position),
            _ => Self::Key(key.to_string()),
        }
    }

    pub(super) fn tree(&self) -> Value {
        match self {
            Self::Single => Value::Null,
            Self::Position(position) => Value::Int(*position),
            Self::Id(name, number) => Value::Id(name, *number),
            Self::Key(key) => Value::Text(key.clone()),
        }
    }
}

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
    part
}

/// All fields of a node. They include its `epoch`, which programs report beside their state.
pub(super) fn whole_state(node: &AnyNode) -> Value {
    let mut state = Value::of_declared_fields(node, &|_| true);
    if state.field("epoch").is_none()
        && let Value::Struct(_, fields) = &mut state
        && !fields.is_empty()
    {
        fields.push(("epoch", Value::Int(node.epoch().into())));
    }
    state
}

/// The value at `path`. `None` if it is absent for now: behind a null, in another variant, or not yet in a map.
pub(super) fn at<'a>(state: &'a Value, path: &str) -> Result<Option<&'a Value>, String> {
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

/// The values in `state` that `check` is about, without nulls.
pub(super) fn decided<'a>(
    check: &StateCheck,
    state: &'a Value,
) -> Result<Vec<(Slot, &'a Value)>, String> {
    let mut entries = match check {
        StateCheck::Durable(path) | StateCheck::AgreedValue(path) => {
            at(state, path)?.into_iter().map(|value| (Slot::Single, value)).collect()
        }
        StateCheck::AgreedLog(log) => committed_entries(log, state)?,
    };
    entries.retain(|(_, entry)| **entry != Value::Null);
    Ok(entries)
}

fn committed_entries<'a>(
    log: &LogFields,
    state: &'a Value,
) -> Result<Vec<(Slot, &'a Value)>, String> {
    let path = &log.entries;
    let compacted = match &log.compacted {
        Some(compacted) => number(state, compacted)?.unwrap_or(0),
        None => 0,
    };
    let entries: Vec<(Slot, &Value)> = match at(state, path)? {
        None | Some(Value::Null) => vec![],
        Some(Value::List(items)) => {
            (1..).map(|place| Slot::Position(compacted.saturating_add(place))).zip(items).collect()
        }
        Some(Value::Map(pairs)) => {
            pairs.iter().map(|(key, entry)| (Slot::of_key(key), entry)).collect()
        }
        Some(other) => {
            return Err(format!("a log is a list or a map, but `{path}` is {}", quoted(other)));
        }
    };
    let Some(committed) = &log.committed else { return Ok(entries) };
    let Some(last) = number(state, committed)? else { return Ok(vec![]) };
    let mut kept = vec![];
    for (slot, entry) in entries {
        let (Slot::Position(position) | Slot::Id(_, position)) = slot else {
            return Err(format!("the keys of `{path}` are not numbers: leave `committed` out"));
        };
        if position <= last {
            kept.push((slot, entry));
        }
    }
    Ok(kept)
}

fn number(state: &Value, path: &str) -> Result<Option<i128>, String> {
    match at(state, path)? {
        None | Some(Value::Null) => Ok(None),
        Some(Value::Int(number) | Value::Id(_, number)) => Ok(Some(*number)),
        Some(other) => Err(format!("`{path}` must be a number, but is {}", quoted(other))),
    }
}

/// A value as a message quotes it.
pub(super) fn quoted(value: &Value) -> String {
    if *value == Value::Null {
        return "nothing".into();
    }
    let mut text = crate::run::readable::readable(value.clone()).to_string();
    if let Some((end, _)) = text.char_indices().nth(QUOTED) {
        text.replace_range(end.., " ..");
    }
    text
}

/// The path of the first part in which two values at `path` differ, with that part of each. Long logs differ at their ends.
pub(super) fn difference<'a>(
    path: String,
    one: &'a Value,
    other: &'a Value,
) -> (String, &'a Value, &'a Value) {
    let (Some(ones), Some(others)) = (parts(one), parts(other)) else { return (path, one, other) };
    let find = |parts: &[(String, &'a Value)], step: &str| {
        parts.iter().find(|(known, _)| known == step).map_or(&Value::Null, |(_, part)| *part)
    };
    for (step, _) in ones.iter().chain(&others) {
        let one = find(&ones, step);
        let other = find(&others, step);
        if one != other {
            return difference(path + step, one, other);
        }
    }
    (path, one, other)
}

/// The parts of a struct, list or map, each with the step that leads to it.
fn parts(value: &Value) -> Option<Vec<(String, &Value)>> {
    Some(match value {
        Value::Struct(_, fields) => {
            fields.iter().map(|(name, part)| (format!(".{name}"), part)).collect()
        }
        Value::List(items) => {
            items.iter().enumerate().map(|(index, part)| (format!("[{index}]"), part)).collect()
        }
        Value::Map(pairs) => pairs.iter().map(|(key, part)| (format!("[{key}]"), part)).collect(),
        _ => return None,
    })
}
