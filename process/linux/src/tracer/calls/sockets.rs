//! Creating and connecting sockets.

use std::io::ErrorKind;
use std::net::Shutdown;

use orrery_kernel::posix::{self, options};
use orrery_kernel::real::Located;
use orrery_kernel::{Domain, Fd};

use super::addresses::{Given, Wanted};
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, Result, fail};
use crate::tracer::pacing::Work;
use crate::tracer::process::USER;

/// The bytes of TCP in a frame of Ethernet.
const SEGMENT: i32 = 1448;
const FLAGS: i32 = libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC;
/// The options that ask for data beside each datagram.
const ANCILLARY: [(i32, i32); 4] = [
    (libc::IPPROTO_IP, libc::IP_PKTINFO),
    (libc::IPPROTO_IPV6, libc::IPV6_RECVPKTINFO),
    (libc::SOL_SOCKET, libc::SO_TIMESTAMP),
    (libc::SOL_SOCKET, libc::SO_TIMESTAMPNS),
];

/// The address of a Unix socket.
enum UnixName {
    Abstract(Vec<u8>),
    /// Where it leads, and the path as it was given.
    File(Located, Vec<u8>),
}

impl Tracer {
    pub(super) fn socket_fd(&mut self, number: i32) -> Result<Fd> {
        let fd = self.fd(number)?;
        match self.kernel.domain(fd) {
            Some(Domain::Internet | Domain::Unix) => Ok(fd),
            _ => fail(libc::ENOTSOCK),
        }
    }

