//! Sockets and the names of hosts.

use std::io::Result;
use std::net::SocketAddr;
use std::ptr::{null, null_mut};

use libc::*;

use super::convert::*;
use super::descriptors::is_guarded;
use crate::CLOCKS;
use crate::system::{SYSTEM, System};

/// A sealed thread without a system has no network.
fn is_refused() -> bool {
    CLOCKS.get().is_some() && SYSTEM.get().is_none()
}

/// # Safety
/// As for `sendmsg`.
unsafe fn send_message(
    system: &dyn System,
    fd: c_int,
    head: *const msghdr,
    flags: c_int,
) -> Result<isize> {
    // SAFETY: The header points to an address or null, and to parts that can be read.
    unsafe {
        let (to, size) = ((*head).msg_name, (*head).msg_namelen);
        let to = (!to.is_null()).then(|| address(to.cast(), size)).transpose()?;
        let bytes = gather(items((*head).msg_iov, (*head).msg_iovlen));
        Ok(system.send(fd, &bytes, flags, to)? as isize)
    }
}

/// # Safety
/// As for `recvmsg`.
unsafe fn receive_message(
    system: &dyn System,
    fd: c_int,
    head: *mut msghdr,
    flags: c_int,
) -> Result<isize> {
    // SAFETY: The header can be written. It points to room for an address or null, and to parts that can be written.
    unsafe {
        let parts = items((*head).msg_iov, (*head).msg_iovlen);
        let (bytes, from) = system.receive(fd, room_in(parts), flags)?;
        put_address(from, (*head).msg_name.cast(), &raw mut (*head).msg_namelen);
        (*head).msg_controllen = 0;
        (*head).msg_flags = if room_in(parts) < bytes.len() { MSG_TRUNC } else { 0 };
        Ok(scatter(&bytes, parts))
    }
}

/// A list with one entry, or null. The C library's `freeaddrinfo` frees an entry and its address as one block.
fn entry(address: SocketAddr, kind: c_int) -> *mut addrinfo {
    // SAFETY: The block has room for the entry and for any address, and zeros are a valid entry.
    unsafe {
        let block = calloc(1, size_of::<addrinfo>() + size_of::<sockaddr_in6>()).cast::<addrinfo>();
        if let Some(entry) = block.as_mut() {
            entry.ai_family = if address.is_ipv4() { AF_INET } else { AF_INET6 };
            (entry.ai_socktype, entry.ai_addr) = (kind, block.add(1).cast());
            entry.ai_addrlen = size_of::<sockaddr_in6>() as socklen_t;
            put_address(address, entry.ai_addr.cast(), &raw mut entry.ai_addrlen);
        }
        block
    }
}

