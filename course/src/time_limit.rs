//! The limit on the real time of one submission.
#![expect(clippy::disallowed_types, reason = "a submission has a limit of real time")]

use orrery_sandbox::Instant;
use orrery_sandbox::internal::Stopwatch;

/// When the build and the tests of a submission end.
#[derive(Clone, Copy)]
pub(crate) struct TimeLimit<'a> {
    pub start: Instant,
    pub end: Instant,
    /// The time since the start for which the submission has computed or slept.
    pub own_time: &'a Stopwatch,
}

impl<'a> TimeLimit<'a> {
    pub(crate) fn from_now(length: std::time::Duration, own_time: &'a Stopwatch) -> Self {
        let start = Instant::now();
        Self { start, end: start + length, own_time }
    }

    /// A limit that ends after one of so many equal `parts` of the remaining time.
    pub(crate) fn first_of(self, parts: u32) -> Self {
        let now = Instant::now();
        Self { end: now + self.end.saturating_duration_since(now) / parts, ..self }
    }

    pub(crate) fn has_ended(&self) -> bool {
        Instant::now() >= self.end
    }

    /// Whether the submission has computed or slept for three quarters of the time so far.
    ///
    /// Half would be too little: a submission that needs 20 of 30 minutes reaches the limit if other programs take 11.
    pub(crate) fn is_spent_by_submission(&self) -> bool {
        self.own_time.total() * 4 >= self.start.elapsed() * 3
    }
}
