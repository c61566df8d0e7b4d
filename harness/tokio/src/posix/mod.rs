//! Answers the C library's calls from the node's kernel, so that `std`, tokio and libraries in C run unchanged.
//!
//! The seal replaces these functions, because a patched mio or tokio would miss `std::fs`, socket2 and libraries in C.
//! It converts their pointers.

mod blocking;
mod descriptors;
mod epoll;
mod files;
mod ranges;
mod real;
pub(crate) mod refusal;
mod scheduled;

use std::io::{Error, Result};
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::path::Path;
use std::time::Duration;

use orrery_kernel::posix::{errno, options, seek_target, set_flags};
use orrery_kernel::preemption::Point;
use orrery_kernel::{Errno, Fd, Kernel, Lock};
use orrery_seal::scheduler::Scheduler;
use orrery_seal::system::{Place, RUNTIME, RangeLock, Refused, Status, System};

use crate::failure;
use crate::isolated::scheduler;
use crate::kernel;
use crate::local::has_own_process;
use real::before_change;
use refusal::refuse;

pub(crate) use blocking::with_sync;
pub(crate) use epoll::has_events;
pub(crate) use scheduled::begin_thread;

/// Learns what a sealed thread could not ask the machine.
pub(crate) fn prepare() {
    std::sync::LazyLock::force(&real::PROGRAM);
}

pub(crate) fn install() {
    prepare();
    orrery_seal::system::install(&Posix);
    if !std::fs::File::open("/dev/null").is_ok_and(|file| RUNTIME < file.as_raw_fd()) {
        failure::report(String::from(
            "orrery-seal cannot replace `open` in this program: link the C library dynamically",
        ));
    }
}

struct Posix;

/// Makes a system call. It fails once the node has ended.
fn call<T>(call: impl FnOnce(&mut Kernel) -> Result<T>) -> Result<T> {
    let mut is_crash_point = false;
    let result = kernel::try_with(|kernel| {
        let before = kernel.rarity.rare_changes;
        let result = call(kernel);
        // A sync waits anyway.
        is_crash_point = kernel.rarity.rare_changes > before && kernel.begun_sync.is_none();
        result
    });
    if is_crash_point {
        scheduler::preempt(Point::RareChange);
    }
    result.unwrap_or_else(|| Errno::BadDescriptor.fail())
}

/// A [`call`] with a descriptor, which must not be a real one.
fn on<T>(fd: Fd, with: impl FnOnce(&mut Kernel) -> Result<T>) -> Result<T> {
    if (0..RUNTIME).contains(&fd) {
        return Err(refuse("used a real socket, file or pipe", refusal::REAL));
    }
    call(with)
}

fn is_strict() -> bool {
    kernel::try_with(|kernel| kernel.is_like_linux).unwrap_or(false)
}

