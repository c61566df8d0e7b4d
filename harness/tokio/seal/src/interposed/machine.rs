//! What a node's process learns about its machine. It is the same wherever the test runs.

use libc::*;

use super::convert::failed;
use super::threads::scheduler;
use crate::scheduler::PROCESSORS;

replace! {
    fn sched_getaffinity(thread: pid_t, size: usize, to: *mut u8) -> c_int {
        when scheduler().is_some() && size > 0 => {
            to.write_bytes(0, size);
            to.write((1 << PROCESSORS) - 1);
            0
        },
    }
    fn sched_setaffinity(thread: pid_t, size: usize, processors: *const u8) -> c_int {
        when scheduler().is_some() => 0,
    }
    fn sched_getcpu() -> c_int {
        when scheduler().is_some() => 0,
    }
    fn sysconf(name: c_int) -> isize {
        when matches!(name, _SC_NPROCESSORS_CONF | _SC_NPROCESSORS_ONLN) && scheduler().is_some() => PROCESSORS.into(),
    }
    fn get_nprocs | get_nprocs_conf() -> c_int {
        when scheduler().is_some() => PROCESSORS.into(),
    }
    fn getpid() -> pid_t {
        scheduled |scheduler| true => Ok(scheduler.process_id()),
    }
    fn gettid() -> pid_t {
        scheduled |scheduler| true => Ok(scheduler.thread_id()),
    }
    fn isatty(fd: c_int) -> c_int {
        when scheduler().is_some() => {
            failed::<()>(ENOTTY);
            0
        },
    }
}
