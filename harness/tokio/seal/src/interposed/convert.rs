//! Conversions between the pointers of C and safe types.

use std::ffi::{CStr, OsStr};
use std::io::{Error, Result};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::time::Duration;

use libc::*;

use crate::system::{Place, RUNTIME};

/// A string that ends with a zero, or null.
pub(super) type Text = *const c_char;

/// The result by which a function says that it has failed.
pub(super) trait Failure {
    const FAILURE: Self;
}

impl Failure for c_int {
    const FAILURE: Self = -1;
}

impl Failure for isize {
    const FAILURE: Self = -1;
}

impl Failure for () {
    const FAILURE: Self = ();
}

impl<T> Failure for *mut T {
    const FAILURE: Self = std::ptr::null_mut();
}

pub(super) fn failed<T: Failure>(errno: c_int) -> T {
    // SAFETY: Each thread has an `errno` for all of its life.
    unsafe { __errno_location().write(errno) };
    T::FAILURE
}

pub(super) fn error<T>(errno: c_int) -> Result<T> {
    Err(Error::from_raw_os_error(errno))
}

pub(super) fn done<T>(result: Result<T>) -> Result<c_int> {
    result.map(|_| 0)
}

pub(super) const fn is_simulated(fd: c_int) -> bool {
    RUNTIME < fd
}

/// # Safety
/// Unless `count` is 0, `first` points to so many items, which stay unchanged during the call.
pub(super) const unsafe fn items<'a, T>(first: *const T, count: usize) -> &'a [T] {
    // SAFETY: The caller promises this. A pointer to nothing may be null.
    if count == 0 { &[] } else { unsafe { std::slice::from_raw_parts(first, count) } }
}

/// # Safety
/// `text` is a [`Text`] that stays unchanged during the call.
pub(super) unsafe fn text<'a>(text: Text) -> &'a OsStr {
    // SAFETY: The caller promises this.
    OsStr::from_bytes(if text.is_null() { &[] } else { unsafe { CStr::from_ptr(text) }.to_bytes() })
}

/// # Safety
/// As for [`text`].
pub(super) unsafe fn place<'a>(folder: c_int, path: Text) -> Place<'a> {
    // SAFETY: The caller promises this.
    (folder, Path::new(unsafe { text(path) }))
}

/// Copies as many bytes as fit, and returns their number.
///
/// # Safety
/// `to` has room for `room` bytes.
pub(super) unsafe fn put(bytes: &[u8], to: *mut u8, room: usize) -> isize {
    let count = bytes.len().min(room);
    // SAFETY: There is room, and `bytes` is not the caller's memory.
    unsafe { to.copy_from_nonoverlapping(bytes.as_ptr(), count) };
    count as isize
}

/// Writes `text` with a zero at its end, and returns where it is.
///
/// # Safety
/// `to` has room for `room` bytes. If it is null, the result is from `malloc`.
pub(super) unsafe fn put_text(text: &str, to: *mut u8, room: usize) -> Result<*mut u8> {
    let bytes = [text.as_bytes(), &[0]].concat();
    if !to.is_null() && room < bytes.len() {
        return error(ERANGE);
    }
    // SAFETY: `bytes` ends with a zero, and there is room for it.
    unsafe {
        if to.is_null() {
            return Ok(strdup(bytes.as_ptr().cast()).cast());
        }
        put(&bytes, to, room);
    }
    Ok(to)
}

pub(super) fn room_in(parts: &[iovec]) -> usize {
    parts.iter().map(|part| part.iov_len).sum()
}

/// # Safety
/// Each part can be read.
pub(super) unsafe fn gather(parts: &[iovec]) -> Vec<u8> {
    // SAFETY: The caller promises this.
    let bytes = |part: &iovec| unsafe { items::<u8>(part.iov_base.cast(), part.iov_len) };
    parts.iter().map(bytes).collect::<Vec<_>>().concat()
}

/// # Safety
/// Each part can be written.
pub(super) unsafe fn scatter(bytes: &[u8], parts: &[iovec]) -> isize {
    parts.iter().fold(0, |count, part| {
        // SAFETY: The caller promises this.
        count + unsafe { put(&bytes[count as usize..], part.iov_base.cast(), part.iov_len) }
    })
}

/// # Safety
/// `from` points to a socket address of `size` bytes.
pub(super) unsafe fn address(from: *const u8, size: socklen_t) -> Result<SocketAddr> {
    // SAFETY: Each field that is read lies within `size`. Padding is not read.
    unsafe {
        let family = (16 <= size).then(|| from.cast::<sa_family_t>().read_unaligned().into());
        let port = || u16::from_be_bytes(from.add(2).cast::<[u8; 2]>().read());
        match family {
            Some(AF_INET) => Ok((Ipv4Addr::from_octets(*from.add(4).cast()), port()).into()),
            Some(AF_INET6) if 24 <= size => {
                Ok((Ipv6Addr::from_octets(*from.add(8).cast()), port()).into())
            }
            _ => error(EAFNOSUPPORT),
        }
    }
}

/// Writes a `sockaddr_in` or a `sockaddr_in6`, and its size.
///
/// # Safety
/// `to` is null, or has room for as many bytes as `size` points to.
pub(super) unsafe fn put_address(address: SocketAddr, to: *mut u8, size: *mut socklen_t) -> c_int {
    if to.is_null() {
        return 0;
    }
    let (family, length, start, ip): (_, _, _, &[u8]) = match address {
        SocketAddr::V4(it) => (AF_INET, size_of::<sockaddr_in>(), 4, &it.ip().octets()),
        SocketAddr::V6(it) => (AF_INET6, size_of::<sockaddr_in6>(), 8, &it.ip().octets()),
    };
    let mut bytes = [0; size_of::<sockaddr_in6>()];
    bytes[..2].copy_from_slice(&(family as u16).to_ne_bytes());
    bytes[2..4].copy_from_slice(&address.port().to_be_bytes());
    bytes[start..start + ip.len()].copy_from_slice(ip);
    // SAFETY: The caller promises this.
    unsafe { put(&bytes[..length], to, size.replace(length as socklen_t) as usize) };
    0
}

/// A timeout in milliseconds. A negative one never ends.
pub(super) fn millis(timeout: c_int) -> Option<Duration> {
    timeout.try_into().ok().map(Duration::from_millis)
}

/// Writes as many tokens and flags as fit, and returns their number.
///
/// # Safety
/// `to` has room for `room` events.
pub(super) unsafe fn put_events(events: &[(u64, u32)], to: *mut epoll_event, room: c_int) -> c_int {
    let count = events.len().min(room.max(0) as usize);
    for (place, &(token, flags)) in events[..count].iter().enumerate() {
        // SAFETY: The place is below `room`.
        unsafe { to.add(place).write(epoll_event { events: flags, u64: token }) };
    }
    count as c_int
}

pub(super) fn to_timespec(time: Duration) -> timespec {
    timespec { tv_sec: time.as_secs().cast_signed(), tv_nsec: time.subsec_nanos().into() }
}
