//! When a thread that could go on must let others run, and for how long.

use std::time::Duration;

use orrery_seal::random;

use crate::kernel::{draw_delay, one_in};

/// Each start switches threads at one in so many points. Some races need many switches, and others a long run of one thread.
const SWITCHES: [u64; 3] = [2, 8, 32];
/// One in so many file calls may take time, so that they overlap with the node's next events.
const SLOW_FILE_CALLS: u64 = 8;
/// The same for other calls. Each delay costs an event.
const SLOW_CALLS: u64 = 128;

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
pub(crate) enum Point {
    FileCall,
    OtherCall,
    EndOfSlice,
    /// It counts as the rest of a burst.
    BusyWait,
}

pub(super) struct Preemption {
    switches: Option<u64>,
    /// How many points the node has passed since all its threads last waited of their own accord.
    points: u64,
}

impl Preemption {
    pub(super) const fn new() -> Self {
        Self { switches: None, points: 0 }
    }

    pub(super) const fn note_rest(&mut self) {
        self.points = 0;
    }

    /// Counts a point. Returns a pause if the node has been busy for long.
    pub(super) fn count(&mut self, point: Point) -> Option<Duration> {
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

    /// Draws whether the thread is preempted, and for how long. With zero, it may be chosen again at once.
    pub(super) fn draw(&mut self, point: Point) -> Option<Duration> {
        let is_slow = match point {
            Point::FileCall => one_in(SLOW_FILE_CALLS),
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
pub(crate) fn draw_slice() -> u32 {
    let bits = 1 + random() % SLICE_BITS;
    (random() % (1 << bits)) as u32
}
