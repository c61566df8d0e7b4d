//! Makes processes in which the statics of this program are fresh.
//!
//! A test cannot fork itself: it has other threads, and has used its statics. So it starts its program again, as a *template*.
//! That process never reaches `main`. It has one thread, and forks on request, which is several times as fast as loading the
//! program.
//!
//! The template ends when its socket is closed, also by the death of the test. Linux then kills its children.

mod filter;
mod request;
mod server;
pub(crate) mod signals;

use std::io::{self, PipeReader, PipeWriter, Read};
use std::net::Shutdown;
use std::os::fd::{AsRawFd, OwnedFd, RawFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{self, Command, ExitStatus, Stdio};
use std::sync::{Arc, Mutex, PoisonError};

use crate::scheduler::Gate;
use request::{Kind, Request};

pub use crate::interposed::unwinding::return_addresses;
pub use filter::{check_seccomp, install_filter};
pub use signals::{Signal, handle_signals};

/// The first argument of a template, in place of the program's path. `ps` shows it.
const NAME: &str = "orrery-node";

/// What a child runs. It gets its ends of the pipes, and a gate for its first thread.
pub type Main = fn(PipeReader, PipeWriter, Arc<dyn Gate>) -> !;

/// A running template.
pub struct Template {
    process: process::Child,
    socket: UnixStream,
    /// Held from a request until its response.
    in_use: Mutex<()>,
}

impl Template {
    /// Starts a template, and calls `prepare` there. That must start no thread.
    ///
    /// # Errors
    /// If the program cannot be started again.
    pub fn start(prepare: fn()) -> io::Result<Self> {
        if std::env::args_os().next().is_some_and(|name| name == NAME) {
            return Err(io::Error::other("the linker has dropped the constructor of orrery-seal"));
        }
        raise_descriptor_limit();
        let (socket, other_end) = UnixStream::pair()?;
        let process = with_fixed_addresses(|| {
            Command::new("/proc/self/exe")
                .arg0(NAME)
                // Ctrl-C ends shrinking, and the test then still needs its nodes.
                .process_group(0)
                .stdin(OwnedFd::from(other_end))
                .stdout(Stdio::null())
                .spawn()
        })?;
        let template = Self { process, socket, in_use: Mutex::new(()) };
        template.ask(Request::to_call(Kind::Prepare, prepare as *const ())?, None)?;
        Ok(template)
    }

    /// Makes a child, with a pipe from it and a pipe to it.
    ///
    /// # Errors
    /// If the machine has no room for it, or the template has ended.
    pub fn fork(self: &Arc<Self>, main: Main) -> io::Result<(Child, PipeReader, PipeWriter)> {
        let (input, to_child) = io::pipe()?;
        let (from_child, output) = io::pipe()?;
        let request = Request::to_call(Kind::Fork, main as *const ())?;
        let id = self.ask(request, Some([input.as_raw_fd(), output.as_raw_fd()]))?;
        Ok((Child { template: Arc::clone(self), id: Some(id) }, from_child, to_child))
    }

    /// Asks the child with this [id](Child::id) where it is. It may overhear that, so ask until it answers.
    pub fn interrupt(&self, child: i32) {
        // The child or the template may have ended.
        let _ = self.ask(Request::about(Kind::Interrupt, child), None);
    }

    /// Ends the template and all its children.
    pub fn end(&self) {
        // It may have ended already.
        let _ = self.socket.shutdown(Shutdown::Both);
    }

    fn ask(&self, request: Request, pipes: Option<[RawFd; 2]>) -> io::Result<i32> {
        let _in_use = self.in_use.lock().unwrap_or_else(PoisonError::into_inner);
        request.send(&self.socket, pipes)?;
        let mut response = [0; 4];
        (&self.socket).read_exact(&mut response)?;
        match i32::from_ne_bytes(response) {
            errno @ ..0 => Err(io::Error::from_raw_os_error(-errno)),
            result => Ok(result),
        }
    }
}

impl Drop for Template {
    fn drop(&mut self) {
        self.end();
        let _ = self.process.wait();
    }
}

/// A child of a template. It is killed when it is dropped.
pub struct Child {
    template: Arc<Template>,
    /// `None` once it was killed, because another process may then get its id.
    id: Option<i32>,
}

impl Child {
    /// Its process id, until it is killed.
    pub const fn id(&self) -> Option<i32> {
        self.id
    }

    /// Kills it, unless it has ended by itself. Returns how it has ended, if the template can still tell.
    pub fn kill(&mut self) -> Option<ExitStatus> {
        let request = Request::about(Kind::Kill, self.id.take()?);
        self.template.ask(request, None).ok().map(ExitStatus::from_raw)
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Ends this process, without running anything of the program.
pub fn exit() -> ! {
    // SAFETY: It has no conditions.
    unsafe { libc::_exit(0) }
}

/// Switches off the randomisation of addresses for what `spawn` starts, because some programs hash or compare them. A container
/// may forbid that.
fn with_fixed_addresses<T>(spawn: impl FnOnce() -> T) -> T {
    const QUERY: i32 = -1;
    // SAFETY: The call takes no pointer. Its flag belongs to this thread, and affects only programs that it starts.
    let set = |flags: i32| unsafe { libc::personality(flags.cast_unsigned().into()) };
    let before = set(QUERY);
    set(before | libc::ADDR_NO_RANDOMIZE);
    let spawned = spawn();
    set(before);
    spawned
}

/// Each child takes two descriptors, so parallel sweeps on many cores exceed the usual soft limit of 1,024.
fn raise_descriptor_limit() {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: Both pointers are to a local of the right type.
    unsafe {
        if libc::getrlimit(libc::RLIMIT_NOFILE, &raw mut limit) == 0 {
            limit.rlim_cur = limit.rlim_max;
            libc::setrlimit(libc::RLIMIT_NOFILE, &raw const limit);
        }
    }
}
