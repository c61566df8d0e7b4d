//! What sockets and files have in common. Any thread may wake or drop a runtime.

use libc::*;

use super::convert::*;
use crate::system::{IS_BUILDING, RUNTIME, Refused, SYSTEM, System};

/// Whether the system decides about a write. The standard streams pass. So do pipes and Unix sockets, by which signal handlers
/// wake other threads.
pub(super) fn is_guarded(fd: c_int) -> bool {
    // SAFETY: Zeros are a valid `stat`, and each pointer is to a local of the right size.
    is_simulated(fd)
        || STDERR_FILENO < fd
            && unsafe {
                let (mut status, mut domain, mut size) = (std::mem::zeroed::<stat>(), AF_UNIX, 4);
                fstat(fd, &raw mut status);
                getsockopt(fd, SOL_SOCKET, SO_DOMAIN, (&raw mut domain).cast(), &raw mut size);
                matches!(status.st_mode & S_IFMT, S_IFREG | S_IFBLK) || domain != AF_UNIX
            }
}

/// # Safety
/// As for `fcntl` with a command for locks.
unsafe fn lock_range(
    system: &dyn System,
    fd: c_int,
    command: c_int,
    lock: *mut flock,
) -> std::io::Result<()> {
    // SAFETY: These fields can be read. Only a query writes, and its argument can be written.
    unsafe {
        let wanted = ((*lock).l_type.into(), (*lock).l_start, (*lock).l_len);
        if let Some((kind, start, length)) =
            system.lock_range(fd, command, (*lock).l_whence.into(), wanted)?
        {
            (*lock).l_type = kind as c_short;
            if kind != F_UNLCK {
                (*lock).l_whence = SEEK_SET as c_short;
                (*lock).l_start = start;
                (*lock).l_len = length;
                (*lock).l_pid = -1;
            }
        }
    }
    Ok(())
}

replace! {
    fn close(fd: c_int) -> c_int {
        when fd == RUNTIME || is_simulated(fd) && SYSTEM.get().is_none() => 0,
        |system| is_simulated(fd) => {
            system.close(fd);
            Ok(0)
        },
    }
    fn dup(fd: c_int) -> c_int {
        |system| is_simulated(fd) => system.control(fd, F_DUPFD, 0),
    }
    // The standard library aborts if `F_GETFD` fails for a descriptor that it closes.
    fn fcntl | fcntl64(fd: c_int, command: c_int, argument: *mut flock) -> c_int {
        when RUNTIME <= fd && command == F_GETFD || command == F_DUPFD_CLOEXEC && IS_BUILDING.get() => {
            if command == F_GETFD { FD_CLOEXEC } else { RUNTIME }
        },
        |system| is_simulated(fd) => {
            if matches!(command, F_GETLK | F_SETLK | F_SETLKW | F_OFD_GETLK | F_OFD_SETLK | F_OFD_SETLKW) {
                return done(lock_range(system, fd, command, argument));
            }
            system.control(fd, command, argument.addr() as c_int)
        },
    }
    fn ioctl(fd: c_int, command: c_ulong, argument: *mut c_int) -> c_int {
        |system| is_simulated(fd) => match command {
            FIONBIO => system.control(fd, F_SETFL, if *argument == 0 { 0 } else { O_NONBLOCK }),
            FIOCLEX => Ok(0),
            FIONREAD | TIOCOUTQ if system.is_strict() => Err(system.refuse(&format!("ioctl({command:#x})"), Refused::Call)),
            _ => error(ENOTTY),
        },
    }
    fn read(fd: c_int, to: *mut u8, room: usize) -> isize {
        |system| is_simulated(fd) => Ok(put(&system.read(fd, room, None)?, to, room)),
    }
    fn pread | pread64(fd: c_int, to: *mut u8, room: usize, at: u64) -> isize {
        |system| is_simulated(fd) => Ok(put(&system.read(fd, room, Some(at))?, to, room)),
    }
    fn readv(fd: c_int, parts: *const iovec, count: c_int) -> isize {
        |system| is_simulated(fd) => {
            let parts = items(parts, count.max(0) as usize);
            Ok(scatter(&system.read(fd, room_in(parts), None)?, parts))
        },
    }
    fn preadv | preadv64(fd: c_int, parts: *const iovec, count: c_int, at: u64) -> isize {
        |system| is_simulated(fd) => {
            let parts = items(parts, count.max(0) as usize);
            Ok(scatter(&system.read(fd, room_in(parts), Some(at))?, parts))
        },
    }
    fn write(fd: c_int, from: *const u8, count: usize) -> isize {
        when fd == RUNTIME => count as isize,
        scheduled |scheduler| matches!(fd, STDOUT_FILENO | STDERR_FILENO) => {
            scheduler.print(items(from, count));
            Ok(count as isize)
        },
        |system| is_guarded(fd) => Ok(system.write(fd, items(from, count), None)? as isize),
    }
    fn pwrite | pwrite64(fd: c_int, from: *const u8, count: usize, at: u64) -> isize {
        |system| true => Ok(system.write(fd, items(from, count), Some(at))? as isize),
    }
    fn writev(fd: c_int, parts: *const iovec, count: c_int) -> isize {
        scheduled |scheduler| matches!(fd, STDOUT_FILENO | STDERR_FILENO) => {
            let bytes = gather(items(parts, count.max(0) as usize));
            scheduler.print(&bytes);
            Ok(bytes.len() as isize)
        },
        |system| is_guarded(fd) => Ok(system.write(fd, &gather(items(parts, count.max(0) as usize)), None)? as isize),
    }
    fn pwritev | pwritev64(fd: c_int, parts: *const iovec, count: c_int, at: u64) -> isize {
        |system| true => Ok(system.write(fd, &gather(items(parts, count.max(0) as usize)), Some(at))? as isize),
    }
    // With this error, callers fall back to `read` and `write`.
    fn copy_file_range | splice(from: c_int, at: *mut i64, to: c_int, to_at: *mut i64, count: usize, flags: c_uint) -> isize {
        |system| true => error(EINVAL),
    }
    fn sendfile | sendfile64(to: c_int, from: c_int, at: *mut i64, count: usize) -> isize {
        |system| true => error(EINVAL),
    }
}
