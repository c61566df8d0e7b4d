//! The calls that can block their thread.
//!
//! A thread can wait only in a process of its own. Otherwise such a call is refused, except for a sync: that returns at once, and
//! the node's later effects and inputs wait for the disk.

use std::io::{Error, ErrorKind, Result};
use std::net::SocketAddr;

use orrery_kernel::posix::{is_blocking, options};
use orrery_kernel::preemption::Point;
use orrery_kernel::{Cause, Fd, Kernel};

use super::refusal::{self, refuse};
use super::{call, on};
use crate::isolated::scheduler;
use crate::local::has_own_process;

fn would_block<T>(result: &Result<T>) -> bool {
    result.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
}

fn may_wait(fd: Fd, flags: i32) -> Result<bool> {
    Ok(flags & libc::MSG_DONTWAIT == 0 && call(|kernel| is_blocking(kernel, fd).copied())?)
}

/// Repeats `attempt` on a blocking descriptor until it need not wait, or until the time of this socket option is over.
pub(super) fn until_ready<T>(
    fd: Fd,
    flags: i32,
    timeout_option: i32,
    attempt: impl Fn(&mut Kernel) -> Result<T>,
) -> Result<T> {
    scheduler::preempt(Point::OtherCall);
    let mut result = on(fd, &attempt);
    if !would_block(&result) || !may_wait(fd, flags)? {
        return result;
    }
    if !has_own_process() {
        return Err(refuse("would wait on a blocking socket", refusal::WAIT));
    }
    let deadline =
        scheduler::deadline(call(|kernel| Ok(options::timeout(kernel, fd, timeout_option)))?);
    loop {
        call(|kernel| kernel.poll(fd))?;
        let is_in_time = scheduler::wait(&[Cause::Descriptor(fd)], deadline);
        result = call(&attempt);
        if !would_block(&result) || !is_in_time {
            return result;
        }
    }
}

pub(super) fn connect(fd: Fd, address: SocketAddr) -> Result<()> {
    let is_repeated = on(fd, |kernel| Ok(kernel.sockets.get(fd)?.connecting_from.is_some()))?;
    if !is_repeated {
        call(|kernel| kernel.connect(fd, address))?;
    }
    let pending =
        Error::from_raw_os_error(if is_repeated { libc::EALREADY } else { libc::EINPROGRESS });
    let may_wait = may_wait(fd, 0)?;
    if !is_repeated && !may_wait && !is_udp(fd)? {
        return Err(pending);
    }
    let result = until_ready(fd, 0, libc::SO_SNDTIMEO, |kernel| {
        let result = kernel.end_connect(fd);
        if would_block(&result) && may_wait && !has_own_process() {
            return Err(refuse(
                &format!("connected a blocking socket to {address}"),
                refusal::WAIT,
            ));
        }
        result
    });
    if would_block(&result) { Err(pending) } else { result }
}

fn is_udp(fd: Fd) -> Result<bool> {
    call(|kernel| Ok(kernel.sockets.get(fd)?.is_udp()))
}

pub(super) fn receive(fd: Fd, most: usize, flags: i32) -> Result<(Vec<u8>, SocketAddr)> {
    let peeks = flags & libc::MSG_PEEK != 0;
    let part =
        |most| until_ready(fd, flags, libc::SO_RCVTIMEO, |kernel| kernel.receive(fd, most, peeks));
    let (mut bytes, from) = part(most)?;
    if flags & libc::MSG_WAITALL != 0 && has_own_process() && !peeks && !is_udp(fd)? {
        while bytes.len() < most
            && let Ok((more, _)) = part(most - bytes.len())
            && !more.is_empty()
        {
            bytes.extend(more);
        }
    }
    Ok((bytes, from))
}

pub(super) fn send(fd: Fd, bytes: &[u8], flags: i32, to: Option<SocketAddr>) -> Result<usize> {
    let part =
        |bytes| until_ready(fd, flags, libc::SO_SNDTIMEO, |kernel| kernel.send(fd, bytes, to));
    let mut sent = part(bytes)?;
    // A blocking socket takes all bytes, unless it fails meanwhile.
    while sent < bytes.len()
        && has_own_process()
        && may_wait(fd, flags)?
        && let Ok(more) = part(&bytes[sent..])
    {
        sent += more;
    }
    Ok(sent)
}

pub(super) fn lock(fd: Fd, attempt: impl Fn(&mut Kernel) -> Result<()>) -> Result<()> {
    loop {
        let result = on(fd, &attempt);
        if !would_block(&result) {
            return result;
        }
        if !has_own_process() {
            return Err(refuse(
                "would wait for the lock of a file",
                "Call `try_lock`, and sleep between attempts",
            ));
        }
        scheduler::wait(&[Cause::FileLock], None);
    }
}

/// Makes a call, and waits for the sync that it may have begun.
pub(crate) fn with_sync<T>(begin: impl FnOnce() -> Result<T>) -> Result<T> {
    orrery_seal::system::bypass(|| {
        let result = begin();
        let Some(ticket) = call(|kernel| Ok(kernel.begun_sync.take()))? else { return result };
        loop {
            if let Some(synced) = call(|kernel| Ok(kernel.sync_result(ticket)))? {
                return synced.and(result);
            }
            scheduler::wait(&[Cause::Disk], None);
        }
    })
}
