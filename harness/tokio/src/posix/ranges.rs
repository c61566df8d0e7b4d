//! The calls on a range of a file: locks, holes and allocation.

use std::io::Result;
use std::ops::Range;

use orrery_kernel::preemption::Point;
use orrery_kernel::{Fd, posix};
use orrery_seal::system::{RangeLock, Refused};

use super::{blocking, call, files, on, refusal};
use crate::isolated::scheduler;

pub(super) fn lock(fd: Fd, command: i32, from: i32, lock: RangeLock) -> Result<Option<RangeLock>> {
    if !matches!(command, libc::F_SETLKW | libc::F_OFD_SETLKW) {
        return call(|kernel| posix::lock_range(kernel, fd, command, from, lock));
    }
    let wanted = call(|kernel| posix::wanted_lock(kernel, fd, command, from, lock))?;
    blocking::lock(fd, |kernel| kernel.set_range_lock(&wanted)).map(|()| None)
}

pub(super) fn allocate(fd: Fd, mode: i32, range: Range<u64>) -> Result<()> {
    let length = files::status((fd, "".as_ref()), true)?.length;
    let keeps_size = mode & libc::FALLOC_FL_KEEP_SIZE != 0;
    if !posix::is_allocation_simulated(mode) && super::is_strict() {
        return Err(refusal::of_function(&format!("fallocate({mode:#x})"), Refused::Call));
    }
    on(fd, |kernel| posix::clear(kernel, fd, mode, range.clone()))?;
    if keeps_size || range.end <= length {
        return Ok(());
    }
    scheduler::preempt(Point::FileCall);
    on(fd, |kernel| kernel.allocate(fd, range.end))
}
