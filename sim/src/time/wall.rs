//! Readings of wall clocks, and the intervals that contain true time.
//!
//! Half of an interval's width is the error of a correction, plus the largest drift since the last one. With the drift bound *b*, and the
//! time *L* since that correction by the node's clock, this drift is *bL* / (1 − *b*), rounded up. Spanner assumes 200 ppm for *b*.

use std::fmt;
use std::ops::Add;

use serde::{Deserialize, Serialize};

use super::{Duration, LocalTime};

/// A reading of a wall clock: nanoseconds since the start of the run, by that clock. The wall times of two nodes are
/// comparable as far as both clocks are right.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct WallTime(i64);

impl WallTime {
    /// The reading `nanos` nanoseconds after the start of the run.
    pub const fn from_nanos(nanos: i64) -> Self {
        Self(nanos)
    }

    /// Nanoseconds since the start of the run.
    pub const fn as_nanos(self) -> i64 {
        self.0
    }

    /// The time since `earlier`; zero if that is later than `self`, which happens because a wall clock may go
    /// backwards.
    pub const fn since(self, earlier: Self) -> Duration {
        LocalTime::from_nanos(self.0).since(LocalTime::from_nanos(earlier.0))
    }
}

impl Add<Duration> for WallTime {
    type Output = Self;
    fn add(self, delay: Duration) -> Self {
        Self(self.0.saturating_add_unsigned(delay.as_nanos()))
    }
}

impl fmt::Debug for WallTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        LocalTime::from_nanos(self.0).fmt(f)
    }
}

/// The interval that contains true time, as long as the clock's errors stay within their bounds (Corbett et al.,
/// "Spanner", 2012, section 3: `TT.now`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Interval {
    /// True time is this or later.
    pub earliest: WallTime,
    /// True time is this or earlier.
    pub latest: WallTime,
}

impl Interval {
    /// Whether `time` may be the current time.
    pub const fn contains(&self, time: WallTime) -> bool {
        self.earliest.0 <= time.0 && time.0 <= self.latest.0
    }

    /// Whether `time` has definitely passed (`TT.after`).
    pub const fn is_after(&self, time: WallTime) -> bool {
        time.0 < self.earliest.0
    }

    /// Whether `time` has definitely not arrived (`TT.before`).
    pub const fn is_before(&self, time: WallTime) -> bool {
        self.latest.0 < time.0
    }
}
