//! Takes a node's view at the end of each turn.
//!
//! The closure is code of the program, and may wait for a lock. So it is scheduled like all other code, when nothing else can run.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};

use orrery_kernel::{Cause, wakeups};
use orrery_seal::system::bypass;

use super::value::Value;
use super::{child, scheduler};
use crate::local::Shared;
use crate::runner::View;

/// How many closures the program has given. Only the last one counts.
static SHOWN: AtomicU32 = AtomicU32::new(0);
static IS_REQUESTED: AtomicBool = AtomicBool::new(false);
/// The view that the test has not got yet.
static LATEST: Shared<Option<Value>> = Shared::new(None);

thread_local! {
    /// Whether this thread [answers requests](answer_request) while it waits.
    static IS_ALLOWED: Cell<bool> = const { Cell::new(false) };
    /// This thread's closure, and its number.
    static CLOSURE: RefCell<Option<Rc<dyn Fn() -> View>>> = const { RefCell::new(None) };
    static NUMBER: Cell<u32> = const { Cell::new(0) };
}

pub(super) fn allow_on_this_thread() {
    IS_ALLOWED.set(true);
}

pub(crate) fn show(view: impl Fn() -> View + 'static) {
    if !IS_ALLOWED.get() {
        super::report::fail("it called `Host::show` outside of `App::main` and its local tasks. Call `Host::show_blocking` there".into());
    }
    NUMBER.set(SHOWN.fetch_add(1, SeqCst) + 1);
    drop(CLOSURE.replace(Some(Rc::new(view))));
}

pub(crate) fn show_on_thread(view: impl Fn() -> View + Send + 'static) {
    let number = SHOWN.fetch_add(1, SeqCst) + 1;
    std::thread::spawn(move || {
        NUMBER.set(number);
        CLOSURE.set(Some(Rc::new(view)));
        while number == SHOWN.load(SeqCst) {
            bypass(|| {
                if !is_requested() {
                    scheduler::wait(&[Cause::View], None);
                }
            });
            answer_request();
        }
    });
}

/// Asks for a view. Returns whether the program shows one.
pub(super) fn request() -> bool {
    if SHOWN.load(SeqCst) == 0 {
        return false;
    }
    IS_REQUESTED.store(true, SeqCst);
    wakeups::signal(Cause::View);
    true
}

/// Whether a request waits for this thread.
pub(super) fn is_requested() -> bool {
    IS_REQUESTED.load(SeqCst) && NUMBER.get() == SHOWN.load(SeqCst)
}

pub(super) fn answer_request() {
    if is_requested()
        && let Some(view) = CLOSURE.with_borrow(Clone::clone)
    {
        IS_REQUESTED.store(false, SeqCst);
        let value = child::pack_view(&view());
        LATEST.with(|latest| *latest = Some(value));
    }
}

pub(super) fn take() -> Option<Value> {
    LATEST.with(Option::take)
}
