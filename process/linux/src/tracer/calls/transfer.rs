//! Reading, writing, sending and receiving.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use orrery_kernel::{Cause as Wakeup, Domain, Errno, Fd, Ready, inotify, posix};

use super::addresses::{Given, Wanted, unix_address};
use super::buffers::{Buffers, LONGEST};
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::pacing::Work;

/// The most bytes that a stream is offered at once.
const PART: usize = 256 << 10;

/// Offsets in a `msghdr`, and in an `mmsghdr`.
const NAME_LENGTH: u64 = 8;
const CONTROL_LENGTH: u64 = 40;
const FLAGS: u64 = 48;
const MESSAGE_LENGTH: u64 = 56;

/// What a call gives a socket beside the bytes.
#[derive(Default)]
struct Extras {
    /// The destination of a datagram, for UDP or for a Unix socket.
    address: Option<SocketAddr>,
    name: Option<Vec<u8>>,
    passed: Vec<Fd>,
}

#[derive(Default)]
struct Received {
    /// What the call returns.
    count: u64,
    is_truncated: bool,
    /// That of a datagram.
    sender: Option<SocketAddr>,
    sender_name: Vec<u8>,
}

impl Tracer {
    /// Turns `EAGAIN` into a wait if the descriptor blocks, until the time of this socket option is over.
    pub(super) fn or_wait<T>(
        &mut self,
        result: io::Result<T>,
        number: i32,
        flags: i32,
        timeout_option: i32,
    ) -> Result<T> {
        let fd = self.fd(number)?;
        self.call.work = Work::Transfer;
        let would_block = result.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
        if !would_block
            || flags & libc::MSG_DONTWAIT != 0
            || !*posix::is_blocking(&mut self.kernel, fd)?
        {
            return Ok(result?);
        }
        let timeout = posix::options::timeout(&mut self.kernel, fd, timeout_option);
        if self.is_over(timeout.map(|timeout| timeout.min(super::time::LONGEST))) {
            return fail(libc::EAGAIN);
        }
        self.hold(number)?;
        self.kernel.poll(fd)?;
        Err(Halt::Wait(
            vec![Wakeup::Descriptor(fd)],
            if timeout.is_some() { OnSignal::Fails } else { OnSignal::Restarts },
        ))
    }

    fn check_offset(&self, fd: Fd, offset: Option<u64>) -> Result {
        match offset.map(u64::cast_signed) {
            Some(..0) => fail(libc::EINVAL),
            Some(_) if self.kernel.sockets.has(fd) => fail(libc::ESPIPE),
            _ => Ok(()),
        }
    }

    pub(super) fn read(&mut self, number: i32, buffers: &Buffers, offset: Option<u64>) -> Answer {
        let fd = self.fd(number)?;
        let most = buffers.length();
        self.check_offset(fd, offset)?;
        let bytes = if let Some(device) = self.devices.get(&fd) {
            device.read(most)?
        } else if let Some(set) = self.signalfds.get(&fd) {
            self.read_signals(number, *set, most)?
        } else if self.kernel.sockets.has(fd) {
            return if most == 0 { Ok(0) } else { Ok(self.receive(number, buffers, 0)?.count) };
        } else if !self.kernel.pollables.has(fd) {
            let bytes = self.read_file(fd, most, offset)?;
            if !bytes.is_empty() {
                self.kernel.report_use(fd, inotify::ACCESS);
            }
            bytes
        } else if self.kernel.watcher(fd).is_ok() {
            let events = self.kernel.read_events(fd, most);
            self.or_wait(events, number, 0, libc::SO_RCVTIMEO)?
        } else if most < size_of::<u64>() {
            return fail(libc::EINVAL);
        } else {
            let count = self.kernel.take_count(fd);
            self.or_wait(count, number, 0, libc::SO_RCVTIMEO)?.to_ne_bytes().into()
        };
        Ok(buffers.scatter(self.tracee, 0, &bytes)? as u64)
    }

