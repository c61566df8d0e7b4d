//! A node's wall clock as a pure function of true time, its settings, and the jumps and changes of rate so far. It
//! costs nothing while nobody reads it.

use crate::randomness::random::{Domain, Randomness, StreamId, scale};
use crate::support::id::NodeId;
use crate::time::clock::{Correction, WallClock, WallRun};
use crate::time::{Interval, SimTime, WallTime};

/// Parts in a billion. Clocks are also kept in billionths of a nanosecond here.
const BILLION: i128 = 1_000_000_000;
/// The second part of the stream address for the errors of corrections.
const CORRECTIONS: u32 = 1;

/// The state of one wall clock. It changes only when the clock jumps or changes its rate.
#[derive(Clone, Debug)]
pub(crate) struct WallClockState {
    law: WallClock,
    stream: StreamId,
    /// How much too fast the node's clocks run, in parts per billion.
    ppb: i64,
    /// The time of the last change.
    since: SimTime,
    /// The reading at the last change.
    then: Reading,
    /// The time of the last jump.
    jumped_at: Option<SimTime>,
}

/// A reading of a wall clock in billionths of a nanosecond, so that changes of rate cause no rounding.
#[derive(Clone, Copy, Debug)]
struct Reading {
    shown: i128,
    /// The time since the clock was last set, by the node's own clock.
    age: i128,
    /// Whether it jumped since it was last set.
    has_jumped: bool,
    /// Whether the ledger has counted that jump.
    is_counted: bool,
}

impl WallClockState {
    pub(crate) const fn new(law: WallClock, ppb: i64, node: NodeId) -> Self {
        let shown = law.offset as i128 * BILLION;
        Self {
            law,
            stream: StreamId::new(Domain::Clock, node.0, CORRECTIONS),
            ppb,
            since: SimTime::ZERO,
            then: Reading { shown, age: 0, has_jumped: false, is_counted: false },
            jumped_at: None,
        }
    }

    /// The time of the last correction or change, and the reading then.
    fn last_change(&self, now: SimTime, randomness: &Randomness) -> (SimTime, Reading) {
        // A stopped clock is not corrected either.
        let last = self.running_law().and_then(|law| correction(law, now));
        if let Some((number, time, law)) = last.filter(|(_, time, _)| self.since < *time) {
            let set_to = i128::from(time.as_nanos()) + self.error(number, law, randomness);
            let shown = set_to * BILLION;
            return (time, Reading { shown, age: 0, has_jumped: false, is_counted: false });
        }
        (self.since, self.then)
    }

    /// The corrections; `None` for a clock that is stopped or never corrected.
    fn running_law(&self) -> Option<Correction> {
        self.law.correction.filter(|_| BILLION + i128::from(self.ppb) != 0)
    }

    fn at(&self, now: SimTime, randomness: &Randomness) -> Reading {
        let (time, then) = self.last_change(now, randomness);
        let rate = BILLION + i128::from(self.ppb);
        let run = i128::from(now.since(time).as_nanos()).saturating_mul(rate);
        Reading { shown: then.shown.saturating_add(run), age: then.age.saturating_add(run), ..then }
    }

    /// How the clock runs from now on, until it is set or changed.
    pub(crate) fn run(&self, now: SimTime, randomness: &Randomness) -> WallRun {
        let (since, then) = self.last_change(now, randomness);
        let fraction = then.shown.rem_euclid(BILLION) as u32;
        WallRun { since, shown: nanos(then.shown.div_euclid(BILLION)), fraction, ppb: self.ppb }
    }

    /// The time of the next correction after `now`.
    pub(crate) fn next_correction(&self, now: SimTime) -> Option<SimTime> {
        let every = self.running_law()?.every.as_nanos();
        let number = now.as_nanos().checked_div(every)? + 1;
        number.checked_mul(every).map(SimTime::from_nanos)
    }

