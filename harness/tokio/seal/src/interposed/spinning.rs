//! Preempts a thread that makes no system call, at a place that repeats: when it keeps reading the clock, or after a number of
//! basic blocks. The script `count-blocks` builds crates that count them.

use std::cell::Cell;

use super::threads::{answer, scheduler};

/// A thread that reads the clock this often, without another call, is waiting for it. A task that keeps yielding does that too.
const MAX_READINGS: u32 = 1_000;

thread_local! {
    static READINGS: Cell<u32> = const { Cell::new(0) };
    /// How many more basic blocks this thread may run.
    static SLICE: Cell<u32> = const { Cell::new(0) };
}

pub(super) fn note_call() {
    READINGS.set(0);
    // The next block draws a new slice. Many are short, so they find the races that begin soon after a wake.
    SLICE.set(0);
}

pub(super) fn before_reading_the_clock() {
    if READINGS.get() < MAX_READINGS {
        READINGS.set(READINGS.get() + 1);
    } else if let Some(scheduler) = scheduler() {
        answer(|| {
            scheduler.let_time_pass();
            Ok(())
        });
    }
}

/// LLVM's coverage instrumentation calls this in each basic block.
// SAFETY: This is the signature that LLVM gives to the name.
#[unsafe(no_mangle)]
extern "C" fn __sanitizer_cov_trace_pc() {
    if let Some(rest) = SLICE.get().checked_sub(1) {
        SLICE.set(rest);
    } else if let Some(scheduler) = scheduler() {
        answer(|| {
            SLICE.set(scheduler.end_slice());
            Ok(())
        });
    }
}
