//! Keeps track of updates outside of the library, because its own version vectors are under test.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use orrery_sim::NodeId;
use serde::Serialize;

use super::{Order, State};

/// The author of an update, and its number there.
pub type Name = (NodeId, usize);

/// What the library made of an edit.
#[derive(Clone, PartialEq, Eq, Serialize)]
pub struct Update<E> {
    pub name: Name,
    /// The last update of each node that the author had.
    pub after: BTreeMap<NodeId, usize>,
    pub edit: E,
    #[serde(skip)]
    pub bytes: Vec<u8>,
}

impl<E> Update<E> {
    fn causes(&self) -> impl Iterator<Item = Name> {
        self.after.iter().map(|(node, last)| (*node, *last))
    }

    /// Whether its author had this update, or a later one of the same node.
    pub fn follows(&self, (node, number): Name) -> bool {
        self.after.get(&node).is_some_and(|last| *last >= number)
    }
}

impl<E: fmt::Debug> fmt::Debug for Update<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{} {:?}", self.name.0, self.name.1, self.edit)
    }
}

/// All updates that a replica was given or has made.
#[derive(Clone)]
pub struct Updates<E>(BTreeMap<Name, Arc<Update<E>>>);

impl<E: Clone> Updates<E> {
    pub const fn new() -> Self {
        Self(BTreeMap::new())
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Update<E>> {
        self.0.values().map(Arc::as_ref)
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    pub fn names(&self) -> BTreeSet<Name> {
        self.0.keys().copied().collect()
    }

    pub fn has(&self, name: Name) -> bool {
        self.0.contains_key(&name)
    }

    pub fn insert(&mut self, update: &Update<E>) {
        self.0.insert(update.name, Arc::new(update.clone()));
    }

    pub fn extend(&mut self, other: &Self) {
        self.0.extend(other.0.clone());
    }

    /// Names the next update of `author`.
    pub fn next(&self, author: NodeId, edit: E, bytes: Vec<u8>) -> Update<E> {
        let after: BTreeMap<NodeId, usize> = self.0.keys().copied().collect();
        let number = after.get(&author).map_or(1, |last| last + 1);
        Update { name: (author, number), after, edit, bytes }
    }

    pub fn allows(&self, update: &Update<E>, order: Order) -> bool {
        let (author, number) = update.name;
        match order {
            Order::Any => true,
            Order::Source => number == 1 || self.has((author, number - 1)),
            Order::Causal => update.causes().all(|cause| self.has(cause)),
        }
    }

    /// Whether no update waits for another.
    pub fn is_complete(&self) -> bool {
        self.iter().all(|update| self.allows(update, Order::Causal))
    }

    /// Whether all of `names` are here, and none of them waits for an update that `names` lacks.
    pub fn has_complete(&self, names: &BTreeSet<Name>) -> bool {
        names.iter().all(|name| {
            let update = self.0.get(name);
            update.is_some_and(|update| update.causes().all(|cause| names.contains(&cause)))
        })
    }
}

impl<E> PartialEq for Updates<E> {
    fn eq(&self, other: &Self) -> bool {
        self.0.keys().eq(other.0.keys())
    }
}

/// A state, and the updates that are in it. Only those are compared, because the order of a hash table may decide the bytes.
#[derive(Clone, Serialize)]
pub struct Snapshot<E> {
    #[serde(skip)]
    pub state: Arc<State>,
    #[serde(skip)]
    pub updates: Updates<E>,
    pub value: String,
}

impl<E> PartialEq for Snapshot<E> {
    fn eq(&self, other: &Self) -> bool {
        self.updates == other.updates && self.value == other.value
    }
}

impl<E> Eq for Snapshot<E> {}

impl<E> fmt::Debug for Snapshot<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "state of {} updates", self.updates.0.len())
    }
}
