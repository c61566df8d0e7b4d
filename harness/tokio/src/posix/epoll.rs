//! The epoll of a node that has one thread. It is edge-triggered, as tokio asks for: a socket has an event when the kernel wakes it.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::task::{Wake, Waker};

use orrery_kernel::posix::to_flags;
use orrery_kernel::{Fd, Waiter};

thread_local! {
    static WATCHED: RefCell<BTreeMap<Fd, (u64, Waker)>> = const { RefCell::new(BTreeMap::new()) };
    static CHANGED: RefCell<VecDeque<Fd>> = const { RefCell::new(VecDeque::new()) };
}

struct Watcher(Fd);

impl Wake for Watcher {
    fn wake(self: Arc<Self>) {
        let _ = CHANGED.try_with(|changed| changed.borrow_mut().push_back(self.0));
    }
}

pub(crate) fn has_events() -> bool {
    CHANGED.with_borrow(|changed| !changed.is_empty())
}

pub(super) fn watch(fd: Fd, token: Option<u64>) {
    let _ = WATCHED.try_with(|watched| {
        let Some(token) = token else { return watched.borrow_mut().remove(&fd) };
        let waker = Waker::from(Arc::new(Watcher(fd)));
        waker.wake_by_ref();
        watched.borrow_mut().insert(fd, (token, waker))
    });
}

pub(super) fn next_event() -> Option<(u64, u32)> {
    let mut changed = std::iter::from_fn(|| CHANGED.with_borrow_mut(VecDeque::pop_front));
    changed.find_map(|fd| WATCHED.with_borrow(|watched| event(fd, watched.get(&fd)?)))
}

fn event(fd: Fd, (token, waker): &(u64, Waker)) -> Option<(u64, u32)> {
    let ready = super::call(|kernel| kernel.readiness(fd, Waiter::Task(waker))).ok()?;
    (!ready.is_empty()).then(|| (*token, to_flags(ready)))
}
