//! Runs [`App::main`] on a multi-threaded runtime.
//!
//! Its thread waits here and not in tokio, so that it can take the node's view meanwhile.

use std::future::{pending, poll_fn};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::task::{Context, Wake, Waker};

use orrery_kernel::preemption::Point;
use orrery_kernel::{Cause, wakeups};
use orrery_seal::scheduler::PROCESSORS;
use orrery_seal::system::bypass;
use tokio::runtime::Builder;
use tokio::task::LocalSet;

use super::{scheduler, view};
use crate::{App, Host, Result, failure};

#[derive(Default)]
struct Parker {
    is_woken: AtomicBool,
}

impl Parker {
    fn park(&self) {
        bypass(|| scheduler::preempt(Point::OtherCall));
        // With counted blocks, another thread could otherwise run between the checks and the wait.
        let wait = || {
            while !self.is_woken.load(SeqCst) && !view::is_requested() {
                scheduler::wait(&[Cause::Main, Cause::View], None);
            }
        };
        loop {
            bypass(wait);
            view::answer_request();
            if self.is_woken.swap(false, SeqCst) {
                return;
            }
        }
    }
}

impl Wake for Parker {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, SeqCst);
        wakeups::signal(Cause::Main);
    }
}

/// Runs `main`, and then its tasks for ever.
pub(crate) fn run<A: App>(host: Host<A>) -> Result {
    let runtime =
        Builder::new_multi_thread().worker_threads(PROCESSORS.into()).enable_all().build()?;
    view::allow_on_this_thread();
    let tasks = LocalSet::new();
    let mut main = pin!(tasks.run_until(async {
        failure::check_main(A::main(host).await);
        pending().await
    }));
    let parker = Arc::new(Parker::default());
    let waker = Waker::from(Arc::clone(&parker));
    runtime.block_on(poll_fn(|cx| {
        let polled = main.as_mut().poll(&mut Context::from_waker(&waker));
        parker.park();
        // Tokio polls again at once, with a new budget.
        cx.waker().wake_by_ref();
        polled
    }))
}
