//! When a thread that could go on must let others run, and for how long.

use std::ops::Range;
use std::time::Duration;

use crate::{draw_delay, one_in, random};

/// Each start switches threads at one in so many points. Some races need many switches, and others a long run of one thread.
const SWITCHES: [u64; 3] = [2, 8, 32];
/// One in so many file calls and log lines may take time, so that they overlap with the node's next events.
const SLOW_FILE_CALLS: u64 = 8;
/// The same for other calls. Each delay costs an event.
const SLOW_CALLS: u64 = 128;

/// A start has at most so many long preemptions, each within these bounds in milliseconds.
const LONG_PREEMPTIONS: u32 = 4;
const LONG: Range<u64> = 25..200;

/// After so many points without rest, time passes. A loop that polls may be waiting for a timer or a message.
const BURST: u64 = 1_000;
/// That time grows between these bounds, so that a run with an endless loop still ends soon.
const SHORTEST_PAUSE: Duration = Duration::from_millis(1);
const LONGEST_PAUSE: Duration = Duration::from_millis(50);
const PAUSE_NANOS_PER_POINT: u64 = 100;

/// A slice has up to two to the power of this many basic blocks.
const SLICE_BITS: u64 = 15;

/// Where a thread can be preempted.
#[derive(Clone, Copy)]
pub enum Point {
    FileCall,
    OtherCall,
    /// A program often logs between two steps that it takes for one.
    LogLine,
    /// The event ends here, so that a crash can come between this change of the disk and the next.
    RareChange,
    EndOfSlice,
    /// It counts as the rest of a burst.
    BusyWait,
}

#[derive(Default)]
pub struct Preemption {
    switches: Option<u64>,
    /// How many points the node has passed since all its threads last waited of their own accord.
    points: u64,
    /// Whether this event may have a long preemption, and how many this start has had.
    pub may_last_long: bool,
    long_ones: u32,
}

impl Preemption {
    pub const fn new() -> Self {
        Self { switches: None, points: 0, may_last_long: false, long_ones: 0 }
    }

    pub const fn note_rest(&mut self) {
        self.points = 0;
    }

    /// Counts a point. Returns a pause if the node has been busy for long.
    pub fn count(&mut self, point: Point) -> Option<Duration> {
        self.points += 1;
        if let Point::BusyWait = point {
            self.points = self.points.next_multiple_of(BURST);
        }
        if !self.points.is_multiple_of(BURST) {
            return None;
        }
        Some(
            Duration::from_nanos(self.points * PAUSE_NANOS_PER_POINT)
                .clamp(SHORTEST_PAUSE, LONGEST_PAUSE),
        )
    }

    /// Draws a preemption during which later requests can overtake the thread.
    pub fn draw_long(&mut self, point: Point) -> Option<Duration> {
        let odds = if let Point::LogLine = point { 2 } else { 16 };
        if !self.may_last_long || self.long_ones == LONG_PREEMPTIONS || !one_in(odds) {
            return None;
        }
        self.may_last_long = false;
        self.long_ones += 1;
        Some(Duration::from_millis(LONG.start + random() % (LONG.end - LONG.start)))
    }

    /// Draws whether the thread is preempted, and for how long. With zero, it may be chosen again at once.
    pub fn draw(&mut self, point: Point) -> Option<Duration> {
        let is_slow = match point {
            Point::RareChange => return Some(Duration::from_micros(1)),
            Point::FileCall | Point::LogLine => one_in(SLOW_FILE_CALLS),
            Point::OtherCall => one_in(SLOW_CALLS),
            Point::EndOfSlice | Point::BusyWait => false,
        };
        if is_slow && self.points < BURST {
            return Some(draw_delay());
        }
        let switches =
            *self.switches.get_or_insert_with(|| SWITCHES[random() as usize % SWITCHES.len()]);
        one_in(switches).then_some(Duration::ZERO)
    }
}

/// The number of basic blocks until the next [`Point::EndOfSlice`]. All orders of magnitude are equally likely.
pub fn draw_slice() -> u32 {
    let bits = 1 + random() % SLICE_BITS;
    (random() % (1 << bits)) as u32
}