    pub(super) fn socket(&mut self, domain: i32, flags: i32, protocol: i32) -> Answer {
        let is_v6 = domain == libc::AF_INET6;
        let fd = match (domain, flags & !FLAGS, protocol) {
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP) => {
                self.kernel.socket(false, is_v6)
            }
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => {
                self.kernel.socket(true, is_v6)
            }
            // An ordinary user may not.
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_RAW, _) | (libc::AF_PACKET, ..) => {
                return fail(libc::EPERM);
            }
            (libc::AF_INET | libc::AF_INET6, ..) => return fail(libc::EPROTONOSUPPORT),
            (libc::AF_UNIX, kind @ (libc::SOCK_STREAM | libc::SOCK_SEQPACKET), _) => {
                self.kernel.unix_socket(kind)?
            }
            // A socket for datagrams begins like one whose peer is gone.
            (libc::AF_UNIX, kind, _) => {
                let [near, far] = self.kernel.unix_pair(kind)?;
                self.kernel.close(far);
                near
            }
            (libc::AF_NETLINK, _, libc::NETLINK_ROUTE) => {
                let [near, far] = self.kernel.unix_pair(libc::SOCK_DGRAM)?;
                self.about(near).netlink = Some(far);
                near
            }
            _ => {
                self.note_denial(&format!(
                    "could not open a socket of the address family {domain}, which nodes lack"
                ));
                let request = format!("a socket of the address family {domain}");
                return Err(self.decline_routine(&request, libc::EAFNOSUPPORT));
            }
        };
        self.add_waitable(fd, flags)
    }

    pub(super) fn socketpair(&mut self, domain: i32, flags: i32, result: u64) -> Result {
        if domain != libc::AF_UNIX {
            return fail(libc::EOPNOTSUPP);
        }
        let ends = self.kernel.unix_pair(flags & !FLAGS)?;
        self.add_pair(ends, flags, result)
    }

    fn unix_name(&mut self, given: Given) -> Result<UnixName> {
        let bytes = self.given(given)?;
        let Some(name) = bytes.strip_prefix(&(libc::AF_UNIX as u16).to_ne_bytes()) else {
            return fail(libc::EINVAL);
        };
        match name.split(|byte| *byte == 0).next() {
            Some(path) if !path.is_empty() => {
                let whole = self.absolute(libc::AT_FDCWD, path.into())?;
                Ok(UnixName::File(self.kernel.locate(&whole, true)?, path.into()))
            }
            _ => Ok(UnixName::Abstract(name.into())),
        }
    }

    pub(super) fn bind(&mut self, number: i32, address: Given) -> Result {
        let fd = self.socket_fd(number)?;
        if self.kernel.domain(fd) == Some(Domain::Internet) {
            return self.bind_internet(fd, address);
        }
        if self.about(fd).netlink.is_some() {
            return Ok(());
        }
        match self.unix_name(address)? {
            // Linux chooses a name (unix(7), "Autobind feature").
            UnixName::Abstract(name) if name.is_empty() => {
                let name = format!("\0{:05x}", fd & 0xf_ffff).into_bytes();
                self.kernel.bind_unix(fd, &name, &name)?;
            }
            UnixName::Abstract(name) => self.kernel.bind_unix(fd, &name, &name)?,
            UnixName::File(file, _) if file.target.is_some() => return fail(libc::EADDRINUSE),
            UnixName::File(file, name) => {
                self.kernel.bind_unix(fd, file.path.as_bytes(), &name)?;
                let mode = 0o777 & !self.process().umask;
                self.kernel.create_special_file(&file, libc::S_IFSOCK | mode)?;
            }
        }
        Ok(())
    }

    pub(super) fn listen(&mut self, number: i32) -> Result {
        let fd = self.socket_fd(number)?;
        if self.is_udp(fd) {
            return fail(libc::EOPNOTSUPP);
        }
        Ok(self.kernel.listen(fd)?)
    }

    pub(super) fn accept(&mut self, number: i32, peer: Wanted, flags: i32) -> Answer {
        let listener = self.socket_fd(number)?;
        let attempt = self.kernel.accept(listener);
        let (fd, address) = self.or_wait(attempt, number, 0, libc::SO_RCVTIMEO)?;
        let accepted = self.add_waitable(fd, flags)?;
        if self.kernel.domain(fd) == Some(Domain::Unix) {
            self.put_name(fd, true, peer)?;
        } else {
            self.put_sender(fd, Some(address), peer)?;
        }
        Ok(accepted)
    }

    /// The name by which the kernel knows the socket at this address.
    pub(super) fn unix_destination(&mut self, address: Given) -> Result<Vec<u8>> {
        Ok(match self.unix_name(address)? {
            UnixName::Abstract(name) => name,
            UnixName::File(file, _) => {
                file.existing()?;
                file.path.into()
            }
        })
    }

    fn connect_unix(&mut self, fd: Fd, address: Given) -> Result {
        let name = self.unix_destination(address)?;
        self.call.work = Work::Transfer;
        Ok(self.kernel.connect_unix(fd, &name)?)
    }

    pub(super) fn connect(&mut self, number: i32, address: Given) -> Result {
        let fd = self.socket_fd(number)?;
        if self.kernel.domain(fd) == Some(Domain::Unix) {
            return self.connect_unix(fd, address);
        }
        if self.is_udp(fd) && self.given(address)?.starts_with(&[0, 0]) {
            return Ok(self.kernel.disconnect_datagrams(fd)?);
        }
        let is_blocking = *posix::is_blocking(&mut self.kernel, fd)?;
        if self.kernel.sockets.get(fd)?.connecting_from.is_none() && self.call.is_first_attempt() {
            let to = self.destination(fd, address)?;
            let begun = self.kernel.connect(fd, to);
            self.note_unreachable(&begun);
            begun?;
            self.kernel.loop_back();
            let is_refused = self.kernel.poll(fd)?.contains(orrery_kernel::Ready::ERROR);
            if is_refused && !self.spec.ports.iter().flatten().any(|port| *port == to.port()) {
                let advice =
                    "the server does not listen yet, or it runs on another node and needs `ports`";
                let port = to.port();
                self.note_denial(&format!(
                    "found no listener at port {port} of its own node: {advice}"
                ));
            }
            if !is_blocking && !self.is_udp(fd) {
                return fail(libc::EINPROGRESS);
            }
        }
        let attempt = self.kernel.end_connect(fd);
        if !is_blocking
            && attempt.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
        {
            return fail(libc::EALREADY);
        }
        match self.or_wait(attempt, number, 0, libc::SO_SNDTIMEO) {
            Err(Halt::Error(libc::EAGAIN)) => fail(libc::EINPROGRESS),
            result => result,
        }
    }

    pub(super) fn shutdown(&mut self, number: i32, how: i32) -> Result {
        let fd = self.socket_fd(number)?;
        let how = match how {
            libc::SHUT_RD => Shutdown::Read,
            libc::SHUT_WR => Shutdown::Write,
            libc::SHUT_RDWR => Shutdown::Both,
            _ => return fail(libc::EINVAL),
        };
        Ok(self.kernel.shut_down(fd, how)?)
    }

    pub(super) fn getsockopt(&mut self, number: i32, option: (i32, i32), result: Wanted) -> Result {
        let fd = self.socket_fd(number)?;
        let is_unix = self.kernel.domain(fd) == Some(Domain::Unix);
        let mut value = match option {
            (libc::SOL_SOCKET, libc::SO_PROTOCOL) if self.is_udp(fd) => {
                libc::IPPROTO_UDP.to_ne_bytes().into()
            }
            (libc::SOL_SOCKET, libc::SO_PROTOCOL) if !is_unix => {
                libc::IPPROTO_TCP.to_ne_bytes().into()
            }
            // The process is unknown, as if it were in another container.
            (libc::SOL_SOCKET, libc::SO_PEERCRED) if is_unix => {
                [0, USER, USER].map(u32::to_ne_bytes).concat()
            }
            (libc::IPPROTO_TCP, libc::TCP_MAXSEG) => SEGMENT.to_ne_bytes().into(),
            _ => options::get(&mut self.kernel, fd, option)?,
        };
        value.truncate(self.tracee.int(result.1)? as usize);
        self.put_sized(&value, result)
    }

    pub(super) fn setsockopt(&mut self, number: i32, option: (i32, i32), value: Given) -> Result {
        let fd = self.socket_fd(number)?;
        let value = self.given(value)?;
        if ANCILLARY.contains(&option) {
            self.note_denial(
                "asked for the destinations or times of datagrams, which `recvmsg` does not give",
            );
        }
        Ok(options::set(&mut self.kernel, fd, option, &value)?)
    }
}
