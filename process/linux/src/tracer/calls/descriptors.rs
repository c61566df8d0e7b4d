//! The small numbers by which a process refers to the kernel's descriptors.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::ops::RangeInclusive;

use orrery_kernel::{Domain, Fd, Status, posix};

use super::optional::FCNTL;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, Result, fail};
use crate::tracer::process::{Descriptor, Id};
use crate::tracer::real::pair;
use crate::tracer::terminal::Device;

/// The bytes in a pipe.
const PIPE_SIZE: u64 = 64 << 10;

const F_GETOWN_EX: i32 = 16;
const F_OWNER_PID: u32 = 1;
const F_OWNER_PGRP: u32 = 2;

#[derive(Default)]
pub(crate) struct Open {
    /// How many numbers, working directories and calls refer to it.
    users: usize,
    /// The access mode of a pipe's end.
    pub(super) access: Option<i32>,
    /// Whether a file has `O_NONBLOCK`, which has no effect.
    is_nonblocking_file: bool,
    /// Whether it has `O_ASYNC`, and the process that then gets `SIGIO`. A negative number is a group.
    pub(super) is_async: bool,
    pub(super) owner: Id,
    /// Whether an isolated client has chosen that owner. Only then does it get the signal itself.
    pub(super) may_signal_client: bool,
    /// The entries of a folder, from when it was first read.
    pub(super) entries: Vec<(String, Status)>,
    /// The address of `localhost` that a socket was bound to, although other nodes can reach it.
    pub(super) bound: Option<IpAddr>,
    /// The tracer's end of a netlink socket.
    pub(super) netlink: Option<Fd>,
    /// A copy for each number by which epolls watch it, because Linux tells these apart.
    watched: BTreeMap<i32, Fd>,
    /// The clock of a timer.
    pub(super) clock: i32,
    /// What inotify reports when it is closed.
    pub(super) event_at_close: Option<u32>,
}

impl Tracer {
    /// The kernel's descriptor for a number of the running process.
    pub(super) fn fd(&mut self, number: i32) -> Result<Fd> {
        match self.call.held {
            Some((held, fd)) if held == number => Ok(fd),
            _ => Ok(self.descriptor(number)?.fd),
        }
    }

    fn descriptor(&mut self, number: i32) -> Result<&mut Descriptor> {
        self.process().descriptors.get_mut(&number).ok_or(Halt::Error(libc::EBADF))
    }

    pub(super) fn about(&mut self, fd: Fd) -> &mut Open {
        self.open.entry(fd).or_default()
    }

    pub(crate) fn retain(&mut self, fd: Fd) {
        self.about(fd).users += 1;
    }

    pub(crate) fn release(&mut self, fd: Fd) {
        // A socket that is closed may hold passed descriptors, and those further ones.
        let mut released = vec![fd];
        while let Some(fd) = released.pop() {
            self.release_one(fd);
            released.extend(self.kernel.take_unloaded());
        }
    }

    fn release_one(&mut self, fd: Fd) {
        let open = self.about(fd);
        open.users -= 1;
        if open.users > 0 {
            return;
        }
        for other in std::mem::take(&mut open.watched).into_values().chain(open.netlink) {
            self.kernel.close(other);
        }
        if let Some(event) = self.about(fd).event_at_close {
            self.kernel.report_use(fd, event);
        }
        self.finish_line(fd);
        self.devices.remove(&fd);
        self.signalfds.remove(&fd);
        self.open.remove(&fd);
        self.kernel.close(fd);
    }

    /// The descriptor by which epolls know a number.
    pub(super) fn watched(&mut self, number: i32) -> Result<Fd> {
        let fd = self.fd(number)?;
        if let Some(copy) = self.about(fd).watched.get(&number) {
            return Ok(*copy);
        }
        let copy = self.kernel.duplicate(fd)?;
        self.about(fd).watched.insert(number, copy);
        Ok(copy)
    }

    /// Keeps a descriptor open until the call ends.
    pub(super) fn hold(&mut self, number: i32) -> Result {
        if self.call.held.is_none() {
            let fd = self.fd(number)?;
            self.retain(fd);
            self.call.held = Some((number, fd));
        }
        Ok(())
    }

    pub(crate) fn close_descriptor(&mut self, fd: Fd) {
        self.kernel.release_locks_of_process(fd);
        self.release(fd);
    }

    /// Gives a descriptor the lowest free number. Of the flags, only `O_CLOEXEC` counts.
    pub(super) fn add_number(&mut self, fd: Fd, flags: i32) -> Answer {
        self.add_number_from(0, fd, flags)
    }

