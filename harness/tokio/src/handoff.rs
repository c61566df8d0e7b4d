//! Passes values between two threads that take turns. A channel would spin before it sleeps, and so take the core from
//! the thread that it waits for.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};

/// One end. It sends `S` and receives `R`.
pub(crate) struct End<S, R> {
    outgoing: Arc<Mutex<Slot<S>>>,
    incoming: Arc<Mutex<Slot<R>>>,
}

struct Slot<T> {
    value: Option<T>,
    is_closed: bool,
    /// The thread that waits for either.
    waiter: Option<Thread>,
}

/// Two ends that are joined.
pub(crate) fn pair<A, B>() -> (End<A, B>, End<B, A>) {
    fn slot<T>() -> Arc<Mutex<Slot<T>>> {
        Arc::new(Mutex::new(Slot { value: None, is_closed: false, waiter: None }))
    }
    let (forth, back) = (slot(), slot());
    let one = End { outgoing: Arc::clone(&forth), incoming: Arc::clone(&back) };
    (one, End { outgoing: back, incoming: forth })
}

impl<S, R> End<S, R> {
    /// The other end must have received the value before this one.
    pub(crate) fn send(&self, value: S) {
        self.change(|slot| slot.value = Some(value));
    }

    /// Waits for a value; `None` if the other end is closed.
    pub(crate) fn receive(&self) -> Option<R> {
        loop {
            let mut slot = locked(&self.incoming);
            if slot.value.is_some() || slot.is_closed {
                return slot.value.take();
            }
            slot.waiter = Some(thread::current());
            drop(slot);
            thread::park();
        }
    }

    /// Closes this end, and waits at most for `limit` until the other one is closed too.
    pub(crate) fn close(&self, limit: Duration) {
        locked(&self.incoming).waiter = Some(thread::current());
        self.change(|slot| slot.is_closed = true);
        let began = Instant::now();
        while !locked(&self.incoming).is_closed
            && let Some(left) = limit.checked_sub(began.elapsed())
        {
            thread::park_timeout(left);
        }
    }

    fn change(&self, change: impl FnOnce(&mut Slot<S>)) {
        let mut slot = locked(&self.outgoing);
        change(&mut slot);
        let waiter = slot.waiter.take();
        drop(slot);
        waiter.inspect(Thread::unpark);
    }
}

impl<S, R> Drop for End<S, R> {
    fn drop(&mut self) {
        self.change(|slot| slot.is_closed = true);
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
