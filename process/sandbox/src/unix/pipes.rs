//! The ends of pipes, which never block.
//!
//! A call waits in `poll`. Spinning or yielding first gains nothing on idle cores, and makes a call slower on busy ones.
//! `cargo run --release -p orrery-sandbox --example round_trip` compares a call with a round trip through bare pipes.

use std::collections::VecDeque;
use std::os::fd::OwnedFd;
use std::process::Child;
use std::time::Duration;

use rustix::buffer::spare_capacity;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, ioctl_fionbio, read, write};
use rustix::param::page_size;

/// A pipe holds this many pages, so one read of that size empties it.
const PAGES: usize = 16;

/// A pipe to wait for.
pub(crate) type Interest<'a> = PollFd<'a>;

/// The standard streams of a process.
#[derive(Debug)]
pub(crate) struct Pipes {
    pub input: Writer,
    pub output: Reader,
    pub error: Reader,
}

impl Pipes {
    pub(super) fn of(child: &mut Child) -> Self {
        Self {
            input: Writer::new(child.stdin.take()),
            output: Reader::new(child.stdout.take()),
            error: Reader::new(child.stderr.take()),
        }
    }
}

/// Waits until some of the pipes are ready, and says which. It may return early.
pub(crate) fn wait(mut pipes: Vec<Interest<'_>>, timeout: Duration) -> impl Iterator<Item = bool> {
    // After an interruption no pipe is ready.
    let _ = poll(&mut pipes, Some(&Timespec::try_from(timeout).expect("it is short")));
    pipes.into_iter().map(|pipe| !pipe.revents().is_empty())
}

fn nonblocking(pipe: Option<impl Into<OwnedFd>>) -> OwnedFd {
    let pipe = pipe.expect("the stream is piped").into();
    ioctl_fionbio(&pipe, true).expect("a pipe can be non-blocking");
    pipe
}

#[derive(Debug)]
pub(crate) struct Reader {
    /// `None` after the end of the stream.
    pipe: Option<OwnedFd>,
    buffer: Vec<u8>,
}

impl Reader {
    fn new(pipe: Option<impl Into<OwnedFd>>) -> Self {
        Self { pipe: Some(nonblocking(pipe)), buffer: Vec::with_capacity(PAGES * page_size()) }
    }

    /// Returns the bytes that are in the pipe now.
    pub(crate) fn read(&mut self) -> &[u8] {
        self.buffer.clear();
        if let Some(pipe) = &self.pipe {
            match read(pipe, spare_capacity(&mut self.buffer)) {
                Ok(1..) | Err(Errno::AGAIN | Errno::INTR) => {}
                Ok(0) | Err(_) => self.pipe = None,
            }
        }
        &self.buffer
    }

    /// Returns all bytes that were written before this call.
    pub(crate) fn read_all(&mut self) -> &[u8] {
        self.read()
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.pipe.is_none()
    }

    pub(crate) fn interest(&self) -> Option<PollFd<'_>> {
        Some(PollFd::new(self.pipe.as_ref()?, PollFlags::IN))
    }
}

#[derive(Debug)]
pub(crate) struct Writer {
    pipe: OwnedFd,
    backlog: VecDeque<u8>,
}

impl Writer {
    fn new(pipe: Option<impl Into<OwnedFd>>) -> Self {
        Self { pipe: nonblocking(pipe), backlog: VecDeque::new() }
    }

    pub(crate) fn send(&mut self, line: &str) {
        self.backlog.extend(line.as_bytes());
        self.backlog.push_back(b'\n');
        self.flush();
    }

    /// Writes as much as fits. The backlog is dropped if the other end is closed.
    pub(crate) fn flush(&mut self) {
        while !self.backlog.is_empty() {
            match write(&self.pipe, self.backlog.as_slices().0) {
                Ok(count) if count < self.backlog.len() => drop(self.backlog.drain(..count)),
                Err(Errno::AGAIN | Errno::INTR) => return,
                Ok(_) | Err(_) => self.backlog.clear(),
            }
        }
    }

    /// The number of bytes that wait for room in the pipe.
    pub(crate) fn backlog(&self) -> usize {
        self.backlog.len()
    }

    pub(crate) fn interest(&self) -> Option<PollFd<'_>> {
        (!self.backlog.is_empty()).then(|| PollFd::new(&self.pipe, PollFlags::OUT))
    }
}
