//! The clocks, and how long calls take.

use std::time::Duration;

use crate::{Kernel, Waiter};

/// What the clocks of a node read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clocks {
    pub monotonic: Duration,
    /// Since 1970.
    pub wall: Duration,
}

impl Clocks {
    pub const fn new(monotonic: Duration, wall: Duration) -> Self {
        Self { monotonic, wall }
    }
}

/// How long a file call or a blocking job takes. Half of them take no time, and a few take longer than most messages.
pub fn draw_delay() -> Duration {
    let most = match crate::random() % 32 {
        0 => 20_000,
        1..16 => 1_000,
        _ => return Duration::ZERO,
    };
    Duration::from_micros(1 + crate::random() % most)
}

pub fn one_in(count: u64) -> bool {
    crate::random().is_multiple_of(count)
}

/// The earlier of two deadlines. `None` is never.
pub fn earlier(one: Option<Duration>, other: Option<Duration>) -> Option<Duration> {
    match (one, other) {
        (Some(one), Some(other)) => Some(one.min(other)),
        (only, None) | (None, only) => only,
    }
}

impl Kernel {
    /// Wakes `waiter` at this time of the monotonic clock.
    pub fn set_alarm(&mut self, due: Duration, waiter: Waiter<'_>) {
        self.alarms.entry(due).or_default().add(waiter);
    }
}
