//! A running process, and waiting for its lines.

use std::path::PathBuf;
use std::process::Child;
use std::time::{Duration, Instant};

use super::lines::{Lines, Tail};
use super::sampling::Sampling;
use super::system::pipes::{self, Interest, Pipes};
use super::system::{self, Enclosure};
use super::{environment, size};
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
/// this program ends in any other way, except that Windows then keeps the folder.
#[derive(Debug)]
pub struct Process {
    child: Child,
    limits: Limits,
    pipes: Pipes,
    lines: Lines,
    log: Tail,
    java_notice: String,
    next_exit_check: Instant,
    closed_at: Option<Instant>,
    ended: Option<String>,
    pub(super) sampling: Sampling,
    enclosure: Enclosure,
}

#[derive(Clone, Copy)]
enum Stream {
    /// On Windows, a thread writes the input.
    #[cfg(unix)]
    Input,
    Output,
    Error,
}

const STREAMS: &[Stream] = &[
    #[cfg(unix)]
    Stream::Input,
    Stream::Output,
    Stream::Error,
];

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
        let mut enclosure = Enclosure::new(&launch.files).map_err(|error| {
            let (parent, variable) = (std::env::temp_dir(), environment::TEMPORARY[0]);
            format!("`{name}` could not be set up in `{}` ({variable}): {error}", parent.display())
        })?;
        let environment = environment::of(launch, &enclosure.folder);
        let program = system::find(name, &environment)?;
        let (child, pipes) =
            system::start(&program, launch, &environment, &mut enclosure).map_err(failed)?;
        Ok(Self {
            pipes,
            child,
            limits: launch.limits,
            lines: Lines::default(),
            log: Tail::default(),
            java_notice: environment::java_notice(&environment),
            next_exit_check: Instant::now(),
            closed_at: None,
            ended: None,
            sampling: Sampling::default(),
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
        if self.pipes.input.backlog() > BACKLOG {
            self.end(format!("left more than {} of input unread", size(BACKLOG as u64)));
        } else {
            self.pipes.input.send(line);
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
        self.log.push(self.pipes.error.read_all());
        if self.log.is_empty() {
            return String::new();
        }
        let text = self.log.take();
        let text = if cfg!(windows) { text.replace("\r\n", "\n") } else { text };
        text.replace(&self.java_notice, "")
    }

    /// Sends `SIGINT`, at which Python prints its stack. Returns what the process then writes to both outputs.
    #[cfg(unix)]
    pub fn interrupt(&mut self) -> String {
        self.output_after(rustix::process::Signal::INT)
    }

    /// The same with `SIGQUIT`, at which Go and Java print their stacks.
    #[cfg(unix)]
    pub fn quit(&mut self) -> String {
        self.output_after(rustix::process::Signal::QUIT)
    }

    #[cfg(unix)]
    fn output_after(&mut self, signal: rustix::process::Signal) -> String {
        const WAIT: Duration = Duration::from_secs(1);
        const MAX_BYTES: usize = 1 << 20;
        self.enclosure.signal(signal);
        let end = Instant::now() + WAIT;
        let Pipes { output, error, .. } = &mut self.pipes;
        let mut written = [Vec::new(), Vec::new()];
        while !error.is_closed() && Instant::now() < end {
            let interests = output.interest().into_iter().chain(error.interest()).collect();
            drop(pipes::wait(interests, EXIT_CHECK));
            for (bytes, pipe) in written.iter_mut().zip([&mut *error, &mut *output]) {
                let new = pipe.read();
                if bytes.len() < MAX_BYTES {
                    bytes.extend_from_slice(new);
                }
            }
        }
        String::from_utf8_lossy(&written.join(&b'\n')).into_owned()
    }

    /// Whether the process has exited with code 0.
    pub fn has_succeeded(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(Some(status)) if status.success())
    }

    /// Whether it was killed for its use of memory, CPU time or processes.
    pub fn has_exceeded_limit(&self) -> bool {
        self.enclosure.excess().is_some()
    }

    /// The folder that the process may write in. It exists until `self` is dropped.
    pub fn folder(&self) -> PathBuf {
        self.enclosure.folder.work()
    }

    /// Empties the folder and renews the CPU time, for another run. Buffered lines stay.
    pub fn reset(&mut self) {
        self.enclosure.reset();
    }

    pub(super) fn id(&self) -> u32 {
        self.child.id()
    }

    fn has_news(&self) -> bool {
        self.lines.has_line() || !self.log.is_empty() || self.ended.is_some()
    }

    fn interest(&self, stream: Stream) -> Option<Interest<'_>> {
        match stream {
            #[cfg(unix)]
            Stream::Input => self.pipes.input.interest(),
            // Further lines stay in the pipe until the caller has taken the earlier ones.
            Stream::Output if self.lines.has_line() => None,
            Stream::Output => self.pipes.output.interest(),
            Stream::Error => self.pipes.error.interest(),
        }
    }

    fn transfer(&mut self, stream: Stream) {
        match stream {
            #[cfg(unix)]
            Stream::Input => self.pipes.input.flush(),
            Stream::Output => self.lines.push(self.pipes.output.read(), self.limits.line),
            Stream::Error => self.log.push(self.pipes.error.read()),
        }
    }

    fn check_exit(&mut self, now: Instant) {
        let closed = self.pipes.output.is_closed();
        if self.ended.is_some() || (!closed && now < self.next_exit_check) {
            return;
        }
        self.next_exit_check = now + if closed { EXIT_CHECK_CLOSED } else { EXIT_CHECK };
        if let Ok(Some(status)) = self.child.try_wait() {
            self.end(system::describe(status, &self.limits));
        } else if closed && now >= *self.closed_at.get_or_insert(now) + EXIT_GRACE {
            self.end("closed its standard output".to_owned());
        }
    }

    fn end(&mut self, how: String) {
        self.enclosure.kill();
        self.lines.push(self.pipes.output.read_all(), self.limits.line);
        self.ended = Some(self.enclosure.excess().unwrap_or(how));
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
    let mut interests = Vec::new();
    let mut owners = Vec::new();
    for (index, process) in processes.iter().enumerate() {
        wake = wake.min(process.next_exit_check);
        for &stream in STREAMS {
            if let Some(pipe) = process.interest(stream) {
                interests.push(pipe);
                owners.push((index, stream));
            }
        }
    }
    let mut ready = pipes::wait(interests, wake.saturating_duration_since(now));
    owners.retain(|_| ready.next() == Some(true));
    drop(ready);
    for (index, stream) in owners {
        processes[index].transfer(stream);
    }
    for process in processes {
        process.check_exit(now);
    }
    now
}
