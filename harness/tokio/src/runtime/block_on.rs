//! Drives a runtime of any version of tokio, with the help of the seal.
//!
//! A tick is a call of `block_on` that ends when tokio parks in `epoll_wait`. The timeout of that call is the time until tokio's
//! next timer.

use std::cell::Cell;
use std::future::poll_fn;
use std::io;
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use tokio::runtime::{Builder, Handle, Runtime};

use super::BATCH;

thread_local! {
    /// Delivers the inputs of this turn when tokio parks.
    static DELIVER: Cell<Option<Box<dyn FnOnce()>>> = const { Cell::new(None) };
    /// Ends the tick.
    static WAKER: Cell<Option<Waker>> = const { Cell::new(None) };
    /// Ready once tokio has parked in this tick, with the time for which it may sleep.
    static PARKED: Cell<Poll<Option<Duration>>> = const { Cell::new(Poll::Pending) };
}

/// Tokio has called `epoll_wait` with this timeout, and is about to get its events.
pub(crate) fn park(timeout: Option<Duration>) {
    if let Some(deliver) = DELIVER.take() {
        return deliver();
    }
    let sleep = if crate::posix::has_events() { Some(Duration::ZERO) } else { timeout };
    PARKED.set(Poll::Ready(sleep));
    if let Some(waker) = WAKER.take() {
        waker.wake();
    }
}

pub(super) struct Driver {
    runtime: Runtime,
    /// Tokio's timers count whole milliseconds from here.
    start: Instant,
    sleep: Option<Duration>,
}

impl Driver {
    pub(super) fn new(builder: &mut Builder) -> io::Result<Self> {
        let runtime = builder.event_interval(BATCH as u32).build()?;
        Ok(Self { runtime, start: Instant::now(), sleep: Some(Duration::ZERO) })
    }

    pub(super) fn handle(&self) -> &Handle {
        self.runtime.handle()
    }

    /// Polls a batch of tasks.
    pub(super) fn tick(&mut self) {
        self.run_until_parked(|| {});
    }

    /// Calls `deliver` inside the runtime, and polls a batch of tasks.
    pub(super) fn tick_with(&mut self, deliver: impl FnOnce() + 'static) {
        if self.sleep == Some(Duration::ZERO) {
            // Tasks may be ready, and must not run before the clock has moved.
            self.run_until_parked(deliver);
        } else {
            // Tokio parks at once. So the tasks that inputs, sockets and timers wake form one batch.
            DELIVER.set(Some(Box::new(deliver)));
            self.tick();
        }
    }

    fn run_until_parked(&mut self, first: impl FnOnce()) {
        let timeout = self.runtime.block_on(async {
            first();
            poll_fn(|cx| {
                WAKER.set(Some(cx.waker().clone()));
                PARKED.replace(Poll::Pending)
            })
            .await
        });
        // The timeout is rounded up, so it includes the part of this millisecond that has passed.
        let passed = Duration::new(0, self.start.elapsed().subsec_nanos() % 1_000_000);
        self.sleep = timeout.map(|timeout| timeout.saturating_sub(passed));
    }

    /// The time until the next timer. It is zero if tasks may be ready.
    pub(super) const fn next_sleep(&self) -> Option<Duration> {
        self.sleep
    }

    /// Asks for another tick, because blocking jobs may wake tasks and set timers.
    pub(super) const fn forget_sleep(&mut self) {
        self.sleep = Some(Duration::ZERO);
    }

    pub(super) fn shut_down(self) {
        self.runtime.shutdown_background();
    }
}
