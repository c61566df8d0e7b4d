//! Waiting for several descriptors.

use std::time::Duration;

use orrery_kernel::polling::{Epoll, Interest, Kind};
use orrery_kernel::{Cause as Wakeup, Ready, posix};

use super::time::Unit;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::pacing::Work;

/// Flags of `poll` that mean the same.
const SYNONYMS: [i16; 2] = [libc::POLLIN | libc::POLLRDNORM, libc::POLLOUT | libc::POLLWRNORM];
/// What each set of `select` waits for.
const SETS: [i16; 3] =
    [libc::POLLIN | libc::POLLHUP | libc::POLLERR, libc::POLLOUT | libc::POLLERR, libc::POLLPRI];

impl Tracer {
    /// All flags of `poll` that a descriptor has. Its next change is added to the `causes`.
    fn events_of(&mut self, number: i32, causes: &mut Vec<Wakeup>) -> Result<i16> {
        let fd = self.fd(number)?;
        causes.push(Wakeup::Descriptor(fd));
        // An epoll learns of changes only in this way.
        if self.kernel.pollables.has(fd) {
            self.scheduler.apply_signals(&mut self.kernel);
        }
        // Real files never make a call wait.
        let mut events =
            posix::to_flags(self.kernel.poll(fd).unwrap_or(Ready::READABLE | Ready::WRITABLE))
                as i16;
        for synonyms in SYNONYMS {
            if events & synonyms != 0 {
                events |= synonyms;
            }
        }
        Ok(events)
    }

    /// Waits unless the call has found something, or its time is over.
    fn wait_if_none(
        &mut self,
        found: u64,
        causes: Vec<Wakeup>,
        timeout: Option<Duration>,
    ) -> Result {
        if !self.is_over(timeout) && found == 0 {
            return Err(Halt::Wait(causes, OnSignal::Fails));
        }
        // A loop may find the same descriptor ready for ever.
        self.call.work = if self.call.is_first_attempt() { Work::Polling } else { Work::Waiting };
        Ok(())
    }

    pub(super) fn poll(&mut self, list: u64, count: u32, timeout: Option<Duration>) -> Answer {
        if count > self.most_descriptors() as u32 {
            return fail(libc::EINVAL);
        }
        self.update_signalfds()?;
        let mut bytes = self.tracee.read(list, count as usize * size_of::<libc::pollfd>())?;
        let mut causes = vec![];
        let mut found = 0;
        for entry in bytes.as_chunks_mut::<8>().0 {
            let [number @ .., low, high, _, _] = *entry;
            let wanted = i16::from_ne_bytes([low, high]) | libc::POLLHUP | libc::POLLERR;
            let events = match i32::from_ne_bytes(number) {
                ..0 => 0,
                number => self
                    .events_of(number, &mut causes)
                    .map_or(libc::POLLNVAL, |events| events & wanted),
            };
            entry[6..].copy_from_slice(&events.to_ne_bytes());
            found += u64::from(events != 0);
        }
        self.wait_if_none(found, causes, timeout)?;
        self.tracee.write(list, &bytes)?;
        Ok(found)
    }

    pub(super) fn ppoll(&mut self, list: u64, count: u32, timeout: u64, mask: u64) -> Answer {
        self.use_mask(mask)?;
        let found = self.poll(list, count, self.timeout(timeout, Unit::Nanos)?);
        self.put_time_left(timeout, Unit::Nanos);
        found
    }

