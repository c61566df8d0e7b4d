//! Descriptors from which a thread reads its pending signals (signalfd(2)).
//!
//! Whether one is readable depends on the thread that asks. To the kernel it is a timer, which the tracer sets or clears before each poll.

use std::time::Duration;

use orrery_kernel::polling::Kind;
use orrery_kernel::{Errno, Fd};

use super::signals::{Signal, bit};
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Result, fail};
use crate::tracer::pacing::Work;
use crate::tracer::process::Id;

const RECORD: usize = size_of::<libc::signalfd_siginfo>();

/// A `signalfd_siginfo`.
fn record(signal: Signal) -> Vec<u8> {
    let [number, _, code, _, sender, user, low, high, ..] = signal.info();
    let fields: &[i32] = match code {
        libc::SI_TIMER => &[number, 0, code, 0, 0, 0, sender, 0, 0, 0, 0, low, low, high],
        ..0 => &[number, 0, code, sender, user, 0, 0, 0, 0, 0, 0, low, low, high],
        _ => &[number, 0, code, sender, user, 0, 0, 0, 0, 0, low],
    };
    let mut bytes: Vec<_> = fields.iter().flat_map(|field| field.to_ne_bytes()).collect();
    bytes.resize(RECORD, 0);
    bytes
}

impl Tracer {
    pub(super) fn signalfd(&mut self, number: i32, set: u64, size: u64, flags: i32) -> Answer {
        if size != 8 || flags & !(libc::SFD_CLOEXEC | libc::SFD_NONBLOCK) != 0 {
            return fail(libc::EINVAL);
        }
        let set = self.tracee.word(set)?;
        if number == -1 {
            let timer = Kind::Timer { due: None, interval: Duration::ZERO };
            let fd = self.kernel.add_pollable(timer, true);
            self.signalfds.insert(fd, set);
            return self.add_waitable(fd, flags);
        }
        let fd = self.fd(number)?;
        let Some(known) = self.signalfds.get_mut(&fd) else { return fail(libc::EINVAL) };
        *known = set;
        self.update_signalfds()?;
        Ok(number as u64)
    }

    /// Each with its set of signals.
    fn signalfds_of(&self, process: Id) -> Vec<(Fd, u64)> {
        if self.signalfds.is_empty() {
            return vec![];
        }
        let descriptors = self.processes[&process].descriptors.values();
        descriptors.filter_map(|it| Some((it.fd, *self.signalfds.get(&it.fd)?))).collect()
    }

    /// Makes those of the running thread readable that have a signal for it.
    pub(super) fn update_signalfds(&mut self) -> Result {
        for (fd, set) in self.signalfds_of(self.kernel.process) {
            if self.first_pending(set).is_none() {
                let _ = self.kernel.take_count(fd);
            } else if self.kernel.poll(fd)?.is_empty() {
                self.kernel.set_timer(fd, Some(Duration::ZERO), Duration::ZERO)?;
            }
        }
        Ok(())
    }

    /// Wakes the threads and epolls that may wait for a new signal of this process.
    pub(super) fn wake_signalfds(&mut self, process: Id, number: i32) -> Result {
        for (fd, set) in self.signalfds_of(process) {
            if set & bit(number) != 0 {
                self.kernel.set_timer(fd, None, Duration::ZERO)?;
            }
        }
        Ok(())
    }

    pub(super) fn read_signals(&mut self, number: i32, set: u64, most: usize) -> Result<Vec<u8>> {
        if most < RECORD {
            return fail(libc::EINVAL);
        }
        let mut bytes = vec![];
        while bytes.len() + RECORD <= most
            && let Some(signal) = self.first_pending(set)
        {
            self.take_pending(signal);
            bytes.extend(record(signal));
        }
        if bytes.is_empty() {
            return self.or_wait(Errno::WouldBlock.fail(), number, 0, libc::SO_RCVTIMEO);
        }
        self.call.work = Work::Waiting;
        Ok(bytes)
    }
}
