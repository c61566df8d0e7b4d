//! Processes and threads, as programs know them.

use std::collections::BTreeMap;

use orrery_kernel::{Fd, posix};

use super::Tracer;
use super::call::{Call, Result};
use super::calls::{Action, Signal, Timer};
use super::handover::Slices;
use super::pacing::Pace;
use super::real::Tracee;
use super::spinning::Spin;
use crate::{Cause, End, Source};

/// The simulated id of a process or a thread.
pub(super) type Id = i32;

/// The parent of commands and of orphans.
pub(super) const INIT: Id = 1;
/// The user and the group of all programs and files. Some servers refuse to run as root.
pub(super) const USER: u32 = 1000;

/// The signals that a program gets for an error of its own.
const FAULT_SIGNALS: [i32; 5] =
    [libc::SIGABRT, libc::SIGBUS, libc::SIGFPE, libc::SIGILL, libc::SIGSEGV];

pub(super) const FINISHED: &str = "the command and all its processes have ended";

#[derive(Clone, Copy)]
pub(super) struct Descriptor {
    pub fd: Fd,
    pub closes_on_exec: bool,
}

#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Process {
    pub parent: Id,
    /// The thread that has started it, and the signal that it gets when that ends, or 0.
    pub parent_thread: Id,
    pub death_signal: i32,
    /// Whether it adopts the orphans among its descendants.
    pub is_subreaper: bool,
    pub group: Id,
    pub session: Id,
    /// Whether it is an isolated client, or descends from one.
    pub is_isolated: bool,
    /// The name by which its program was started, and the path of that.
    pub name: String,
    pub program: String,
    /// Whether that program is a shell. For a script, the program is its interpreter.
    pub is_shell: bool,
    /// By the numbers that the program uses.
    pub descriptors: BTreeMap<i32, Descriptor>,
    /// The working directory.
    pub folder: Fd,
    pub umask: u32,
    /// The resource limits that it has set.
    pub limits: BTreeMap<u32, [u64; 2]>,
    pub actions: BTreeMap<i32, Action>,
    /// The signals that any of its threads may take.
    pub signals: Vec<Signal>,
    pub timers: BTreeMap<i32, Timer>,
    /// Whether its parent waits in `vfork`.
    pub holds_parent: bool,
    /// What `wait` reports, once it has ended.
    pub status: Option<i32>,
}

#[derive(Default)]
pub(crate) struct Thread {
    pub process: Id,
    pub tracee: Tracee,
    pub name: String,
    /// The call in which it waits.
    pub(super) call: Option<Call>,
    pub signals: Vec<Signal>,
    /// The signal whose handler it enters when it goes on.
    pub entering: Option<i32>,
    /// The addresses from `set_tid_address` and `set_robust_list`.
    pub cleared_at_exit: u64,
    pub robust_list: u64,
    pub(super) pace: Pace,
    pub(super) spin: Spin,
    pub(super) slices: Slices,
}

/// How a process has ended, in words, and its status in a shell.
pub(super) fn ending(status: i32) -> (String, u8) {
    let code = if libc::WIFEXITED(status) {
        libc::WEXITSTATUS(status)
    } else {
        128 + libc::WTERMSIG(status)
    };
    let signal = match code - 128 {
        libc::SIGABRT => " (SIGABRT: it aborted)",
        libc::SIGBUS => " (SIGBUS)",
        libc::SIGFPE => " (SIGFPE)",
        libc::SIGILL => " (SIGILL)",
        libc::SIGKILL => " (SIGKILL)",
        libc::SIGPIPE => " (SIGPIPE: it wrote to a closed connection or pipe)",
        libc::SIGSEGV => " (SIGSEGV: a segmentation fault)",
        libc::SIGTERM => " (SIGTERM)",
        _ => "",
    };
    (format!("ended with status {code}{signal}"), code as u8)
}

