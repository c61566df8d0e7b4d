//! State that belongs to a node: to its thread, or to its process if it has one of its own.

use std::cell::RefCell;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread::LocalKey;

static HAS_OWN_PROCESS: AtomicBool = AtomicBool::new(false);

/// Whether this process is one start of one node.
pub(crate) fn has_own_process() -> bool {
    HAS_OWN_PROCESS.load(Relaxed)
}

#[cfg(sealed)]
pub(crate) fn claim_process() {
    HAS_OWN_PROCESS.store(true, Relaxed);
}

/// A value that the threads of a node's process share. They take turns, so none ever waits for it.
pub(crate) struct Shared<T>(Mutex<T>);

impl<T> Shared<T> {
    pub(crate) const fn new(value: T) -> Self {
        Self(Mutex::new(value))
    }

    /// Returns `None` if the value is in use. No other thread is scheduled during `call`, and it must not wait for one.
    pub(crate) fn try_with<R>(&self, call: impl FnOnce(&mut T) -> R) -> Option<R> {
        orrery_seal::system::bypass(|| match self.0.try_lock() {
            Ok(mut value) => Some(call(&mut value)),
            Err(_) => None,
        })
    }

    pub(crate) fn with<R>(&self, call: impl FnOnce(&mut T) -> R) -> R {
        self.try_with(call).expect("only one thread of a node runs at a time")
    }
}

/// A value for each node. [`node_local`] makes it.
pub(crate) struct NodeLocal<T: 'static> {
    pub(crate) of_thread: &'static LocalKey<RefCell<T>>,
    pub(crate) of_process: Shared<T>,
}

impl<T> NodeLocal<T> {
    /// Returns `None` if the value is in use, or if the node's thread has dropped it.
    pub(crate) fn try_with<R>(&self, call: impl FnOnce(&mut T) -> R) -> Option<R> {
        if has_own_process() {
            return self.of_process.try_with(call);
        }
        self.of_thread.try_with(|value| Some(call(&mut *value.try_borrow_mut().ok()?))).ok()?
    }
}

macro_rules! node_local {
    ($(#[$doc:meta])* static $name:ident: $type:ty = $value:expr;) => {
        $(#[$doc])*
        static $name: $crate::local::NodeLocal<$type> = {
            thread_local! {
                static OF_THREAD: std::cell::RefCell<$type> = const { std::cell::RefCell::new($value) };
            }
            $crate::local::NodeLocal { of_thread: &OF_THREAD, of_process: $crate::local::Shared::new($value) }
        };
    };
}
pub(crate) use node_local;
