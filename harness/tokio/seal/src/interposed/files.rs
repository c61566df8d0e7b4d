//! Files and their names. A call that changes anything goes to the system, whatever its path.

use std::ptr::null;

use libc::*;

use super::convert::*;
use crate::system::{Place, SYSTEM, Status};

pub(super) const BLOCK: u16 = 4096;

fn is_node() -> bool {
    SYSTEM.get().is_some()
}

fn is_real(place: Place<'_>) -> bool {
    let system = SYSTEM.take();
    let is_real = system.is_none_or(|system| system.is_real(place));
    SYSTEM.set(system);
    is_real
}

/// Whether `path` begins with a slash, and names a real file only without it. A node's working directory is `/`, so that is what
/// `current_dir().join(..)` gives. The path is then not empty, and its rest is a [`Text`] too.
///
/// # Safety
/// As for [`text`].
pub(super) unsafe fn is_in_package(at: c_int, path: Text) -> bool {
    // SAFETY: The caller promises this, and the first byte is not the last.
    is_node()
        && at == AT_FDCWD
        && unsafe {
            place(at, path).1.has_root()
                && !is_real(place(at, path))
                && is_real(place(at, path.add(1)))
        }
}

fn plain(status: Status) -> libc::stat {
    let Status { device, inode, mode, names, length, modified, .. } = status;
    // SAFETY: It consists of integers.
    let mut it: libc::stat = unsafe { std::mem::zeroed() };
    (it.st_dev, it.st_ino, it.st_mode, it.st_nlink) = (device, inode, mode, nlink_t::from(names));
    (it.st_size, it.st_blocks, it.st_blksize) =
        (length as i64, length.div_ceil(512) as i64, BLOCK.into());
    [it.st_atime, it.st_mtime, it.st_ctime] = [modified.as_secs() as i64; 3];
    [it.st_atime_nsec, it.st_mtime_nsec, it.st_ctime_nsec] = [modified.subsec_nanos().into(); 3];
    it
}

fn extended(status: Status) -> libc::statx {
    let Status { device, inode, mode, names, length, created, modified } = status;
    // SAFETY: It consists of integers.
    let mut it: libc::statx = unsafe { std::mem::zeroed() };
    (it.stx_mask, it.stx_dev_major, it.stx_dev_minor) =
        (STATX_BASIC_STATS | STATX_BTIME, major(device), minor(device));
    (it.stx_ino, it.stx_mode, it.stx_nlink) = (inode, mode as u16, names);
    (it.stx_size, it.stx_blocks, it.stx_blksize) = (length, length.div_ceil(512), BLOCK.into());
    for (to, time) in [(&mut it.stx_btime, created), (&mut it.stx_mtime, modified)] {
        (to.tv_sec, to.tv_nsec) = (time.as_secs() as i64, time.subsec_nanos());
    }
    [it.stx_atime, it.stx_ctime] = [it.stx_mtime; 2];
    it
}

