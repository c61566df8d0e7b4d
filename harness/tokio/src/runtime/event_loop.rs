//! Drives a runtime with tokio's unstable `EventLoop`: where there is no seal, and for tokio 1.55.

use std::io;
use std::time::Duration;

use tokio::runtime::event_loop::EventLoop;
use tokio::runtime::{Builder, Handle};

use super::BATCH;

pub(super) struct Driver(EventLoop);

impl Driver {
    pub(super) fn new(builder: &mut Builder) -> io::Result<Self> {
        builder.build_event_loop().map(Self)
    }

    pub(super) fn handle(&self) -> &Handle {
        self.0.handle()
    }

    /// Polls a batch of tasks.
    pub(super) fn tick(&mut self) {
        self.0.tick(BATCH);
    }

    /// Calls `deliver` inside the runtime, and polls a batch of tasks.
    pub(super) fn tick_with(&mut self, deliver: impl FnOnce()) {
        self.0.tick_with(BATCH, deliver);
    }

    /// The time until the next timer. It is zero if tasks are ready.
    pub(super) fn next_sleep(&self) -> Option<Duration> {
        self.0.next_sleep()
    }

    pub(super) fn shut_down(self) {
        self.0.shutdown_background();
    }
}
