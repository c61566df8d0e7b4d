//! Handles signals that would end or suspend the program while it uses the terminal. They are recorded, the terminal is
//! restored, and then they take their normal effect.

use std::io;
use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use super::app::Input;

/// The signals received while the terminal was in use.
pub struct Signals {
    /// The number of the signal that asks the program to end; 0 for none.
    stop: Arc<AtomicUsize>,
    has_suspend: Arc<AtomicBool>,
    /// While this is set, signals have their normal effect.
    is_released: Arc<AtomicBool>,
}

/// How long the program may continue after its terminal has disappeared.
#[cfg(unix)]
const LAST_WORDS: std::time::Duration = std::time::Duration::from_secs(1);

/// Ends the program if it is still running some time after its terminal disappeared. If that happens directly after a
/// key, crossterm 0.29 continues to read forever, and signals are not checked.
#[cfg(unix)]
#[expect(clippy::disallowed_methods, reason = "whoever could look at a clock may never come back")]
fn end_without_terminal() -> io::Result<()> {
    use signal_hook::consts::SIGHUP;
    let mut hangups = signal_hook::iterator::Signals::new([SIGHUP])?;
    std::thread::spawn(move || {
        for signal in hangups.forever() {
            std::thread::sleep(LAST_WORDS);
            // This ends the process, so there is no error to handle.
            let _ = signal_hook::low_level::emulate_default_handler(signal);
        }
    });
    Ok(())
}

/// Handlers cannot be removed without losing the default behaviour, so they are installed once per process.
static SIGNALS: OnceLock<Signals> = OnceLock::new();

impl Signals {
    /// Starts to record signals.
    ///
    /// # Errors
    /// If the system refuses.
    pub fn take() -> io::Result<&'static Self> {
        if SIGNALS.get().is_none() {
            let signals = Self {
                stop: Arc::default(),
                has_suspend: Arc::default(),
                is_released: Arc::default(),
            };
            signals.register()?;
            // This only fails if another thread has just done the same.
            let _ = SIGNALS.set(signals);
        }
        let signals = SIGNALS.get().ok_or_else(|| io::Error::other("no signals"))?;
        signals.set_released(false);
        Ok(signals)
    }

    fn set_released(&self, is_released: bool) {
        self.is_released.store(is_released, Ordering::SeqCst);
        // The listener that removes unfinished files would end the program before the terminal is restored.
        #[cfg(unix)]
        for signal in [signal_hook::consts::SIGINT, signal_hook::consts::SIGTERM] {
            orrery_run::files::set_signal_ignored(signal, !is_released);
        }
    }

    #[cfg(unix)]
    fn register(&self) -> io::Result<()> {
        use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM, SIGTSTP};
        use signal_hook::flag;
        for signal in [SIGTERM, SIGINT, SIGHUP, SIGTSTP] {
            flag::register_conditional_default(signal, Arc::clone(&self.is_released))?;
        }
        for signal in [SIGTERM, SIGINT, SIGHUP] {
            let number = usize::try_from(signal).unwrap_or_default();
            flag::register_usize(signal, Arc::clone(&self.stop), number)?;
        }
        flag::register(SIGTSTP, Arc::clone(&self.has_suspend))?;
        end_without_terminal()
    }

    #[cfg(not(unix))]
    fn register(&self) -> io::Result<()> {
        Ok(())
    }

    /// Whether a signal asks the program to end.
    pub(super) fn is_stopping(&self) -> bool {
        self.stop.load(Ordering::SeqCst) != 0
    }

    /// The signal received since the last call.
    pub fn pending(&self) -> Option<Input> {
        if self.is_stopping() {
            return Some(Input::Stop);
        }
        self.has_suspend.swap(false, Ordering::SeqCst).then_some(Input::Suspend)
    }

    /// Suspends the program until it is resumed. The terminal must have been restored.
    ///
    /// # Errors
    /// If the system refuses.
    #[cfg(unix)]
    pub fn suspend(&self) -> io::Result<()> {
        signal_hook::low_level::emulate_default_handler(signal_hook::consts::SIGTSTP)
    }

    /// Does nothing, because this system does not support it.
    ///
    /// # Errors
    /// Never.
    #[cfg(not(unix))]
    pub fn suspend(&self) -> io::Result<()> {
        Ok(())
    }

    /// Called after the terminal has been restored. Signals have their normal effect again, including one that was
    /// recorded.
    pub fn give_back(&self) {
        self.set_released(true);
        #[cfg(unix)]
        if let Ok(signal @ 1..) = i32::try_from(self.stop.swap(0, Ordering::SeqCst)) {
            // A signal that cannot be raised has still been recorded and handled.
            let _ = signal_hook::low_level::emulate_default_handler(signal);
        }
    }
}
