//! Ends a run before the system would end the whole process for lack of memory.
//!
//! The machine decides only whether a run is cut short. A run that has enough memory is the same everywhere.

#![expect(clippy::disallowed_types, reason = "the clock only says when to look at the memory")]

use std::time::{Duration, Instant};

use crate::support::memory::{self, MEGABYTE};

/// A look takes some microseconds, and a process can fill some tens of megabytes in this time.
const BETWEEN_LOOKS: Duration = Duration::from_millis(10);
/// An event can send a message to each node. So the clock is read after so many events, divided by the number of nodes.
const MESSAGES_BETWEEN_READINGS: u64 = 1 << 18;
/// The most events between two readings of the clock.
const EVENTS_BETWEEN_READINGS: u64 = 4_096;
/// A process with less memory is not what fills a machine.
const NEGLIGIBLE: u64 = 128 * MEGABYTE;

/// Watches the memory of the process during one run.
#[derive(Clone, Copy)]
pub(super) struct Headroom {
    /// The number of events after which [`check`](Self::check) is due.
    pub due: u64,
    interval: u64,
    last_look: Option<Instant>,
    /// The process is known to have enough room while it has fewer bytes.
    safe_below: u64,
}

impl Headroom {
    pub(super) fn new(nodes: u32) -> Self {
        let interval = MESSAGES_BETWEEN_READINGS / u64::from(nodes.max(1));
        let interval = interval.clamp(1, EVENTS_BETWEEN_READINGS);
        // Only Linux reports the memory, and a browser does not even have this clock.
        let due = if cfg!(target_os = "linux") { interval } else { u64::MAX };
        Self { due, interval, last_look: None, safe_below: NEGLIGIBLE }
    }

    /// Returns the megabytes of the process, if it could not grow by half. A run needs that reserve, because its tables double,
    /// and because its report takes memory too.
    #[cold]
    pub(super) fn check(&mut self) -> Option<u64> {
        self.due += self.interval;
        let now = Instant::now();
        if now - *self.last_look.get_or_insert(now) < BETWEEN_LOOKS {
            return None;
        }
        self.last_look = Some(now);
        let used = memory::resident()?;
        if used < self.safe_below {
            return None;
        }
        self.safe_below = used + used / 16;
        let reserve = used / 2;
        let has_memory = memory::physical_limit().is_none_or(|limit| used + reserve <= limit);
        let has_addresses = memory::address_limit().is_none() || can_allocate(reserve);
        if has_memory && has_addresses { None } else { Some(used / MEGABYTE) }
    }
}

/// Only the allocator knows which of its addresses are free. The attempt touches no page.
fn can_allocate(bytes: u64) -> bool {
    let mut block = Vec::<u8>::new();
    let has_block = block.try_reserve_exact(bytes as usize).is_ok();
    // An optimised build would remove an allocation that nothing uses.
    std::hint::black_box(block);
    has_block
}
