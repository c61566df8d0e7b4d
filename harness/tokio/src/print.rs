//! Collects the `tracing` output of an event.

use std::cell::RefCell;
use std::fmt::{self, Write as _};
use std::io;
use std::sync::LazyLock;

use tracing::{Dispatch, Level};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;

thread_local! {
    static PRINTED: RefCell<String> = const { RefCell::new(String::new()) };
}

/// All nodes share one subscriber, because each new one makes `tracing` visit all call sites again.
static SUBSCRIBER: LazyLock<Dispatch> = LazyLock::new(|| {
    let chosen = std::env::var("RUST_LOG").ok().and_then(|targets| targets.parse().ok());
    let targets = chosen.unwrap_or_else(|| Targets::new().with_default(Level::INFO));
    let format = tracing_subscriber::fmt::layer().without_time().with_ansi(false);
    Dispatch::new(tracing_subscriber::registry().with(targets).with(format.with_writer(|| Printer)))
});

/// Creates the subscriber. A node must not do that, because the first one would then differ from all later ones.
pub(crate) fn prepare() {
    LazyLock::force(&SUBSCRIBER);
}

/// Collects what this thread logs, until it ends.
pub(crate) fn capture() {
    thread_local! {
        static GUARD: tracing::dispatcher::DefaultGuard = tracing::dispatcher::set_default(&SUBSCRIBER);
    }
    GUARD.with(|_| {});
}

pub(crate) fn line(text: fmt::Arguments<'_>) {
    // Formatting may log, so it comes before the borrow.
    let text = text.to_string();
    let _ = PRINTED.with_borrow_mut(|printed| writeln!(printed, "{text}"));
}

/// What was printed since the last call.
pub(crate) fn take() -> String {
    PRINTED.take()
}

struct Printer;

impl io::Write for Printer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // Short names of levels are padded on the left.
        let text = String::from_utf8_lossy(bytes);
        let _ = PRINTED.try_with(|printed| printed.borrow_mut().push_str(text.trim_start()));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