    pub(super) fn select(
        &mut self,
        count: i32,
        sets: [u64; 3],
        timeout: u64,
        unit: Unit,
    ) -> Answer {
        let Ok(count) = usize::try_from(count.min(self.most_descriptors())) else {
            return fail(libc::EINVAL);
        };
        // Linux looks no further than its table of descriptors, so programs get away with too large a count.
        let highest =
            self.process().descriptors.keys().next_back().map_or(0, |number| *number as usize);
        let count = count.min((highest + 1).next_multiple_of(64));
        self.update_signalfds()?;
        let mut results = vec![];
        let mut causes = vec![];
        let mut found = 0;
        for (set, wanted) in sets.into_iter().zip(SETS).filter(|(set, _)| *set != 0) {
            let asked = self.tracee.read(set, count.div_ceil(64) * 8)?;
            let mut ready = vec![0; asked.len()];
            for number in 0..count {
                let bit = asked[number / 8] & 1 << (number % 8);
                if bit != 0 && self.events_of(number as i32, &mut causes)? & wanted != 0 {
                    ready[number / 8] |= bit;
                    found += 1;
                }
            }
            results.push((set, ready));
        }
        let waited = self.wait_if_none(found, causes, self.timeout(timeout, unit)?);
        self.put_time_left(timeout, unit);
        waited?;
        for (set, ready) in results {
            self.tracee.write(set, &ready)?;
        }
        Ok(found)
    }

    pub(super) fn pselect(
        &mut self,
        count: i32,
        sets: [u64; 3],
        timeout: u64,
        mask_and_size: u64,
    ) -> Answer {
        if mask_and_size != 0 {
            self.use_mask(self.tracee.word(mask_and_size)?)?;
        }
        self.select(count, sets, timeout, Unit::Nanos)
    }

    pub(super) fn add_pollable(&mut self, kind: Kind, flags: i32) -> Answer {
        let fd = self.kernel.add_pollable(kind, true);
        self.add_waitable(fd, flags)
    }

    pub(super) fn eventfd(&mut self, count: u32, flags: i32) -> Answer {
        self.add_pollable(
            Kind::Counter { count: count.into(), is_semaphore: flags & libc::EFD_SEMAPHORE != 0 },
            flags,
        )
    }

    pub(super) fn epoll_create(&mut self, flags: i32) -> Answer {
        self.add_pollable(Kind::Epoll(Epoll::default()), flags)
    }

    pub(super) fn epoll_ctl(
        &mut self,
        epoll: i32,
        command: i32,
        number: i32,
        event: u64,
    ) -> Result {
        let epoll = self.fd(epoll)?;
        let fd = self.fd(number)?;
        let is_file = !self.kernel.sockets.has(fd) && !self.kernel.pollables.has(fd);
        if is_file || self.devices.get(&fd).is_some_and(|device| !device.is_terminal()) {
            return fail(libc::EPERM);
        }
        if fd == epoll || !self.kernel.pollables.has(epoll) {
            return fail(libc::EINVAL);
        }
        let fd = self.watched(number)?;
        match command {
            libc::EPOLL_CTL_DEL => Ok(self.kernel.remove_interest(epoll, fd)?),
            libc::EPOLL_CTL_ADD | libc::EPOLL_CTL_MOD => {
                let flags = self.tracee.int(event)? as u32;
                let interest = Interest {
                    token: self.tracee.word(event + 4)?,
                    wanted: posix::wanted(flags),
                    trigger: posix::trigger(flags),
                };
                Ok(self.kernel.set_interest(epoll, fd, interest, command == libc::EPOLL_CTL_ADD)?)
            }
            _ => fail(libc::EINVAL),
        }
    }

    pub(super) fn epoll_wait(
        &mut self,
        number: i32,
        list: u64,
        most: i32,
        timeout: Option<Duration>,
        mask: u64,
    ) -> Answer {
        let epoll = self.fd(number)?;
        if most <= 0 || !self.kernel.pollables.has(epoll) {
            return fail(libc::EINVAL);
        }
        self.use_mask(mask)?;
        self.hold(number)?;
        self.update_signalfds()?;
        self.scheduler.apply_signals(&mut self.kernel);
        let events = self.kernel.take_events(epoll, most as usize)?;
        self.wait_if_none(events.len() as u64, vec![Wakeup::Descriptor(epoll)], timeout)?;
        let mut bytes = vec![];
        for (token, ready) in &events {
            bytes.extend_from_slice(&posix::to_flags(*ready).to_ne_bytes());
            bytes.extend_from_slice(&token.to_ne_bytes());
        }
        self.tracee.write(list, &bytes)?;
        Ok(events.len() as u64)
    }
}
