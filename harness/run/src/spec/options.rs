//! Options for a run that do not change what happens in it.

use std::sync::{Arc, Mutex, PoisonError};

use orrery_sim::SimTime;

/// Options for a run that do not change what happens in it. It gains fields, so begin with its default.
#[derive(Clone, Debug, Default)]
pub struct RunOptions {
    /// Call every handler twice on copies, and fail with the name of a handler that gives different results.
    pub check_purity: bool,
    /// Lets another thread see how far the run has come. Runs that only prepare this one do not move it.
    pub gauge: Option<Gauge>,
}

impl RunOptions {
    /// The options that call every handler twice.
    pub const PURITY: Self = Self { check_purity: true, gauge: None };
}

/// How far a run has come.
#[derive(Clone, Copy, Debug)]
pub struct Position {
    /// The time that it has reached.
    pub now: SimTime,
    /// The time at which it ends at the latest.
    pub end: SimTime,
    /// The number of its events so far.
    pub events: u64,
}

/// Shows the position of a run. Copies show the same one. No node can read it.
#[derive(Clone, Debug, Default)]
pub struct Gauge(Arc<Mutex<Option<Position>>>);

impl Gauge {
    /// The number of events between two updates.
    pub(crate) const INTERVAL: u64 = 16;

    /// A recent position; `None` until a run has begun.
    pub fn position(&self) -> Option<Position> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn update(&self, position: Position) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(position);
    }
}
