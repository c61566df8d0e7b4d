//! Listings of folders. A simulated `DIR` is a boxed [`Listing`] whose address is made odd, which that of a real one never is. All
//! functions that take a `DIR` are replaced, so the C library never sees such an address.

use std::ptr::null_mut;

use libc::*;

use super::convert::*;
use crate::system::{SYSTEM, Status};

struct Listing {
    fd: c_int,
    entries: Vec<dirent64>,
    next: usize,
}

fn is_listing(folder: *mut DIR) -> bool {
    folder.addr() & 1 == 1
}

fn listing(folder: *mut DIR) -> *mut Listing {
    folder.map_addr(|address| address & !1).cast()
}

fn entry((name, Status { inode, mode, .. }): (String, Status)) -> dirent64 {
    // SAFETY: It consists of integers.
    let mut it: dirent64 = unsafe { std::mem::zeroed() };
    (it.d_ino, it.d_reclen) = (inode, size_of::<dirent64>() as u16);
    it.d_type = match mode & S_IFMT {
        S_IFDIR => DT_DIR,
        S_IFLNK => DT_LNK,
        _ => DT_REG,
    };
    for (to, byte) in it.d_name[..255].iter_mut().zip(name.bytes()) {
        *to = byte as c_char;
    }
    it
}

replace! {
    fn opendir(path: Text) -> *mut DIR {
        when SYSTEM.get().is_some() => {
            let fd = open(path, O_DIRECTORY | O_CLOEXEC);
            if fd < 0 { null_mut() } else { fdopendir(fd) }
        },
    }
    fn fdopendir(fd: c_int) -> *mut DIR {
        |system| is_simulated(fd) => {
            let entries = system.list(fd)?.into_iter().map(entry).collect();
            Ok(Box::into_raw(Box::new(Listing { fd, entries, next: 0 })).map_addr(|address| address | 1).cast())
        },
    }
    fn readdir | readdir64(folder: *mut DIR) -> *mut dirent64 {
        when is_listing(folder) => {
            let Listing { entries, next, .. } = &mut *listing(folder);
            entries.get_mut(*next).inspect(|_| *next += 1).map_or(null_mut(), std::ptr::from_mut)
        },
    }
    fn readdir_r | readdir64_r(folder: *mut DIR, to: *mut dirent64, result: *mut *mut dirent64) -> c_int {
        when is_listing(folder) => ENOSYS,
    }
    fn telldir(folder: *mut DIR) -> isize {
        when is_listing(folder) => (*listing(folder)).next as isize,
    }
    fn seekdir(folder: *mut DIR, to: usize) -> () {
        when is_listing(folder) => (*listing(folder)).next = to,
    }
    fn rewinddir(folder: *mut DIR) -> () {
        when is_listing(folder) => seekdir(folder, 0),
    }
    fn dirfd(folder: *mut DIR) -> c_int {
        when is_listing(folder) => (*listing(folder)).fd,
    }
    fn closedir(folder: *mut DIR) -> c_int {
        when is_listing(folder) => close(Box::from_raw(listing(folder)).fd),
    }
}