    fn add_number_from(&mut self, least: i32, fd: Fd, flags: i32) -> Answer {
        self.retain(fd);
        let most = self.most_descriptors();
        let descriptors = &mut self.process().descriptors;
        let Some(number) = (least..most).find(|number| !descriptors.contains_key(number)) else {
            self.release(fd);
            return fail(libc::EMFILE);
        };
        descriptors.insert(number, Descriptor { fd, closes_on_exec: flags & libc::O_CLOEXEC != 0 });
        Ok(number as u64)
    }

    /// The same for a descriptor that is no file, and may have `O_NONBLOCK`.
    pub(super) fn add_waitable(&mut self, fd: Fd, flags: i32) -> Answer {
        posix::set_flags(&mut self.kernel, fd, flags)?;
        self.add_number(fd, flags)
    }

    pub(super) fn add_pair(&mut self, ends: [Fd; 2], flags: i32, result: u64) -> Result {
        let [first, second] = ends.map(|fd| self.add_waitable(fd, flags));
        Ok(self.tracee.write(result, &pair(first? as u32, second? as u32).to_ne_bytes())?)
    }

    pub(super) fn pipe(&mut self, result: u64, flags: i32) -> Result {
        if flags & !(libc::O_CLOEXEC | libc::O_NONBLOCK) != 0 {
            return fail(libc::EINVAL);
        }
        let ends @ [reading, writing] = self.kernel.pipe()?;
        self.about(reading).access = Some(libc::O_RDONLY);
        self.about(writing).access = Some(libc::O_WRONLY);
        self.add_pair(ends, flags, result)
    }

    pub(super) fn close(&mut self, number: i32) -> Result {
        let fd = self.fd(number)?;
        self.process().descriptors.remove(&number);
        self.close_descriptor(fd);
        Ok(())
    }

    pub(super) fn close_range(&mut self, range: RangeInclusive<u32>, flags: u32) -> Result {
        if range.is_empty() || flags & !libc::CLOSE_RANGE_CLOEXEC != 0 {
            return fail(libc::EINVAL);
        }
        let numbers: Vec<_> = self.process().descriptors.keys().copied().collect();
        for number in numbers.into_iter().filter(|number| range.contains(&(*number as u32))) {
            if flags == 0 {
                self.close(number)?;
            } else {
                self.descriptor(number)?.closes_on_exec = true;
            }
        }
        Ok(())
    }

    pub(super) fn dup(&mut self, number: i32, least: i32, flags: i32) -> Answer {
        let fd = self.fd(number)?;
        if !(0..self.most_descriptors()).contains(&least) {
            return fail(libc::EINVAL);
        }
        self.add_number_from(least, fd, flags)
    }

    pub(super) fn dup2(&mut self, number: i32, copy: i32) -> Answer {
        self.fd(number)?;
        if number == copy { Ok(copy as u64) } else { self.dup3(number, copy, 0) }
    }

    pub(super) fn dup3(&mut self, number: i32, copy: i32, flags: i32) -> Answer {
        if number == copy || flags & !libc::O_CLOEXEC != 0 {
            return fail(libc::EINVAL);
        }
        let fd = self.fd(number)?;
        if !(0..self.most_descriptors()).contains(&copy) {
            return fail(libc::EBADF);
        }
        let _ = self.close(copy);
        self.add_number_from(copy, fd, flags)
    }

    fn status_flags(&mut self, fd: Fd) -> i32 {
        let file_mode = if self.about(fd).is_nonblocking_file { libc::O_NONBLOCK } else { 0 };
        if let Ok(file) = self.kernel.files.get(fd) {
            return posix::bits(file.flags) | file_mode;
        }
        let mut access = self.about(fd).access.unwrap_or(libc::O_RDWR);
        if self.about(fd).is_async {
            access |= libc::O_ASYNC;
        }
        match posix::is_blocking(&mut self.kernel, fd) {
            Ok(true) => access,
            Ok(false) => access | libc::O_NONBLOCK,
            Err(_) => libc::O_RDONLY | file_mode,
        }
    }

    fn set_blocking(&mut self, fd: Fd, is_blocking: bool) {
        if let Ok(mode) = posix::is_blocking(&mut self.kernel, fd) {
            *mode = is_blocking;
        } else {
            self.about(fd).is_nonblocking_file = !is_blocking;
        }
    }

