//! Slows down the repetition of a request whose receiver may be down for good.

use orrery_sim::Duration;

/// So many repetitions keep their interval.
const PATIENCE: u32 = 200;
/// The interval then doubles after so many, so a receiver that returns waits for a small part of its outage.
const DOUBLING: u32 = 8;

/// The repetitions since the last response. It decides only how long a timer is, so it is no part of a node's visible state.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Backoff(u32);

impl Backoff {
    pub(crate) const fn repeat(&mut self) {
        self.0 = self.0.saturating_add(1);
    }

    pub(crate) const fn reset(&mut self) {
        self.0 = 0;
    }

    /// The time until the next repetition.
    pub(crate) fn wait(self, interval: Duration) -> Duration {
        interval * (1_u64 << (self.0.saturating_sub(PATIENCE) / DOUBLING).min(20))
    }
}
