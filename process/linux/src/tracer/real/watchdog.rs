//! Interrupts a thread that runs for long. The program cannot notice that, because the tracer drops the signal.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::Tracee;

const INTERVAL: Duration = Duration::from_millis(20);
const HURRIED_INTERVAL: Duration = Duration::from_micros(200);

/// The engine's thread checks it while it waits for the tracer.
#[derive(Default)]
pub(crate) struct Watchdog(Mutex<State>);

#[derive(Default)]
struct State {
    running: Option<Tracee>,
    /// Whether it was running at the last check already.
    was_seen: bool,
    is_hurried: bool,
}

impl Watchdog {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn watch(&self, running: Option<Tracee>) {
        let mut state = self.state();
        state.running = running;
        state.was_seen = false;
    }

    /// Checks more often from now on, because a program is known to spin.
    pub(crate) fn hurry(&self) {
        self.state().is_hurried = true;
    }

    pub(crate) fn interval(&self) -> Duration {
        if self.state().is_hurried { HURRIED_INTERVAL } else { INTERVAL }
    }

    pub(crate) fn check(&self) {
        let mut state = self.state();
        if let Some(tracee) = state.running
            && state.was_seen
        {
            // No program can block this signal.
            let _ = tracee.send_signal(libc::SIGSTOP);
        }
        state.was_seen = true;
    }
}
