//! The ends of pipes, which never block. An anonymous pipe of Windows does, so a thread serves each.

use std::io::{self, PipeReader, PipeWriter, Read, Write};
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread::{self, Thread};
use std::time::Duration;

/// The bytes that a reader holds for its caller.
const ROOM: usize = 64 << 10;
/// The longest wait for what is already in a pipe.
const PATIENCE: Duration = Duration::from_secs(1);
/// This program writes it to a process's standard error. When it arrives, all earlier text has arrived.
const MARK: u8 = 0;

/// A pipe to wait for.
pub(crate) type Interest<'a> = &'a Reader;

/// The standard streams of a process.
#[derive(Debug)]
pub(crate) struct Pipes {
    pub input: Writer,
    pub output: Reader,
    pub error: Reader,
}

impl Pipes {
    /// Gives the other ends to `command`. Standard output can only close after `command` is dropped.
    pub(super) fn attach(command: &mut Command) -> io::Result<Self> {
        let (input, output, error) = (io::pipe()?, io::pipe()?, io::pipe()?);
        command.stdin(input.0).stdout(output.1).stderr(error.1.try_clone()?);
        Ok(Self {
            input: Writer::new(input.1)?,
            output: Reader::new(output.0, None)?,
            error: Reader::new(error.0, Some(error.1))?,
        })
    }
}

/// Waits until some of the pipes are ready, and says which. It may return early.
pub(crate) fn wait(pipes: Vec<Interest<'_>>, timeout: Duration) -> impl Iterator<Item = bool> {
    for pipe in &pipes {
        pipe.inbox.lock().waiter = Some(thread::current());
    }
    let is_ready = |pipe: &Reader| {
        let mail = pipe.inbox.lock();
        mail.is_closed || !mail.bytes.is_empty()
    };
    if !pipes.iter().copied().any(is_ready) {
        thread::park_timeout(timeout);
    }
    pipes.into_iter().map(is_ready)
}

/// What a thread has read.
#[derive(Debug, Default)]
struct Mail {
    bytes: Vec<u8>,
    /// The number of reads that contained a [`MARK`].
    marks: u64,
    is_closed: bool,
    /// Whether the thread reads on, although `bytes` has no room.
    is_draining: bool,
    waiter: Option<Thread>,
}

#[derive(Debug, Default)]
struct Inbox {
    mail: Mutex<Mail>,
    changed: Condvar,
}

impl Inbox {
    fn lock(&self) -> MutexGuard<'_, Mail> {
        self.mail.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads the pipe to its end. A log never waits for room, because a mark must get through. It loses its beginning.
    fn fill(&self, mut pipe: PipeReader, is_log: bool) {
        let mut chunk = vec![0; ROOM];
        loop {
            let bytes = pipe.read(&mut chunk).map_or(&[][..], |count| &chunk[..count]);
            let mut mail = self.lock();
            mail.is_closed |= bytes.is_empty();
            if is_log {
                mail.marks += u64::from(bytes.contains(&MARK));
                mail.bytes.extend(bytes.iter().filter(|byte| **byte != MARK));
                let excess = mail.bytes.len().saturating_sub(ROOM);
                mail.bytes.drain(..excess);
            } else {
                mail.bytes.extend_from_slice(bytes);
            }
            self.changed.notify_all();
            if let Some(waiter) = mail.waiter.take() {
                waiter.unpark();
            }
            let is_full = |mail: &mut Mail| {
                !(is_log || mail.is_closed || mail.is_draining) && ROOM <= mail.bytes.len()
            };
            if !self.changed.wait_while(mail, is_full).is_ok_and(|mail| !mail.is_closed) {
                return;
            }
        }
    }
}

#[derive(Debug)]
pub(crate) struct Reader {
    inbox: Arc<Inbox>,
    buffer: Vec<u8>,
    /// Whether the caller has read up to the end of the stream.
    is_closed: bool,
    /// The other end of a log, for marks.
    marker: Option<PipeWriter>,
}

impl Reader {
    fn new(pipe: PipeReader, marker: Option<PipeWriter>) -> io::Result<Self> {
        let (inbox, is_log) = (Arc::new(Inbox::default()), marker.is_some());
        let shared = Arc::clone(&inbox);
        thread::Builder::new().spawn(move || shared.fill(pipe, is_log))?;
        Ok(Self { inbox, buffer: Vec::new(), is_closed: false, marker })
    }

    /// Returns the bytes that have arrived.
    pub(crate) fn read(&mut self) -> &[u8] {
        self.buffer.clear();
        let mut mail = self.inbox.lock();
        std::mem::swap(&mut self.buffer, &mut mail.bytes);
        self.is_closed = mail.is_closed;
        self.inbox.changed.notify_all();
        &self.buffer
    }

    /// Returns all bytes that were written before this call. Unless this is a log, its writers must have been killed.
    pub(crate) fn read_all(&mut self) -> &[u8] {
        let marks = self.inbox.lock().marks;
        if let Some(marker) = &mut self.marker {
            // This fails only after the thread has reported the end.
            let _ = marker.write_all(&[MARK]);
        } else {
            self.inbox.lock().is_draining = true;
            self.inbox.changed.notify_all();
        }
        let is_behind = |mail: &mut Mail| mail.marks == marks && !mail.is_closed;
        drop(self.inbox.changed.wait_timeout_while(self.inbox.lock(), PATIENCE, is_behind));
        self.read()
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.is_closed
    }

    pub(crate) fn interest(&self) -> Option<Interest<'_>> {
        (!self.is_closed).then_some(self)
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        self.inbox.lock().is_closed = true;
        self.inbox.changed.notify_all();
    }
}

#[derive(Debug)]
pub(crate) struct Writer {
    lines: mpsc::Sender<String>,
    backlog: Arc<AtomicUsize>,
}

impl Writer {
    fn new(mut pipe: PipeWriter) -> io::Result<Self> {
        let (lines, queue) = mpsc::channel::<String>();
        let backlog = Arc::new(AtomicUsize::new(0));
        let shared = Arc::clone(&backlog);
        thread::Builder::new().spawn(move || {
            for line in queue {
                // The line is dropped if the other end is closed.
                let _ = pipe.write_all(line.as_bytes());
                shared.fetch_sub(line.len(), Ordering::Relaxed);
            }
        })?;
        Ok(Self { lines, backlog })
    }

    pub(crate) fn send(&mut self, line: &str) {
        self.backlog.fetch_add(line.len() + 1, Ordering::Relaxed);
        let _ = self.lines.send(format!("{line}\n"));
    }

    /// The number of bytes that wait for room in the pipe.
    pub(crate) fn backlog(&self) -> usize {
        self.backlog.load(Ordering::Relaxed)
    }
}
