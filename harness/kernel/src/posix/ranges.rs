//! The calls on a range of a file: locks, holes and allocation.

use std::io::{Error, Result, SeekFrom};
use std::ops::Range;

use crate::range_locks::RangeLock;
use crate::{Errno, Fd, Kernel, Lock};

/// The type, the start and the length of a `flock`.
pub(crate) type Flock = (i32, i64, i64);

/// The bytes that a `flock` means. A length of zero has no end, and a negative one counts backwards.
fn locked_range(
    kernel: &mut Kernel,
    fd: Fd,
    from: i32,
    (_, start, length): Flock,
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

pub fn wanted_lock(
    kernel: &mut Kernel,
    fd: Fd,
    command: i32,
    from: i32,
    lock: Flock,
) -> Result<RangeLock> {
    let kind = match lock.0 {
        libc::F_RDLCK => Some(Lock::Shared),
        libc::F_WRLCK => Some(Lock::Exclusive),
        libc::F_UNLCK => None,
        _ => return Errno::Invalid.fail(),
    };
    let is_of_process = matches!(command, libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW);
    let range = locked_range(kernel, fd, from, lock)?;
    kernel.range_lock(fd, is_of_process, range, kind)
}

/// One attempt of `fcntl` with a lock. Only a query has a result.
pub fn lock_range(
    kernel: &mut Kernel,
    fd: Fd,
    command: i32,
    from: i32,
    lock: Flock,
) -> Result<Option<Flock>> {
    let wanted = wanted_lock(kernel, fd, command, from, lock)?;
    if !matches!(command, libc::F_GETLK | libc::F_OFD_GETLK) {
        return kernel.set_range_lock(&wanted).map(|()| None);
    }
    let Some(held) = kernel.conflicting_lock(&wanted) else {
        return Ok(Some((libc::F_UNLCK, 0, 0)));
    };
    let kind = if held.kind == Some(Lock::Shared) { libc::F_RDLCK } else { libc::F_WRLCK };
    let Range { start, end } = held.range;
    let length = if end == u64::MAX { 0 } else { end - start };
    Ok(Some((kind, start.cast_signed(), length.cast_signed())))
}

pub const fn is_allocation_simulated(mode: i32) -> bool {
    matches!(
        mode & !libc::FALLOC_FL_KEEP_SIZE,
        0 | libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_ZERO_RANGE
    )
}

/// The first half of [`allocate`]: it zeroes the range, if the mode asks for that.
pub fn clear(kernel: &mut Kernel, fd: Fd, mode: i32, range: Range<u64>) -> Result<()> {
    // A hole needs `FALLOC_FL_KEEP_SIZE`.
    if !is_allocation_simulated(mode) || mode == libc::FALLOC_FL_PUNCH_HOLE {
        return Err(Error::from_raw_os_error(libc::EOPNOTSUPP));
    }
    if mode & !libc::FALLOC_FL_KEEP_SIZE == 0 { Ok(()) } else { kernel.zero(fd, range) }
}

/// `fallocate`.
pub fn allocate(kernel: &mut Kernel, fd: Fd, mode: i32, range: Range<u64>) -> Result<()> {
    let end = range.end;
    clear(kernel, fd, mode, range)?;
    if mode & libc::FALLOC_FL_KEEP_SIZE == 0 { kernel.allocate(fd, end) } else { Ok(()) }
}

/// Where `lseek` leads.
pub fn seek_target(kernel: &mut Kernel, fd: Fd, by: i64, from: i32) -> Result<SeekFrom> {
    match from {
        libc::SEEK_DATA | libc::SEEK_HOLE if by.cast_unsigned() >= kernel.length(fd)? => {
            Err(Error::from_raw_os_error(libc::ENXIO))
        }
        libc::SEEK_DATA | libc::SEEK_HOLE => {
            let content = kernel.tree.content(kernel.files.get(fd)?.entry);
            let start = by.cast_unsigned() as usize;
            let offset = if from == libc::SEEK_HOLE {
                content.next_hole(start)
            } else {
                content.next_data(start).ok_or(Error::from_raw_os_error(libc::ENXIO))?
            };
            Ok(SeekFrom::Start(offset as u64))
        }
        libc::SEEK_SET => Ok(SeekFrom::Start(by.cast_unsigned())),
        libc::SEEK_CUR => Ok(SeekFrom::Current(by)),
        libc::SEEK_END => Ok(SeekFrom::End(by)),
        _ => Errno::Invalid.fail(),
    }
}

pub fn seek(kernel: &mut Kernel, fd: Fd, by: i64, from: i32) -> Result<u64> {
    let to = seek_target(kernel, fd, by, from)?;
    kernel.seek(fd, to)
}
