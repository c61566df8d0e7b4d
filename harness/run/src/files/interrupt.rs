//! Decides what `SIGINT` (Ctrl-C) and `SIGTERM` do. Normally they remove the unfinished files, and end the process.
//!
//! A signal handler cannot be removed again. So one listener serves the whole process, and other code tells it what to do.

#![expect(clippy::disallowed_types, reason = "it decides when a process ends, not what a run does")]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

/// What the listener must know.
pub struct Listener {
    /// The number of living deadlines. They turn the first signal into a request to finish.
    pub deadlines: usize,
    /// That first signal, and when it came.
    pub signal: Option<(i32, Instant)>,
    /// The files and folders that must not outlive the process, oldest first.
    pub(super) unfinished: Vec<PathBuf>,
    /// The signals that other code handles at the moment.
    ignored: BTreeSet<i32>,
    /// The flag that the first Ctrl-C sets.
    cancellation: Option<Arc<AtomicBool>>,
}

/// Starts the listener, and locks its state. No signal takes effect through the listener while the lock is held.
pub fn listener() -> MutexGuard<'static, Listener> {
    static LISTENER: Mutex<Listener> = Mutex::new(Listener {
        deadlines: 0,
        signal: None,
        unfinished: Vec::new(),
        ignored: BTreeSet::new(),
        cancellation: None,
    });
    #[cfg(unix)]
    {
        static STARTED: std::sync::Once = std::sync::Once::new();
        STARTED.call_once(listen);
    }
    LISTENER.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Says whether the caller handles `signal` itself, as the debugger does while it must restore the terminal.
pub fn set_signal_ignored(signal: i32, is_ignored: bool) {
    if is_ignored {
        listener().ignored.insert(signal);
    } else {
        listener().ignored.remove(&signal);
    }
}

/// Makes the first Ctrl-C set `flag`. Only a second one ends the process.
pub fn cancel_on_interrupt(flag: Arc<AtomicBool>) {
    listener().cancellation.replace(flag);
}

/// Removes a file or an empty folder. A failure is ignored, because the caller is already giving up.
pub(super) fn remove(path: &Path) {
    let _ = if path.is_dir() { fs::remove_dir(path) } else { fs::remove_file(path) };
}

#[cfg(unix)]
impl Listener {
    fn receive(&mut self, signal: i32) {
        use std::sync::atomic::Ordering;

        /// `timeout` and similar programs send one signal twice within this time.
        const ECHO: std::time::Duration = std::time::Duration::from_millis(300);

        if self.ignored.contains(&signal) {
            return;
        }
        if signal == signal_hook::consts::SIGINT
            && let Some(flag) = &self.cancellation
            && !flag.swap(true, Ordering::SeqCst)
        {
            return;
        }
        let (_, first) = *self.signal.get_or_insert((signal, Instant::now()));
        if self.deadlines == 0 || ECHO < first.elapsed() {
            self.end_process(signal);
        }
    }

    /// Removes the unfinished files, and lets the signal take its normal effect.
    pub fn end_process(&self, signal: i32) {
        for path in self.unfinished.iter().rev() {
            remove(path);
        }
        // This ends the process, so there is no error to handle.
        let _ = signal_hook::low_level::emulate_default_handler(signal);
    }
}

#[cfg(unix)]
#[expect(clippy::disallowed_methods, reason = "Ctrl-C must also end a run that never returns")]
fn listen() {
    use signal_hook::consts::{SIGINT, SIGTERM};
    let Ok(mut signals) = signal_hook::iterator::Signals::new([SIGINT, SIGTERM]) else { return };
    std::thread::spawn(move || {
        for signal in signals.forever() {
            listener().receive(signal);
        }
    });
}
