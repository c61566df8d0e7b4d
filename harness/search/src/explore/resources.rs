//! What an exploration may use of the machine, and the limit on its memory.

use std::sync::atomic::{AtomicBool, Ordering};

use orrery_run::support::{MEGABYTE, address_limit, physical_limit, resident};

/// Each thread has caches of its own, so a search gets one thread for so much memory.
const MEMORY_PER_THREAD: u64 = 256 * MEGABYTE;
/// The limit on memory if the system does not say how much it has.
const USUAL_LIMIT: u64 = 4096 * MEGABYTE;

/// What an exploration may use of the machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Resources {
    /// The most threads; 0 means one per core. Programs and depth-first searches use one.
    pub jobs: usize,
    /// The memory of the process, in bytes, at which a search stops as unknown. It also stops before the memory that the system
    /// offers runs out. Linux reports the use; elsewhere it is estimated from the number of states.
    pub memory: Option<u64>,
    /// How many steps all searches of [`explore_rising`](super::explore_rising) may take together. If absent, that depends on
    /// the number of nodes, and is at most 8 million.
    pub budget: Option<u64>,
}

/// Interrupts a search that uses too much memory.
#[derive(Debug)]
pub(super) struct MemoryLimit {
    bytes: u64,
    /// What the process has kept of an earlier search. This one uses it again before it takes more.
    kept: u64,
    /// The explorer reads this flag before each step.
    pub is_reached: AtomicBool,
}

impl MemoryLimit {
    pub(super) fn new(wanted: Option<u64>, follows_other: bool) -> Self {
        let bytes = wanted.into_iter().chain(offered()).min().unwrap_or(USUAL_LIMIT);
        // A search also needs a little that it cannot reuse, such as stacks.
        let kept = if follows_other { resident().map_or(0, |now| now + bytes / 16) } else { 0 };
        Self {
            bytes,
            kept: kept.min(bytes.saturating_add(bytes / 3)),
            is_reached: AtomicBool::new(false),
        }
    }

    /// The number of threads for [`Resources::jobs`].
    pub(super) fn threads(&self, jobs: usize) -> usize {
        let cores = || std::thread::available_parallelism().map_or(1, usize::from);
        let wanted = if jobs == 0 { cores() } else { jobs };
        wanted.min((self.bytes / MEMORY_PER_THREAD) as usize).max(1)
    }

    /// Compares the memory of the process with the limit. `estimate` counts if the system does not report it.
    pub(super) fn check(&self, estimate: u64) {
        if resident().unwrap_or(estimate) > self.bytes.max(self.kept) {
            self.is_reached.store(true, Ordering::Relaxed);
        }
    }

    pub(super) fn is_reached(&self) -> bool {
        self.is_reached.load(Ordering::Relaxed)
    }

    pub(super) fn reason(&self) -> String {
        format!("the search needs more than {} MB of memory", self.bytes / MEGABYTE)
    }
}

/// The bytes that this process can safely use. The rest is a reserve, because a table doubles between two checks.
fn offered() -> Option<u64> {
    let physical = physical_limit()? / 3 * 2;
    // An allocator reserves much more address space than it uses.
    Some(address_limit().map_or(physical, |addresses| physical.min(addresses / 3)))
}
