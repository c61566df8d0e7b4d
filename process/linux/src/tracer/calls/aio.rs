//! Linux's own asynchronous I/O (`io_submit(2)`). A request reads or writes at once, and completes when its sync does, if it has one.

use std::collections::{BTreeMap, VecDeque};

use orrery_kernel::{Cause as Wakeup, Fd, SyncTicket, posix, wakeups};
use syscalls::Sysno;

use super::buffers::Buffers;
use super::time::Unit;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::pacing::Work;
use crate::tracer::process::Id;
use crate::tracer::real::PAGE;

/// The default of `aio-max-nr`.
const MAX_REQUESTS: u32 = 65_536;

/// The commands and the flag of an `iocb`, from `linux/aio_abi.h`.
const READ: u16 = 0;
const WRITE: u16 = 1;
const SYNC: u16 = 2;
const SYNC_DATA: u16 = 3;
const POLL: u16 = 5;
const READ_VECTOR: u16 = 7;
const WRITE_VECTOR: u16 = 8;
const HAS_EVENTFD: u32 = 1;

/// The contexts of all processes, each by its address.
#[derive(Default)]
pub(crate) struct Contexts(BTreeMap<(Id, u64), Context>);

#[derive(Default)]
struct Context {
    running: Vec<Request>,
    /// Each is an `io_event`.
    completed: VecDeque<[u64; 4]>,
}

struct Request {
    /// The program's own number for it, and the address of its `iocb`.
    names: [u64; 2],
    /// A count of bytes, or a negated `errno`.
    result: i64,
    sync: Option<SyncTicket>,
    eventfd: Option<Fd>,
}

impl Tracer {
    fn context(&mut self, address: u64) -> Result<&mut Context> {
        self.aio.0.get_mut(&(self.kernel.process, address)).ok_or(Halt::Error(libc::EINVAL))
    }

    pub(super) fn io_setup(&mut self, count: u32, result: u64) -> Result {
        if self.tracee.word(result)? != 0 || count == 0 {
            return fail(libc::EINVAL);
        }
        if count > MAX_REQUESTS {
            return fail(libc::EAGAIN);
        }
        // Libraries look for a ring of events at this address. They make the system call if they find only zeros.
        let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS) as u64;
        let address = self.real_call(Sysno::mmap, &[0, PAGE, libc::PROT_READ as u64, flags])?;
        self.aio.0.insert((self.kernel.process, address), Context::default());
        Ok(self.tracee.put(result, &[address])?)
    }

    pub(super) fn io_destroy(&mut self, address: u64) -> Result {
        if !self.context(address)?.running.is_empty() {
            return Err(Halt::Wait(vec![Wakeup::Disk], OnSignal::GoesOn));
        }
        self.aio.0.remove(&(self.kernel.process, address));
        self.real_call(Sysno::munmap, &[address, PAGE]).map(drop)
    }

    pub(super) fn io_submit(&mut self, address: u64, count: i64, list: u64) -> Answer {
        self.context(address)?;
        let Ok(count) = u64::try_from(count) else { return fail(libc::EINVAL) };
        for index in 0..count {
            match self.begin_request(list + 8 * index) {
                Ok(request) => self.context(address)?.running.push(request),
                Err(Halt::Error(_)) if index > 0 => return Ok(index),
                Err(halt) => return Err(halt),
            }
            self.complete_requests();
        }
        Ok(count)
    }

    fn begin_request(&mut self, pointer: u64) -> Result<Request> {
        let block = self.tracee.word(pointer)?;
        let [data, key_and_flags, kind, buffer, length, offset, _, notice] =
            self.tracee.words(block)?;
        let number = (kind >> 32) as i32;
        let fd = self.fd(number)?;
        let mut eventfd = None;
        if notice as u32 & HAS_EVENTFD != 0 {
            eventfd = Some(self.fd((notice >> 32) as i32)?);
        }
        let command = kind as u16;
        let is_file = self.kernel.files.has(fd) || self.kernel.lower_files.contains_key(&fd);
        if command == POLL || !is_file {
            return Err(self.decline("`io_submit` for anything but a file", libc::EINVAL));
        }
        let buffers = match command {
            READ_VECTOR | WRITE_VECTOR => self.buffers(buffer, length)?,
            _ => Buffers::one(buffer, length),
        };
        let answer = match command {
            READ | READ_VECTOR => self.read(number, &buffers, Some(offset)),
            WRITE | WRITE_VECTOR => self.write(number, &buffers, Some(offset)),
            SYNC | SYNC_DATA => self.fsync(number).map(|()| 0),
            _ => return fail(libc::EINVAL),
        };
        let result = match answer {
            Ok(count) => count as i64,
            Err(Halt::Error(errno)) if errno != libc::EBADF => -i64::from(errno),
            Err(halt) => return Err(halt),
        };
        let wants_sync = (key_and_flags >> 32) as i32 & (libc::RWF_DSYNC | libc::RWF_SYNC) != 0;
        if matches!(command, WRITE | WRITE_VECTOR) && wants_sync && result > 0 {
            self.kernel.sync_range(fd, offset..offset + result as u64)?;
        }
        // The thread goes on, so the call itself must not wait for this sync.
        let sync = self.kernel.begun_sync.take();
        Ok(Request { names: [data, block], result, sync, eventfd })
    }

    /// Reports the requests that wait for no sync any more.
    pub(crate) fn complete_requests(&mut self) {
        for context in self.aio.0.values_mut() {
            for mut request in std::mem::take(&mut context.running) {
                match request.sync.map(|sync| self.kernel.sync_result(sync)) {
                    Some(None) => {
                        context.running.push(request);
                        continue;
                    }
                    Some(Some(Err(error))) => request.result = -i64::from(posix::errno(&error)),
                    Some(Some(Ok(()))) | None => {}
                }
                let [data, block] = request.names;
                context.completed.push_back([data, block, request.result as u64, 0]);
                wakeups::signal(Wakeup::Disk);
                if let Some(fd) = request.eventfd {
                    // The program may have closed it.
                    let _ = self.kernel.add_count(fd, 1);
                }
            }
        }
    }

    pub(super) fn io_getevents(
        &mut self,
        address: u64,
        [least, most]: [i64; 2],
        list: u64,
        timeout: u64,
    ) -> Answer {
        let ready = self.context(address)?.completed.len();
        if least < 0 || least > most {
            return fail(libc::EINVAL);
        }
        if !self.is_over(self.timeout(timeout, Unit::Nanos)?) && ready < least as usize {
            return Err(Halt::Wait(vec![Wakeup::Disk], OnSignal::Fails));
        }
        let count = ready.min(most as usize);
        let events: Vec<_> = self.context(address)?.completed.drain(..count).collect();
        self.tracee.put(list, events.as_flattened())?;
        self.call.work = if count == 0 { Work::Polling } else { Work::Waiting };
        Ok(count as u64)
    }
}
