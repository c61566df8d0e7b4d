//! What answers the calls of a sealed thread, in safe types. Numbers and flags are those of Linux.

use std::cell::Cell;
use std::io::Result;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::time::Duration;

use crate::scheduler::Scheduler;

/// The descriptor of the runtime's epoll and of its waker. All higher ones are simulated too. No real descriptor is this high, so
/// a call that is not replaced fails with `EBADF`.
pub const RUNTIME: i32 = 1 << 30;

/// A path, and the descriptor of the folder in which it begins.
pub type Place<'a> = (i32, &'a Path);

/// The type, the start and the length of a `flock`.
pub type RangeLock = (i32, i64, i64);

/// The metadata of a file.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Status {
    /// `st_dev`.
    pub device: u64,
    /// `st_ino`.
    pub inode: u64,
    /// The type and the permissions.
    pub mode: u32,
    /// The number of hard links.
    pub names: u32,
    /// In bytes.
    pub length: u64,
    /// Since 1970.
    pub created: Duration,
    /// Since 1970.
    pub modified: Duration,
}

/// What a node cannot do.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub enum Refused {
    /// Starting a thread.
    Thread,
    /// Starting or signalling a process.
    Process,
    /// Ending this process.
    Exit,
    /// Blocking the thread until a descriptor is ready.
    Wait,
    /// Any other call.
    Call,
}

/// The operating system of a sealed thread. While a method runs, the thread's calls go to the C library.
pub trait System {
    /// What runs the thread, if its node has a process of its own.
    fn scheduler(&self) -> Option<&'static dyn Scheduler>;
    /// Notes that the thread has called a function that cannot be simulated, and returns the error for it.
    fn refuse(&self, function: &str, what: Refused) -> std::io::Error;
    /// Whether it also refuses the rare calls that would otherwise go to the C library, and mostly fail there.
    fn is_strict(&self) -> bool;
    /// The `errno` for an error of another method.
    fn errno(&self, error: &std::io::Error) -> i32;

    /// `close`.
    fn close(&self, fd: i32);
    /// `fcntl`, for commands without a pointer.
    fn control(&self, fd: i32, command: i32, argument: i32) -> Result<i32>;
    /// `read` and `pread`.
    fn read(&self, fd: i32, most: usize, at: Option<u64>) -> Result<Vec<u8>>;
    /// `write` and `pwrite`.
    fn write(&self, fd: i32, bytes: &[u8], at: Option<u64>) -> Result<usize>;
    /// `epoll_ctl` of the runtime. Without a token, it removes the descriptor.
    fn watch(&self, fd: i32, token: Option<u64>) -> Result<()>;
    /// `epoll_wait` of the runtime: the token and the flags of each event.
    fn events(&self, most: usize, timeout: Option<Duration>) -> Vec<(u64, u32)>;

    /// `socket`.
    fn socket(&self, domain: i32, kind: i32) -> Result<i32>;
    /// `socketpair`.
    fn pair(&self, kind: i32) -> Result<[i32; 2]>;
    /// `bind`.
    fn bind(&self, fd: i32, address: SocketAddr) -> Result<()>;
    /// `listen`.
    fn listen(&self, fd: i32) -> Result<()>;
    /// `accept4`.
    fn accept(&self, fd: i32, flags: i32) -> Result<(i32, SocketAddr)>;
    /// `connect`.
    fn connect(&self, fd: i32, address: SocketAddr) -> Result<()>;
    /// `getsockname` and `getpeername`.
    fn address(&self, fd: i32, of_peer: bool) -> Result<SocketAddr>;
    /// `getsockopt`.
    fn option(&self, fd: i32, level: i32, name: i32) -> Result<Vec<u8>>;
    /// `setsockopt`.
    fn set_option(&self, fd: i32, level: i32, name: i32, value: &[u8]) -> Result<()>;
    /// `shutdown`.
    fn shut_down(&self, fd: i32, how: i32) -> Result<()>;
    /// `recvfrom`. A datagram is whole, even if it is longer than `most`.
    fn receive(&self, fd: i32, most: usize, flags: i32) -> Result<(Vec<u8>, SocketAddr)>;
    /// `sendto`.
    fn send(&self, fd: i32, bytes: &[u8], flags: i32, to: Option<SocketAddr>) -> Result<usize>;
    /// The address of a host.
    fn resolve(&self, name: &str) -> Option<IpAddr>;
    /// `gethostname`.
    fn host_name(&self) -> String;

