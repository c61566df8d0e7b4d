//! How the kernel wakes tasks and threads.
//!
//! In a process of its own, it only notes what has happened, and the scheduler acts on that. A task's waker is code of the
//! program there: it may need a lock that another thread holds, so the kernel cannot call it.

use std::collections::VecDeque;
use std::task::Waker;

use super::Fd;
use crate::local::{Shared, has_own_process};

/// What a thread can wait for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cause {
    /// A wake at this futex or lock.
    Address(usize),
    /// The end of this thread.
    End(orrery_seal::scheduler::Thread),
    /// A change in the readiness of this descriptor.
    Descriptor(Fd),
    /// The answer to any sync.
    Disk,
    /// The release of any file's lock.
    FileLock,
    /// A call of [`notify`].
    Notification,
    /// A wake of the future of `App::main`.
    Main,
    /// A request for the view.
    View,
}

type Notification = Box<dyn FnOnce() + Send>;

static SIGNALS: Shared<VecDeque<Cause>> = Shared::new(VecDeque::new());
static NOTIFICATIONS: Shared<VecDeque<Notification>> = Shared::new(VecDeque::new());

/// Wakes all threads that wait for `cause`, before the scheduler's next choice.
pub(crate) fn signal(cause: Cause) {
    if has_own_process() {
        SIGNALS.with(|signals| signals.push_back(cause));
    }
}

pub(crate) fn next_signal() -> Option<Cause> {
    SIGNALS.with(VecDeque::pop_front)
}

/// Calls something that wakes a task: at once, or in a process on the thread for that.
pub(crate) fn notify(wake: impl FnOnce() + Send + 'static) {
    if has_own_process() {
        NOTIFICATIONS.with(|notifications| notifications.push_back(Box::new(wake)));
        signal(Cause::Notification);
    } else {
        wake();
    }
}

pub(crate) fn next_notification() -> Option<Notification> {
    NOTIFICATIONS.with(VecDeque::pop_front)
}

/// Who is told of the next change.
#[derive(Clone, Copy)]
pub(crate) enum Waiter<'a> {
    Task(&'a Waker),
    /// The threads and epolls that wait for this descriptor.
    Descriptor(Fd),
}

/// All who wait for one thing.
#[derive(Default)]
pub(crate) struct Waiters {
    tasks: Vec<Waker>,
    descriptors: Vec<Fd>,
}

impl Waiters {
    pub(crate) fn add(&mut self, waiter: Waiter<'_>) {
        match waiter {
            Waiter::Task(waker) if !self.tasks.iter().any(|known| known.will_wake(waker)) => {
                self.tasks.push(waker.clone());
            }
            Waiter::Descriptor(fd) if !self.descriptors.contains(&fd) => self.descriptors.push(fd),
            _ => {}
        }
    }

    pub(crate) fn wake(&mut self) {
        for waker in self.tasks.drain(..) {
            notify(|| waker.wake());
        }
        while let Some(fd) = self.descriptors.pop() {
            signal(Cause::Descriptor(fd));
        }
    }
}
