//! Waiting for descriptors. Without a scheduler, only the node's runtime can do that.

use std::time::Duration;

use libc::*;

use super::convert::*;
use super::waits::{relative, until};
use crate::scheduler::{Scheduler, Timeout};
use crate::system::{IS_BUILDING, RUNTIME, Refused};

/// # Safety
/// As for `poll`.
unsafe fn poll_all(
    scheduler: &dyn Scheduler,
    first: *mut pollfd,
    count: usize,
    timeout: Timeout,
) -> c_int {
    // SAFETY: There are `count` entries. `revents` may be uninitialised, and is not read.
    let read = |place| unsafe { ((*first.add(place)).fd, (*first.add(place)).events as u32) };
    let wanted: Vec<_> = (0..count).map(read).collect();
    let mut ready = 0;
    for (place, flags) in (0..count).zip(scheduler.poll(&wanted, timeout)) {
        // SAFETY: The place is below `count`.
        unsafe { (*first.add(place)).revents = flags as c_short };
        ready += c_int::from(flags != 0);
    }
    ready
}

replace! {
    fn epoll_create | epoll_create1(flags: c_int) -> c_int {
        when IS_BUILDING.get() => RUNTIME,
        scheduled |scheduler| true => scheduler.new_epoll(),
        |system| true => Err(system.refuse("epoll_create", Refused::Wait)),
    }
    fn epoll_ctl(epoll: c_int, what: c_int, fd: c_int, event: *mut epoll_event) -> c_int {
        when epoll == RUNTIME && fd == RUNTIME => 0,
        scheduled |scheduler| true => {
            let event = if what == EPOLL_CTL_DEL { (0, 0) } else { ((*event).u64, (*event).events) };
            done(scheduler.control_epoll(epoll, what, fd, event))
        },
        |system| epoll == RUNTIME => done(system.watch(fd, (what != EPOLL_CTL_DEL).then(|| (*event).u64))),
    }
    fn epoll_wait(epoll: c_int, to: *mut epoll_event, most: c_int, timeout: c_int) -> c_int {
        scheduled |scheduler| most > 0 => Ok(put_events(&scheduler.wait_for_events(epoll, most as usize, millis(timeout))?, to, most)),
        |system| epoll == RUNTIME => Ok(put_events(&system.events(most.max(0) as usize, millis(timeout)), to, most)),
    }
    fn epoll_pwait(epoll: c_int, to: *mut epoll_event, most: c_int, timeout: c_int, signals: *const sigset_t) -> c_int {
        when epoll >= RUNTIME => epoll_wait(epoll, to, most, timeout),
    }
    fn epoll_pwait2(epoll: c_int, to: *mut epoll_event, most: c_int, timeout: *const timespec, signals: *const sigset_t) -> c_int {
        scheduled |scheduler| most > 0 => Ok(put_events(&scheduler.wait_for_events(epoll, most as usize, relative(timeout))?, to, most)),
    }
    fn poll(all: *mut pollfd, count: usize, timeout: c_int) -> c_int {
        scheduled |scheduler| true => Ok(poll_all(scheduler, all, count, millis(timeout))),
        |system| (0..count).any(|place| is_simulated((*all.add(place)).fd)) => Err(system.refuse("poll", Refused::Wait)),
    }
    fn ppoll(all: *mut pollfd, count: usize, timeout: *const timespec, signals: *const sigset_t) -> c_int {
        scheduled |scheduler| true => Ok(poll_all(scheduler, all, count, relative(timeout))),
    }

    fn eventfd(start: c_uint, flags: c_int) -> c_int {
        when IS_BUILDING.get() => RUNTIME,
        scheduled |scheduler| true => scheduler.new_counter(start.into(), flags),
    }
    fn eventfd_read(fd: c_int, to: *mut u64) -> c_int {
        when is_simulated(fd) => read(fd, to.cast(), size_of::<u64>()).min(0) as c_int,
    }
    fn eventfd_write(fd: c_int, count: u64) -> c_int {
        when is_simulated(fd) => write(fd, (&raw const count).cast(), size_of::<u64>()).min(0) as c_int,
    }
    fn timerfd_create(clock: clockid_t, flags: c_int) -> c_int {
        scheduled |scheduler| true => scheduler.new_timer(flags),
    }
    fn timerfd_settime(fd: c_int, flags: c_int, new: *const itimerspec, old: *mut itimerspec) -> c_int {
        scheduled |scheduler| true => {
            let first = match relative(&raw const (*new).it_value) {
                Some(Duration::ZERO) => None,
                _ if flags & TFD_TIMER_ABSTIME != 0 => until(&raw const (*new).it_value),
                timeout => timeout,
            };
            let interval = relative(&raw const (*new).it_interval).unwrap_or_default();
            let [it_value, it_interval] = scheduler.set_timer(fd, first, interval)?.map(to_timespec);
            if !old.is_null() {
                old.write(itimerspec { it_interval, it_value });
            }
            Ok(0)
        },
    }
    fn pipe(to: *mut [c_int; 2]) -> c_int {
        scheduled |scheduler| true => done(scheduler.new_pipe(0).map(|ends| to.write(ends))),
    }
    fn pipe2(to: *mut [c_int; 2], flags: c_int) -> c_int {
        scheduled |scheduler| true => done(scheduler.new_pipe(flags).map(|ends| to.write(ends))),
    }
}
