//! The locks of the C library. They make their futex calls unseen, so a thread only tries them, and waits with the scheduler.
//!
//! Taking or releasing a lock preempts no thread. Allocators use these locks, and the scheduler allocates.

use std::io::Result;
use std::ptr::null;
use std::sync::atomic::{AtomicI32, Ordering::SeqCst};
use std::time::Duration;

use libc::*;

use super::convert::error;
use super::threads::{answer, scheduler};
use super::waits::until;
use crate::scheduler::Scheduler;

/// Repeats `attempt` while it returns `EBUSY`. Returns its result, or `ETIMEDOUT`.
///
/// # Safety
/// `attempt` accepts the lock. The deadline is null, or can be read.
unsafe fn acquire<T>(
    scheduler: &dyn Scheduler,
    lock: *mut T,
    attempt: unsafe extern "C" fn(*mut T) -> c_int,
    deadline: *const timespec,
) -> c_int {
    loop {
        // SAFETY: The caller promises this.
        let result = unsafe { attempt(lock) };
        if result != EBUSY {
            return result;
        }
        // SAFETY: The caller promises this.
        if !scheduler.wait(lock.addr(), unsafe { until(deadline) }) {
            return ETIMEDOUT;
        }
    }
}

/// Lets all who wait for a lock try again, and passes on the result of its release.
fn released<T>(scheduler: &dyn Scheduler, lock: *mut T, result: c_int) -> c_int {
    scheduler.wake(lock.addr(), usize::MAX);
    result
}

/// # Safety
/// As for `pthread_cond_timedwait`, but the deadline may be null.
unsafe fn wait_for_signal(
    scheduler: &dyn Scheduler,
    condition: *mut pthread_cond_t,
    mutex: *mut pthread_mutex_t,
    deadline: *const timespec,
) -> c_int {
    // SAFETY: This thread holds the mutex, and the deadline is null or can be read.
    unsafe {
        // No other thread runs between the release and the wait, so no signal is lost.
        released(scheduler, mutex, pthread_mutex_unlock(mutex));
        let is_signalled = scheduler.wait(condition.addr(), until(deadline));
        let result = acquire(scheduler, mutex, pthread_mutex_trylock, null());
        if is_signalled { result } else { ETIMEDOUT }
    }
}

fn signal(scheduler: &dyn Scheduler, condition: *mut pthread_cond_t, most: usize) -> c_int {
    scheduler.wake(condition.addr(), most);
    scheduler.preempt();
    0
}

/// # Safety
/// As for `sem_timedwait`, but the deadline may be null.
unsafe fn decrement(
    scheduler: &dyn Scheduler,
    semaphore: *mut sem_t,
    deadline: *const timespec,
) -> Result<c_int> {
    scheduler.preempt();
    // SAFETY: The caller promises this.
    while unsafe { sem_trywait(semaphore) } != 0 {
        // SAFETY: The caller promises this.
        if !scheduler.wait(semaphore.addr(), unsafe { until(deadline) }) {
            return error(ETIMEDOUT);
        }
    }
    Ok(0)
}

/// The routine is code of the program, so the original must call it on a scheduled thread.
///
/// # Safety
/// As for the original.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn pthread_once(
    once: *mut pthread_once_t,
    routine: *const c_void,
) -> c_int {
    /// glibc sets this bit while a thread runs the routine.
    const IN_PROGRESS: i32 = 1;
    // SAFETY: It is a live integer, which glibc changes only atomically.
    let state = unsafe { AtomicI32::from_ptr(once) };
    while state.load(SeqCst) & IN_PROGRESS != 0
        && let Some(scheduler) = scheduler()
    {
        // The routine may end with an exception, after which nobody would wake this thread.
        answer(|| {
            scheduler.sleep(Some(Duration::from_millis(1)));
            Ok(())
        });
    }
    // SAFETY: The arguments are the caller's.
    unsafe { original!(pthread_once(once: *mut pthread_once_t, routine: *const c_void) -> c_int) }
}