    pub(super) fn write(&mut self, number: i32, buffers: &Buffers, offset: Option<u64>) -> Answer {
        let fd = self.fd(number)?;
        self.check_offset(fd, offset)?;
        if self.kernel.sockets.has(fd) {
            return self.send(number, buffers, 0, Extras::default());
        }
        let bytes = buffers.gather(self.tracee, 0, LONGEST)?;
        Ok(self.write_bytes(number, &bytes, offset)? as u64)
    }

    fn write_bytes(&mut self, number: i32, bytes: &[u8], offset: Option<u64>) -> Result<usize> {
        let fd = self.fd(number)?;
        if self.devices.contains_key(&fd) {
            self.write_device(fd, bytes)?;
            Ok(bytes.len())
        } else if self.kernel.sockets.has(fd) {
            self.send_bytes(number, bytes, 0, &mut Extras::default())
        } else if self.kernel.pollables.has(fd) {
            let count = match bytes.first_chunk().copied().map(u64::from_ne_bytes) {
                None | Some(u64::MAX) => return fail(libc::EINVAL),
                Some(count) => count,
            };
            self.call.work = Work::Transfer;
            self.kernel.add_count(fd, count)?;
            Ok(size_of::<u64>())
        } else {
            self.use_file(fd)?;
            Ok(self.kernel.write(fd, bytes, offset)?)
        }
    }

    pub(super) fn sendfile(&mut self, to: i32, from: i32, offset: u64, most: usize) -> Answer {
        let source = self.fd(from)?;
        let most = most.min(LONGEST);
        // Like `send`, it waits until a blocking stream has taken all bytes.
        loop {
            let position = self.lseek(from, 0, libc::SEEK_CUR).or(fail(libc::EINVAL))?;
            let start = if offset == 0 { position } else { self.tracee.word(offset)? };
            let bytes = self.read_file(source, PART.min(most - self.call.done), Some(start))?;
            if bytes.is_empty() {
                break;
            }
            let count = match self.write_bytes(to, &bytes, None) {
                Err(Halt::Error(_)) if self.call.done > 0 => break,
                written => written?,
            };
            self.call.done += count;
            if offset == 0 {
                self.lseek(from, count as i64, libc::SEEK_CUR)?;
            }
            self.tracee.put(offset, &[start + count as u64])?;
        }
        Ok(std::mem::take(&mut self.call.done) as u64)
    }

    /// A call that has moved some bytes returns their count, and leaves the error of its stream to the next call.
    fn keeps_error(&mut self, fd: Fd) -> bool {
        self.call.done > 0 && self.kernel.has_stream_error(fd)
    }

    fn send_bytes(
        &mut self,
        number: i32,
        bytes: &[u8],
        flags: i32,
        extras: &mut Extras,
    ) -> Result<usize> {
        let fd = self.fd(number)?;
        if let Some(far) = self.about(fd).netlink {
            return self.answer_netlink(far, bytes);
        }
        if self.keeps_error(fd) {
            return fail(libc::EPIPE);
        }
        let sent = if self.kernel.domain(fd) == Some(Domain::Unix) {
            let passed = extras.passed.clone();
            let sent = self.kernel.send_unix(fd, bytes, extras.name.as_deref(), &mut extras.passed);
            if extras.passed.is_empty() {
                for fd in passed {
                    self.retain(fd);
                }
            }
            sent
        } else {
            self.kernel.send(fd, bytes, extras.address)
        };
        if let Ok(count) = sent
            && self.kernel.domain(fd) == Some(Domain::Internet)
        {
            self.usage.count_sent(count);
        }
        let is_broken = sent.as_ref().is_err_and(|error| error.kind() == ErrorKind::BrokenPipe);
        if is_broken && flags & libc::MSG_NOSIGNAL == 0 {
            self.tgkill(None, self.running, libc::SIGPIPE)?;
        }
        self.note_unreachable(&sent);
        self.or_wait(sent, number, flags, libc::SO_SNDTIMEO)
    }

