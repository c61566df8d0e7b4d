//! Collects the `tracing` output of an event.

use std::fmt;
use std::io;
use std::sync::LazyLock;

use tracing::{Dispatch, Level};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;

use crate::local::node_local;

node_local! {
    static PRINTED: String = String::new();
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
    append(&format!("{text}\n"));
}

pub(crate) fn append(text: &str) {
    PRINTED.try_with(|printed| printed.push_str(text));
}

/// What was printed since the last call.
pub(crate) fn take() -> String {
    PRINTED.try_with(std::mem::take).unwrap_or_default()
}

struct Printer;

impl io::Write for Printer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // Short names of levels are padded on the left.
        let text = String::from_utf8_lossy(bytes);
        append(text.trim_start());
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
