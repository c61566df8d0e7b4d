//! Compares the states of nodes field by field.

use orrery_sim::Value;
use orrery_sim::erased::AnyNode;

use crate::run::panics;

/// The most characters of a value in a fact.
const QUOTED: usize = 48;

/// The names that lead to a field.
pub(super) type Path<'a> = Vec<&'a str>;

/// The state that a node shows. It has no fields if the node is down or panics.
pub(super) fn of(node: Option<&AnyNode>) -> Value {
    panics::catch(|| Value::of(&node)).unwrap_or(Value::Null)
}

/// The fields of a struct, or of an object that a program shows.
fn children(value: &Value) -> Vec<(&str, &Value)> {
    fn named((key, value): &(Value, Value)) -> Option<(&str, &Value)> {
        if let Value::Text(name) = key { Some((name, value)) } else { None }
    }
    match value {
        Value::Struct(_, fields) => fields.iter().map(|(name, value)| (*name, value)).collect(),
        Value::Map(entries) => entries.iter().filter_map(named).collect(),
        Value::Variant(_, content) => children(content),
        _ => vec![],
    }
}

/// The innermost fields of `state`.
pub(super) fn fields(state: &Value) -> Vec<(Path<'_>, &Value)> {
    let mut all = vec![];
    for (name, value) in children(state) {
        let inner = fields(value);
        all.extend(inner.is_empty().then(|| (vec![name], value)));
        all.extend(inner.into_iter().map(|(path, value)| ([&[name], &path[..]].concat(), value)));
    }
    all
}

pub(super) fn field<'a>(state: &'a Value, path: &[&str]) -> Option<&'a Value> {
    path.iter().try_fold(state, |value, wanted| {
        children(value).into_iter().find(|(name, _)| name == wanted).map(|(_, child)| child)
    })
}

/// A field with its values before and after an event.
pub(super) struct Difference<'a> {
    pub path: Path<'a>,
    pub before: &'a Value,
    pub after: &'a Value,
}

/// The innermost fields that both states have, and in which they differ.
pub(super) fn differences<'a>(before: &'a Value, after: &'a Value) -> Vec<Difference<'a>> {
    if before == after {
        return vec![];
    }
    let (old, new) = (children(before), children(after));
    let has_same_fields = old.iter().map(|(name, _)| name).eq(new.iter().map(|(name, _)| name));
    let mut all = vec![];
    for ((name, old), (_, new)) in old.into_iter().zip(new).filter(|_| has_same_fields) {
        let mut inner = differences(old, new);
        for difference in &mut inner {
            difference.path.insert(0, name);
        }
        all.append(&mut inner);
    }
    if all.is_empty() { vec![Difference { path: vec![], before, after }] } else { all }
}

/// A field as a fact names it.
pub(super) fn named(path: &[&str]) -> String {
    if path.is_empty() { String::from("the state") } else { format!("`{}`", path.join(".")) }
}

/// A value as a fact quotes it.
pub(super) fn quoted(value: Option<&Value>) -> String {
    let mut text = value.map_or_else(|| String::from("nothing"), Value::to_string);
    if let Some((end, _)) = text.char_indices().nth(QUOTED) {
        text.replace_range(end.., " ..");
    }
    text
}
