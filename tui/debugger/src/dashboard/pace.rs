//! Measures the speed of a sweep from outside.

use std::collections::VecDeque;
use std::time::Duration;

/// Older measurements are ignored.
const MEMORY: Duration = Duration::from_secs(20);

/// The number of runs at different times.
#[derive(Clone, Debug, Default)]
pub struct Pace {
    seen: VecDeque<(Duration, u64)>,
}

impl Pace {
    /// Records the number of runs at time `now`.
    pub fn heard(&mut self, now: Duration, runs: u64) {
        self.seen.push_back((now, runs));
        // Two measurements must remain, because a slow sweep would otherwise have no rate.
        while 2 < self.seen.len() && self.seen[1].0 + MEMORY < now {
            self.seen.pop_front();
        }
    }

    /// The number of new runs, and the time that they took.
    fn span(&self) -> Option<(u64, u64)> {
        let ((from, before), (to, after)) = (self.seen.front()?, self.seen.back()?);
        let millis = u64::try_from(to.saturating_sub(*from).as_millis()).ok()?;
        let runs = after.saturating_sub(*before);
        (0 < runs && 0 < millis).then_some((runs, millis))
    }

    /// The rate as text; `None` until it is known.
    pub fn rate(&self) -> Option<String> {
        let (runs, millis) = self.span()?;
        let per = |period: u64| runs.saturating_mul(period) / millis;
        let (number, period) = if millis <= runs.saturating_mul(1_000) {
            (per(1_000), "second")
        } else {
            (per(60_000), "minute")
        };
        Some(format!("{} a {period}", crate::render::text::grouped(number)))
    }

    /// The time for `missing` more runs as text.
    pub fn left(&self, missing: u64) -> Option<String> {
        let (runs, millis) = self.span()?;
        let seconds = missing.saturating_mul(millis) / runs / 1_000;
        Some(match seconds {
            0..60 => format!("{} s left", seconds.max(1)),
            60..7_200 => format!("{} min left", seconds.div_ceil(60)),
            _ => format!("{} h left", seconds.div_ceil(3_600)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rate_is_that_of_the_last_seconds() {
        let mut pace = Pace::default();
        assert_eq!((pace.rate(), pace.left(9)), (None, None));
        for second in 0..100 {
            // Ten times as fast from the second half on.
            let runs = if second < 50 { second * 100 } else { 5_000 + (second - 50) * 1_000 };
            pace.heard(Duration::from_secs(second), runs);
        }
        assert_eq!(pace.rate().as_deref(), Some("1,000 a second"));
        assert_eq!(pace.left(90_000).as_deref(), Some("2 min left"));
        assert!(pace.seen.len() < 25);
        let mut slow = Pace::default();
        slow.heard(Duration::ZERO, 3);
        slow.heard(Duration::from_mins(2), 5);
        assert_eq!(slow.rate().as_deref(), Some("1 a minute"));
        assert_eq!(slow.left(200).as_deref(), Some("4 h left"));
    }
}
