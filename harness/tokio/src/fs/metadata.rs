//! Stand-ins for the types of `std::fs` that only the operating system can make.

use std::io;
#[cfg(unix)]
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::time::{SystemTime, UNIX_EPOCH};

use orrery_kernel::{Entry, Status, Tree};

/// Like `std::fs::Metadata`.
#[derive(Clone, Debug)]
pub struct Metadata {
    kind: FileType,
    status: Status,
}

impl Metadata {
    pub(super) fn of(entry: Entry, tree: &Tree) -> Self {
        let kind = FileType {
            is_file: matches!(entry, Entry::File(_)),
            is_dir: matches!(entry, Entry::Folder(_)),
        };
        Self { kind, status: tree.status(entry) }
    }

    /// The length of a file in bytes.
    #[expect(clippy::len_without_is_empty, reason = "the standard type has none")]
    pub fn len(&self) -> u64 {
        self.status.length
    }

    /// Its type.
    pub const fn file_type(&self) -> FileType {
        self.kind
    }

    /// Whether it is a file.
    pub const fn is_file(&self) -> bool {
        self.kind.is_file()
    }

    /// Whether it is a directory.
    pub const fn is_dir(&self) -> bool {
        self.kind.is_dir()
    }

    /// Whether it is a symbolic link.
    pub const fn is_symlink(&self) -> bool {
        self.kind.is_symlink()
    }

    /// Its permissions.
    pub fn permissions(&self) -> Permissions {
        Permissions(self.status.mode)
    }

    /// When a file was created, by the node's wall clock.
    pub fn created(&self) -> io::Result<SystemTime> {
        Ok(UNIX_EPOCH + self.status.created)
    }

    /// When a file's content last changed, by the node's wall clock.
    pub fn modified(&self) -> io::Result<SystemTime> {
        Ok(UNIX_EPOCH + self.status.modified)
    }

    /// The same as [`modified`](Self::modified): reads are not recorded.
    pub fn accessed(&self) -> io::Result<SystemTime> {
        self.modified()
    }
}

#[cfg(unix)]
macro_rules! fields {
    ($($($name:ident)+: $type:ty = |$status:pat_param| $value:expr;)*) => {$($(
        fn $name(&self) -> $type {
            let $status = self.status;
            $value
        }
    )+)*};
}

#[cfg(unix)]
impl MetadataExt for Metadata {
    fields! {
        dev rdev: u64 = |_| 0;
        uid gid: u32 = |_| 0;
        ino: u64 = |it| it.inode;
        mode: u32 = |it| it.mode;
        nlink: u64 = |it| it.names.into();
        size: u64 = |it| it.length;
        blksize: u64 = |_| 4096;
        blocks: u64 = |it| it.length.div_ceil(512);
        atime mtime ctime: i64 = |it| it.modified.as_secs().cast_signed();
        atime_nsec mtime_nsec ctime_nsec: i64 = |it| it.modified.subsec_nanos().into();
    }
}

/// Like `std::fs::FileType`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FileType {
    is_file: bool,
    is_dir: bool,
}

impl FileType {
    /// Whether it is a file.
    pub const fn is_file(&self) -> bool {
        self.is_file
    }

    /// Whether it is a directory.
    pub const fn is_dir(&self) -> bool {
        self.is_dir
    }

    /// Whether it is a symbolic link.
    pub const fn is_symlink(&self) -> bool {
        !self.is_file && !self.is_dir
    }
}

/// Like `std::fs::Permissions` on Unix. They are stored, but not enforced: a node runs as root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Permissions(u32);

const WRITABLE: u32 = 0o222;

impl Permissions {
    /// Permissions with these bits, such as `0o600`.
    pub fn from_mode(mode: u32) -> Self {
        Self(mode)
    }

    /// The bits. Those from [`Metadata`] include the file's type.
    pub fn mode(&self) -> u32 {
        self.0
    }

    /// Replaces the bits.
    pub fn set_mode(&mut self, mode: u32) {
        self.0 = mode;
    }

    /// Whether no user may write.
    pub fn readonly(&self) -> bool {
        self.0 & WRITABLE == 0
    }

    /// Forbids or allows writing for all users.
    pub fn set_readonly(&mut self, readonly: bool) {
        self.0 = if readonly { self.0 & !WRITABLE } else { self.0 | WRITABLE };
    }
}

#[cfg(unix)]
impl From<std::fs::Permissions> for Permissions {
    fn from(permissions: std::fs::Permissions) -> Self {
        Self(permissions.mode())
    }
}
