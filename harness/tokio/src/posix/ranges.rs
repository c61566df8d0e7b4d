//! The calls on a range of a file: locks, holes and allocation.

use std::io::{Error, Result, SeekFrom};
use std::ops::Range;

use orrery_seal::system::{RangeLock, Refused};

use super::{blocking, call, files, on, refusal};
use crate::isolated::preemption::Point;
use crate::isolated::scheduler;
use crate::kernel::{Errno, Fd, Kernel, Lock};

/// The bytes that a `flock` means. A length of zero has no end, and a negative one counts backwards.
fn locked_range(
    kernel: &mut Kernel,
    fd: Fd,
    from: i32,
    (_, start, length): RangeLock,
) -> Result<Range<u64>> {
    let base = match from {
        libc::SEEK_SET => 0,
        libc::SEEK_CUR => kernel.seek(fd, SeekFrom::Current(0))?,
        libc::SEEK_END => kernel.length(fd)?,
        _ => return Errno::Invalid.fail(),
    };
    let start = base.checked_add_signed(start).ok_or(Errno::Invalid)?;
    let end = if length == 0 {
        u64::MAX
    } else {
        start.checked_add_signed(length).ok_or(Errno::Invalid)?
    };
    Ok(start.min(end)..start.max(end))
}

pub(super) fn lock(fd: Fd, command: i32, from: i32, lock: RangeLock) -> Result<Option<RangeLock>> {
    let kind = match lock.0 {
        libc::F_RDLCK => Some(Lock::Shared),
        libc::F_WRLCK => Some(Lock::Exclusive),
        libc::F_UNLCK => None,
        _ => return Errno::Invalid.fail(),
    };
    let is_of_process = matches!(command, libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW);
    let wanted = call(|kernel| {
        let range = locked_range(kernel, fd, from, lock)?;
        kernel.range_lock(fd, is_of_process, range, kind)
    })?;
    let set = |kernel: &mut Kernel| kernel.set_range_lock(&wanted);
    match command {
        libc::F_SETLK | libc::F_OFD_SETLK => call(set).map(|()| None),
        libc::F_SETLKW | libc::F_OFD_SETLKW => blocking::lock(fd, set).map(|()| None),
        _ => call(|kernel| {
            let Some(held) = kernel.conflicting_lock(&wanted) else {
                return Ok(Some((libc::F_UNLCK, 0, 0)));
            };
            let kind = if held.kind == Some(Lock::Shared) { libc::F_RDLCK } else { libc::F_WRLCK };
            let Range { start, end } = held.range;
            let length = if end == u64::MAX { 0 } else { end - start };
            Ok(Some((kind, start.cast_signed(), length.cast_signed())))
        }),
    }
}

pub(super) fn allocate(fd: Fd, mode: i32, range: Range<u64>) -> Result<()> {
    let length = files::status((fd, "".as_ref()), true)?.length;
    let keeps_size = mode & libc::FALLOC_FL_KEEP_SIZE != 0;
    let unsupported = Error::from_raw_os_error(libc::EOPNOTSUPP);
    match mode & !libc::FALLOC_FL_KEEP_SIZE {
        0 => {}
        libc::FALLOC_FL_PUNCH_HOLE if !keeps_size => return Err(unsupported),
        libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_ZERO_RANGE => {
            on(fd, |kernel| kernel.zero(fd, range.clone()))?;
        }
        _ if super::is_revised() => {
            return Err(refusal::of_function(&format!("fallocate({mode:#x})"), Refused::Call));
        }
        _ => return Err(unsupported),
    }
    if keeps_size || range.end <= length {
        return Ok(());
    }
    scheduler::preempt(Point::FileCall);
    on(fd, |kernel| kernel.allocate(fd, range.end))
}

/// Where `SEEK_DATA` or `SEEK_HOLE` leads. A file system need not report holes, apart from the one at the end.
pub(super) fn next_part(fd: Fd, from: u64, is_hole: bool) -> Result<u64> {
    let length = call(|kernel| kernel.length(fd))?;
    if from >= length {
        return Err(Error::from_raw_os_error(libc::ENXIO));
    }
    Ok(if is_hole { length } else { from })
}
