//! Counts the bytes of a file while it is written, because a pipe has no position.

use std::io::{self, Write};

/// Passes bytes on to a writer, and counts them.
#[derive(Debug)]
pub struct CountingWriter<W> {
    out: W,
    count: u64,
}

impl<W> CountingWriter<W> {
    /// Counts from 0.
    pub const fn new(out: W) -> Self {
        Self { out, count: 0 }
    }

    /// The number of bytes written so far.
    pub const fn count(&self) -> u64 {
        self.count
    }
}

impl<W: Write> Write for CountingWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = self.out.write(bytes)?;
        self.count += written as u64;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }
}
