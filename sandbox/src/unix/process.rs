//! A running process, and waiting for its lines.

use std::path::PathBuf;
use std::process::Child;
use std::time::{Duration, Instant};

use rustix::event::{PollFd, Timespec, poll};

use super::enclosure::Enclosure;
use super::lines::{Lines, Tail};
use super::meter::Meter;
use super::pipes::{Reader, Writer};
use super::{ending, environment, program, spawn};
use crate::{Launch, Limits, Silence};

/// The bytes of input that a process may leave unread.
const BACKLOG: usize = 64 << 20;
/// How often to look for an exit. The pipes do not show one while a descendant holds them.
const EXIT_CHECK: Duration = Duration::from_millis(50);
/// The same interval after standard output has closed, when an exit is imminent.
const EXIT_CHECK_CLOSED: Duration = Duration::from_millis(1);
/// How long after closing its standard output a process is expected to exit.
const EXIT_GRACE: Duration = Duration::from_millis(500);

/// An isolated process.
///
/// Dropping it kills the process and its descendants, and removes its folder. The same happens when
/// this program ends in any other way.
#[derive(Debug)]
pub struct Process {
    child: Child,
    limits: Limits,
    stdin: Writer,
    stdout: Reader,
    stderr: Reader,
    lines: Lines,
    log: Tail,
    java_notice: String,
    next_exit_check: Instant,
    closed_at: Option<Instant>,
    ended: Option<String>,
    /// The meter is dropped before the enclosure releases the process group ID.
    meter: Meter,
    enclosure: Enclosure,
}

#[derive(Clone, Copy)]
enum Stream {
    Input,
    Output,
    Error,
}

impl Process {
    /// Starts a process in a new folder.
    ///
    /// # Errors
    ///
    /// Returns a sentence that says why the command cannot run, and how to fix it.
    pub fn start(launch: &Launch) -> Result<Self, String> {
        let name = launch.command.first().filter(|name| !name.is_empty());
        let name = name.ok_or("the command is empty; name a program")?;
        let failed = |error| format!("`{name}` could not be started: {error}");
        spawn::allow_many_pipes();
        let enclosure = Enclosure::new(&launch.files).map_err(|error| {
            let parent = std::env::temp_dir();
            format!("`{name}` could not be set up in `{}` (TMPDIR): {error}", parent.display())
        })?;
        let environment = environment::of(launch, &enclosure);
        let program = program::find(name, &environment)?;
        let meter = Meter::start(enclosure.group(), launch.limits).map_err(failed)?;
        let mut child = spawn::gated(&program, launch, &environment, &enclosure).map_err(failed)?;
        let mut stdin = Writer::new(child.stdin.take());
        // This empty line tells the waiting shell to run the command.
        stdin.send("");
        Ok(Self {
            stdin,
            stdout: Reader::new(child.stdout.take()),
            stderr: Reader::new(child.stderr.take()),
            child,
            limits: launch.limits,
            lines: Lines::default(),
            log: Tail::default(),
            java_notice: environment::java_notice(&environment),
            next_exit_check: Instant::now(),
            closed_at: None,
            ended: None,
            meter,
            enclosure,
        })
    }

    /// Sends `line` and a line feed, without blocking.
    ///
    /// What does not fit the pipe is written during later calls. A process that leaves more than
    /// 64 MiB unread is killed. Lines to a process that has ended are dropped.
    pub fn send(&mut self, line: &str) {
        if self.ended.is_some() {
            return;
        }
        if self.stdin.backlog() > BACKLOG {
            self.end(format!("left more than {} of input unread", ending::size(BACKLOG as u64)));
        } else {
            self.stdin.send(line);
        }
    }

    /// Returns the next line of standard output, without its line ending.
    ///
    /// A deadline in the past allows one attempt that does not block.
    ///
    /// # Errors
    ///
    /// Returns the reason why there is no line. The end of the process is reported after all lines
    /// before it.
    pub fn receive(&mut self, deadline: Instant) -> Result<String, Silence> {
        // Spinning or yielding before the wait makes calls far slower when all cores are busy.
        let mut expired = false;
        loop {
            if let Some(line) = self.lines.pop() {
                return line;
            }
            if let Some(how) = self.ended.clone() {
                return Err(Silence::Ended { how, partial: self.lines.partial() });
            }
            if expired {
                return Err(Silence::Timeout { partial: self.lines.partial() });
            }
            expired = exchange(&mut [self], deadline) >= deadline;
        }
    }

    /// Whether standard output other than white space is buffered. This makes no system call.
    pub fn has_output(&self) -> bool {
        !self.lines.is_blank()
    }

