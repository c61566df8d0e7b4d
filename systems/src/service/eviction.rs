//! The copies in a cache, and the rule that evicts one when the cache is full.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{LocalTime, WallTime};

use super::Ctx;
use super::popularity::Popularity;

/// The most requests that a warm cache has seen before the run.
const HISTORY_MAX: u64 = 20_000_000;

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

    fn count(&mut self, key: u32) {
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

    /// Replays so many earlier requests that the contents no longer depend on the empty start. LRU and FIFO need a few
    /// times the requests that fill the cache. LFU needs more, to tell apart keys of nearly equal popularity.
    pub(super) fn warm(&mut self, popularity: &Popularity, ctx: &mut Ctx<'_>) {
        let copy = Stored { version: 0, date: WallTime::default(), born: ctx.now() };
        let history = popularity.draws_to_see(self.capacity).saturating_mul(8).saturating_add(100);
        if self.eviction == Eviction::Lfu {
            let history = history.max(self.capacity.min(popularity.keys.into()) * 5_000);
            (0..history.min(HISTORY_MAX)).for_each(|_| self.count(popularity.draw(ctx)));
            for key in 1..self.counts.len() {
                self.insert(key as u32, copy);
            }
            return;
        }
        for _ in 0..history.min(HISTORY_MAX) {
            let key = popularity.draw(ctx);
            if self.request(key).is_none() {
                self.insert(key, copy);
            }
        }
    }
}
