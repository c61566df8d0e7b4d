//! Devices. Output goes to terminals, because programs then write each line at once.

use orrery_kernel::polling::Kind;
use orrery_kernel::{Fd, random};

use super::Tracer;
use super::call::{Halt, OnSignal, Result};
use super::pacing::Work;
use crate::{Line, Source};

/// The most bytes of one read. Linux has such a bound too (random(4)).
const LONGEST_READ: usize = 32 << 20;

pub(super) enum Device {
    Null,
    Zero,
    Random,
    Terminal {
        /// `None` for the replies of a client.
        source: Option<Source>,
        unfinished: Vec<u8>,
    },
}

impl Device {
    pub(super) const fn is_terminal(&self) -> bool {
        matches!(self, Self::Terminal { .. })
    }

    pub(super) fn read(&self, most: usize) -> Result<Vec<u8>> {
        let most = most.min(LONGEST_READ);
        match self {
            Self::Null => Ok(vec![]),
            Self::Zero => Ok(vec![0; most]),
            Self::Random => {
                Ok(std::iter::repeat_with(random).flat_map(u64::to_ne_bytes).take(most).collect())
            }
            Self::Terminal { .. } => Err(Halt::Wait(vec![], OnSignal::Restarts)),
        }
    }
}

impl Tracer {
    pub(super) fn add_device(&mut self, device: Device) -> Fd {
        // To `poll`, a counter that never changes is always writable, and readable unless it is zero.
        let count = u64::from(!device.is_terminal());
        let fd = self.kernel.add_pollable(Kind::Counter { count, is_semaphore: false }, true);
        self.devices.insert(fd, device);
        fd
    }

    pub(super) fn add_terminal(&mut self, source: Option<Source>) -> Fd {
        self.add_device(Device::Terminal { source, unfinished: vec![] })
    }

    pub(super) fn write_device(&mut self, fd: Fd, bytes: &[u8]) -> Result {
        if !self.devices.get(&fd).is_some_and(Device::is_terminal) {
            return Ok(());
        }
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            let Some(Device::Terminal { unfinished, .. }) = self.devices.get_mut(&fd) else {
                break;
            };
            unfinished.extend_from_slice(part);
            let line = unfinished.len();
            self.count_output(part.len(), line)?;
            if part.ends_with(b"\n") {
                self.call.work = Work::Printing;
                self.finish_line(fd);
            }
        }
        Ok(())
    }

    pub(super) fn finish_line(&mut self, fd: Fd) {
        let Some(Device::Terminal { source, unfinished }) = self.devices.get_mut(&fd) else {
            return;
        };
        if unfinished.is_empty() {
            return;
        }
        let text = String::from_utf8_lossy(&std::mem::take(unfinished))
            .trim_end_matches(['\r', '\n'])
            .into();
        match *source {
            Some(source) => self.add_line(source, text),
            None => self.take_reply(fd, text),
        }
    }

    /// Shows the lines that will get no line break.
    pub(super) fn finish_lines(&mut self) {
        for fd in self.devices.keys().copied().collect::<Vec<_>>() {
            if let Some(Device::Terminal { source: Some(_), .. }) = self.devices.get(&fd) {
                self.finish_line(fd);
            }
        }
    }

    pub(super) fn add_line(&mut self, source: Source, text: String) {
        self.turn.lines.push(Line { source, text });
    }
}
