//! Catches the panics of nodes, so that a panicking node fails its run and not the whole program.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::sync::Once;

// State outside of a run. It holds the message of a panic from the panic hook until the panic is caught on the
// same thread. No run can read it.
mod heard {
    use super::{Cell, NodeFailure, RefCell};

    std::thread_local! {
        pub(super) static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
        pub(super) static LAST: RefCell<Option<String>> = const { RefCell::new(None) };
        pub(super) static RAISED: RefCell<Option<NodeFailure>> = const { RefCell::new(None) };
    }
}

/// Why the program of a node fails its run.
#[derive(Clone, Debug)]
pub struct NodeFailure {
    /// What has happened.
    pub reason: String,
    /// False for an error, an exit or a refused call.
    pub is_panic: bool,
    /// Where it has happened, and what the program has logged.
    pub facts: Vec<String>,
}

impl NodeFailure {
    /// A failure with these parts.
    pub const fn new(reason: String, is_panic: bool, facts: Vec<String>) -> Self {
        Self { reason, is_panic, facts }
    }

    /// Ends the handler. It unwinds with only the reason, because tests that step a world themselves expect a text.
    pub fn raise(self) -> ! {
        let reason = self.reason.clone();
        heard::RAISED.set(Some(self));
        std::panic::resume_unwind(Box::new(reason))
    }

    /// The failure behind the panic that was just caught.
    pub(crate) fn caught(payload: Box<dyn Any + Send>) -> Self {
        let reason = message(payload);
        match heard::RAISED.take() {
            Some(raised) if raised.reason == reason => raised,
            _ => Self::new(reason, true, vec![]),
        }
    }
}

/// Runs `call`. If it panics, returns the message and the place in the code, and prints nothing.
///
/// # Errors
/// The panic's message, and file and line.
pub fn catch<T>(call: impl FnOnce() -> T) -> Result<T, String> {
    catch_payload(call).map_err(message)
}

/// Like [`catch`], but returns what `call` has unwound with.
pub(crate) fn catch_payload<T>(call: impl FnOnce() -> T) -> Result<T, Box<dyn Any + Send>> {
    static HOOK: Once = Once::new();
    if cfg!(panic = "abort") {
        // Nothing can be caught, so the usual hook must tell of the panic.
        return Ok(call());
    }
    HOOK.call_once(install);
    let outer = heard::IS_CATCHING.replace(true);
    let result = catch_unwind(AssertUnwindSafe(call));
    heard::IS_CATCHING.set(outer);
    result
}

/// The message of the panic that was just caught.
pub(super) fn message(payload: Box<dyn Any + Send>) -> String {
    // `resume_unwind` calls no hook. A node passes on the panic of another thread with it.
    let resumed = || payload.downcast().ok().map(|message: Box<String>| *message);
    let message = heard::LAST.take().or_else(resumed);
    message.unwrap_or_else(|| String::from("a panic without a message"))
}

fn install() {
    let usual = take_hook();
    set_hook(Box::new(move |info: &PanicHookInfo<'_>| {
        if heard::IS_CATCHING.get() {
            heard::LAST.set(Some(describe(info)));
        } else {
            usual(info);
        }
    }));
}

fn describe(info: &PanicHookInfo<'_>) -> String {
    let message = info.payload_as_str().unwrap_or("a panic without a message");
    match info.location() {
        Some(place) => format!("{message} ({}:{})", place.file(), place.line()),
        None => message.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_becomes_its_message_and_place() {
        let caught = catch(|| panic!("the {} is gone", "log")).unwrap_err();
        assert!(
            caught.starts_with("the log is gone (") && caught.contains("panics.rs:"),
            "{caught}"
        );
        assert_eq!(catch(|| 3), Ok(3));
        let resumed =
            catch::<()>(|| std::panic::resume_unwind(Box::new(String::from("elsewhere"))));
        assert_eq!(resumed, Err(String::from("elsewhere")));
    }
}