// These return their error, except those for semaphores.
replace! {
    fn pthread_mutex_lock(lock: *mut pthread_mutex_t) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_mutex_trylock, null())),
    }
    fn pthread_mutex_timedlock(lock: *mut pthread_mutex_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_mutex_trylock, deadline)),
    }
    fn pthread_mutex_clocklock(lock: *mut pthread_mutex_t, clock: clockid_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_mutex_trylock, deadline)),
    }
    fn pthread_mutex_unlock(lock: *mut pthread_mutex_t) -> c_int {
        scheduled |scheduler| true => Ok(released(scheduler, lock, pthread_mutex_unlock(lock))),
    }

    fn pthread_rwlock_rdlock(lock: *mut pthread_rwlock_t) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_rwlock_tryrdlock, null())),
    }
    fn pthread_rwlock_timedrdlock(lock: *mut pthread_rwlock_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_rwlock_tryrdlock, deadline)),
    }
    fn pthread_rwlock_clockrdlock(lock: *mut pthread_rwlock_t, clock: clockid_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_rwlock_tryrdlock, deadline)),
    }
    fn pthread_rwlock_wrlock(lock: *mut pthread_rwlock_t) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_rwlock_trywrlock, null())),
    }
    fn pthread_rwlock_timedwrlock(lock: *mut pthread_rwlock_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_rwlock_trywrlock, deadline)),
    }
    fn pthread_rwlock_clockwrlock(lock: *mut pthread_rwlock_t, clock: clockid_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_rwlock_trywrlock, deadline)),
    }
    fn pthread_rwlock_unlock(lock: *mut pthread_rwlock_t) -> c_int {
        scheduled |scheduler| true => Ok(released(scheduler, lock, pthread_rwlock_unlock(lock))),
    }

    fn pthread_spin_lock(lock: *mut pthread_spinlock_t) -> c_int {
        scheduled |scheduler| true => Ok(acquire(scheduler, lock, pthread_spin_trylock, null())),
    }
    fn pthread_spin_unlock(lock: *mut pthread_spinlock_t) -> c_int {
        scheduled |scheduler| true => Ok(released(scheduler, lock, pthread_spin_unlock(lock))),
    }

    fn pthread_cond_wait(condition: *mut pthread_cond_t, mutex: *mut pthread_mutex_t) -> c_int {
        scheduled |scheduler| true => Ok(wait_for_signal(scheduler, condition, mutex, null())),
    }
    fn pthread_cond_timedwait(condition: *mut pthread_cond_t, mutex: *mut pthread_mutex_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => Ok(wait_for_signal(scheduler, condition, mutex, deadline)),
    }
    fn pthread_cond_clockwait(condition: *mut pthread_cond_t, mutex: *mut pthread_mutex_t, clock: clockid_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => Ok(wait_for_signal(scheduler, condition, mutex, deadline)),
    }
    fn pthread_cond_signal(condition: *mut pthread_cond_t) -> c_int {
        scheduled |scheduler| true => Ok(signal(scheduler, condition, 1)),
    }
    fn pthread_cond_broadcast(condition: *mut pthread_cond_t) -> c_int {
        scheduled |scheduler| true => Ok(signal(scheduler, condition, usize::MAX)),
    }

    fn sem_wait(semaphore: *mut sem_t) -> c_int {
        scheduled |scheduler| true => decrement(scheduler, semaphore, null()),
    }
    fn sem_timedwait(semaphore: *mut sem_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => decrement(scheduler, semaphore, deadline),
    }
    fn sem_clockwait(semaphore: *mut sem_t, clock: clockid_t, deadline: *const timespec) -> c_int {
        scheduled |scheduler| true => decrement(scheduler, semaphore, deadline),
    }
    fn sem_post(semaphore: *mut sem_t) -> c_int {
        scheduled |scheduler| true => Ok(released(scheduler, semaphore, sem_post(semaphore))),
    }
}
