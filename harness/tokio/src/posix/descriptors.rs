//! The calls that take any kind of descriptor.

use std::io::Result;

use orrery_kernel::posix::{bits, is_blocking, set_flags};
use orrery_kernel::preemption::Point;
use orrery_kernel::{Errno, Fd};
use orrery_seal::system::Refused;

use super::{blocking, call, files, refusal};
use crate::isolated::scheduler;
use crate::kernel;

enum Kind {
    Socket,
    Pollable,
    /// Also a device, or a descriptor that is real or closed.
    File,
}

fn kind(fd: Fd) -> Kind {
    let kind = kernel::try_with(|kernel| {
        if kernel.sockets.has(fd) {
            Kind::Socket
        } else if kernel.pollables.has(fd) {
            Kind::Pollable
        } else {
            Kind::File
        }
    });
    kind.unwrap_or(Kind::File)
}

pub(super) fn control(fd: Fd, command: i32, argument: i32) -> Result<i32> {
    let is_file = matches!(kind(fd), Kind::File);
    call(|kernel| match command {
        libc::F_DUPFD | libc::F_DUPFD_CLOEXEC => kernel.duplicate(fd),
        libc::F_GETFL if is_file => Ok(bits(kernel.files.get(fd)?.flags)),
        libc::F_GETFL if *is_blocking(kernel, fd)? => Ok(libc::O_RDWR),
        libc::F_GETFL => Ok(libc::O_RDWR | libc::O_NONBLOCK),
        libc::F_SETFL if is_file => {
            kernel.files.get(fd)?.flags.append = argument & libc::O_APPEND != 0;
            Ok(0)
        }
        libc::F_SETFL => set_flags(kernel, fd, argument).map(|_| 0),
        libc::F_SETFD => Ok(0),
        _ if kernel.is_like_linux => {
            Err(refusal::of_function(&format!("fcntl({command})"), Refused::Call))
        }
        _ => Errno::Invalid.fail(),
    })
}

pub(super) fn read(fd: Fd, most: usize, at: Option<u64>) -> Result<Vec<u8>> {
    match kind(fd) {
        Kind::Socket => Ok(blocking::receive(fd, most, 0)?.0),
        Kind::Pollable if most < size_of::<u64>() => Errno::Invalid.fail(),
        Kind::Pollable => {
            let count =
                blocking::until_ready(fd, 0, libc::SO_RCVTIMEO, |kernel| kernel.take_count(fd))?;
            Ok(count.to_ne_bytes().into())
        }
        Kind::File => files::read(fd, most, at),
    }
}

pub(super) fn write(fd: Fd, bytes: &[u8], at: Option<u64>) -> Result<usize> {
    match kind(fd) {
        Kind::Socket => blocking::send(fd, bytes, 0, None),
        Kind::Pollable => {
            let count = u64::from_ne_bytes(*bytes.first_chunk().ok_or(Errno::Invalid)?);
            call(|kernel| kernel.add_count(fd, count))?;
            scheduler::preempt(Point::OtherCall);
            Ok(size_of::<u64>())
        }
        Kind::File => files::write(fd, bytes, at),
    }
}
