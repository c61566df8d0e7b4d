//! Collects the `tracing` output of an event.

use std::fmt;
use std::io;
use std::sync::LazyLock;

use tracing::{Dispatch, Level};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Layer, SubscriberExt};

use crate::local::node_local;

node_local! {
    static PRINTED: String = String::new();
}

/// All nodes share one subscriber, because each new one makes `tracing` visit all call sites again.
static SUBSCRIBER: LazyLock<Dispatch> = LazyLock::new(|| {
    let chosen = std::env::var("RUST_LOG").ok().and_then(|targets| targets.parse().ok());
    let targets = chosen.unwrap_or_else(|| Targets::new().with_default(Level::INFO));
    let format = tracing_subscriber::fmt::layer().without_time().with_ansi(false);
    let format = format.with_writer(|| Printer).with_filter(targets);
    let subscriber = tracing_subscriber::registry().with(format);
    // It has a filter of its own, so that `RUST_LOG` changes no run.
    #[cfg(sealed)]
    let subscriber = subscriber.with(Preempt.with_filter(Targets::new().with_default(Level::INFO)));
    Dispatch::new(subscriber)
});

/// Lets other threads run after a log line, as its `write` would.
#[cfg(sealed)]
struct Preempt;

#[cfg(sealed)]
impl<S: tracing::Subscriber> Layer<S> for Preempt {
    fn on_event(&self, _: &tracing::Event<'_>, _: tracing_subscriber::layer::Context<'_, S>) {
        use crate::isolated::scheduler;
        use orrery_kernel::preemption::Point;
        orrery_seal::system::bypass(|| scheduler::preempt(Point::LogLine));
    }
}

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
    let printed = PRINTED.try_with(std::mem::take).unwrap_or_default();
    #[cfg(sealed)]
    if crate::local::has_own_process() {
        EARLIER.with(|earlier| earlier.push_str(&printed));
    }
    printed
}

/// What the events have printed since the node last came to rest. A preemption can end an event between a log line and its failure.
#[cfg(sealed)]
static EARLIER: crate::local::Shared<String> = crate::local::Shared::new(String::new());

#[cfg(sealed)]
pub(crate) fn note_rest() {
    EARLIER.with(String::clear);
}

/// The last lines since then, for a process that is about to end.
#[cfg(sealed)]
pub(crate) fn last_lines(most: usize) -> Vec<String> {
    take();
    EARLIER.with(|earlier| {
        let lines: Vec<_> = earlier.lines().filter(|line| !line.trim().is_empty()).collect();
        lines[lines.len().saturating_sub(most)..].iter().map(ToString::to_string).collect()
    })
}

/// The last of these that is from the program.
#[cfg(sealed)]
pub(crate) fn last_line() -> Option<String> {
    last_lines(usize::MAX).into_iter().rfind(|line| !line.starts_with("orrery: "))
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