impl Tracer {
    /// Starts a shell with these standard streams.
    pub(super) fn start_process(&mut self, command: &str, streams: [Fd; 3]) -> Result<Id> {
        let id = self.new_id()?;
        let tracee = self.children.start(command, &self.first_environment())?;
        posix::set_flags(&mut self.kernel, streams[0], 0)?;
        let home = self.kernel.locate(self.first_working_directory(), true)?;
        let process = Process {
            parent: INIT,
            group: id,
            session: id,
            is_isolated: self.is_isolated(),
            descriptors: (0..)
                .zip(streams.map(|fd| Descriptor { fd, closes_on_exec: false }))
                .collect(),
            folder: self.open_located(&home, libc::O_DIRECTORY, 0)?,
            umask: 0o022,
            is_shell: true,
            ..Process::default()
        };
        self.add_process(id, process);
        self.add_thread(id, Thread { process: id, tracee, ..Thread::default() });
        self.switch_to(id);
        self.prepare_image("/bin/sh", "/bin/sh".into())?;
        Ok(id)
    }

    pub(super) fn add_process(&mut self, id: Id, process: Process) {
        for descriptor in process.descriptors.values() {
            self.retain(descriptor.fd);
        }
        self.retain(process.folder);
        self.processes.insert(id, process);
    }

    pub(super) fn add_thread(&mut self, id: Id, thread: Thread) {
        self.threads.insert(id, thread);
        self.scheduler.add(id);
    }

    pub(super) fn threads_of(&self, process: Id) -> Vec<Id> {
        self.threads
            .iter()
            .filter(|(_, thread)| thread.process == process)
            .map(|(id, _)| *id)
            .collect()
    }

    /// Lets the threads of a process attempt their calls again.
    pub(super) fn wake_process(&mut self, process: Id) {
        for thread in self.threads_of(process) {
            self.scheduler.wake_thread(thread);
        }
    }

    /// Forgets a thread. The real one is still there.
    pub(super) fn remove_thread(&mut self, id: Id) -> Option<Tracee> {
        let thread = self.threads.remove(&id)?;
        self.scheduler.remove(id);
        self.release_futexes(id, &thread);
        self.leave_semop(id);
        if let Some((_, fd)) = thread.call.and_then(|call| call.held) {
            self.release(fd);
        }
        self.note_progress();
        Some(thread.tracee)
    }

    /// Whether only clients are left.
    pub(super) fn is_finished(&self) -> bool {
        self.command.is_some()
            && self.processes.values().all(|process| self.clients.has(process.session))
    }

    pub(super) fn end_process(&mut self, id: Id, status: i32) -> Result {
        let Some(process) = self.processes.get_mut(&id) else { return Ok(()) };
        let parent = process.parent;
        let is_of_client = self.clients.has(process.session);
        let name = process.name.clone();
        process.status = Some(status);
        process.holds_parent = false;
        process.timers.clear();
        let mut descriptors = vec![process.folder];
        descriptors.extend(
            std::mem::take(&mut process.descriptors).values().map(|descriptor| descriptor.fd),
        );

        let caller = std::mem::replace(&mut self.kernel.process, id);
        let tracees: Vec<_> = self
            .threads_of(id)
            .into_iter()
            .filter_map(|thread| self.remove_thread(thread))
            .collect();
        if let Some(tracee) = tracees.first() {
            self.children.kill(*tracee);
        }
        for fd in descriptors {
            self.close_descriptor(fd);
        }
        self.kernel.process = caller;

        self.undo_semops(id);
        self.pass_on_children(id)?;
        self.processes.retain(|_, process| process.parent != INIT || process.status.is_none());
        if self.command == Some(id) && self.terminated.is_none() {
            let (how, code) = ending(status);
            // A supervisor cannot help a command that the shell is unable to start.
            let is_restarted = self.spec.is_supervised && !matches!(code, 126 | 127);
            if status != 0 && !is_restarted {
                let reason = format!("its command {how}");
                return Err(End::new(Cause::CommandFailed(code), reason).into());
            }
            self.turn.exit_status = Some(code);
        }
        // A pipe or `&` hides this from the status of the command.
        if libc::WIFSIGNALED(status) && FAULT_SIGNALS.contains(&libc::WTERMSIG(status)) {
            let text = format!("{name} {}", ending(status).0);
            self.turn.crashes.push(text.clone());
            self.note_hidden_error(text);
        }
        self.turn.has_exited |= self.command == Some(id);
        let is_stopping = self.terminated.is_some()
            || self.spec.is_supervised && self.turn.exit_status.is_some_and(|code| code != 0);
        if !is_of_client && !is_stopping && !self.turn.has_finished && self.is_finished() {
            self.turn.has_finished = true;
            self.add_line(Source::Orrery, FINISHED.into());
        }
        self.end_client(id, status)?;
        self.tell_parent(parent, id, status)
    }
}
