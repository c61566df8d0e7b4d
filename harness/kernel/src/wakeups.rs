//! How the kernel wakes tasks and threads.

use std::task::Waker;

use crate::{Fd, front_end};

/// What a thread can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// A wake at this futex or lock.
    Address(usize),
    /// A wake at a futex of a traced node: its memory, and its place in that.
    Futex(u64, u64),
    /// The end of this thread.
    End(u64),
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

/// Wakes all threads that wait for `cause`, before the scheduler's next choice.
pub fn signal(cause: Cause) {
    (front_end::current().signal)(cause);
}

pub fn next_signal() -> Option<Cause> {
    (front_end::current().next_signal)()
}

/// Has the front end call something that wakes a task.
pub fn notify(wake: impl FnOnce() + Send + 'static) {
    (front_end::current().notify)(Box::new(wake));
}

/// Who is told of the next change.
#[derive(Clone, Copy)]
pub enum Waiter<'a> {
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