    /// Returns what the process has written to standard error since the last call.
    ///
    /// Longer text is cut to its last 8 KiB, after a line that says so.
    pub fn take_stderr(&mut self) -> String {
        self.transfer(Stream::Error);
        if self.log.is_empty() {
            return String::new();
        }
        self.log.take().replace(&self.java_notice, "")
    }

    /// Whether the process has exited with code 0.
    pub fn has_succeeded(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(Some(status)) if status.success())
    }

    /// Whether it was killed for its use of memory, CPU time or processes.
    pub fn has_exceeded_limit(&self) -> bool {
        self.meter.excess().is_some()
    }

    /// The folder that the process may write in. It exists until `self` is dropped.
    pub fn folder(&self) -> PathBuf {
        self.enclosure.work()
    }

    /// Empties the folder and renews the CPU time, for another run. Buffered lines stay.
    pub fn reset(&mut self) {
        self.enclosure.empty();
        self.meter.renew();
    }

    fn has_news(&self) -> bool {
        self.lines.has_line() || !self.log.is_empty() || self.ended.is_some()
    }

    fn interest(&self, stream: Stream) -> Option<PollFd<'_>> {
        match stream {
            Stream::Input => self.stdin.interest(),
            // Further lines stay in the pipe until the caller has taken the earlier ones.
            Stream::Output if self.lines.has_line() => None,
            Stream::Output => self.stdout.interest(),
            Stream::Error => self.stderr.interest(),
        }
    }

    fn transfer(&mut self, stream: Stream) {
        match stream {
            Stream::Input => self.stdin.flush(),
            Stream::Output => self.lines.push(self.stdout.read(), self.limits.line),
            Stream::Error => self.log.push(self.stderr.read()),
        }
    }

    fn check_exit(&mut self, now: Instant) {
        let closed = self.stdout.is_closed();
        if self.ended.is_some() || (!closed && now < self.next_exit_check) {
            return;
        }
        self.next_exit_check = now + if closed { EXIT_CHECK_CLOSED } else { EXIT_CHECK };
        if let Ok(Some(status)) = self.child.try_wait() {
            self.end(ending::describe(status, &self.limits));
        } else if closed && now >= *self.closed_at.get_or_insert(now) + EXIT_GRACE {
            self.end("closed its standard output".to_owned());
        }
    }

    fn end(&mut self, how: String) {
        self.enclosure.kill();
        self.transfer(Stream::Output);
        self.ended = Some(self.meter.excess().unwrap_or(how));
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.enclosure.kill();
        // Without seccomp the process may have left its group.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Waits until some processes have a line, have text on standard error or have ended, and returns
/// their indices.
///
/// The list is empty if the deadline comes first. A process that has ended is in every list.
pub fn wait_for_any(processes: &mut [&mut Process], deadline: Instant) -> Vec<usize> {
    // The others are read even if one is already ready, so that it cannot starve them.
    let has_news = processes.iter().any(|process| process.has_news());
    let deadline = if has_news { Instant::now() } else { deadline };
    loop {
        let now = exchange(processes, deadline);
        let ready: Vec<_> = (0..processes.len()).filter(|&at| processes[at].has_news()).collect();
        if !ready.is_empty() || now >= deadline {
            return ready;
        }
    }
}

/// Waits once for the pipes, and serves those that are ready.
///
/// Returns the time before the wait. Callers thus look once more after the deadline, and a pause
/// of this program does not count against a process.
fn exchange(processes: &mut [&mut Process], deadline: Instant) -> Instant {
    let now = Instant::now();
    let mut wake = deadline.min(now + EXIT_CHECK);
    let mut pipes = Vec::new();
    let mut owners = Vec::new();
    for (index, process) in processes.iter().enumerate() {
        wake = wake.min(process.next_exit_check);
        for stream in [Stream::Input, Stream::Output, Stream::Error] {
            if let Some(pipe) = process.interest(stream) {
                pipes.push(pipe);
                owners.push((index, stream));
            }
        }
    }
    let timeout = Timespec::try_from(wake.saturating_duration_since(now)).expect("it is short");
    // After an interruption no pipe is ready, and the caller tries again.
    let _ = poll(&mut pipes, Some(&timeout));
    let mut ready = pipes.iter().map(|pipe| !pipe.revents().is_empty());
    owners.retain(|_| ready.next() == Some(true));
    for (index, stream) in owners {
        processes[index].transfer(stream);
    }
    for process in processes {
        process.check_exit(now);
    }
    now
}
