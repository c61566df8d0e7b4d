//! Fails a run whose program does what cannot be simulated, with the caller and a remedy.

use std::io::{self, Write as _};

use orrery_kernel::Errno;
use orrery_seal::system::Refused;

use crate::failure;
use crate::stack::Stack;

pub(super) const REAL: &str =
    "Open sockets and files in `App::main`, where they are simulated, and use a channel for a pipe";
pub(super) const CHANGE: &str =
    "Nodes only read real files. Use another path, or leave the file out of `App::REAL_FILES`";
pub(super) const WAIT: &str = "No message arrives while a node's thread waits: use `tokio::net` or the library's async client, on the node's own runtime. With `sweep_processes` in place of `sweep`, threads can wait";
pub(super) const SOCKET: &str = "In place of a Unix socket, use TCP on `localhost`";
pub(super) const MAP: &str = "Read and write the file instead. Many stores have a setting for that, such as SQLite's `mmap_size = 0`";
pub(super) const NAME: &str = "The names on a node's disk must be UTF-8";
const THREAD: &str = "A node has one thread: use `tokio::spawn` or `spawn_blocking`. If a library starts the thread, switch that off in its settings, or replace the library in the test. With `sweep_processes` in place of `sweep`, a node can have threads";
const PROCESS: &str = "A node has one process: run the other program's code as a task or as another node, or replace it in the test";
const EXIT: &str = "That ends all tests: return an error from `main`, or call `Host::stop`";
const UNSEEN: &str = "It would have reached the real machine. If rustix before 1.0 makes it, add `--cfg rustix_use_libc` to `rustflags`. Otherwise leave the call out in the test";
const OTHER: &str = "That is not simulated: leave the call out in the test, or make it before the test and pass its result in the `Config`";

/// How many of the calling functions are named.
const CALLERS: usize = 2;

pub(super) fn of_function(function: &str, what: Refused) -> io::Error {
    let called = &format!("called `{function}`");
    match what {
        Refused::Thread => refuse("started a thread", THREAD),
        Refused::Process => refuse(called, PROCESS),
        Refused::Wait => refuse(called, WAIT),
        Refused::Exit => {
            // The test runner would keep back what `eprintln!` prints.
            let _ = writeln!(io::stderr(), "a node {called}{}. {EXIT}", callers());
            Errno::NotPermitted.into()
        }
        _ => refuse(called, OTHER),
    }
}

/// Why a run fails whose system call the seccomp filter has refused.
pub(crate) fn of_system_call(name: &str) -> String {
    format!("it made the system call `{name}`{}. {UNSEEN}", callers())
}

/// The run fails even if the program handles the error.
pub(super) fn refuse(action: &str, remedy: &str) -> io::Error {
    if !failure::has_happened() {
        failure::report(format!("it {action}{}. {remedy}", callers()));
    }
    Errno::NotPermitted.into()
}

/// The innermost functions of the program and its libraries.
fn callers() -> String {
    let stack = Stack::capture();
    let mut names: Vec<_> = stack
        .own()
        .map(|frame| frame.function.as_str())
        .filter(|name| name.contains("::"))
        .collect();
    names.dedup();
    names.truncate(CALLERS);
    if names.is_empty() {
        String::new()
    } else {
        format!(", in `{}`", names.join("`, called by `"))
    }
}
