//! The memory from which a call takes its bytes, or to which it gives them.

use std::io;

use crate::tracer::Tracer;
use crate::tracer::call::{Result, fail};
use crate::tracer::real::Tracee;

/// The most bytes that one call moves.
pub(super) const LONGEST: usize = 256 << 20;

/// Addresses in a process, each with a length.
pub(super) struct Buffers(Vec<(u64, usize)>);

impl Buffers {
    pub(super) fn one(address: u64, length: u64) -> Self {
        Self(vec![(address, LONGEST.min(length as usize))])
    }

    pub(super) fn length(&self) -> usize {
        LONGEST.min(self.0.iter().map(|(_, length)| length).sum())
    }

    /// The parts that hold up to `most` bytes after the `skipped` ones.
    fn parts(&self, mut skipped: usize, mut most: usize) -> impl Iterator<Item = (u64, usize)> {
        self.0.iter().map(move |&(address, length)| {
            let start = skipped.min(length);
            let count = most.min(length - start);
            skipped -= start;
            most -= count;
            (address.wrapping_add(start as u64), count)
        })
    }

    pub(super) fn gather(
        &self,
        tracee: Tracee,
        skipped: usize,
        most: usize,
    ) -> io::Result<Vec<u8>> {
        let mut bytes = vec![];
        for (address, count) in self.parts(skipped, most) {
            bytes.append(&mut tracee.read(address, count)?);
        }
        Ok(bytes)
    }

    /// Returns how many bytes have fitted.
    pub(super) fn scatter(
        &self,
        tracee: Tracee,
        skipped: usize,
        bytes: &[u8],
    ) -> io::Result<usize> {
        let mut done = 0;
        for (address, count) in self.parts(skipped, bytes.len()) {
            tracee.write(address, &bytes[done..done + count])?;
            done += count;
        }
        Ok(done)
    }
}

impl Tracer {
    /// An array of `iovec`.
    pub(super) fn buffers(&self, list: u64, count: u64) -> Result<Buffers> {
        if count > libc::UIO_MAXIOV as u64 {
            return fail(libc::EINVAL);
        }
        let mut all = vec![];
        for place in 0..count {
            let [address, length] = self.tracee.words(list + 16 * place)?;
            all.push((address, LONGEST.min(length as usize)));
        }
        Ok(Buffers(all))
    }
}
