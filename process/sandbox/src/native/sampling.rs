//! Measures the [own time](crate::own_time) of a process by looking at it while its output is awaited.

use std::time::{Duration, Instant};

use super::{Process, system};
use crate::Silence;

/// A process is measured whenever it has been awaited for this long, in one wait or in many.
const INTERVAL: Duration = Duration::from_millis(50);

/// What a process and its descendants do.
pub(crate) struct Activity {
    /// The processor time since their start.
    pub processor_time: Duration,
    /// Whether none of their threads runs, or waits for a processor or a disk.
    pub is_asleep: bool,
}

/// What is known since the last measurement of a process.
#[derive(Debug, Default)]
pub(super) struct Sampling {
    awaited: Duration,
    processor_time: Duration,
}

impl Process {
    /// Waits for a line until a measurement is due, but for at most `longest`, and not after `end`.
    /// Also returns the own time since the last measurement, if it has made one. It does so at each timeout.
    pub(crate) fn receive_measured(
        &mut self,
        longest: Duration,
        end: Instant,
    ) -> (Result<String, Silence>, Option<Duration>) {
        let is_timeout = |result: &Result<_, _>| matches!(result, Err(Silence::Timeout { .. }));
        let begin = Instant::now();
        let wait = INTERVAL.saturating_sub(self.sampling.awaited).min(longest);
        let mut result = self.receive(end.min(begin + wait));
        self.sampling.awaited += begin.elapsed();
        if self.sampling.awaited < INTERVAL && !is_timeout(&result) {
            return (result, None);
        }

        let awaited = std::mem::take(&mut self.sampling.awaited);
        // What exceeds the interval is a delay of this program.
        let interval = awaited.min(INTERVAL);
        let Some(activity) = system::activity(self.id()) else { return (result, Some(interval)) };
        let computed = activity.processor_time.saturating_sub(self.sampling.processor_time);
        self.sampling.processor_time = activity.processor_time;
        if is_timeout(&result) {
            // It may have answered just now, and sleep only because it waits for input.
            result = self.receive(Instant::now());
        }
        let has_slept = activity.is_asleep && is_timeout(&result);
        let slept = if has_slept { interval } else { Duration::ZERO };
        (result, Some(computed.min(awaited) + slept))
    }
}
