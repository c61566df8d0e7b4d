//! Compares the states of nodes field by field.

use std::borrow::Borrow;
use std::sync::Arc;

use orrery_sim::erased::AnyNode;
use orrery_sim::text::beginning;
use orrery_sim::{Digest, Node, Value};

use crate::notation::Notation;
use crate::support::panics;

/// The most characters of a value in a fact.
const QUOTED: usize = 48;

/// The names that lead to a field.
pub(super) type Path<'a> = Vec<&'a str>;

/// The state that a node shows. It has no fields if the node is down or panics.
pub(super) fn of(node: Option<&AnyNode>) -> Value {
    panics::catch(|| Value::of(&node)).unwrap_or(Value::Null)
}

/// A state for a later comparison. Most late messages change nothing, which two digests show at a fraction of the cost of two trees.
#[derive(Clone)]
pub(super) enum Remembered {
    Node(AnyNode),
    /// For a node that would repeat all its calls to show an earlier state.
    Tree(Arc<Value>),
}

impl Remembered {
    pub(super) fn of(node: Option<&AnyNode>, may_share: bool) -> Self {
        match node {
            Some(node) if may_share && !node.copies_by_replay() => Self::Node(node.clone()),
            _ => Self::Tree(of(node).into()),
        }
    }

    /// Its tree, unless `now` is known to have the same state.
    pub(super) fn tree_if_changed(&self, now: &AnyNode) -> Option<Arc<Value>> {
        let digest = |node: &AnyNode| {
            let mut digest = Digest::default();
            panics::catch(|| node.feed(&mut digest)).ok()?.ok().map(|()| digest)
        };
        match self {
            Self::Node(node) if digest(node).is_some_and(|it| Some(it) == digest(now)) => None,
            Self::Node(node) => Some(of(Some(node)).into()),
            Self::Tree(tree) => Some(Arc::clone(tree)),
        }
    }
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
        if let Value::Struct(_, fields) = value {
            return fields.iter().find(|(name, _)| name == wanted).map(|(_, child)| child);
        }
        children(value).into_iter().find(|(name, _)| name == wanted).map(|(_, child)| child)
    })
}

/// The fields of a struct, or all entries of a map. A list has none, so it changes as a whole.
pub(super) fn entries(value: &Value) -> Vec<(String, &Value)> {
    match value {
        Value::Map(all) => all.iter().map(|(key, value)| (text(key), value)).collect(),
        _ => children(value).into_iter().map(|(name, value)| (name.into(), value)).collect(),
    }
}

fn text(value: &Value) -> String {
    Notation::RUST.write(value)
}

/// A field as a fact names it.
pub(super) fn named(path: &[impl Borrow<str>]) -> String {
    if path.is_empty() { String::from("the state") } else { format!("`{}`", path.join(".")) }
}

/// A value as a fact quotes it.
pub(super) fn quoted(value: Option<&Value>) -> String {
    let value = value.filter(|value| **value != Value::Null);
    let text = value.map_or_else(|| String::from("nothing"), text);
    beginning(&text, QUOTED, " ..")
}