replace! {
    fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int {
        when is_refused() => failed(EACCES),
        |system| true => system.socket(domain, kind),
    }
    fn socketpair(domain: c_int, kind: c_int, protocol: c_int, to: *mut [c_int; 2]) -> c_int {
        |system| true => done(system.pair(kind).map(|pair| to.write(pair))),
    }
    fn bind(fd: c_int, at: *const u8, size: socklen_t) -> c_int {
        |system| true => done(system.bind(fd, address(at, size)?)),
    }
    fn listen(fd: c_int, backlog: c_int) -> c_int {
        |system| true => done(system.listen(fd)),
    }
    fn accept(fd: c_int, at: *mut u8, size: *mut socklen_t) -> c_int {
        when SYSTEM.get().is_some() => accept4(fd, at, size, 0),
    }
    fn accept4(fd: c_int, at: *mut u8, size: *mut socklen_t, flags: c_int) -> c_int {
        |system| true => {
            let (stream, peer) = system.accept(fd, flags)?;
            put_address(peer, at, size);
            Ok(stream)
        },
    }
    fn connect(fd: c_int, to: *const u8, size: socklen_t) -> c_int {
        |system| true => done(system.connect(fd, address(to, size)?)),
    }
    fn getsockname(fd: c_int, at: *mut u8, size: *mut socklen_t) -> c_int {
        |system| is_simulated(fd) => Ok(put_address(system.address(fd, false)?, at, size)),
    }
    fn getpeername(fd: c_int, at: *mut u8, size: *mut socklen_t) -> c_int {
        |system| is_simulated(fd) => Ok(put_address(system.address(fd, true)?, at, size)),
    }
    fn getsockopt(fd: c_int, level: c_int, name: c_int, to: *mut u8, size: *mut socklen_t) -> c_int {
        |system| is_simulated(fd) => {
            *size = put(&system.option(fd, level, name)?, to, *size as usize) as socklen_t;
            Ok(0)
        },
    }
    fn setsockopt(fd: c_int, level: c_int, name: c_int, value: *const u8, size: socklen_t) -> c_int {
        |system| is_simulated(fd) => done(system.set_option(fd, level, name, items(value, size as usize))),
    }
    fn shutdown(fd: c_int, how: c_int) -> c_int {
        |system| true => done(system.shut_down(fd, how)),
    }
    fn recv(fd: c_int, to: *mut u8, room: usize, flags: c_int) -> isize {
        when SYSTEM.get().is_some() => recvfrom(fd, to, room, flags, null_mut(), null_mut()),
    }
    fn recvfrom(fd: c_int, to: *mut u8, room: usize, flags: c_int, at: *mut u8, size: *mut socklen_t) -> isize {
        |system| true => {
            let (bytes, from) = system.receive(fd, room, flags)?;
            put_address(from, at, size);
            Ok(put(&bytes, to, room))
        },
    }
    fn recvmsg(fd: c_int, head: *mut msghdr, flags: c_int) -> isize {
        |system| true => receive_message(system, fd, head, flags),
    }
    fn recvmmsg(fd: c_int, first: *mut mmsghdr, most: c_uint, flags: c_int, timeout: *mut timespec) -> c_int {
        |system| 0 < most => {
            (*first).msg_len = receive_message(system, fd, &raw mut (*first).msg_hdr, flags)? as c_uint;
            Ok(1)
        },
    }
    fn send(fd: c_int, from: *const u8, count: usize, flags: c_int) -> isize {
        when SYSTEM.get().is_some() => sendto(fd, from, count, flags, null(), 0),
    }
    fn sendto(fd: c_int, from: *const u8, count: usize, flags: c_int, to: *const u8, size: socklen_t) -> isize {
        |system| is_guarded(fd) => {
            let to = (!to.is_null()).then(|| address(to, size)).transpose()?;
            Ok(system.send(fd, items(from, count), flags, to)? as isize)
        },
    }
    fn sendmsg(fd: c_int, head: *const msghdr, flags: c_int) -> isize {
        |system| true => send_message(system, fd, head, flags),
    }
    fn sendmmsg(fd: c_int, first: *mut mmsghdr, most: c_uint, flags: c_int) -> c_int {
        |system| 0 < most => {
            (*first).msg_len = send_message(system, fd, &raw const (*first).msg_hdr, flags)? as c_uint;
            Ok(1)
        },
    }
    fn getaddrinfo(name: Text, service: Text, hints: *const addrinfo, found: *mut *mut addrinfo) -> c_int {
        when is_refused() => EAI_FAIL,
        |system| true => {
            let name = if name.is_null() { "0.0.0.0".into() } else { text(name).to_string_lossy() };
            let Some(ip) = system.resolve(&name) else { return Ok(EAI_NONAME) };
            let port = if service.is_null() { Ok(0) } else { text(service).to_string_lossy().parse() };
            let Ok(port) = port else { return Ok(EAI_SERVICE) };
            *found = entry((ip, port).into(), hints.as_ref().map_or(0, |it| it.ai_socktype).max(SOCK_STREAM));
            Ok(if (*found).is_null() { EAI_MEMORY } else { 0 })
        },
    }
    fn uname(to: *mut utsname) -> c_int {
        |system| true => {
            if uname(to) != 0 {
                return error(EFAULT);
            }
            let name = &mut (*to).nodename;
            done(put_text(&system.host_name(), name.as_mut_ptr().cast(), name.len()))
        },
    }
    fn gethostname(to: *mut u8, room: usize) -> c_int {
        |system| true => done(put_text(&system.host_name(), to, room)),
    }
}
