//! Runs code as another thread, without switching to it.
//!
//! A node needs a thread of its own for the sake of its thread-local variables, and never works at the same time as the engine.
//! Waking that thread and sleeping until it answers takes the kernel several times as long as a small event. But to a program,
//! a thread is only two registers: the pointers to its thread-local storage and to its stack. So a thread that sleeps can lend
//! both, and the borrower sets the two registers for the time of a call.
//!
//! The kernel still sees the borrower. Code can notice that by `gettid`, and by the restartable sequences of Linux, on which
//! the per-processor caches of Google's `TCMalloc` rely.

use std::arch::{asm, naked_asm};
use std::mem::MaybeUninit;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

/// The part of its stack that the lender keeps: for its wait, and for a signal that the C library does not let it block.
const KEPT_STACK: usize = 32 << 10;
/// The bit of `AT_HWCAP2` by which Linux allows `rdfsbase` and `wrfsbase`.
const FSGSBASE: u64 = 1 << 1;

/// The states of a loan. Only in the second one has the lender stopped using what it lends.
const OFFERED: u32 = 0;
const LENT: u32 = 1;
const RETURNED: u32 = 2;

/// The identity of a thread that sleeps until this is dropped.
pub struct Loan {
    state: Arc<AtomicU32>,
    storage: usize,
    stack: usize,
}

/// Passes a [`Loan`] of this thread to `give`, which must hand it to another thread, and sleeps until it is dropped. Returns
/// false, without calling `give`, if this system cannot lend threads.
pub fn lend(give: impl FnOnce(Loan)) -> bool {
    // SAFETY: It accepts any key.
    if unsafe { libc::getauxval(libc::AT_HWCAP2) } & FSGSBASE == 0 {
        return false;
    }
    let storage;
    // SAFETY: The kernel allows the instruction, which only reads a register.
    unsafe { asm!("rdfsbase {}", out(reg) storage, options(nomem, nostack, preserves_flags)) };
    let state = Arc::new(AtomicU32::new(OFFERED));
    give(Loan { state: Arc::clone(&state), storage, stack: free_stack() });

    // The first call looks up the C library's function, which uses thread-local variables.
    futex(&state, libc::FUTEX_WAKE, 1);
    let [mut all, mut before] = [MaybeUninit::<libc::sigset_t>::uninit(); 2];
    // SAFETY: Each call fills a set before the next one reads it.
    unsafe {
        libc::sigfillset(all.as_mut_ptr());
        libc::pthread_sigmask(libc::SIG_SETMASK, all.as_ptr(), before.as_mut_ptr());
    }
    // Until the loan is returned, this thread must touch no thread-local variable. No signal handler runs, and the wait sets
    // `errno` only if the state has changed.
    if state.compare_exchange(OFFERED, LENT, Release, Relaxed).is_ok() {
        futex(&state, libc::FUTEX_WAKE, 1);
        wait_while(&state, LENT);
    }
    // SAFETY: The call above has filled the set.
    unsafe { libc::pthread_sigmask(libc::SIG_SETMASK, before.as_ptr(), std::ptr::null_mut()) };
    true
}

impl Loan {
    /// Runs `call` as the lender would: with its thread-local variables, and on its stack.
    pub fn run<T: Send>(&mut self, call: impl FnOnce() -> T + Send) -> T {
        wait_while(&self.state, OFFERED);
        let (mut call, mut result) = (Some(call), None);
        let mut caught = || result = call.take().map(|call| catch_unwind(AssertUnwindSafe(call)));
        // SAFETY: The lender sleeps until `self` is dropped, and `&mut self` excludes other calls. So nothing else uses its
        // storage or this part of its stack. The state orders its earlier and later accesses with ours. What passes between
        // the two identities is `Send`. The compiler cannot look through `switch`, so it carries no address of a
        // thread-local variable across. No panic leaves `caught`.
        unsafe { switch(&mut (&mut caught as Call<'_>), enter, self.storage, self.stack) };
        result.expect("the call has run").unwrap_or_else(|panic| resume_unwind(panic))
    }
}

impl Drop for Loan {
    fn drop(&mut self) {
        self.state.store(RETURNED, Release);
        futex(&self.state, libc::FUTEX_WAKE, 1);
    }
}

type Call<'a> = &'a mut dyn FnMut();

extern "C" fn enter(call: &mut Call<'_>) {
    call();
}

/// Calls `enter(call)` with these two registers, and restores them. Backtraces end here.
#[unsafe(naked)]
unsafe extern "C" fn switch(
    call: &mut Call<'_>,
    enter: extern "C" fn(&mut Call<'_>),
    storage: usize,
    stack: usize,
) {
    naked_asm!(
        ".cfi_startproc",
        ".cfi_undefined rip",
        "push rbp",
        "push rbx",
        "mov rbp, rsp",
        "rdfsbase rbx",
        "wrfsbase rdx",
        "mov rsp, rcx",
        "call rsi",
        "mov rsp, rbp",
        "wrfsbase rbx",
        "pop rbx",
        "pop rbp",
        "ret",
        ".cfi_endproc",
    );
}

/// An aligned address in this thread's stack, [`KEPT_STACK`] below the caller. It is that of a variable, so the compiler's
/// probes ensure that it lies before the guard page.
#[inline(never)]
fn free_stack() -> usize {
    let kept = MaybeUninit::<[u128; KEPT_STACK / 16]>::uninit();
    std::hint::black_box(&kept).as_ptr().expose_provenance()
}

fn wait_while(state: &AtomicU32, value: u32) {
    while state.load(Acquire) == value {
        futex(state, libc::FUTEX_WAIT, value);
    }
}

/// The locks of `std` would use thread-local variables.
fn futex(word: &AtomicU32, operation: i32, value: u32) {
    let (operation, no_timeout) = (operation | libc::FUTEX_PRIVATE_FLAG, std::ptr::null::<()>());
    // SAFETY: Waiting and waking only read the word.
    unsafe { libc::syscall(libc::SYS_futex, word.as_ptr(), operation, value, no_timeout) };
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::thread;

    use super::*;

    thread_local!(static COUNT: Cell<u32> = const { Cell::new(0) });

    #[test]
    fn borrowers_act_as_the_lender_which_then_finds_their_changes() {
        let (sender, receiver) = std::sync::mpsc::channel();
        let lender =
            thread::spawn(move || lend(|loan| sender.send(loan).unwrap()).then(|| COUNT.get()));
        let Ok(mut loan) = receiver.recv() else { return assert_eq!(lender.join().unwrap(), None) };
        assert_eq!(loan.run(|| thread::current().id()), lender.thread().id());
        loan.run(|| COUNT.set(1));

        let panicked = catch_unwind(AssertUnwindSafe(|| loan.run(|| panic!("inside"))));
        assert!(panicked.is_err() && !loan.run(thread::panicking));
        assert!(!loan.run(|| std::backtrace::Backtrace::force_capture().to_string()).is_empty());

        thread::spawn(move || loan.run(|| COUNT.set(COUNT.get() + 1))).join().unwrap();
        assert_eq!((COUNT.get(), lender.join().unwrap()), (0, Some(2)));
    }
}
