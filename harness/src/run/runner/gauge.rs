//! Lets another thread see how far a run has come. No run can read that.

use std::cell::RefCell;
use std::sync::{Arc, Mutex, PoisonError};

use orrery_sim::SimTime;

/// The number of events between two updates.
pub(super) const INTERVAL: u64 = 16;

std::thread_local! {
    /// The gauge of this thread's runs. The released `RunOptions` cannot carry it.
    static CURRENT: RefCell<Option<Gauge>> = const { RefCell::new(None) };
}

/// How far a run has come.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Position {
    /// The time that it has reached.
    pub now: SimTime,
    /// The time at which it ends at the latest.
    pub end: SimTime,
    /// The number of its events so far.
    pub events: u64,
}

/// Shows the position of a run. Copies show the same one.
#[derive(Clone, Debug, Default)]
pub struct Gauge(Arc<Mutex<Option<Position>>>);

impl Gauge {
    /// Does `work`, and follows the runs that it makes on this thread.
    pub fn follow<T>(&self, work: impl FnOnce() -> T) -> T {
        with_current(Some(self.clone()), work)
    }

    /// A recent position; `None` until a run has begun.
    pub fn position(&self) -> Option<Position> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Does `work`, whose runs only prepare the one that is followed.
pub(crate) fn hidden<T>(work: impl FnOnce() -> T) -> T {
    with_current(None, work)
}

fn with_current<T>(gauge: Option<Gauge>, work: impl FnOnce() -> T) -> T {
    let outer = CURRENT.replace(gauge);
    let result = work();
    CURRENT.set(outer);
    result
}

pub(super) fn update(position: Position) {
    CURRENT.with_borrow(|current| {
        if let Some(gauge) = current {
            *gauge.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(position);
        }
    });
}
