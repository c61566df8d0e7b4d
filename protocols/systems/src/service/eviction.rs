//! The copies in a cache, and the rule that evicts one when the cache is full.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{LocalTime, WallTime};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Eviction {
    /// The copy that was used least recently.
    Lru,
    /// The copy whose key was requested least often, also while it was not cached.
    Lfu,
    /// The oldest copy, which is the first to expire.
    Fifo,
}

#[derive(Clone, Copy, Serialize)]
pub(super) struct Stored {
    pub(super) version: u64,
    pub(super) date: WallTime,
    /// The latest time at which the copy was certainly current.
    pub(super) born: LocalTime,
}

#[derive(Clone, Serialize)]
pub(super) struct Contents {
    #[serde(skip)]
    eviction: Eviction,
    pub(super) capacity: u64,
    /// Each copy with its rank. The lowest rank is evicted.
    copies: BTreeMap<u32, (u64, Stored)>,
    #[serde(skip)]
    order: BTreeSet<(u64, u32)>,
    /// For LFU, the requests of each key.
    #[serde(skip)]
    counts: Vec<u64>,
    requests: u64,
}

impl Contents {
    pub(super) fn new(eviction: Eviction, capacity: u64) -> Self {
        let (copies, order) = (BTreeMap::new(), BTreeSet::new());
        Self { eviction, capacity, copies, order, counts: vec![], requests: 0 }
    }

    pub(super) fn len(&self) -> u64 {
        self.copies.len() as u64
    }

    /// The cached keys, the one that is evicted last first.
    pub(super) fn keys(&self) -> impl Iterator<Item = u32> {
        self.order.iter().rev().map(|(_, key)| *key)
    }

    /// Counts a request for `key`, and returns its copy.
    pub(super) fn request(&mut self, key: u32) -> Option<Stored> {
        self.count(key);
        let (_, copy) = *self.copies.get(&key)?;
        if self.eviction != Eviction::Fifo {
            self.insert(key, copy);
        }
        Some(copy)
    }

    /// For LFU, the keys that were requested.
    pub(super) fn counted(&self) -> Vec<u32> {
        (0..).zip(&self.counts).filter(|(_, count)| 0 < **count).map(|(key, _)| key).collect()
    }

    pub(super) fn count(&mut self, key: u32) {
        self.requests += 1;
        if self.eviction == Eviction::Lfu {
            self.counts.resize(self.counts.len().max(key as usize + 1), 0);
            self.counts[key as usize] += 1;
        }
    }

    /// Stores a copy, and returns the key that is evicted for it. With LFU this may be `key` itself.
    pub(super) fn insert(&mut self, key: u32, copy: Stored) -> Option<u32> {
        let rank = self.counts.get(key as usize).copied().unwrap_or(self.requests);
        if let Some((old, _)) = self.copies.insert(key, (rank, copy)) {
            self.order.remove(&(old, key));
        }
        self.order.insert((rank, key));
        if self.len() <= self.capacity {
            return None;
        }
        let (_, evicted) = self.order.pop_first()?;
        self.copies.remove(&evicted);
        Some(evicted)
    }

    /// Removes the copy of `key` if it is older than `version`.
    pub(super) fn remove_below(&mut self, key: u32, version: u64) {
        if let Some(&(rank, _)) = self.copies.get(&key).filter(|(_, copy)| copy.version < version) {
            self.copies.remove(&key);
            self.order.remove(&(rank, key));
        }
    }
}
