//! Where the states of waiting blocks are kept.

use std::collections::BTreeMap;
use std::sync::Mutex;

use crate::shards::lock;

/// Names a block before its states have ids. Keys are in the order of the ids.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(super) batch: u64,
    /// The index of the parents' block in that batch.
    pub(super) block: usize,
    pub(super) part: usize,
}

/// As a trait object, a store lets the same search run with states that are `Send` and with others.
pub(crate) trait Store<S> {
    fn put(&self, key: Key, states: Vec<S>);
    fn take(&self, key: Key) -> Option<Vec<S>>;
}

/// A store. Threads can share it if the states are `Send`.
pub(crate) struct BlockStore<S>(Mutex<BTreeMap<Key, Vec<S>>>);

impl<S> BlockStore<S> {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }

    /// Drops the blocks before `key`, which other threads have rebuilt.
    pub(super) fn drop_before(&self, key: Key) {
        let mut blocks = lock(&self.0);
        *blocks = blocks.split_off(&key);
    }
}

impl<S> Store<S> for BlockStore<S> {
    fn put(&self, key: Key, states: Vec<S>) {
        lock(&self.0).insert(key, states);
    }

    fn take(&self, key: Key) -> Option<Vec<S>> {
        lock(&self.0).remove(&key)
    }
}