    pub(super) fn fcntl(&mut self, number: i32, command: i32, argument: u64) -> Answer {
        let fd = self.fd(number)?;
        let value = argument as i32;
        match command {
            libc::F_DUPFD => return self.dup(number, value, 0),
            libc::F_DUPFD_CLOEXEC => return self.dup(number, value, libc::O_CLOEXEC),
            libc::F_GETFD => return Ok(self.descriptor(number)?.closes_on_exec.into()),
            libc::F_SETFD => {
                self.descriptor(number)?.closes_on_exec = value & libc::FD_CLOEXEC != 0;
            }
            libc::F_GETFL => return Ok(self.status_flags(fd) as u64),
            libc::F_SETOWN => {
                self.about(fd).owner = value;
                self.about(fd).may_signal_client = self.is_isolated();
            }
            libc::F_GETOWN => return Ok(self.about(fd).owner as u64),
            F_GETOWN_EX => {
                let owner = self.about(fd).owner;
                let kind = if owner < 0 { F_OWNER_PGRP } else { F_OWNER_PID };
                self.tracee.put(argument, &[pair(kind, owner.unsigned_abs())])?;
            }
            libc::F_SETFL => {
                self.set_async(fd, value & libc::O_ASYNC != 0)?;
                if let Ok(file) = self.kernel.files.get(fd) {
                    file.flags.append = value & libc::O_APPEND != 0;
                }
                self.set_blocking(fd, value & libc::O_NONBLOCK == 0);
            }
            libc::F_GETLK
            | libc::F_SETLK
            | libc::F_SETLKW
            | libc::F_OFD_GETLK
            | libc::F_OFD_SETLK
            | libc::F_OFD_SETLKW => {
                self.lock_range(number, command, argument)?;
            }
            libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ
                if self.kernel.domain(fd) != Some(Domain::Pipe) =>
            {
                return fail(libc::EBADF);
            }
            libc::F_SETPIPE_SZ if value as u64 > PIPE_SIZE => return fail(libc::EPERM),
            libc::F_GETPIPE_SZ | libc::F_SETPIPE_SZ => return Ok(PIPE_SIZE),
            libc::F_ADD_SEALS => {
                return Err(self.decline_harmless("`fcntl(F_ADD_SEALS)`", libc::EINVAL));
            }
            // Older kernels lack the other commands for seals, and the hints after them.
            libc::F_GET_SEALS.. => return fail(libc::EINVAL),
            _ => return Err(self.decline_among(&FCNTL, command)),
        }
        Ok(0)
    }

    pub(super) fn ioctl(&mut self, number: i32, request: u32, argument: u64) -> Result {
        let fd = self.fd(number)?;
        let is_terminal = self.devices.get(&fd).is_some_and(Device::is_terminal);
        let is_socket = self.socket_fd(number).is_ok();
        let [_, family, ..] = request.to_le_bytes();
        match u64::from(request) as libc::Ioctl {
            libc::FIONBIO => self.set_blocking(fd, self.tracee.int(argument)? == 0),
            libc::FIOCLEX => self.descriptor(number)?.closes_on_exec = true,
            libc::FIONCLEX => self.descriptor(number)?.closes_on_exec = false,
            libc::FIOASYNC => self.set_async(fd, self.tracee.int(argument)? != 0)?,
            libc::FIONREAD => {
                let unread = self.unread(number)?;
                self.tracee.put_int(argument, unread as i32)?;
            }
            libc::TIOCOUTQ if is_socket => self.tracee.put_int(argument, 0)?,
            // The terminal has no modes.
            libc::TCGETS | libc::TCGETS2 if is_terminal => self.tracee.write(argument, &[0; 36])?,
            libc::TCSETS | libc::TCSETSW | libc::TCSETSF if is_terminal => {}
            libc::TIOCGWINSZ if is_terminal => self
                .tracee
                .write(argument, [24_u16, 120, 0, 0].map(u16::to_ne_bytes).as_flattened())?,
            _ if is_socket && family != b'T' => self.ask_interface(request.into(), argument)?,
            // This is Linux's answer to a request that the device or the file system lacks.
            _ => return fail(libc::ENOTTY),
        }
        Ok(())
    }

    fn unread(&mut self, number: i32) -> Answer {
        let fd = self.fd(number)?;
        if self.kernel.sockets.has(fd) {
            return Ok(self.kernel.unread(fd)? as u64);
        }
        if let Ok(count) = self.kernel.unread_events(fd) {
            return Ok(count as u64);
        }
        let position = self.lseek(number, 0, libc::SEEK_CUR).or(fail(libc::ENOTTY))?;
        Ok(self.status_of_fd(fd)?.length.saturating_sub(position))
    }
}
