//! A thread that reads the keys while the event loop is busy, so that Ctrl-c and signals end the program in any computation.

use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;
use std::time::Duration;

use crossterm::event::Event;
use crossterm::{cursor, execute, style, terminal};

use super::events::{is_interrupt, read_events};
use super::screen::leave;
use super::signals::Signals;

/// The time between two checks.
const PERIOD: Duration = Duration::from_millis(100);
/// After this many checks without a turn of the event loop, the user is told that it is busy.
const BUSY: u32 = 10;
/// The checks for which a request to quit waits for the event loop, which would save the session.
const GRACE: u32 = 10;
/// The exit code with which a shell reports Ctrl-c.
const INTERRUPTED: i32 = 130;

/// What the event loop and the thread share. Only the holder of its lock reads the terminal.
#[derive(Default)]
pub(super) struct Shared {
    /// The events that have been read for the event loop.
    pub(super) events: Vec<Event>,
    /// Whether the thread has written on the screen.
    pub(super) has_written: bool,
    /// Whether the event loop has received Ctrl-c. It may still be busy with the keys before.
    pub(super) is_interrupted: bool,
    /// The checks since the last turn of the event loop.
    checks: u32,
    /// Those of them that found a request to quit.
    overdue: u32,
}

/// The thread ends when this is dropped.
pub(super) struct Watchdog(Arc<Mutex<Shared>>);

impl Watchdog {
    pub(super) fn start(signals: &'static Signals) -> io::Result<Self> {
        let shared = Arc::default();
        let watched = Arc::downgrade(&shared);
        thread::Builder::new().spawn(move || watch(&watched, signals))?;
        Ok(Self(shared))
    }

    /// Reports a turn of the event loop. The thread rests while the result is held.
    pub(super) fn hold(&self) -> MutexGuard<'_, Shared> {
        let mut shared = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        shared.checks = 0;
        shared.overdue = 0;
        shared
    }
}

#[expect(clippy::disallowed_methods, reason = "a person waits in real time")]
fn watch(shared: &Weak<Mutex<Shared>>, signals: &Signals) {
    loop {
        thread::sleep(PERIOD);
        let Some(shared) = shared.upgrade() else { return };
        // The event loop will get the same error from the terminal.
        let _ = check(&mut shared.lock().unwrap_or_else(PoisonError::into_inner), signals);
    }
}

fn check(shared: &mut Shared, signals: &Signals) -> io::Result<()> {
    shared.checks += 1;
    if shared.checks < BUSY {
        return Ok(());
    }
    if shared.is_interrupted || shared.events.iter().any(is_interrupt) || signals.is_stopping() {
        shared.overdue += 1;
    }
    if shared.overdue > GRACE {
        // The lock keeps the event loop from drawing on the restored screen.
        let mut out = io::stdout().lock();
        let _ = leave(&mut out);
        signals.give_back();
        std::process::exit(INTERRUPTED);
    }
    if !shared.has_written {
        shared.has_written = true;
        execute!(
            io::stdout().lock(),
            cursor::MoveTo(0, terminal::size()?.1.saturating_sub(1)),
            terminal::Clear(terminal::ClearType::CurrentLine),
            style::Print(" working ... Ctrl-c quits")
        )?;
    }
    read_events(&mut shared.events, Duration::ZERO).map(drop)
}
