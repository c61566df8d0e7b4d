//! Limits on the *own time* of a process: the time for which it computes or sleeps while its output is awaited.
//!
//! The time for which it waits for a processor does not count, nor does a pause of the whole machine. So a busy machine
//! brings no process to such a limit.

use std::cmp::Ordering;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use crate::{Instant, Process, Silence};

/// Without another end, a wait lasts at most so many times its limit. A process can be stuck in the kernel.
const MAX_STRETCH: u32 = 20;

/// The sum of the own times of some processes. Its clones share that sum.
///
/// All stopwatches compare as equal, so that they do not distinguish the commands that carry them.
#[derive(Clone, Debug, Default)]
pub struct Stopwatch(Arc<AtomicU64>);

impl Stopwatch {
    /// The time so far.
    pub fn total(&self) -> Duration {
        Duration::from_nanos(self.0.load(Relaxed))
    }

    fn add(&self, time: Duration) {
        self.0.fetch_add(time.as_nanos() as u64, Relaxed);
    }
}

impl Ord for Stopwatch {
    fn cmp(&self, _other: &Self) -> Ordering {
        Ordering::Equal
    }
}

impl PartialOrd for Stopwatch {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Stopwatch {
    fn eq(&self, _other: &Self) -> bool {
        true
    }
}

impl Eq for Stopwatch {}

/// The own time that is left for one answer of a process.
#[derive(Debug)]
pub struct Allowance<'a> {
    left: Duration,
    /// The moment up to which the own time is deducted.
    counted_until: Instant,
    end: Instant,
    stopwatch: Option<&'a Stopwatch>,
}

impl<'a> Allowance<'a> {
    /// Allows `limit` of own time from now on, but no wait after `end`. That time is also added to the `stopwatch`.
    pub fn new(limit: Duration, end: Option<Instant>, stopwatch: Option<&'a Stopwatch>) -> Self {
        let now = Instant::now();
        let end = end.unwrap_or_else(|| now + limit * MAX_STRETCH);
        Self { left: limit, counted_until: now, end, stopwatch }
    }

    /// Like [`Process::receive`].
    ///
    /// # Errors
    /// Returns [`Silence::Timeout`] when the allowance is used up, and the other errors of that method.
    pub fn receive(&mut self, process: &mut Process) -> Result<String, Silence> {
        loop {
            let (result, own_time) = process.receive_measured(self.left, self.end);
            let mut is_over = false;
            if let Some(own_time) = own_time {
                let now = Instant::now();
                // A measurement also covers the answers since the last one.
                let of_this_answer = own_time.min(now - self.counted_until);
                self.left = self.left.saturating_sub(of_this_answer);
                self.counted_until = now;
                is_over = self.left.is_zero() || now >= self.end;
                if let Some(stopwatch) = self.stopwatch {
                    stopwatch.add(own_time);
                }
            }
            if is_over || !matches!(result, Err(Silence::Timeout { .. })) {
                return result;
            }
        }
    }
}
