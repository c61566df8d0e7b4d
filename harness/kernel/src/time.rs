//! The clocks, and how long calls take.

use std::collections::BTreeMap;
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

/// A change of the wall clock between two events.
#[derive(Clone, Copy)]
pub struct WallJump {
    before: Clocks,
    after: Clocks,
}

impl WallJump {
    /// The engine rounds the readings of a drifting clock.
    const ROUNDING: Duration = Duration::from_nanos(2);

    /// `None` if both clocks have advanced equally.
    pub fn between(before: Clocks, after: Clocks) -> Option<Self> {
        let size = (before.wall + after.monotonic).abs_diff(after.wall + before.monotonic);
        if size > Self::ROUNDING { Some(Self { before, after }) } else { None }
    }

    /// The new monotonic time of a deadline on the wall clock. One that had passed stays so.
    pub fn moved(self, due: Duration) -> Duration {
        let rest = due.saturating_sub(self.before.monotonic);
        if rest.is_zero() {
            return due;
        }
        (self.before.wall + rest + self.after.monotonic).saturating_sub(self.after.wall)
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

/// When folders were modified. The disk does not keep that, so all have the time of the start until they change.
pub(crate) struct FolderTimes {
    start: Duration,
    changed: BTreeMap<usize, Duration>,
}

impl FolderTimes {
    pub(crate) const fn new(start: Duration) -> Self {
        Self { start, changed: BTreeMap::new() }
    }

    pub(crate) fn get(&self, folder: usize) -> Duration {
        self.changed.get(&folder).copied().unwrap_or(self.start)
    }

    pub(crate) fn set(&mut self, folder: usize, time: Duration) {
        self.changed.insert(folder, time);
    }

    /// The time grows even within an event, because caches of listings compare it.
    pub(crate) fn touch(&mut self, folder: usize, wall: Duration) {
        self.set(folder, wall.max(self.get(folder) + Duration::from_micros(1)));
    }
}

impl Kernel {
    /// Wakes `waiter` at this time of the monotonic clock.
    pub fn set_alarm(&mut self, due: Duration, waiter: Waiter<'_>) {
        self.alarms.entry(due).or_default().add(waiter);
    }
}
