//! Ends shrinking after some time or at Ctrl-C, so that its best result so far can be shown.

#![expect(
    clippy::disallowed_types,
    reason = "it decides how many runs are made, not what happens in them"
)]

use std::cell::Cell;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use orrery_sim::Duration;
use serde::Serialize;

/// The default time limit of commands and property tests.
pub const TIME_LIMIT: Duration = Duration::from_secs(120);

/// What has ended shrinking early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Stop {
    /// The time limit was reached.
    TimeLimit,
    /// The process received `SIGINT` or `SIGTERM`.
    Interrupt,
}

/// A time limit for [`shrink_until`](crate::compat::shrink::shrink_until). On Unix, the first `SIGINT` or `SIGTERM` during its life makes
/// it due, instead of ending the process.
pub struct Deadline {
    started: Instant,
    limit: Duration,
    stop: Cell<Option<Stop>>,
}

/// What all deadlines of a process share.
struct Shared {
    deadlines: usize,
    /// The first signal, and when it came.
    signal: Option<(i32, Instant)>,
}

fn shared() -> MutexGuard<'static, Shared> {
    static SHARED: Mutex<Shared> = Mutex::new(Shared { deadlines: 0, signal: None });
    SHARED.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Deadline {
    /// A deadline at `limit` from now. Zero is no limit.
    pub fn after(limit: Duration) -> Self {
        shared().deadlines += 1;
        #[cfg(unix)]
        {
            static LISTENER: std::sync::Once = std::sync::Once::new();
            LISTENER.call_once(listen);
        }
        Self { started: Instant::now(), limit, stop: Cell::new(None) }
    }

    /// Whether shrinking must end now.
    pub fn is_due(&self) -> bool {
        if shared().signal.is_some() {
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
        let signal = shared().signal;
        if signal.is_some() {
            last_words();
        }
        drop(self);
        #[cfg(unix)]
        if let Some((signal, _)) = signal.filter(|_| shared().deadlines == 0) {
            let _ = signal_hook::low_level::emulate_default_handler(signal);
        }
    }
}

impl Drop for Deadline {
    fn drop(&mut self) {
        let mut shared = shared();
        shared.deadlines -= 1;
        if shared.deadlines == 0 {
            shared.signal = None;
        }
    }
}

/// Handles the signals for the rest of the process, because a handler cannot be removed.
#[cfg(unix)]
#[expect(
    clippy::disallowed_methods,
    reason = "a second Ctrl-C must also end a run that never returns"
)]
fn listen() {
    use signal_hook::consts::{SIGINT, SIGTERM};
    /// `timeout` and similar programs send one signal twice within this time.
    const ECHO: std::time::Duration = std::time::Duration::from_millis(300);
    let Ok(mut signals) = signal_hook::iterator::Signals::new([SIGINT, SIGTERM]) else { return };
    std::thread::spawn(move || {
        for signal in signals.forever() {
            let mut shared = shared();
            let (_, first) = *shared.signal.get_or_insert((signal, Instant::now()));
            if shared.deadlines == 0 || ECHO < first.elapsed() {
                // This ends the process, so there is no error to handle.
                let _ = signal_hook::low_level::emulate_default_handler(signal);
            }
        }
    });
}
