//! Replaces a node's random draws and clocks where a caller takes every choice and no time passes.

use std::cell::{Cell, RefCell};

use crate::time::{Interval, LocalTime, WallTime};

/// The constant readings of a node's clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StoppedClock {
    /// The node's own clock.
    pub local: LocalTime,
    /// The wall clock.
    pub wall: WallTime,
    /// The interval that contains true time, by the wall clock.
    pub interval: Interval,
}

impl Default for StoppedClock {
    fn default() -> Self {
        let wall = WallTime::default();
        Self {
            local: LocalTime::default(),
            wall,
            interval: Interval { earliest: wall, latest: wall },
        }
    }
}

/// The draws that a handler will get, and a record of what it drew.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Choices {
    given: Vec<u64>,
    /// What the node's clocks show.
    pub(super) clock: Cell<StoppedClock>,
    /// The draws made so far: each value with its bound.
    drawn: RefCell<Vec<(u64, u64)>>,
    has_read_clock: Cell<bool>,
    pub(crate) has_unvaried_draw: Cell<bool>,
}

impl Choices {
    /// The first draws return these values, and further draws return 0.
    pub fn new(given: Vec<u64>) -> Self {
        Self { given, ..Self::default() }
    }

    /// The next combination of draws, counted like an odometer; `None` after the last one.
    pub fn next(&self) -> Option<Self> {
        let drawn = self.drawn.borrow();
        let last = drawn.iter().rposition(|(value, bound)| value + 1 < *bound)?;
        let mut given: Vec<_> = drawn[..=last].iter().map(|(value, _)| *value).collect();
        given[last] += 1;
        Some(Self::new(given))
    }

    /// The values drawn so far.
    pub fn drawn(&self) -> Vec<u64> {
        self.drawn.borrow().iter().map(|(value, _)| *value).collect()
    }

    /// Whether the handler read a clock or drew a duration. Neither means anything without time.
    pub const fn has_read_clock(&self) -> bool {
        self.has_read_clock.get()
    }

    /// Whether the handler has used a random value that it did not draw from these choices.
    #[doc(hidden)]
    pub const fn has_unvaried_draw(&self) -> bool {
        self.has_unvaried_draw.get()
    }

    pub(crate) fn below(&self, bound: u64) -> u64 {
        assert!(0 < bound, "there is no number below 0");
        let mut drawn = self.drawn.borrow_mut();
        // The bound can be smaller than when the draw was planned only if the handler is impure.
        let value = self.given.get(drawn.len()).copied().unwrap_or(0).min(bound - 1);
        drawn.push((value, bound));
        value
    }

    pub(crate) fn read_clock(&self) -> StoppedClock {
        self.has_read_clock.set(true);
        self.clock.get()
    }
}