    /// A blocking stream takes all bytes, unless it fails meanwhile.
    fn send(&mut self, number: i32, buffers: &Buffers, flags: i32, mut extras: Extras) -> Answer {
        loop {
            let bytes = buffers.gather(self.tracee, self.call.done, PART)?;
            match self.send_bytes(number, &bytes, flags, &mut extras) {
                Err(Halt::Error(_)) if self.call.done > 0 => break,
                sent => self.call.done += sent?,
            }
            if self.call.done >= buffers.length() {
                break;
            }
        }
        Ok(std::mem::take(&mut self.call.done) as u64)
    }

    pub(super) fn sendto(
        &mut self,
        number: i32,
        buffers: &Buffers,
        flags: i32,
        to: Given,
        passed: Vec<Fd>,
    ) -> Answer {
        let fd = self.socket_fd(number)?;
        if flags & libc::MSG_OOB != 0 {
            return Err(self.decline("`send(MSG_OOB)`", libc::EOPNOTSUPP));
        }
        let mut extras = Extras::default();
        // A call that has waited has sent the descriptors with its first bytes.
        if self.call.done == 0 {
            extras.passed = passed;
        }
        if to.0 != 0 && self.is_udp(fd) {
            extras.address = Some(self.destination(fd, to)?);
        } else if to.0 != 0
            && to.1 > 0
            && self.kernel.domain(fd) == Some(Domain::Unix)
            && self.about(fd).netlink.is_none()
        {
            extras.name = Some(self.unix_destination(to)?);
        }
        self.send(number, buffers, flags, extras)
    }

    pub(super) fn sendmsg(&mut self, number: i32, header: u64, flags: i32) -> Answer {
        let [name, name_length, list, count, control, control_length] =
            self.tracee.words(header)?;
        let passed = self.passed_descriptors(control, control_length)?;
        self.sendto(number, &self.buffers(list, count)?, flags, (name, name_length as i32), passed)
    }

    pub(super) fn is_udp(&mut self, fd: Fd) -> bool {
        self.kernel.domain(fd) == Some(Domain::Internet)
            && self.kernel.sockets.get(fd).is_ok_and(|socket| socket.is_udp())
    }

    /// Waits until a stream that has some bytes has so many, or until it or the timeout has ended.
    fn await_bytes(&mut self, number: i32, count: usize, flags: i32) -> Result {
        let fd = self.fd(number)?;
        if !(1..count).contains(&self.kernel.unread(fd)?)
            || self.kernel.poll(fd)?.contains(Ready::READ_CLOSED)
        {
            return Ok(());
        }
        match self.or_wait(Errno::WouldBlock.fail(), number, flags, libc::SO_RCVTIMEO) {
            Err(Halt::Error(libc::EAGAIN)) => Ok(()),
            waited => waited,
        }
    }

    fn receive(&mut self, number: i32, buffers: &Buffers, flags: i32) -> Result<Received> {
        let fd = self.fd(number)?;
        if flags & (libc::MSG_ERRQUEUE | libc::MSG_OOB) != 0 {
            return fail(libc::EAGAIN);
        }
        let peeks = flags & libc::MSG_PEEK != 0;
        let is_udp = self.is_udp(fd);
        if peeks
            && flags & libc::MSG_WAITALL != 0
            && self.kernel.domain(fd) == Some(Domain::Internet)
            && !is_udp
        {
            self.await_bytes(number, buffers.length(), flags)?;
        }
        let wants_all = flags & libc::MSG_WAITALL != 0 && !peeks && !is_udp;
        let mut received =
            Received { sender_name: self.kernel.next_unix_sender(fd), ..Received::default() };
        loop {
            let room = buffers.length().saturating_sub(self.call.done);
            if self.keeps_error(fd) && self.kernel.unread(fd)? == 0 {
                break;
            }
            let attempt = self.kernel.receive(fd, room, peeks);
            self.call.received.extend(self.kernel.take_unloaded());
            let (bytes, sender) = match self.or_wait(attempt, number, flags, libc::SO_RCVTIMEO) {
                Err(Halt::Error(_)) if self.call.done > 0 => break,
                result => result?,
            };
            let copied = buffers.scatter(self.tracee, self.call.done, &bytes)?;
            self.call.done += if flags & libc::MSG_TRUNC == 0 { copied } else { bytes.len() };
            received.is_truncated = copied < bytes.len();
            if is_udp {
                received.sender = Some(sender);
            }
            if !wants_all || bytes.is_empty() || copied == room || !self.call.received.is_empty() {
                break;
            }
        }
        received.count = std::mem::take(&mut self.call.done) as u64;
        if received.count == 0 {
            self.call.work = Work::Polling;
        }
        Ok(received)
    }

