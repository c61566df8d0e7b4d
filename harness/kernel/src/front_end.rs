//! Where the kernel gets random numbers, and where its signals and its log go.
//!
//! These belong to the running node. A traced node has [a thread](claim_thread), which keeps them here. The seal keeps them itself,
//! because its programs draw from the same streams as the kernel.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::sync::OnceLock;

use crate::Cause;

/// Something that wakes a task.
pub type Notification = Box<dyn FnOnce() + Send>;

pub struct FrontEnd {
    pub random: fn() -> u64,
    pub signal: fn(Cause),
    pub next_signal: fn() -> Option<Cause>,
    pub notify: fn(Notification),
    pub log: fn(&str),
    /// Fails the run with this reason.
    pub fail: fn(String),
}

static INSTALLED: OnceLock<&FrontEnd> = OnceLock::new();

thread_local! {
    /// `None` unless the thread is claimed.
    static ENTROPY: Cell<Option<u64>> = const { Cell::new(None) };
    static SIGNALS: RefCell<VecDeque<Cause>> = const { RefCell::new(VecDeque::new()) };
    static LOG: RefCell<String> = const { RefCell::new(String::new()) };
}

static OF_THREAD: FrontEnd = FrontEnd {
    random: next_word,
    signal: |cause| SIGNALS.with_borrow_mut(|signals| signals.push_back(cause)),
    next_signal: || SIGNALS.with_borrow_mut(VecDeque::pop_front),
    notify: |wake| wake(),
    log: |text| LOG.with_borrow_mut(|log| log.push_str(text)),
    fail: |reason| unreachable!("the options of a traced node forbid nothing: {reason}"),
};

/// Sets the front end of all threads that are not claimed.
pub fn install(front_end: &'static FrontEnd) {
    INSTALLED.get_or_init(|| front_end);
}

/// Makes this thread one start of a traced node.
pub fn claim_thread(seed: u64) {
    ENTROPY.set(Some(seed));
    SIGNALS.take();
    LOG.take();
}

pub(crate) fn current() -> &'static FrontEnd {
    match INSTALLED.get() {
        Some(front_end) if ENTROPY.get().is_none() => front_end,
        _ => &OF_THREAD,
    }
}

pub fn random() -> u64 {
    (current().random)()
}

/// The lines that the kernel has logged on this claimed thread since the last call.
pub fn take_log() -> String {
    LOG.take()
}

/// Steele, Lea and Flood's `SplitMix64`.
fn next_word() -> u64 {
    let word = ENTROPY.get().expect("the thread is claimed").wrapping_add(0x9e37_79b9_7f4a_7c15);
    ENTROPY.set(Some(word));
    mix(word)
}

/// A permutation of all words that looks random.
pub const fn mix(word: u64) -> u64 {
    let word = (word ^ word >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let word = (word ^ word >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ word >> 31
}
