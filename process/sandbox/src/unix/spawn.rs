//! Starts a command under the restrictions that the kernel enforces.
//!
//! The kernel refuses new processes at twice the limit. For an ordinary user it counts all of that user's threads, so this
//! ceiling is higher by the system's threads at the node's start, plus 8192.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::Once;
use std::{fs, io, thread};

use rustix::process::{Resource, getrlimit, getuid, setrlimit};

use super::enclosure::{Enclosure, shell};
use super::pipes::Pipes;
use super::readable;
use crate::Launch;
use crate::native::environment::Environment;

/// Sets the limits and then replaces itself with the command. A `ulimit` fails if a lower limit
/// holds already. The option for processes is `-u` in bash and `-p` in dash.
///
/// The shell first waits for an empty line. The thread that started it has ended by then, which
/// matters because Landlock would let the command signal that thread.
const GATE: &str = r#"{ ulimit -c 0; ulimit -f "$1"; ulimit -u "$2" || ulimit -p "$2"; } 2>/dev/null
shift 2
read -r _ && exec "$@""#;

/// The bytes in a block of `ulimit -f`. POSIX has 512, but the `/bin/sh` of macOS is an old bash, which has 1,024.
const BLOCK: u64 = if cfg!(target_os = "macos") { 1024 } else { 512 };

/// Room for the threads that the same user starts later, those of other nodes included.
const OTHER_THREADS: u64 = 8192;

/// Starts `program` in the enclosure, with the arguments and the limits of `launch`.
pub(crate) fn start(
    program: &Path,
    launch: &Launch,
    environment: &Environment,
    enclosure: &mut Enclosure,
) -> io::Result<(Child, Pipes)> {
    enclosure.limit(launch.limits)?;
    let mut child = gated(program, launch, environment, enclosure)?;
    let mut pipes = Pipes::of(&mut child);
    // This empty line tells the waiting shell to run the command.
    pipes.input.send("");
    Ok((child, pipes))
}

/// Starts a process that runs `program` after it has read one line.
fn gated(
    program: &Path,
    launch: &Launch,
    environment: &Environment,
    enclosure: &Enclosure,
) -> io::Result<Child> {
    let owner = getuid();
    let blocks = launch.limits.file_size.min(1 << 60).div_ceil(BLOCK);
    let readable = launch.reads.as_ref().map(|reads| readable::of(reads, environment, enclosure));
    #[cfg(target_os = "linux")]
    let needs = super::confine::user::needs(launch, environment);
    #[cfg(not(target_os = "linux"))]
    let needs = Vec::new();
    // The shell then searches `PATH` as the new user, and skips programs that only root can reach.
    #[cfg(target_os = "linux")]
    let program = Some(&launch.command[0])
        .filter(|name| readable.is_some() && !name.contains('/'))
        .filter(|_| super::confine::user::has_only_modes())
        .map_or(program, Path::new);
    confined(enclosure, readable.as_deref(), &needs, || {
        // The meter enforces the limit itself. This ceiling stops a group that grows too fast for
        // the meter's polling.
        let others = if getuid() == owner { threads_on_system() + OTHER_THREADS } else { 0 };
        let ceiling = launch.limits.processes.saturating_mul(2).saturating_add(others);
        shell(GATE)
            .args([blocks.to_string(), ceiling.to_string()])
            .arg(program)
            .args(&launch.command[1..])
            .env_clear()
            .envs(environment)
            .current_dir(enclosure.folder.work())
            .process_group(enclosure.group().as_raw_pid())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
    })?
}

/// Runs `task` on a new thread that has the restrictions of a process in `enclosure` that `needs` these paths.
#[cfg_attr(not(target_os = "linux"), expect(unused_variables, reason = "only Linux confines"))]
pub(super) fn confined<T: Send>(
    enclosure: &Enclosure,
    readable: Option<&[PathBuf]>,
    needs: &[PathBuf],
    task: impl FnOnce() -> T + Send,
) -> io::Result<T> {
    #[cfg(target_os = "linux")]
    let _exclusive = super::confine::dumpable::exclude_tracers();
    thread::scope(|scope| {
        let thread = thread::Builder::new().spawn_scoped(scope, || {
            #[cfg(target_os = "linux")]
            super::confine::this_thread(enclosure, readable, needs).map_err(io::Error::other)?;
            Ok(task())
        })?;
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Lets processes read what is now in `folder`, although the processes of root have other users.
#[cfg_attr(not(target_os = "linux"), expect(unused_variables, reason = "only Linux changes users"))]
pub fn share(folder: &Path) {
    #[cfg(target_os = "linux")]
    super::confine::user::share(folder);
}

/// Raises this program's limit of open files. A process takes five, and macOS starts with 256.
pub(super) fn allow_many_pipes() {
    /// The most that every version of macOS accepts.
    const WANTED: u64 = 10240;
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let mut limit = getrlimit(Resource::Nofile);
        let possible = limit.maximum.unwrap_or(WANTED).min(WANTED);
        limit.current = limit.current.map(|current| current.max(possible));
        let _ = setrlimit(Resource::Nofile, limit);
    });
}

fn threads_on_system() -> u64 {
    let load = fs::read_to_string("/proc/loadavg").unwrap_or_default();
    load.split([' ', '/']).nth(4).and_then(|count| count.parse().ok()).unwrap_or(0)
}