    /// The time of the last jump or correction up to `now`.
    pub(crate) fn last_step(&self, now: SimTime) -> Option<SimTime> {
        let corrected = self.law.correction.and_then(|law| correction(law, now));
        let corrected_at = corrected.filter(|(number, _, _)| *number > 0).map(|(_, time, _)| time);
        self.jumped_at.max(corrected_at)
    }

    /// The error of correction `number`, in nanoseconds.
    fn error(&self, number: u64, law: Correction, randomness: &Randomness) -> i128 {
        let most = law.error.as_nanos().min(i64::MAX as u64);
        if most == 0 {
            return 0;
        }
        let bits = randomness.at(self.stream, number).bits();
        i128::from(scale(bits, 2 * most + 1)) - i128::from(most)
    }

    /// The reading at `now`.
    pub(crate) fn read(&self, now: SimTime, randomness: &Randomness) -> WallTime {
        WallTime::from_nanos(nanos(self.at(now, randomness).shown.div_euclid(BILLION)))
    }

    /// The interval that contains true time, as long as the clock's errors and drift stay within their bounds.
    ///
    /// Let the drift be at most b, and let L nanoseconds have passed on the clock since it was set. Then the true time
    /// that has passed lies between `L / (1 + b)` and `L / (1 - b)` nanoseconds. So the clock is off by at most
    /// `b L / (1 - b)`, plus the error of the correction and rounding.
    pub(crate) fn interval(&self, now: SimTime, randomness: &Randomness) -> Interval {
        let reading = self.at(now, randomness);
        let shown = reading.shown.div_euclid(BILLION);
        let error = self.law.correction.map_or(0, |law| i128::from(law.error.as_nanos()));
        let bound = i128::from(self.law.drift_bound);
        let drift = match (bound, BILLION - bound) {
            (0, _) => 0,
            (_, ..=0) => i128::MAX / BILLION,
            (bound, rest) => {
                let age = reading.age / BILLION + 1;
                age.saturating_mul(bound) / rest + 2
            }
        };
        Interval {
            earliest: WallTime::from_nanos(nanos(shown - error - drift)),
            latest: WallTime::from_nanos(nanos(shown + error + drift)),
        }
    }

    /// Saves the reading at `now`, so that later changes do not affect earlier readings.
    pub(crate) fn anchor(&mut self, now: SimTime, randomness: &Randomness) {
        self.then = self.at(now, randomness);
        self.since = now;
    }

    /// Makes the clock jump by `by` nanoseconds. The next correction undoes it.
    pub(crate) fn jump(&mut self, by: i64, now: SimTime, randomness: &Randomness) {
        self.anchor(now, randomness);
        self.then.shown = self.then.shown.saturating_add(i128::from(by) * BILLION);
        (self.then.has_jumped, self.then.is_counted) = (true, false);
        self.jumped_at = Some(now);
    }

    /// Changes the rate.
    pub(crate) fn set_rate(&mut self, ppb: i64, now: SimTime, randomness: &Randomness) {
        self.anchor(now, randomness);
        self.ppb = ppb;
    }

    /// Called when the node reads the clock. Returns whether the reading shows a jump that was not counted yet.
    pub(crate) fn count_jump(&mut self, now: SimTime, randomness: &Randomness) -> bool {
        if !self.then.has_jumped || self.then.is_counted || !self.at(now, randomness).has_jumped {
            return false;
        }
        self.then.is_counted = true;
        true
    }
}

/// The last correction up to `now`, if there was one: its number and time.
fn correction(law: Correction, now: SimTime) -> Option<(u64, SimTime, Correction)> {
    let number = now.as_nanos().checked_div(law.every.as_nanos())?;
    let time = SimTime::from_nanos(number * law.every.as_nanos());
    Some((number, time, law))
}

/// Converts to the range of readings, and saturates at its ends.
fn nanos(value: i128) -> i64 {
    i64::try_from(value).unwrap_or(if value < 0 { i64::MIN } else { i64::MAX })
}
