//! Partitions a history into operations that are checked together.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::pool::PooledMap;
use crate::sorting;

use super::erased::{Erased, Operation};

/// The operations on one key, or on several keys that operations touch together, in the order of
/// their invocations.
pub(super) struct Part<'a> {
    pub(super) key: Option<Cow<'a, str>>,
    pub(super) operations: Vec<&'a Operation>,
    /// The operations that failed. They are not searched, but a response may show that one took
    /// effect.
    pub(super) failed: Vec<&'a Operation>,
}

impl<'a> Part<'a> {
    fn new(key: Option<Cow<'a, str>>) -> Self {
        Self { key, operations: Vec::new(), failed: Vec::new() }
    }

    fn push(&mut self, operation: &'a Operation) {
        if operation.is_failed() {
            self.failed.push(operation);
        } else {
            self.operations.push(operation);
        }
    }
}

/// Returns the whole history as one part.
pub(super) fn whole(operations: &[Operation]) -> Vec<Part<'_>> {
    let mut part = Part::new(None);
    for operation in operations {
        part.push(operation);
    }
    if operations.is_empty() { Vec::new() } else { vec![part] }
}

/// Returns the history partitioned by key. Parts with fewer operations come first, then parts are
/// in the order of their names.
pub(super) fn by_key<'a>(operations: &'a [Operation], model: &'a dyn Erased) -> Vec<Part<'a>> {
    let mut parts = if let Some(parts) = by_single_key(operations, model) {
        parts
    } else if operations.iter().all(|o| !model.keys(o.input).is_empty()) {
        by_component(operations, model)
    } else {
        whole(operations)
    };
    // The sort is stable, so parts of equal size stay in the order of their names.
    sorting::sort_by_key(&mut parts, |part| part.operations.len());
    parts
}

/// Returns a part for each key, in the order of the keys, unless some operation has no key.
fn by_single_key<'a>(operations: &'a [Operation], model: &'a dyn Erased) -> Option<Vec<Part<'a>>> {
    let mut parts = PooledMap::new();
    for operation in operations {
        let key = model.key(operation.input)?;
        parts.get_or_insert_with(key, || Part::new(model.key(operation.input))).push(operation);
    }
    Some(std::iter::from_fn(|| parts.pop_first()).collect())
}

/// Returns a part for each set of keys that are connected by operations on several of them, in the
/// order of their first keys.
fn by_component<'a>(operations: &'a [Operation], model: &'a dyn Erased) -> Vec<Part<'a>> {
    let mut numbers = BTreeMap::new();
    // For each key, another key of its component. The root refers to itself.
    let mut parent: Vec<usize> = Vec::new();
    for operation in operations {
        let mut first = None;
        for key in model.keys(operation.input) {
            let number = *numbers.entry(key).or_insert_with(|| {
                parent.push(parent.len());
                parent.len() - 1
            });
            let root = root(&mut parent, number);
            let first = *first.get_or_insert(root);
            parent[root] = self::root(&mut parent, first);
        }
    }
    // By the root of each component: its keys, and its operations.
    let mut names = vec![Vec::<&str>::new(); parent.len()];
    for (key, &number) in &numbers {
        names[root(&mut parent, number)].push(key);
    }
    let mut parts: Vec<_> =
        names.iter().map(|keys| Part::new(Some(keys.join(", ").into()))).collect();
    for operation in operations {
        let keys = model.keys(operation.input);
        parts[root(&mut parent, numbers[&keys[0]])].push(operation);
    }
    parts.retain(|part| !part.operations.is_empty() || !part.failed.is_empty());
    sorting::sort_by(&mut parts, |a, b| a.key.cmp(&b.key));
    parts
}

fn root(parent: &mut [usize], mut number: usize) -> usize {
    while parent[number] != number {
        parent[number] = parent[parent[number]];
        number = parent[number];
    }
    number
}
