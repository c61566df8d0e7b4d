//! A software clock on top of a hardware clock. All numbers are nanoseconds.

use serde::Serialize;

use orrery_sim::Duration;

/// The result of one synchronisation.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(super) struct Estimate {
    /// What to add to the hardware clock.
    pub correction: i64,
    /// The largest possible distance from the reference, without drift.
    pub bound: i64,
    /// When the measurement began, by the monotonic clock. Drift counts from here.
    pub since: i64,
}

/// It steps forward, but never back: a clock that is ahead runs at half speed until it is right.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(super) struct Clock {
    pub estimate: Estimate,
    /// The hardware time of the last adjustment.
    adjusted_at: i64,
    /// How far the clock was ahead of its target then.
    pub ahead: i64,
}

impl Clock {
    /// The time with the whole correction applied.
    pub(super) const fn target(&self, hardware: i64) -> i64 {
        hardware + self.estimate.correction
    }

    /// The time that applications see.
    pub(super) fn read(&self, hardware: i64) -> i64 {
        // A hardware clock that has jumped back is before the last adjustment.
        let elapsed = (hardware - self.adjusted_at).max(0);
        self.target(hardware) + (self.ahead - elapsed / 2).max(0)
    }

    pub(super) fn adjust(&mut self, estimate: Estimate, hardware: i64) {
        let ahead = (self.read(hardware) - hardware - estimate.correction).max(0);
        *self = Self { estimate, adjusted_at: hardware, ahead };
    }
}

pub(super) const fn nanos(duration: Duration) -> i64 {
    duration.as_nanos().cast_signed()
}

/// The mean of at least one value.
pub(super) fn mean(values: &[i64]) -> i64 {
    (values.iter().copied().map(i128::from).sum::<i128>() / values.len() as i128) as i64
}

/// The text of a time, to the microsecond.
pub(super) fn shown(nanos: i64) -> String {
    let sign = if nanos <= -1_000 { "-" } else { "" };
    format!("{sign}{}", Duration::from_micros(nanos.unsigned_abs() / 1_000))
}
