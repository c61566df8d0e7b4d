//! Ends shrinking after some time or at Ctrl-C, so that its best result so far can be shown.

#![expect(
    clippy::disallowed_types,
    reason = "it decides how many runs are made, not what happens in them"
)]

use std::cell::Cell;
use std::time::Instant;

use orrery_run::files::listener;
use orrery_sim::Duration;
use serde::Serialize;

/// The default time limit of commands and property tests.
pub const TIME_LIMIT: Duration = Duration::from_secs(120);

/// What has ended shrinking early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Stop {
    /// The time limit was reached.
    TimeLimit,
    /// The process received `SIGINT` or `SIGTERM`.
    Interrupt,
}

/// A time limit for [`shrink_until`](crate::shrink::shrink_until). On Unix, the first `SIGINT` or `SIGTERM` during its life makes
/// it due, instead of ending the process.
pub struct Deadline {
    started: Instant,
    limit: Duration,
    stop: Cell<Option<Stop>>,
}

impl Deadline {
    /// A deadline at `limit` from now. Zero is no limit.
    pub fn after(limit: Duration) -> Self {
        listener().deadlines += 1;
        Self { started: Instant::now(), limit, stop: Cell::new(None) }
    }

    /// Whether shrinking must end now.
    pub fn is_due(&self) -> bool {
        if listener().signal.is_some() {
            self.stop.set(Some(Stop::Interrupt));
        } else if (1..=self.started.elapsed().as_nanos()).contains(&self.limit.as_nanos().into()) {
            self.stop.set(Some(Stop::TimeLimit));
        }
        self.stop.get().is_some()
    }

    /// Why it was [due](Self::is_due), if it ever was.
    pub fn stop(&self) -> Option<Stop> {
        self.stop.get()
    }

    /// After a signal, calls `last_words`. The last deadline of the process then lets the signal take its effect.
    #[doc(hidden)]
    pub fn obey_signal(self, last_words: impl FnOnce()) {
        let signal = listener().signal;
        if signal.is_some() {
            last_words();
        }
        drop(self);
        #[cfg(unix)]
        if let Some((signal, _)) = signal {
            let listener = listener();
            if listener.deadlines == 0 {
                listener.end_process(signal);
            }
        }
    }
}

impl Drop for Deadline {
    fn drop(&mut self) {
        let mut listener = listener();
        listener.deadlines -= 1;
        if listener.deadlines == 0 {
            listener.signal = None;
        }
    }
}
