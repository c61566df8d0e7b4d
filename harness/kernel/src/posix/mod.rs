//! The kernel's calls with the numbers and flags of Linux.

pub mod options;
mod ranges;

use std::io::{Error, ErrorKind, Result};

use crate::polling::Trigger;
use crate::{Fd, Flags, Kernel, Ready};

pub use ranges::{
    allocate, clear, is_allocation_simulated, lock_range, seek, seek_target, wanted_lock,
};

/// The flags of epoll and `poll`.
const FLAGS: [(Ready, i32); 5] = [
    (Ready::READABLE, libc::EPOLLIN),
    (Ready::WRITABLE, libc::EPOLLOUT),
    (Ready::READ_CLOSED, libc::EPOLLRDHUP),
    (Ready::WRITE_CLOSED, libc::EPOLLHUP),
    (Ready::ERROR, libc::EPOLLERR),
];

pub fn to_flags(ready: Ready) -> u32 {
    let present = FLAGS.iter().filter(|(part, _)| ready.contains(*part));
    present.fold(0, |flags, (_, flag)| flags | flag.cast_unsigned())
}

/// What a call with these flags waits for. Errors and hang-ups are always reported.
pub fn wanted(flags: u32) -> Ready {
    let present = FLAGS.iter().filter(|(_, flag)| flags & flag.cast_unsigned() != 0);
    present.fold(Ready::ERROR | Ready::WRITE_CLOSED, |ready, (part, _)| ready | *part)
}

pub fn trigger(flags: u32) -> Trigger {
    let has = |flag: i32| flags & flag.cast_unsigned() != 0;
    if has(libc::EPOLLONESHOT) {
        Trigger::Once
    } else if has(libc::EPOLLET) {
        Trigger::Edge
    } else {
        Trigger::Level
    }
}

/// The mode of a descriptor that is no file.
pub fn is_blocking(kernel: &mut Kernel, fd: Fd) -> Result<&mut bool> {
    match kernel.sockets.get(fd) {
        Ok(socket) => Ok(&mut socket.is_blocking),
        Err(_) => Ok(&mut kernel.pollables.get(fd)?.is_blocking),
    }
}

pub fn set_flags(kernel: &mut Kernel, fd: Fd, flags: i32) -> Result<Fd> {
    *is_blocking(kernel, fd)? = flags & libc::O_NONBLOCK == 0;
    Ok(fd)
}

pub const fn bits(flags: Flags) -> i32 {
    let access = match (flags.read, flags.write) {
        (_, false) => libc::O_RDONLY,
        (false, true) => libc::O_WRONLY,
        (true, true) => libc::O_RDWR,
    };
    if flags.append { access | libc::O_APPEND } else { access }
}

pub fn errno(error: &Error) -> i32 {
    error.raw_os_error().unwrap_or_else(|| match error.kind() {
        ErrorKind::AddrNotAvailable => libc::EADDRNOTAVAIL,
        ErrorKind::HostUnreachable => libc::EHOSTUNREACH,
        _ => libc::EIO,
    })
}
