//! Shows how far a long run has come.

use std::io;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use orrery_debugger::terminal;
use orrery_run::spec::{Gauge, Position, RunOptions};
use orrery_sim::internal::{counted, seconds};

use super::output::bar;

/// A shorter run shows nothing.
const DELAY: Duration = Duration::from_secs(2);
/// The time between two drawings.
const INTERVAL: Duration = Duration::from_millis(200);

/// Does `work`, which makes a run with the given options. If that takes long, a terminal shows a bar until it ends.
pub(super) fn shown<T>(is_silent: bool, work: impl FnOnce(&RunOptions) -> T) -> T {
    if is_silent || !terminal::can_draw(&io::stderr()) {
        return work(&RunOptions::default());
    }
    let gauge = &Gauge::default();
    // Another thread draws, because a single event or the last check can take seconds.
    std::thread::scope(|scope| {
        let (_running, ended) = channel();
        scope.spawn(move || draw(gauge, &ended));
        work(&RunOptions { gauge: Some(gauge.clone()), ..RunOptions::default() })
    })
}

/// Draws until the sender of `ended` is dropped.
fn draw(gauge: &Gauge, ended: &Receiver<()>) {
    let runs_after = |time| ended.recv_timeout(time) == Err(RecvTimeoutError::Timeout);
    if !runs_after(DELAY) {
        return;
    }
    let bar = bar(1, "{bar:30} {wide_msg}", false);
    bar.set_message("starting");
    while runs_after(INTERVAL) {
        if let Some(Position { now, end, events, .. }) = gauge.position() {
            let events = counted(events, "event");
            bar.set_message(format!("{} of {}  {events}", seconds(now), seconds(end)));
            bar.set_length(end.as_nanos());
            bar.set_position(now.as_nanos());
        }
    }
    bar.finish_and_clear();
}
