#![doc = include_str!("../README.md")]
#![doc(hidden)]

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod machine;
#[cfg(not(all(target_os = "linux", target_arch = "x86_64")))]
#[path = "unsupported.rs"]
mod machine;
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
mod tracer;

use std::path::PathBuf;
use std::time::Duration;

use orrery_kernel::Effect;
use orrery_sandbox::Limits;

pub use machine::{Machine, check_system};

/// The working directory of all commands.
pub const HOME: &str = "/app";
/// Where the files of the client are, if it has another folder than the nodes.
pub const CLIENT: &str = "/client";

/// What a machine runs and sees.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Spec {
    /// For `/bin/sh -c`.
    pub command: String,
    /// The same for the client. Each operation that is open at one time has a process, which is used again.
    pub client: Option<String>,
    /// Whether the client's files and processes are out of the reach of the command.
    pub isolates_client: bool,
    /// Whether the machine goes on after the command has failed, so that the caller can start it again.
    pub is_supervised: bool,
    /// All variables.
    pub environment: Vec<(String, String)>,
    /// Installed files and folders, which are seen at their own paths. A symbolic link leads only to what is seen.
    pub software: Vec<PathBuf>,
    /// Other real files and folders: the path at which each is seen, and its real path. They have fixed times.
    pub mounts: Vec<(PathBuf, PathBuf)>,
    /// Real paths that are not seen, unless they are mounted themselves.
    pub hidden: Vec<PathBuf>,
    /// For each node, its host names and IPv4 addresses besides the usual ones.
    pub hosts: Vec<Vec<String>>,
    /// For each node, the ports of `localhost` that lead to it.
    pub ports: Vec<Vec<u16>>,
    /// Whether a read from a TCP stream may return a part of what has arrived.
    pub has_short_reads: bool,
    /// For all processes together.
    pub limits: Limits,
    /// The processor time for which a thread may compute without a system call. Zero means two seconds.
    pub spin_limit: Duration,
    /// Whether each system call is printed.
    pub shows_calls: bool,
}

/// What a machine did in one event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Turn {
    /// What the engine is to do.
    pub effects: Vec<Effect>,
    /// The time until its next timer.
    pub sleep: Option<Duration>,
    /// The same without preemptions and the kernel's own timers, such as those of TCP.
    pub program_sleep: Option<Duration>,
    /// The lines that were completed.
    pub lines: Vec<Line>,
    /// What was denied with an error that a program may hide, for the first time since the start. Also the processes that have crashed.
    pub denied: Vec<String>,
    /// The paths of those denials that the real machine has, and that could be made readable.
    pub hidden_paths: Vec<String>,
    /// The requests that were declined for the first time since the start.
    pub declined: Vec<Declined>,
    /// A sentence for each process that has died of a fault signal, unless it is the command's own.
    pub crashes: Vec<String>,
    /// The [handovers](End::handover) with which it was taken.
    pub handovers: Vec<u64>,
    /// Whether the command itself has just ended. Processes that it has started may go on.
    pub has_exited: bool,
    /// Its status, unless it was asked to end.
    pub exit_status: Option<u8>,
    /// Whether the programs have ended after [`Input::Terminate`](orrery_kernel::Input::Terminate).
    pub has_terminated: bool,
    /// A sentence for each wait that nothing will end, because its peer has forgotten the connection.
    pub hangs: Vec<String>,
    /// A thread that is still in the loop for which it has got a handover.
    pub busy_thread: Option<String>,
    /// Whether the last process of the command has just ended. The machine goes on.
    pub has_finished: bool,
    /// After this, all turns are empty.
    pub end: Option<End>,
}

/// A request that is not simulated, and has got the error of a Linux that lacks the facility.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Declined {
    /// The name of the program that has asked first.
    pub program: String,
    /// Its name, for a sentence.
    pub request: String,
    /// The name of the error.
    pub error: &'static str,
    /// How programs print that error.
    pub message: &'static str,
    /// What may follow from it.
    pub risk: Risk,
}

/// What may follow from a declined request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Risk {
    /// Any failure.
    Unknown,
    /// A program may refuse to work, but gives no wrong result.
    Harmless,
    /// The same, and common libraries ask for it in every program.
    Routine,
}

/// A line of output.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Line {
    /// Who has printed it.
    pub source: Source,
    /// Without its line break.
    pub text: String,
}

/// Who prints lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Source {
    /// The node's command.
    Command,
    /// A client, apart from its replies.
    Client,
    /// The kernel or the tracer.
    Orrery,
}

/// Why a machine cannot go on.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct End {
    /// The kind of reason.
    pub cause: Cause,
    /// A sentence without the node's name.
    pub reason: String,
    /// A place, or a remedy.
    pub facts: Vec<String>,
    /// The step in which a thread may have begun a busy wait. A second machine can [let others run there](Machine::turn_with).
    pub handover: Option<u64>,
}

/// The kinds of [`End`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Cause {
    /// The command has ended with this status, which is 128 and its number for a signal. After 0, the machine goes on.
    CommandFailed(u8),
    /// The client has ended without a reply.
    ClientFailed,
    /// A program needs something that the tracer lacks.
    NotSimulated,
    /// A thread computes without system calls.
    Spins,
    /// Memory, processor time, processes or output are used up.
    Limit,
    /// The tracer has failed, as when a process was killed from outside.
    Tracer,
}