    /// Whether calls that only read go to the real disk.
    fn is_real(&self, place: Place<'_>) -> bool;
    /// `openat`.
    fn open(&self, place: Place<'_>, flags: i32, mode: u32) -> Result<i32>;
    /// `fstatat`. An empty path means the descriptor itself.
    fn status(&self, place: Place<'_>, flags: i32) -> Result<Status>;
    /// `fchmodat`. An empty path means the descriptor itself.
    fn set_mode(&self, place: Place<'_>, mode: u32) -> Result<()>;
    /// `symlinkat`.
    fn symlink(&self, target: &Path, place: Place<'_>) -> Result<()>;
    /// `readlinkat`.
    fn read_link(&self, place: Place<'_>) -> Result<String>;
    /// `realpath`.
    fn canonical(&self, place: Place<'_>) -> Result<String>;
    /// The names in a folder.
    fn list(&self, fd: i32) -> Result<Vec<(String, Status)>>;
    /// `mkdirat`.
    fn create_folder(&self, place: Place<'_>, mode: u32) -> Result<()>;
    /// `unlinkat`.
    fn remove(&self, place: Place<'_>, is_folder: bool) -> Result<()>;
    /// `renameat2`.
    fn rename(&self, from: Place<'_>, to: Place<'_>, flags: u32) -> Result<()>;
    /// `linkat`.
    fn link(&self, from: Place<'_>, to: Place<'_>) -> Result<()>;
    /// `lseek`.
    fn seek(&self, fd: i32, by: i64, from: i32) -> Result<u64>;
    /// `ftruncate`.
    fn resize(&self, fd: i32, length: u64) -> Result<()>;
    /// `fallocate`.
    fn allocate(&self, fd: i32, mode: i32, range: std::ops::Range<u64>) -> Result<()>;
    /// `fsync`.
    fn sync(&self, fd: i32) -> Result<()>;
    /// `flock`.
    fn lock(&self, fd: i32, how: i32) -> Result<()>;
    /// `fcntl`, for locks. Only a query has a result.
    fn lock_range(
        &self,
        fd: i32,
        command: i32,
        from: i32,
        lock: RangeLock,
    ) -> Result<Option<RangeLock>>;
    /// Allows empty memory in place of a mapping of this file, or refuses that.
    fn map(&self, fd: i32) -> Result<()>;
}

thread_local! {
    pub(crate) static SYSTEM: Cell<Option<&'static dyn System>> = const { Cell::new(None) };
    pub(crate) static IS_BUILDING: Cell<bool> = const { Cell::new(false) };
}

/// Lets `system` answer this thread's calls, until the thread ends.
pub fn install(system: &'static dyn System) {
    SYSTEM.set(Some(system));
}

/// Runs `call` as if it were a method of the system: its calls go to the C library, and no other thread is scheduled.
pub fn bypass<T>(call: impl FnOnce() -> T) -> T {
    let system = SYSTEM.take();
    let result = call();
    SYSTEM.set(system);
    result
}

/// Calls `build`. Each epoll, eventfd and copy of a descriptor that it creates is [`RUNTIME`].
pub fn build_runtime<T>(build: impl FnOnce() -> T) -> T {
    IS_BUILDING.set(true);
    let built = build();
    IS_BUILDING.set(false);
    built
}
