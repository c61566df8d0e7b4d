//! Tries seeds on several threads, up to the first one that decides. The results are those that one thread would get.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

/// The first seed that no longer matters. All threads of a search share it.
pub struct Cutoff(AtomicU64);

impl Cutoff {
    /// Ends the search after `seed`, unless an earlier seed has ended it.
    pub fn stop_after(&self, seed: u64) {
        self.0.fetch_min(seed + 1, Ordering::Relaxed);
    }

    /// Whether the search ends before `seed`. A long attempt can then give up.
    pub fn excludes(&self, seed: u64) -> bool {
        self.0.load(Ordering::Relaxed) <= seed
    }
}

/// The results of `attempt` for the `seeds` in order, up to the cutoff. The calling thread is the first of the `jobs` threads.
pub fn try_seeds<T: Send>(
    seeds: Range<u64>,
    jobs: usize,
    attempt: impl Fn(u64, &Cutoff) -> T + Sync,
) -> Vec<T> {
    let (next, cutoff) = (AtomicU64::new(seeds.start), Cutoff(AtomicU64::new(seeds.end)));
    let results = Mutex::new(BTreeMap::new());
    // The threads take the seeds in order, so none before the cutoff is skipped.
    let work = || {
        let claimed = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        for seed in claimed.take_while(|seed| !cutoff.excludes(*seed)) {
            let result = attempt(seed, &cutoff);
            results.lock().expect("no attempt holds the lock").insert(seed, result);
        }
    };
    std::thread::scope(|scope| {
        for _ in 1..jobs {
            scope.spawn(work);
        }
        work();
    });
    let mut results = results.into_inner().expect("no attempt holds the lock");
    results.retain(|seed, _| !cutoff.excludes(*seed));
    results.into_values().collect()
}
