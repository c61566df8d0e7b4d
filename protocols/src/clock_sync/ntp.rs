//! The on-wire protocol and the clock filter of NTP (Mills 1991; RFC 5905), with one server. Selection among servers and
//! the correction of frequency are left out.

use std::collections::VecDeque;

use serde::Serialize;

use orrery_sim::bug;

use super::Ctx;
use super::bugs::IGNORES_SERVER_DELAY;
use super::clock::Estimate;

/// The number of samples in the filter.
const STAGES: usize = 8;

/// The latest samples, the newest first.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Filter(VecDeque<Estimate>);

impl Filter {
    /// Adds the origin, receive, transmit and destination timestamps of an exchange that began at `since`. Returns the sample
    /// with the lowest delay, which queues have distorted least.
    pub(super) fn add(
        &mut self,
        [t1, t2, t3, t4]: [i64; 4],
        since: i64,
        ctx: &Ctx<'_>,
    ) -> Estimate {
        let mut offset = i64::midpoint(t2 - t1, t3 - t4);
        bug!(ctx, IGNORES_SERVER_DELAY, offset = i64::midpoint(t2 - t1, t2 - t4));
        let delay = (t4 - t1) - (t3 - t2);
        let sample = Estimate { correction: offset, bound: delay.max(0) / 2, since };
        self.0.push_front(sample);
        self.0.truncate(STAGES);
        self.0.iter().copied().min_by_key(|sample| sample.bound).unwrap_or(sample)
    }
}
