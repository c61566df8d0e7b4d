//! What the threads exchange during a batch. It contains no states.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, OnceLock};

use super::store::Key;
use crate::fingerprint::Fingerprint;
use crate::shards::{Shards, lock};
use crate::table::Id;

/// The phases in which all threads work.
#[derive(Clone, Copy)]
pub(super) enum Phase {
    Expand,
    Insert,
    Judge,
}

/// Waiting states with consecutive ids.
#[derive(Clone, Copy)]
pub(super) struct Block {
    pub key: Key,
    pub first: Id,
    pub len: u32,
    /// `None` for the [root](Self::ROOT).
    pub depth: Option<u32>,
    /// The thread that made it.
    pub owner: usize,
}

impl Block {
    /// An imaginary state whose successors are the initial states.
    pub(super) const ROOT: Self =
        Self { key: Key { batch: 0, block: 0, part: 0 }, first: 0, len: 1, depth: None, owner: 0 };
}

/// Where a transition leads.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Target {
    /// Outside of the model's boundary.
    Outside,
    /// To the target of an earlier transition, which need not be looked up.
    Duplicate,
    /// To a state that is looked up in this shard.
    Shard(u8),
}

/// The transitions of a block.
pub(super) struct Expansion {
    /// The number of actions of each state.
    pub actions: Vec<u32>,
    pub targets: Vec<Target>,
    /// For each shard, the fingerprints to look up.
    pub fingerprints: Vec<Vec<Fingerprint>>,
}

/// The result of inserting a fingerprint.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lookup {
    New,
    /// The state was known. It has this number in its shard, if the graph needs that.
    Known(Option<Id>),
}

/// The new states that a block has led to. An index counts these states.
pub(super) struct Judgement<T> {
    /// The key and length of each of their blocks.
    pub blocks: Vec<(Key, u32)>,
    pub owner: usize,
    /// The index of a state, and a property that it decides.
    pub decided: VecDeque<(u32, usize)>,
    /// For each state, whether each `eventually` property is true.
    pub goals: VecDeque<bool>,
    /// The index of a state, and its summary.
    pub summaries: VecDeque<(u32, T)>,
}

pub(super) struct Batch<T> {
    pub number: u64,
    pub blocks: Vec<Block>,
    /// The most states in a new block.
    pub block_size: usize,
    /// The size of a batch is an estimate. After so many transitions, the remaining blocks are left to the next batch.
    pub max_transitions: u64,
    /// The undecided properties that a single state can decide.
    pub open: Vec<usize>,
    pub transitions: AtomicU64,
    /// For each thread, its blocks that nobody has begun.
    pub queues: Mutex<Vec<VecDeque<usize>>>,
    /// The result of the first phase, by block.
    pub expansions: Vec<OnceLock<Expansion>>,
    /// The result of the second phase, by shard and block.
    pub lookups: Vec<OnceLock<Vec<Vec<Lookup>>>>,
    /// The result of the third phase, by block.
    pub judgements: Vec<Mutex<Option<Judgement<T>>>>,
}

impl<T> Batch<T> {
    pub(super) fn new(blocks: Vec<Block>, threads: usize, shards: usize) -> Self {
        let mut queues = vec![VecDeque::new(); threads];
        for (index, block) in blocks.iter().enumerate() {
            queues[block.owner % threads].push_back(index);
        }
        Self {
            number: 0,
            block_size: 1,
            max_transitions: u64::MAX,
            open: Vec::new(),
            transitions: AtomicU64::new(0),
            queues: Mutex::new(queues),
            expansions: blocks.iter().map(|_| OnceLock::new()).collect(),
            lookups: (0..shards).map(|_| OnceLock::new()).collect(),
            judgements: blocks.iter().map(|_| Mutex::new(None)).collect(),
            blocks,
        }
    }

    /// The next block that `thread` expands. If it has none, it steals the later half of the longest queue.
    pub(super) fn claim(&self, thread: usize) -> Option<usize> {
        let mut queues = lock(&self.queues);
        if queues[thread].is_empty() {
            let longest = queues.iter_mut().max_by_key(|queue| queue.len())?;
            queues[thread] = longest.split_off(longest.len() / 2);
        }
        let index = queues[thread].pop_front()?;
        // The first block is always expanded, so that the search advances.
        let is_full = self.transitions.load(Ordering::Relaxed) > self.max_transitions;
        (index == 0 || !is_full).then_some(index)
    }

    /// The expansions up to the first block that has none.
    pub(super) fn expansions(&self) -> impl Iterator<Item = &Expansion> {
        self.expansions.iter().map_while(OnceLock::get)
    }

    /// The second phase, for the shards of `thread`.
    pub(super) fn insert(&self, thread: usize, shards: &Shards, has_graph: bool) {
        let threads = lock(&self.queues).len();
        for index in (thread..shards.len()).step_by(threads) {
            let table = &mut shards.lock(index).table;
            let lookups = self.expansions().map(|expansion| {
                let fingerprints = &expansion.fingerprints[index];
                table.prefetch(fingerprints);
                let look_up = |it: &Fingerprint| match table.find_or_insert(*it, |_, _| true) {
                    None => Lookup::New,
                    Some(slot) => Lookup::Known(has_graph.then(|| table.id(slot))),
                };
                fingerprints.iter().map(look_up).collect()
            });
            self.lookups[index].get_or_init(|| lookups.collect());
        }
    }

    /// The results of the second phase for a block, by shard.
    pub(super) fn lookups_of(&self, block: usize) -> Vec<&[Lookup]> {
        self.lookups.iter().map(|of_shard| &of_shard.wait()[block][..]).collect()
    }
}
