//! The node's kernel. It lives on the node's thread or in its process, and `net`, `fs` and `posix` are three ways to call it.
//!
//! In a process of its own, the kernel only notes whom it wakes, and the scheduler acts on that. A task's waker is code of the
//! program there: it may need a lock that another thread holds, so the kernel cannot call it.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::path::absolute;
use std::task::{Context, Poll};
use std::time::Duration;

use orrery_kernel::front_end::{self, FrontEnd, Notification};
use orrery_kernel::{
    Boot, Cause, Clocks, Effect, Fd, Kernel, Options, RESERVED, Waiter, draw_delay,
};

use crate::local::{Shared, has_own_process, node_local};
use crate::{App, failure, print};

const _: () =
    assert!(RESERVED == orrery_seal::system::RUNTIME + 8, "the devices lie between these");

/// Libraries read certificates, time zones and limits there.
const SYSTEM_FOLDERS: [&str; 6] = ["/etc", "/lib", "/lib64", "/proc", "/sys", "/usr"];

node_local! {
    static KERNEL: Option<Kernel> = None;
}

static SIGNALS: Shared<VecDeque<Cause>> = Shared::new(VecDeque::new());
static NOTIFICATIONS: Shared<VecDeque<Notification>> = Shared::new(VecDeque::new());

static SEAL: FrontEnd = FrontEnd {
    random: orrery_seal::random,
    signal,
    next_signal: || SIGNALS.with(VecDeque::pop_front),
    notify,
    log: print::append,
    fail: failure::report,
};

fn signal(cause: Cause) {
    if has_own_process() {
        SIGNALS.with(|signals| signals.push_back(cause));
    }
}

/// Calls something that wakes a task: at once, or in a process on the thread for that.
fn notify(wake: Notification) {
    if has_own_process() {
        NOTIFICATIONS.with(|notifications| notifications.push_back(wake));
        signal(Cause::Notification);
    } else {
        wake();
    }
}

#[cfg(sealed)]
pub(crate) fn next_notification() -> Option<Notification> {
    NOTIFICATIONS.with(VecDeque::pop_front)
}

pub(crate) const fn for_seal(clocks: Clocks) -> orrery_seal::Clocks {
    orrery_seal::Clocks::new(clocks.monotonic, clocks.wall)
}

pub(crate) fn install<A: App>(boot: Boot) {
    front_end::install(&SEAL);
    let mut kernel = boot.into_kernel(Options {
        hosts: A::HOSTS,
        uses_tcp: A::USES_TCP,
        is_like_linux: A::LIKE_LINUX || has_own_process(),
        handles_disk_errors: A::HANDLES_DISK_ERRORS,
        has_threads: has_own_process(),
        has_short_reads: true,
        is_traced: false,
    });
    show_real_files(&mut kernel, A::REAL_FILES);
    KERNEL.try_with(|slot| *slot = Some(kernel));
}

fn show_real_files(kernel: &mut Kernel, listed: &[&str]) {
    for path in SYSTEM_FOLDERS.iter().chain(listed).flat_map(absolute) {
        kernel.real.show(&path);
    }
    // A container often has the package in `/usr/src`. Its files are not those of the system.
    if let Ok(package) = absolute(".")
        && SYSTEM_FOLDERS.iter().any(|folder| package.starts_with(folder))
        && !listed.iter().flat_map(absolute).any(|path| package.starts_with(path))
    {
        kernel.real.hide(&package);
    }
}

/// Makes a system call for a task. `call` must not run code of the program, which could make another one.
#[track_caller]
pub(crate) fn with<T>(call: impl FnOnce(&mut Kernel) -> T) -> T {
    #[cfg(sealed)]
    if has_own_process() {
        crate::isolated::start_notifier();
    }
    try_with(call).expect(
        "the sockets and files of orrery-tokio work only on a node: \
        use them in `App::main`, in its tasks or in `spawn_blocking`, and not on a thread of your own",
    )
}

/// [`with`] for the C library, and for destructors, which may run after the node has ended.
pub(crate) fn try_with<T>(call: impl FnOnce(&mut Kernel) -> T) -> Option<T> {
    let called = KERNEL.try_with(|kernel| {
        let kernel = kernel.as_mut()?;
        let result = call(kernel);
        if matches!(kernel.outbox.last(), Some(Effect::Send(to, _)) if *to == kernel.hosts.own) {
            kernel.loop_back_last();
        }
        Some(result)
    });
    called.flatten()
}

/// A descriptor that is closed when it is dropped.
#[derive(Debug)]
pub(crate) struct Owned(pub(crate) Fd);

impl Owned {
    pub(crate) fn call<T>(&self, call: impl FnOnce(&mut Kernel, Fd) -> T) -> T {
        with(|kernel| call(kernel, self.0))
    }
}

impl Drop for Owned {
    fn drop(&mut self) {
        try_with(|kernel| kernel.close(self.0));
    }
}

/// The time that passes before a call. It can be used again when it has ended. Tokio's timers count only whole milliseconds.
#[derive(Debug, Default)]
pub(crate) struct Delay(Option<Duration>);

impl Delay {
    /// Other tasks run first even if it takes no time, as they do while tokio waits for its blocking pool.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        with(|kernel| {
            if self.0.take_if(|end| *end <= kernel.now).is_some() {
                return Poll::Ready(());
            }
            let end = *self.0.get_or_insert_with(|| kernel.now + draw_delay());
            if end == kernel.now {
                cx.waker().wake_by_ref();
            } else {
                kernel.set_alarm(end, Waiter::Task(cx.waker()));
            }
            Poll::Pending
        })
    }

    pub(crate) async fn pass() {
        let mut delay = Self::default();
        poll_fn(move |cx| delay.poll(cx)).await;
    }
}