impl System for Posix {
    fn scheduler(&self) -> Option<&'static dyn Scheduler> {
        if has_own_process() { Some(&Self) } else { None }
    }

    fn refuse(&self, function: &str, what: Refused) -> Error {
        refusal::of_function(function, what)
    }

    fn is_strict(&self) -> bool {
        is_strict()
    }

    fn errno(&self, error: &Error) -> i32 {
        if error.raw_os_error().is_none() {
            failure::note(error.to_string());
        }
        errno(error)
    }

    fn close(&self, fd: Fd) {
        epoll::watch(fd, None);
        kernel::try_with(|kernel| kernel.close(fd));
    }

    fn control(&self, fd: Fd, command: i32, argument: i32) -> Result<i32> {
        descriptors::control(fd, command, argument)
    }

    fn read(&self, fd: Fd, most: usize, at: Option<u64>) -> Result<Vec<u8>> {
        descriptors::read(fd, most, at)
    }

    fn write(&self, fd: Fd, bytes: &[u8], at: Option<u64>) -> Result<usize> {
        descriptors::write(fd, bytes, at)
    }

    fn watch(&self, fd: Fd, token: Option<u64>) -> Result<()> {
        on(fd, |kernel| kernel.sockets.get(fd).map(|_| epoll::watch(fd, token)))
    }

    #[cfg_attr(event_loop, expect(unused_variables, reason = "`EventLoop` tells its own deadline"))]
    fn events(&self, most: usize, timeout: Option<Duration>) -> Vec<(u64, u32)> {
        #[cfg(not(event_loop))]
        crate::runtime::park(timeout);
        std::iter::from_fn(epoll::next_event).take(most).collect()
    }

    fn socket(&self, domain: i32, flags: i32) -> Result<Fd> {
        let kind = flags & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC);
        let (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM | libc::SOCK_DGRAM) = (domain, kind)
        else {
            return Err(refuse("opened a socket that is neither TCP nor UDP", refusal::SOCKET));
        };
        call(|kernel| {
            let fd = kernel.socket(kind == libc::SOCK_DGRAM, domain == libc::AF_INET6);
            set_flags(kernel, fd, flags)
        })
    }

    fn pair(&self, flags: i32) -> Result<[Fd; 2]> {
        if flags & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC) != libc::SOCK_STREAM {
            return Err(self.refuse("socketpair", Refused::Call));
        }
        call(|kernel| {
            let [near, far] = kernel.pair()?;
            Ok([set_flags(kernel, near, flags)?, set_flags(kernel, far, flags)?])
        })
    }

    fn bind(&self, fd: Fd, address: SocketAddr) -> Result<()> {
        on(fd, |kernel| kernel.bind(fd, address))
    }

    fn listen(&self, fd: Fd) -> Result<()> {
        on(fd, |kernel| kernel.listen(fd))
    }

    fn accept(&self, fd: Fd, flags: i32) -> Result<(Fd, SocketAddr)> {
        blocking::until_ready(fd, 0, libc::SO_RCVTIMEO, |kernel| {
            let (stream, peer) = kernel.accept(fd)?;
            Ok((set_flags(kernel, stream, flags)?, peer))
        })
    }

    fn connect(&self, fd: Fd, address: SocketAddr) -> Result<()> {
        blocking::connect(fd, address)
    }

    fn address(&self, fd: Fd, of_peer: bool) -> Result<SocketAddr> {
        call(|kernel| kernel.address(fd, of_peer))
    }

    fn option(&self, fd: Fd, level: i32, name: i32) -> Result<Vec<u8>> {
        call(|kernel| options::get(kernel, fd, (level, name)))
    }

    fn set_option(&self, fd: Fd, level: i32, name: i32, value: &[u8]) -> Result<()> {
        call(|kernel| options::set(kernel, fd, (level, name), value))
    }

    fn shut_down(&self, fd: Fd, how: i32) -> Result<()> {
        let how = match how {
            libc::SHUT_RD => Shutdown::Read,
            libc::SHUT_WR => Shutdown::Write,
            _ => Shutdown::Both,
        };
        on(fd, |kernel| kernel.shut_down(fd, how))
    }

    fn receive(&self, fd: Fd, most: usize, flags: i32) -> Result<(Vec<u8>, SocketAddr)> {
        if flags & (libc::MSG_ERRQUEUE | libc::MSG_OOB) != 0 {
            return Errno::WouldBlock.fail();
        }
        blocking::receive(fd, most, flags)
    }

    fn send(&self, fd: Fd, bytes: &[u8], flags: i32, to: Option<SocketAddr>) -> Result<usize> {
        blocking::send(fd, bytes, flags, to)
    }

    fn resolve(&self, name: &str) -> Option<IpAddr> {
        call(|kernel| kernel.hosts.resolve(name)).map_err(|it| failure::note(it.to_string())).ok()
    }

    fn host_name(&self) -> String {
        kernel::try_with(|kernel| kernel.hosts.groups.name_of(kernel.hosts.own)).unwrap_or_default()
    }

    fn is_real(&self, place: Place<'_>) -> bool {
        real::is_real(place)
    }

    fn open(&self, place: Place<'_>, flags: i32, mode: u32) -> Result<Fd> {
        files::open(place, flags, mode)
    }

    fn status(&self, place: Place<'_>, flags: i32) -> Result<Status> {
        files::status(place, flags & libc::AT_SYMLINK_NOFOLLOW == 0)
    }

    fn set_mode(&self, place: Place<'_>, mode: u32) -> Result<()> {
        files::set_mode(place, mode)
    }

    fn symlink(&self, target: &Path, place: Place<'_>) -> Result<()> {
        files::at(before_change(place)?, |kernel, at| kernel.symlink(target, at))
    }

    fn read_link(&self, place: Place<'_>) -> Result<String> {
        files::at(place, |kernel, at| kernel.read_link(at))
    }

    fn canonical(&self, place: Place<'_>) -> Result<String> {
        let found = files::at(place, |kernel, at| kernel.find(at))?;
        found.existing().map(|_| found.path)
    }

    fn list(&self, fd: Fd) -> Result<Vec<(String, Status)>> {
        call(|kernel| {
            let folder = kernel.files.get(fd)?.entry;
            let entries = kernel.list(folder)?.into_iter();
            Ok(entries.map(|(name, entry)| (name, files::status_of(kernel, entry))).collect())
        })
    }

    fn create_folder(&self, place: Place<'_>, mode: u32) -> Result<()> {
        files::at(before_change(place)?, |kernel, at| kernel.create_folder(at, mode))
    }

    fn remove(&self, place: Place<'_>, is_folder: bool) -> Result<()> {
        files::at(before_change(place)?, |kernel, at| kernel.remove(at, is_folder))
    }

    fn rename(&self, from: Place<'_>, to: Place<'_>, flags: u32) -> Result<()> {
        if flags == libc::RENAME_EXCHANGE && is_strict() {
            return Err(self.refuse("renameat2(RENAME_EXCHANGE)", Refused::Call));
        }
        let to = files::at(before_change(to)?, |_, at| Ok(at))?;
        files::at(before_change(from)?, |kernel, from| match flags {
            libc::RENAME_NOREPLACE if kernel.find_name(to)?.entry.is_some() => Errno::Exists.fail(),
            0 | libc::RENAME_NOREPLACE => kernel.rename(from, to),
            _ => Errno::Invalid.fail(),
        })
    }

    fn link(&self, from: Place<'_>, to: Place<'_>) -> Result<()> {
        let to = files::at(before_change(to)?, |_, at| Ok(at))?;
        files::at(from, |kernel, from| kernel.link(from, to))
    }

    fn seek(&self, fd: Fd, by: i64, from: i32) -> Result<u64> {
        let to = call(|kernel| seek_target(kernel, fd, by, from))?;
        scheduler::preempt(Point::OtherCall);
        call(|kernel| kernel.seek(fd, to))
    }

    fn resize(&self, fd: Fd, length: u64) -> Result<()> {
        scheduler::preempt(Point::FileCall);
        on(fd, |kernel| kernel.resize(fd, length))
    }

    fn allocate(&self, fd: Fd, mode: i32, range: Range<u64>) -> Result<()> {
        ranges::allocate(fd, mode, range)
    }

    fn sync(&self, fd: Fd) -> Result<()> {
        let synced = with_sync(|| {
            call(|kernel| if fd < RUNTIME { real::sync(kernel, fd) } else { kernel.sync(fd) })
        });
        synced.and(call(|kernel| kernel.end_sync(fd)))
    }

    fn lock_range(
        &self,
        fd: Fd,
        command: i32,
        from: i32,
        lock: RangeLock,
    ) -> Result<Option<RangeLock>> {
        ranges::lock(fd, command, from, lock)
    }

    fn lock(&self, fd: Fd, how: i32) -> Result<()> {
        scheduler::preempt(Point::FileCall);
        let lock = match how & !libc::LOCK_NB {
            libc::LOCK_SH => Some(Lock::Shared),
            libc::LOCK_EX => Some(Lock::Exclusive),
            _ => None,
        };
        if how & libc::LOCK_NB == 0 {
            blocking::lock(fd, |kernel| kernel.lock(fd, lock))
        } else {
            on(fd, |kernel| kernel.lock(fd, lock))
        }
    }

    fn map(&self, fd: Fd) -> Result<()> {
        let path = on(fd, |kernel| Ok(kernel.files.get(fd)?.path.clone()))?;
        // SQLite uses this file only as memory that processes share, and the first process empties it.
        if let Some(database) = path.strip_suffix("-shm")
            && (!is_strict() || files::exists(&format!("{database}-wal")))
        {
            return Ok(());
        }
        Err(refuse(&format!("mapped the file {path} into memory"), refusal::MAP))
    }
}
