//! Clocks, entropy, signals, and system calls by number.

use libc::*;

use super::convert::{Text, is_simulated, to_timespec};
use super::threads::scheduler;
use super::{descriptors, files, machine, polling, waits};
use crate::system::{Refused, SYSTEM};
use crate::template::signals;
use crate::{CLOCKS, lead, random};

/// How long a reading of the clock takes.
const READING: std::time::Duration = std::time::Duration::from_nanos(25);

fn is_sealed() -> bool {
    CLOCKS.get().is_some()
}

fn now(clock: clockid_t) -> timespec {
    // jemalloc reads this clock while it holds a lock, which the scheduler may need.
    if clock != CLOCK_MONOTONIC_COARSE {
        super::spinning::before_reading_the_clock();
        lead::add(READING);
    }
    let clocks = CLOCKS.get().unwrap_or_default();
    let time = match clock {
        CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_TAI => clocks.wall,
        _ => clocks.monotonic,
    };
    to_timespec(time + lead::get())
}

/// The system calls that libraries make by number, and that are passed to the function of the same name.
const PASSED: [c_long; 5] = [SYS_fcntl, SYS_statx, SYS_renameat2, SYS_openat, SYS_utimensat];

/// Others that would reach the machine.
const REFUSED: [c_long; 8] = [
    SYS_socket,
    SYS_openat2,
    SYS_unlinkat,
    SYS_mkdirat,
    SYS_linkat,
    SYS_clone,
    SYS_clone3,
    SYS_io_uring_setup,
];

/// Those that begin with a descriptor, and would fail for a simulated one.
const ON_DESCRIPTORS: [c_long; 12] = [
    SYS_read,
    SYS_write,
    SYS_pread64,
    SYS_pwrite64,
    SYS_preadv2,
    SYS_pwritev2,
    SYS_fsync,
    SYS_fdatasync,
    SYS_syncfs,
    SYS_ftruncate,
    SYS_fallocate,
    SYS_getdents64,
];

replace! {
    fn clock_gettime(clock: clockid_t, to: *mut timespec) -> c_int {
        when is_sealed() => {
            to.write(now(clock));
            0
        },
    }
    fn gettimeofday(to: *mut timeval, zone: *mut c_void) -> c_int {
        when is_sealed() && !to.is_null() => {
            let timespec { tv_sec, tv_nsec } = now(CLOCK_REALTIME);
            to.write(timeval { tv_sec, tv_usec: tv_nsec / 1000 });
            0
        },
    }
    fn time(to: *mut time_t) -> isize {
        when is_sealed() => {
            let seconds = now(CLOCK_REALTIME).tv_sec;
            if !to.is_null() {
                to.write(seconds);
            }
            seconds as isize
        },
    }
    fn getrandom(to: *mut u8, count: usize, flags: c_uint) -> isize {
        when is_sealed() => {
            for place in 0..count {
                to.add(place).write(random() as u8);
            }
            count as isize
        },
    }
    fn getentropy(to: *mut u8, count: usize) -> c_int {
        when is_sealed() => {
            getrandom(to, count, 0);
            0
        },
    }
    // A node gets no signals. With its handler, Ctrl-C would no longer end the tests.
    fn sigaction(signal: c_int, new: *const c_void, old: *mut c_void) -> c_int {
        when SYSTEM.get().is_some() && !new.is_null() && !matches!(signal, SIGSEGV | SIGBUS | SIGILL) => {
            sigaction(signal, std::ptr::null(), old)
        },
    }
    // With `SIGSYS` blocked, a refused call would kill the process before it has named that call.
    fn pthread_sigmask | sigprocmask(how: c_int, new: *const sigset_t, old: *mut sigset_t) -> c_int {
        scheduled |_scheduler| !new.is_null() && matches!(how, SIG_BLOCK | SIG_SETMASK) => {
            let mut blocked = *new;
            for signal in signals::HANDLED {
                sigdelset(&raw mut blocked, signal);
            }
            Ok(pthread_sigmask(how, &raw const blocked, old))
        },
    }
    // Each system call has the contract of its function.
    fn syscall(number: c_long, first: usize, second: usize, third: usize, fourth: usize, fifth: usize, sixth: usize) -> isize {
        when number == SYS_getrandom && is_sealed() || number != SYS_futex && SYSTEM.get().is_some() && PASSED.contains(&number) => {
            let (fd, path) = (first as c_int, second as Text);
            match number {
                libc::SYS_getrandom => getrandom(first as _, second, 0),
                libc::SYS_fcntl => descriptors::fcntl(fd, second as _, third as _) as isize,
                libc::SYS_statx => files::statx(fd, path, third as _, fourth as _, fifth as _) as isize,
                libc::SYS_renameat2 => files::renameat2(fd, path, third as _, fourth as _, fifth as _) as isize,
                libc::SYS_openat => files::openat(fd, path, third as _, fourth as _) as isize,
                _ => files::utimensat(fd, path, third as _, fourth as _) as isize,
            }
        },
        when number == SYS_eventfd2 && scheduler().is_some() => polling::eventfd(first as _, second as _) as isize,
        when number == SYS_gettid && scheduler().is_some() => machine::gettid() as isize,
        when number == SYS_epoll_pwait2 && scheduler().is_some() => {
            polling::epoll_pwait2(first as _, second as _, third as _, fourth as _, fifth as _) as isize
        },
        scheduled |scheduler| number == SYS_futex && waits::is_simulated_futex(second as _) => {
            waits::futex(scheduler, first as _, second as _, third as _, fourth as _)
        },
        |system| REFUSED.contains(&number)
            || number == SYS_futex && system.scheduler().is_some()
            || ON_DESCRIPTORS.contains(&number) && is_simulated(first as c_int) && system.is_strict() => {
            Err(system.refuse(&format!("syscall({number})"), Refused::Call))
        },
    }
}
