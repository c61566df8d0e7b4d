//! The table of visited states in parts, which several threads can fill at the same time.

use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::fingerprint::Fingerprint;
use crate::pieces::Pieces;
use crate::table::{Id, Table};

/// Each block of states has a list for each shard, so more shards gain little.
const MAX_SHARDS: usize = 16;

/// The states whose fingerprints are in one range. No two shards share a cache line.
#[derive(Debug)]
#[repr(align(128))]
pub(crate) struct Shard {
    /// Numbers the states of this shard.
    pub(crate) table: Table,
    /// The id of each of these states in the whole search.
    pub(crate) ids: Pieces<Id>,
}

#[derive(Debug)]
pub(crate) struct Shards(Vec<Mutex<Shard>>);

impl Shards {
    pub(crate) fn new(threads: usize) -> Self {
        let shard = |_| Mutex::new(Shard { table: Table::new(), ids: Pieces::new() });
        Self((0..threads.min(MAX_SHARDS)).map(shard).collect())
    }

    pub(crate) const fn len(&self) -> usize {
        self.0.len()
    }

    /// The shard of a fingerprint. It depends on the highest bits, because a table uses the lowest.
    #[inline]
    pub(crate) const fn index_of(&self, fingerprint: Fingerprint) -> usize {
        ((fingerprint.bits() >> 112) as usize * self.len()) >> 16
    }

    pub(crate) fn lock(&self, index: usize) -> MutexGuard<'_, Shard> {
        lock(&self.0[index])
    }

    pub(crate) fn find(&self, fingerprint: Fingerprint) -> Option<Id> {
        let shard = self.lock(self.index_of(fingerprint));
        let number = shard.table.find(fingerprint, |_| true)? as usize;
        // A state that was inserted after the end of the search has no id.
        (number < shard.ids.len()).then(|| shard.ids[number])
    }
}

/// Ignores poisoning: the panic of the other thread ends the search anyway.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
