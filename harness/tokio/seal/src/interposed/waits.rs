//! Sleeps, and futexes. Rust's locks, condition variables and channels wait with a futex.

use std::io::Result;
use std::sync::atomic::{AtomicU32, Ordering::SeqCst};
use std::time::Duration;

use libc::*;

use super::convert::*;
use crate::CLOCKS;
use crate::scheduler::{Scheduler, Timeout};

/// # Safety
/// `time` is null, or can be read.
pub(super) unsafe fn relative(time: *const timespec) -> Timeout {
    // SAFETY: The caller promises this.
    let time = unsafe { time.as_ref() }?;
    Some(Duration::new(time.tv_sec.max(0) as u64, time.tv_nsec.max(0) as u32))
}

/// The time until a deadline. Condition variables and timers do not show which clock they use. But the two clocks are decades
/// apart, so it is the nearer one.
///
/// # Safety
/// As for [`relative`].
pub(super) unsafe fn until(deadline: *const timespec) -> Timeout {
    // SAFETY: The caller promises this.
    let deadline = unsafe { relative(deadline) }?;
    let clocks = CLOCKS.get()?;
    let is_wall = deadline.abs_diff(clocks.wall) < deadline.abs_diff(clocks.monotonic);
    let now = if is_wall { clocks.wall } else { clocks.monotonic };
    Some(deadline.saturating_sub(now + crate::lead::get()))
}

pub(super) const fn is_simulated_futex(command: c_int) -> bool {
    matches!(
        command & FUTEX_CMD_MASK,
        FUTEX_WAIT | FUTEX_WAIT_BITSET | FUTEX_WAKE | FUTEX_WAKE_BITSET
    )
}

/// # Safety
/// As for the system call `futex`, with a [simulated](is_simulated_futex) command.
pub(super) unsafe fn futex(
    scheduler: &dyn Scheduler,
    word: *mut u32,
    command: c_int,
    value: u32,
    time: *const timespec,
) -> Result<isize> {
    let command = command & FUTEX_CMD_MASK;
    if matches!(command, FUTEX_WAKE | FUTEX_WAKE_BITSET) {
        let woken = scheduler.wake(word.addr(), value as usize);
        scheduler.preempt();
        return Ok(woken as isize);
    }
    // SAFETY: The word of a wait is a live atomic.
    if unsafe { AtomicU32::from_ptr(word) }.load(SeqCst) != value {
        return error(EAGAIN);
    }
    // SAFETY: The time of a wait is null, or can be read.
    let timeout = unsafe { if command == FUTEX_WAIT { relative(time) } else { until(time) } };
    if scheduler.wait(word.addr(), timeout) { Ok(0) } else { error(ETIMEDOUT) }
}

fn sleep_for(scheduler: &dyn Scheduler, timeout: Timeout) -> c_int {
    scheduler.sleep(timeout);
    0
}

replace! {
    fn nanosleep(time: *const timespec, rest: *mut timespec) -> c_int {
        scheduled |scheduler| true => Ok(sleep_for(scheduler, relative(time))),
    }
    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: *const timespec, rest: *mut timespec) -> c_int {
        scheduled |scheduler| true => Ok(sleep_for(scheduler, if flags == TIMER_ABSTIME { until(time) } else { relative(time) })),
    }
    fn usleep(micros: c_uint) -> c_int {
        scheduled |scheduler| true => Ok(sleep_for(scheduler, Some(Duration::from_micros(micros.into())))),
    }
    fn sleep(seconds: c_uint) -> c_int {
        scheduled |scheduler| true => Ok(sleep_for(scheduler, Some(Duration::from_secs(seconds.into())))),
    }
    fn sched_yield() -> c_int {
        scheduled |scheduler| true => Ok(sleep_for(scheduler, Some(Duration::ZERO))),
    }

    // No signal ever arrives.
    fn pause() -> c_int {
        scheduled |scheduler| true => Ok(sleep_for(scheduler, None)),
    }
    fn sigsuspend(signals: *const sigset_t) -> c_int {
        scheduled |scheduler| true => Ok(sleep_for(scheduler, None)),
    }
    fn sigwait | sigwaitinfo(signals: *const sigset_t, to: *mut c_void) -> c_int {
        scheduled |scheduler| true => Ok(sleep_for(scheduler, None)),
    }
}
