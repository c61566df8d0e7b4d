//! How long calls take. Tokio's timers count whole milliseconds, so the kernel has its own.

use std::future::poll_fn;
use std::task::{Context, Poll};
use std::time::Duration;

/// How long a file call or a blocking job takes. Half of them take no time, and a few take longer than most messages.
pub(crate) fn draw_delay() -> Duration {
    let most = match orrery_seal::random() % 32 {
        0 => 20_000,
        1..16 => 1_000,
        _ => return Duration::ZERO,
    };
    Duration::from_micros(1 + orrery_seal::random() % most)
}

pub(crate) fn one_in(count: u64) -> bool {
    orrery_seal::random().is_multiple_of(count)
}

/// The earlier of two deadlines. `None` is never.
pub(crate) fn earlier(one: Option<Duration>, other: Option<Duration>) -> Option<Duration> {
    match (one, other) {
        (Some(one), Some(other)) => Some(one.min(other)),
        (only, None) | (None, only) => only,
    }
}

/// The time that passes before a call. It can be used again when it has ended.
#[derive(Debug, Default)]
pub(crate) struct Delay(Option<Duration>);

impl Delay {
    /// Other tasks run first even if it takes no time, as they do while tokio waits for its blocking pool.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        super::with(|kernel| {
            if self.0.take_if(|end| *end <= kernel.now).is_some() {
                return Poll::Ready(());
            }
            let end = *self.0.get_or_insert_with(|| kernel.now + draw_delay());
            if end == kernel.now {
                cx.waker().wake_by_ref();
            } else {
                kernel.alarms.entry(end).or_default().add(super::Waiter::Task(cx.waker()));
            }
            Poll::Pending
        })
    }

    pub(crate) async fn pass() {
        let mut delay = Self::default();
        poll_fn(move |cx| delay.poll(cx)).await;
    }
}
