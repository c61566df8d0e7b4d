//! The size of a node's file system. It always has room: a full disk shows in a write or a sync.

use std::ptr::null;

use libc::*;

use super::convert::*;
use super::files::BLOCK;

/// The number of free blocks, and of free inodes. The blocks make 64 GiB.
const FREE: u64 = 1 << 24;

/// A `statfs` or a `statvfs`, with the fields that both have.
macro_rules! space {
    ($type:ty, $longest_name:ident) => {{
        // SAFETY: It consists of integers.
        let mut space: $type = unsafe { std::mem::zeroed() };
        [space.f_bsize, space.f_frsize] = [BLOCK.into(); 2];
        [space.f_blocks, space.f_bfree, space.f_bavail, space.f_files, space.f_ffree] = [FREE; 5];
        space.$longest_name = 255;
        space
    }};
}

fn for_posix() -> libc::statvfs {
    let mut space = space!(libc::statvfs, f_namemax);
    space.f_favail = FREE;
    space
}

fn for_linux() -> libc::statfs {
    let mut space = space!(libc::statfs, f_namelen);
    space.f_type = EXT4_SUPER_MAGIC;
    space
}

replace! {
    fn statvfs | statvfs64(path: Text, to: *mut libc::statvfs) -> c_int {
        |system| system.is_strict() || !system.is_real(place(AT_FDCWD, path)) => {
            if !system.is_real(place(AT_FDCWD, path)) {
                system.status(place(AT_FDCWD, path), 0)?;
            }
            to.write(for_posix());
            Ok(0)
        },
    }
    fn fstatvfs | fstatvfs64(fd: c_int, to: *mut libc::statvfs) -> c_int {
        |system| is_simulated(fd) => done(system.status(place(fd, null()), 0).map(|_| to.write(for_posix()))),
    }
    fn statfs | statfs64(path: Text, to: *mut libc::statfs) -> c_int {
        |system| system.is_strict() || !system.is_real(place(AT_FDCWD, path)) => {
            if !system.is_real(place(AT_FDCWD, path)) {
                system.status(place(AT_FDCWD, path), 0)?;
            }
            to.write(for_linux());
            Ok(0)
        },
    }
    fn fstatfs | fstatfs64(fd: c_int, to: *mut libc::statfs) -> c_int {
        |system| is_simulated(fd) => done(system.status(place(fd, null()), 0).map(|_| to.write(for_linux()))),
    }
}
