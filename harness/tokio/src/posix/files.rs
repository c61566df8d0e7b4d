//! Paths, flags and devices.

use std::io::{Error, Result};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use orrery_kernel::preemption::Point;
use orrery_kernel::{At, Entry, Errno, Fd, Flags, Kernel, RESERVED, ROOT};
use orrery_seal::system::{Place, Status};

use super::real::before_change;
use super::refusal::{self, refuse};
use super::{call, is_strict, on, with_sync};
use crate::failure;
use crate::isolated::scheduler;
use crate::local::has_own_process;

/// The descriptors of devices, which have no state.
const NULL: Fd = RESERVED;
const RANDOM: Fd = RESERVED - 1;
const ZERO: Fd = RESERVED - 2;

fn device(path: &Path) -> Option<Fd> {
    match path.to_str()? {
        "/dev/null" => Some(NULL),
        "/dev/random" | "/dev/urandom" => Some(RANDOM),
        "/dev/zero" => Some(ZERO),
        _ => None,
    }
}

/// No real device has such a high number.
const FIRST_DEVICE: u64 = 1 << 40;

thread_local! {
    /// SQLite shares locks and memory among all files of the process that have the same device and inode.
    static DEVICE: u64 = {
        static NEXT: AtomicU64 = AtomicU64::new(FIRST_DEVICE);
        NEXT.fetch_add(1, Relaxed)
    };
}

/// Makes a call with a path.
pub(super) fn at<'a, T>(
    (fd, path): Place<'a>,
    with: impl FnOnce(&mut Kernel, At<'a>) -> Result<T>,
) -> Result<T> {
    if path.to_str().is_none() && is_strict() {
        return Err(refuse(&format!("used the path `{}`", path.display()), refusal::NAME));
    }
    scheduler::preempt(Point::FileCall);
    let result = if fd == libc::AT_FDCWD || path.is_absolute() {
        call(|kernel| with(kernel, (ROOT, path)))
    } else {
        on(fd, |kernel| match kernel.files.get(fd)?.entry {
            Entry::Folder(folder) => with(kernel, (folder, path)),
            _ => Errno::NotFolder.fail(),
        })
    };
    result.inspect_err(|error| failure::note_path(path, error))
}

pub(super) fn open(place: Place<'_>, bits: i32, mode: u32) -> Result<Fd> {
    let has = |flag| bits & flag == flag;
    if let Some(device) = device(place.1) {
        return Ok(device);
    }
    if has(libc::O_TMPFILE) {
        return Err(Error::from_raw_os_error(libc::EOPNOTSUPP));
    }
    if let Some(fd) = place.1.to_str().and_then(|it| it.strip_prefix("/dev/fd/")?.parse().ok()) {
        return on(fd, |kernel| kernel.duplicate(fd));
    }
    let (read, write) = (!has(libc::O_WRONLY), bits & libc::O_ACCMODE != libc::O_RDONLY);
    let mut flags = Flags { read, write, mode: Some(mode), ..Flags::default() };
    flags.add(bits);
    if write || flags.create {
        before_change(place)?;
    }
    at(place, |kernel, at| kernel.open(at, flags))
}

pub(super) fn read(fd: Fd, most: usize, at: Option<u64>) -> Result<Vec<u8>> {
    scheduler::preempt(Point::FileCall);
    match fd {
        NULL => Ok(vec![]),
        ZERO => Ok(vec![0; most]),
        RANDOM => Ok((0..most).map(|_| orrery_seal::random() as u8).collect()),
        _ => call(|kernel| kernel.read(fd, most, at)),
    }
}

pub(super) fn write(fd: Fd, bytes: &[u8], at: Option<u64>) -> Result<usize> {
    if matches!(fd, NULL | RANDOM | ZERO) {
        return Ok(bytes.len());
    }
    scheduler::preempt(Point::FileCall);
    with_sync(|| on(fd, |kernel| kernel.write(fd, bytes, at)))
}

pub(super) fn exists(path: &str) -> bool {
    call(|kernel| kernel.look_up((ROOT, path.as_ref()), true)).is_ok()
}

fn has_path((fd, path): Place<'_>) -> bool {
    fd == libc::AT_FDCWD || path != Path::new("")
}

pub(super) fn set_mode(place @ (fd, _): Place<'_>, mode: u32) -> Result<()> {
    if has_path(place) {
        return at(before_change(place)?, |kernel, at| kernel.set_mode(kernel.find(at)?, mode));
    }
    on(fd, |kernel| kernel.opened(fd).and_then(|file| kernel.set_mode(file, mode)))
}

pub(super) fn status(place @ (fd, _): Place<'_>, follows: bool) -> Result<Status> {
    if let Some(device) = device(place.1) {
        return status((device, Path::new("")), follows);
    }
    if has_path(place) {
        return at(place, |kernel, at| Ok(status_of(kernel, kernel.look_up(at, follows)?)));
    }
    scheduler::preempt(Point::FileCall);
    on(fd, |kernel| {
        let mut status = Status::default();
        (status.names, status.mode) = match kernel.files.get(fd).map(|file| file.entry) {
            Ok(entry) => return Ok(status_of(kernel, entry)),
            Err(_) if matches!(fd, NULL | RANDOM | ZERO) => (1, libc::S_IFCHR | 0o666),
            Err(_) if kernel.pollables.has(fd) => (1, 0o600),
            Err(_) => kernel.sockets.get(fd).map(|_| (1, libc::S_IFSOCK | 0o777))?,
        };
        Ok(status)
    })
}

pub(super) fn status_of(kernel: &Kernel, entry: Entry) -> Status {
    let known = kernel.tree.status(entry);
    let mut status = Status::default();
    status.inode = known.inode;
    status.mode = known.mode;
    status.names = known.names;
    status.length = known.length;
    status.created = known.created;
    status.modified = known.modified;
    status.device = if has_own_process() { FIRST_DEVICE } else { DEVICE.with(|it| *it) };
    status
}
