//! Why a node fails its run: a panic, an error of `main`, a task that never waits, or a real socket.

use std::cell::{Cell, RefCell};
use std::panic::{self, Location, PanicHookInfo};
use std::sync::Once;

const REAL_SOCKET: &str = "it used a real socket, or looked up a real name. \
    Import `orrery_tokio::net` in place of `tokio::net` and `std::net`, \
    and give libraries that connect by themselves a connector or a listener from there";

const NO_DRIVER: &str = "A node has no real sockets, signals or child processes: \
    import `orrery_tokio::net` in place of `tokio::net`, and leave the others out of `App::main`";

thread_local! {
    static IS_NODE: Cell<bool> = const { Cell::new(false) };
    /// The first reason in this turn.
    static REASON: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// From now on, each panic on this thread is a failure, even if something catches it. It is not printed, because shrinking
/// repeats it hundreds of times.
pub(crate) fn watch() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            if IS_NODE.get() { report(describe(panic)) } else { usual(panic) }
        }));
    });
    IS_NODE.set(true);
}

fn describe(panic: &PanicHookInfo<'_>) -> String {
    let message = panic.payload_as_str().unwrap_or("a panic without a message");
    let place = panic.location().map(|place| format!(" ({}:{})", place.file(), place.line()));
    let place = place.unwrap_or_default();
    if message.contains("IO is disabled") || message.contains("no signal driver") {
        return format!("tokio's I/O is not simulated{place}. {NO_DRIVER}");
    }
    format!("{message}{place}")
}

pub(crate) fn report(reason: String) {
    // A destructor of another thread-local may panic after this one is gone.
    let _ = REASON.try_with(|first| {
        first.borrow_mut().get_or_insert(reason);
    });
}

/// Reports the task that was spawned at `place`, or else one of `main` and its local tasks.
pub(crate) fn never_waits(place: Option<&Location<'_>>, polls: usize) {
    let task = place.map_or_else(
        || String::from("`main` or one of its local tasks"),
        |place| format!("the task spawned at {}:{}", place.file(), place.line()),
    );
    report(format!(
        "{task} never waits: it is still ready after {polls} polls. Time passes only while all tasks wait, \
        so let its loop sleep or wait for input. If the work is finite, raise `App::POLLS`"
    ));
}

pub(crate) fn has_happened() -> bool {
    REASON.with_borrow(Option::is_some)
}

/// Ends a turn. A refused socket comes first, because it explains the errors and panics that follow it.
pub(crate) fn check() -> Result<(), String> {
    let reason = REASON.take();
    if orrery_seal::take_refusal() {
        return Err(String::from(REAL_SOCKET));
    }
    reason.map_or(Ok(()), Err)
}