    fn put_origin(&mut self, fd: Fd, received: &Received, result: Wanted) -> Result {
        if received.sender_name.is_empty() {
            return self.put_sender(fd, received.sender, result);
        }
        self.put_sized(&unix_address(received.sender_name.clone()), result)
    }

    pub(super) fn recvfrom(
        &mut self,
        number: i32,
        buffers: &Buffers,
        flags: i32,
        sender: Wanted,
    ) -> Answer {
        let fd = self.socket_fd(number)?;
        let received = self.receive(number, buffers, flags)?;
        self.put_origin(fd, &received, sender)?;
        Ok(received.count)
    }

    pub(super) fn recvmsg(&mut self, number: i32, header: u64, flags: i32) -> Answer {
        let fd = self.socket_fd(number)?;
        let [name, _, list, count, control_address, room] = self.tracee.words(header)?;
        let received = self.receive(number, &self.buffers(list, count)?, flags)?;
        self.put_origin(fd, &received, (name, header + NAME_LENGTH))?;
        let control = self.received_control(fd, room as usize, flags)?;
        self.tracee.write(control_address, &control.bytes)?;
        self.tracee.put(header + CONTROL_LENGTH, &[control.bytes.len() as u64])?;
        let mut result = if received.is_truncated { libc::MSG_TRUNC } else { 0 };
        if control.is_truncated {
            result |= libc::MSG_CTRUNC;
        }
        self.tracee.put_int(header + FLAGS, result)?;
        Ok(received.count)
    }

    pub(super) fn recvmmsg(
        &mut self,
        number: i32,
        headers: (u64, u32),
        flags: i32,
        timeout: u64,
    ) -> Answer {
        let fd = self.socket_fd(number)?;
        // Linux looks at the timeout only after a message, so it matters only if the call can wait again.
        let waits_again = flags & (libc::MSG_WAITFORONE | libc::MSG_DONTWAIT) == 0
            && *posix::is_blocking(&mut self.kernel, fd)?;
        if timeout != 0 && waits_again {
            return Err(self.decline("a blocking `recvmmsg` with a timeout", libc::ENOSYS));
        }
        self.each_message(Self::recvmsg, number, headers, flags)
    }

    /// The loop of `sendmmsg` and `recvmmsg`.
    pub(super) fn each_message(
        &mut self,
        transfer: fn(&mut Self, i32, u64, i32) -> Answer,
        number: i32,
        (list, count): (u64, u32),
        mut flags: i32,
    ) -> Answer {
        let count = u64::from(count).min(libc::UIO_MAXIOV as u64);
        for place in self.call.messages..count {
            let header = list + place * size_of::<libc::mmsghdr>() as u64;
            let length = match transfer(self, number, header, flags) {
                Err(Halt::Error(_)) if place > 0 => return Ok(place),
                result => result?,
            };
            self.tracee.put_int(header + MESSAGE_LENGTH, length as i32)?;
            self.call.messages += 1;
            if flags & libc::MSG_WAITFORONE != 0 {
                flags |= libc::MSG_DONTWAIT;
            }
        }
        Ok(count)
    }
}
