//! Paths, flags and devices, and which real files a node may read.

use std::io::{Error, Result};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use orrery_seal::system::{Place, RUNTIME, Status};

use super::{call, on};
use crate::failure;
use crate::kernel::{self, At, Effect, Entry, Errno, Fd, Flags, Kernel, RESERVED, ROOT};

/// Libraries read certificates, time zones and limits there.
const SYSTEM_FOLDERS: [&str; 6] = ["/etc", "/lib", "/lib64", "/proc", "/sys", "/usr"];

/// The descriptors of devices, which have no state.
const NULL: Fd = RESERVED;
const RANDOM: Fd = RESERVED - 1;

pub(super) static PROGRAM: LazyLock<Option<PathBuf>> =
    LazyLock::new(|| std::env::current_exe().ok());

thread_local! {
    /// SQLite shares locks and memory among all files of the process that have the same device and inode.
    static DEVICE: u64 = {
        static NEXT: AtomicU64 = AtomicU64::new(1 << 40);
        NEXT.fetch_add(1, Relaxed)
    };
}

pub(super) fn is_real((fd, path): Place<'_>) -> bool {
    if fd != libc::AT_FDCWD && path.is_relative() {
        return fd < RUNTIME;
    }
    let is_real = kernel::try_with(|kernel| {
        let mut folders = SYSTEM_FOLDERS.iter().chain(kernel.real_files);
        // A folder that the node has created hides the real one.
        folders.any(|real| path.starts_with(real) && kernel.tree.entry(real).is_none())
    });
    // A backtrace reads the program.
    is_real == Some(true) || PROGRAM.as_deref() == Some(path)
}

/// Makes a call with a path.
pub(super) fn at<'a, T>(
    (fd, path): Place<'a>,
    with: impl FnOnce(&mut Kernel, At<'a>) -> Result<T>,
) -> Result<T> {
    let result = if fd == libc::AT_FDCWD || path.is_absolute() {
        call(|kernel| with(kernel, (ROOT, path)))
    } else {
        on(fd, |kernel| match kernel.files.get(fd)?.entry {
            Entry::Folder(folder) => with(kernel, (folder, path)),
            Entry::File(_) => Errno::NotFolder.fail(),
        })
    };
    result.inspect_err(|error| failure::note_path(path, error))
}

pub(super) fn open(place: Place<'_>, bits: i32) -> Result<Fd> {
    let has = |flag| bits & flag == flag;
    match place.1.to_str() {
        Some("/dev/null") => return Ok(NULL),
        Some("/dev/random" | "/dev/urandom") => return Ok(RANDOM),
        _ if has(libc::O_TMPFILE) => return Err(Error::from_raw_os_error(libc::EOPNOTSUPP)),
        _ => {}
    }
    let flags = Flags {
        read: !has(libc::O_WRONLY),
        write: bits & libc::O_ACCMODE != libc::O_RDONLY,
        append: has(libc::O_APPEND),
        truncate: has(libc::O_TRUNC),
        create: has(libc::O_CREAT),
        create_new: has(libc::O_CREAT | libc::O_EXCL),
        sync: has(libc::O_DSYNC),
    };
    at(place, |kernel, at| {
        if has(libc::O_DIRECTORY) && matches!(kernel.find(at)?.existing()?, Entry::File(_)) {
            return Errno::NotFolder.fail();
        }
        kernel.open(at, flags)
    })
}

pub(super) const fn bits(flags: Flags) -> i32 {
    let access = match (flags.read, flags.write) {
        (_, false) => libc::O_RDONLY,
        (false, true) => libc::O_WRONLY,
        (true, true) => libc::O_RDWR,
    };
    if flags.append { access | libc::O_APPEND } else { access }
}

pub(super) fn read(fd: Fd, most: usize, at: Option<u64>) -> Result<Vec<u8>> {
    match fd {
        NULL => Ok(vec![]),
        RANDOM => Ok((0..most).map(|_| orrery_seal::random() as u8).collect()),
        _ => call(|kernel| kernel.read(fd, most, at)),
    }
}

pub(super) fn write(fd: Fd, bytes: &[u8], at: Option<u64>) -> Result<usize> {
    if matches!(fd, NULL | RANDOM) {
        return Ok(bytes.len());
    }
    on(fd, |kernel| {
        let count = kernel.write(fd, bytes, at)?;
        if kernel.files.get(fd)?.flags.sync {
            sync(kernel, fd)?;
        }
        Ok(count)
    })
}

pub(super) fn sync(kernel: &mut Kernel, fd: Fd) -> Result<()> {
    kernel.flush(fd)?;
    kernel.outbox.push(Effect::BlockingSync(kernel.disk.written));
    kernel.is_blocked = true;
    Ok(())
}

pub(super) fn status(place @ (fd, path): Place<'_>) -> Result<Status> {
    if fd == libc::AT_FDCWD || path != Path::new("") {
        return at(place, |kernel, at| Ok(status_of(kernel, kernel.find(at)?.existing()?)));
    }
    on(fd, |kernel| match kernel.files.get(fd).map(|file| file.entry) {
        Ok(entry) => Ok(status_of(kernel, entry)),
        Err(_) if matches!(fd, NULL | RANDOM) => Ok((0, 0, libc::S_IFCHR | 0o666, 1, 0)),
        Err(_) => kernel.sockets.get(fd).map(|_| (0, 0, libc::S_IFSOCK | 0o777, 1, 0)),
    })
}

pub(super) fn status_of(kernel: &Kernel, entry: Entry) -> Status {
    let (inode, mode, names) = match entry {
        Entry::Folder(number) => (2 * number as u64 + 2, libc::S_IFDIR | 0o755, 1),
        Entry::File(number) => {
            (2 * number + 3, libc::S_IFREG | 0o644, kernel.tree.name_count(entry))
        }
    };
    (DEVICE.with(|it| *it), inode, mode, names as u32, kernel.tree.content(entry).len() as u64)
}