replace! {
    fn openat | openat64(at: c_int, path: Text, flags: c_int, mode: mode_t) -> c_int {
        when is_in_package(at, path) => openat(at, path.add(1), flags, mode),
        |system| flags & (O_ACCMODE | O_CREAT | O_TRUNC) != 0 || !system.is_real(place(at, path)) => {
            system.open(place(at, path), flags, if flags & O_CREAT == 0 { 0 } else { mode })
        },
    }
    fn open | open64(path: Text, flags: c_int, mode: mode_t) -> c_int {
        when is_node() => openat(AT_FDCWD, path, flags, mode),
    }
    fn __open_2 | __open64_2(path: Text, flags: c_int) -> c_int {
        when is_node() => open(path, flags, 0),
    }
    fn __openat_2 | __openat64_2(at: c_int, path: Text, flags: c_int) -> c_int {
        when is_node() => openat(at, path, flags, 0),
    }
    fn creat | creat64(path: Text, mode: mode_t) -> c_int {
        when is_node() => open(path, O_CREAT | O_WRONLY | O_TRUNC, mode),
    }
    fn lseek | lseek64(fd: c_int, by: i64, from: c_int) -> isize {
        |system| is_simulated(fd) => Ok(system.seek(fd, by, from)? as isize),
    }
    fn ftruncate | ftruncate64(fd: c_int, length: u64) -> c_int {
        |system| true => done(system.resize(fd, length)),
    }
    fn fallocate | fallocate64(fd: c_int, mode: c_int, at: u64, count: u64) -> c_int {
        |system| true => done(system.allocate(fd, mode, at..at.saturating_add(count))),
    }
    fn posix_fallocate | posix_fallocate64(fd: c_int, at: u64, count: u64) -> c_int {
        when is_node() => if fallocate(fd, 0, at, count) == 0 { 0 } else { *__errno_location() },
    }
    fn posix_fadvise | posix_fadvise64(fd: c_int, at: i64, count: i64, advice: c_int) -> c_int {
        when is_simulated(fd) => 0,
    }
    fn fsync | fdatasync(fd: c_int) -> c_int {
        |system| true => done(system.sync(fd)),
    }
    // It only starts write-back, and makes nothing durable.
    fn sync_file_range(fd: c_int, at: i64, count: i64, flags: c_uint) -> c_int {
        |system| is_simulated(fd) => done(system.status(place(fd, null()), 0)),
    }
    fn readahead(fd: c_int, at: i64, count: usize) -> isize {
        when is_simulated(fd) => 0,
    }
    fn flock(fd: c_int, how: c_int) -> c_int {
        |system| true => done(system.lock(fd, how)),
    }
    // The result is an address, or -1. A backtrace maps the real program privately.
    fn mmap | mmap64(at: *mut c_void, length: usize, access: c_int, flags: c_int, fd: c_int, offset: i64) -> isize {
        |system| flags & MAP_ANONYMOUS == 0 && (is_simulated(fd) || flags & MAP_SHARED != 0 && access & PROT_WRITE != 0) => {
            system.map(fd).map(|()| mmap(at, length, access, flags | MAP_ANONYMOUS, -1, 0))
        },
    }

    // Before 2.33, glibc has no `stat` that could be looked up. So real files get the system call.
    fn fstatat | fstatat64(at: c_int, path: Text, to: *mut libc::stat, flags: c_int) -> c_int {
        when is_in_package(at, path) => fstatat(at, path.add(1), to, flags),
        when !is_node() || is_real(place(at, path)) => {
            syscall(SYS_newfstatat, c_long::from(at), path, to, c_long::from(flags)) as c_int
        },
        |system| true => done(system.status(place(at, path), flags).map(|it| to.write(plain(it)))),
    }
    fn stat | stat64(path: Text, to: *mut libc::stat) -> c_int {
        when true => fstatat(AT_FDCWD, path, to, 0),
    }
    fn lstat | lstat64(path: Text, to: *mut libc::stat) -> c_int {
        when true => fstatat(AT_FDCWD, path, to, AT_SYMLINK_NOFOLLOW),
    }
    fn fstat | fstat64(fd: c_int, to: *mut libc::stat) -> c_int {
        when true => if fd < 0 { failed(EBADF) } else { fstatat(fd, c"".as_ptr(), to, AT_EMPTY_PATH) },
    }
    // The standard library passes null to see whether the call exists.
    fn statx(at: c_int, path: Text, flags: c_int, mask: c_uint, to: *mut libc::statx) -> c_int {
        when is_in_package(at, path) => statx(at, path.add(1), flags, mask, to),
        |system| !to.is_null() && !system.is_real(place(at, path)) => {
            done(system.status(place(at, path), flags).map(|it| to.write(extended(it))))
        },
    }
    fn faccessat(at: c_int, path: Text, mode: c_int, flags: c_int) -> c_int {
        when is_in_package(at, path) => faccessat(at, path.add(1), mode, flags),
        |system| !system.is_real(place(at, path)) => done(system.status(place(at, path), flags)),
    }
    fn access(path: Text, mode: c_int) -> c_int {
        when is_node() => faccessat(AT_FDCWD, path, mode, 0),
    }
    fn readlinkat(at: c_int, path: Text, to: *mut u8, room: usize) -> isize {
        when is_in_package(at, path) => readlinkat(at, path.add(1), to, room),
        |system| !system.is_real(place(at, path)) => Ok(put(system.read_link(place(at, path))?.as_bytes(), to, room)),
    }
    fn readlink(path: Text, to: *mut u8, room: usize) -> isize {
        when is_node() => readlinkat(AT_FDCWD, path, to, room),
    }
    // `dlsym` may find an old version, which does not accept null.
    fn realpath(path: Text, to: *mut u8) -> *mut u8 {
        when to.is_null() => {
            let mut buffer = [0; PATH_MAX as usize];
            let found = realpath(path, buffer.as_mut_ptr());
            if found.is_null() { found } else { strdup(found.cast()).cast() }
        },
        when is_in_package(AT_FDCWD, path) => realpath(path.add(1), to),
        |system| !system.is_real(place(AT_FDCWD, path)) => {
            put_text(&system.canonical(place(AT_FDCWD, path))?, to, PATH_MAX as usize)
        },
    }
    fn getcwd(to: *mut u8, room: usize) -> *mut u8 {
        when is_node() && to.is_null() => {
            let block = malloc(room.max(2));
            if block.is_null() { failed(ENOMEM) } else { getcwd(block.cast(), 2) }
        },
        |system| true => put_text("/", to, room),
    }

    fn mkdirat(at: c_int, path: Text, mode: mode_t) -> c_int {
        |system| true => done(system.create_folder(place(at, path), mode)),
    }
    fn mkdir(path: Text, mode: mode_t) -> c_int {
        when is_node() => mkdirat(AT_FDCWD, path, mode),
    }
    fn unlinkat(at: c_int, path: Text, flags: c_int) -> c_int {
        |system| true => done(system.remove(place(at, path), flags & AT_REMOVEDIR != 0)),
    }
    fn unlink(path: Text) -> c_int {
        when is_node() => unlinkat(AT_FDCWD, path, 0),
    }
    fn rmdir(path: Text) -> c_int {
        when is_node() => unlinkat(AT_FDCWD, path, AT_REMOVEDIR),
    }
    fn remove(path: Text) -> c_int {
        when is_node() => if unlink(path) == 0 { 0 } else { rmdir(path) },
    }
    fn renameat2(at: c_int, from: Text, to_at: c_int, to: Text, flags: c_uint) -> c_int {
        |system| true => done(system.rename(place(at, from), place(to_at, to), flags)),
    }
    fn renameat(at: c_int, from: Text, to_at: c_int, to: Text) -> c_int {
        when is_node() => renameat2(at, from, to_at, to, 0),
    }
    fn rename(from: Text, to: Text) -> c_int {
        when is_node() => renameat(AT_FDCWD, from, AT_FDCWD, to),
    }
    fn linkat(at: c_int, from: Text, to_at: c_int, to: Text, flags: c_int) -> c_int {
        |system| true => done(system.link(place(at, from), place(to_at, to))),
    }
    fn link(from: Text, to: Text) -> c_int {
        when is_node() => linkat(AT_FDCWD, from, AT_FDCWD, to, 0),
    }
    fn symlinkat(target: Text, at: c_int, path: Text) -> c_int {
        |system| true => done(system.symlink(text(target).as_ref(), place(at, path))),
    }
    fn symlink(target: Text, path: Text) -> c_int {
        when is_node() => symlinkat(target, AT_FDCWD, path),
    }
    fn fchmodat(at: c_int, path: Text, mode: mode_t, flags: c_int) -> c_int {
        |system| true => done(system.set_mode(place(at, path), mode)),
    }
    fn chmod(path: Text, mode: mode_t) -> c_int {
        when is_node() => fchmodat(AT_FDCWD, path, mode, 0),
    }
    fn fchmod(fd: c_int, mode: mode_t) -> c_int {
        when is_node() => fchmodat(fd, null(), mode, 0),
    }

    // Owners and times cannot be set. These calls only need the file to exist.
    fn fchownat(at: c_int, path: Text, user: uid_t, group: gid_t, flags: c_int) -> c_int {
        |system| true => done(system.status(place(at, path), flags)),
    }
    fn chown | lchown(path: Text, user: uid_t, group: gid_t) -> c_int {
        when is_node() => fchownat(AT_FDCWD, path, 0, 0, AT_SYMLINK_NOFOLLOW),
    }
    fn fchown(fd: c_int, user: uid_t, group: gid_t) -> c_int {
        when is_node() => fchownat(fd, null(), 0, 0, 0),
    }
    fn utimensat(at: c_int, path: Text, times: *const c_void, flags: c_int) -> c_int {
        when is_node() => fchownat(at, path, 0, 0, flags),
    }
    fn utime | utimes | lutimes(path: Text, times: *const c_void) -> c_int {
        when is_node() => chown(path, 0, 0),
    }
    fn futimens | futimes(fd: c_int, times: *const c_void) -> c_int {
        when is_node() => fchown(fd, 0, 0),
    }
}
