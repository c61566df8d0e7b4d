//! Separates a thread from the machine's entropy, clocks, network and disk.
//!
//! Published libraries seed hash maps and random generators from the operating system, and read its clocks. A program that
//! links this crate has its own versions of the C library's functions for that. On a [sealed](enter) thread they answer
//! from a seed and from simulated clocks, and refuse sockets. `orrery-tokio` also gives the thread simulated sockets and files.
//! On all other threads they call the C library.
//!
//! ```
//! use std::time::{Duration, SystemTime, UNIX_EPOCH};
//!
//! let minute = Duration::from_secs(60);
//! orrery_seal::enter(1, orrery_seal::Clocks::new(Duration::ZERO, minute));
//! let now = SystemTime::now();
//! orrery_seal::leave();
//! assert_eq!(now == UNIX_EPOCH + minute, orrery_seal::works());
//! ```
//!
//! This works on Linux with glibc, on `x86_64` and `aarch64`. Elsewhere, sealing a thread has no effect. Code that makes system
//! calls without the C library is not affected either.

use std::cell::Cell;
use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, SystemTime};

#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
mod interposed;
#[doc(hidden)]
pub mod lead;
#[doc(hidden)]
pub mod scheduler;
#[doc(hidden)]
pub mod system;
#[cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
#[doc(hidden)]
pub mod template;

/// What the clocks of a sealed thread read.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Clocks {
    /// The reading behind `Instant`.
    pub monotonic: Duration,
    /// The reading behind `SystemTime`, since 1970.
    pub wall: Duration,
}

impl Clocks {
    /// Clocks with these readings.
    #[must_use]
    pub const fn new(monotonic: Duration, wall: Duration) -> Self {
        Self { monotonic, wall }
    }
}

// None of these has a destructor, so they can be read at any point of a thread's life.
thread_local! {
    /// `None` unless the thread is sealed.
    static CLOCKS: Cell<Option<Clocks>> = const { Cell::new(None) };
    static ENTROPY: Cell<u64> = const { Cell::new(0) };
}

/// Seals this thread. Hash keys and generators that it has already seeded stay as they are.
pub fn enter(seed: u64, clocks: Clocks) {
    ENTROPY.set(seed);
    CLOCKS.set(Some(clocks));
}

/// Sets the clocks of this sealed thread. They stand still until the next call.
pub fn set_clocks(clocks: Clocks) {
    CLOCKS.set(Some(clocks));
}

/// Gives this thread the machine back.
pub fn leave() {
    CLOCKS.set(None);
}

/// The next word of this thread's entropy, by Steele, Lea and Flood's `SplitMix64`.
pub fn random() -> u64 {
    ENTROPY.set(ENTROPY.get().wrapping_add(0x9e37_79b9_7f4a_7c15));
    let word = ENTROPY.get();
    let word = (word ^ word >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let word = (word ^ word >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ word >> 31
}

/// Whether the seal works in this program: two threads with one seed get the same hash keys and the given time.
pub fn works() -> bool {
    let sample = || {
        enter(1, Clocks::default());
        let sample = (RandomState::new().hash_one(0), SystemTime::now());
        leave();
        sample
    };
    let [one, other] = [(); 2].map(|()| std::thread::spawn(sample).join().ok());
    one == other && one.is_some_and(|(_, now)| now == SystemTime::UNIX_EPOCH)
}

/// Makes SQLite seed its random generator again when it next needs it. A program that calls this must link SQLite.
// Inlined, so that other programs do not refer to the symbol.
#[inline]
pub fn reset_sqlite() {
    unsafe extern "C" {
        fn sqlite3_randomness(count: std::ffi::c_int, to: *mut std::ffi::c_void);
    }
    // SAFETY: This is its signature. With these arguments it writes nothing, and it takes the generator's lock.
    unsafe { sqlite3_randomness(0, std::ptr::null_mut()) };
}
