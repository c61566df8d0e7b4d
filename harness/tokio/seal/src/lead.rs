//! How far the clocks of a node's process are ahead of its event.
//!
//! An event takes no simulated time, but programs expect two readings of a clock to differ. So each reading adds a little. The
//! lead is shared by all threads, and the time until the next event uses it up. So clocks neither go back nor drift.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use crate::CLOCKS;

static IS_ON: AtomicBool = AtomicBool::new(false);
/// The monotonic clock with its lead, in nanoseconds.
static REACHED: AtomicU64 = AtomicU64::new(0);

/// Lets [`add`] have an effect in this process.
pub fn switch_on() {
    IS_ON.store(true, Relaxed);
}

/// The present lead.
pub fn get() -> Duration {
    Duration::from_nanos(REACHED.load(Relaxed)).saturating_sub(event_time())
}

/// Moves the clocks forward.
pub fn add(time: Duration) {
    if IS_ON.load(Relaxed) {
        let reached = event_time() + get() + time;
        REACHED.store(reached.as_nanos().try_into().unwrap_or(u64::MAX), Relaxed);
    }
}

fn event_time() -> Duration {
    CLOCKS.get().unwrap_or_default().monotonic
}
