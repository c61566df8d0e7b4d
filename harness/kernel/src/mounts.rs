//! The file systems of a machine. This table decides what programs learn about them, and what a power failure leaves.

use std::io;

use crate::Errno;
use crate::wire::Record;

#[derive(Debug, PartialEq, Eq)]
pub struct Mount {
    /// Empty if its files have no paths.
    pub path: &'static str,
    pub source: &'static str,
    /// The type of its file system, and the number for that in statfs(2).
    pub kind: &'static str,
    pub magic: u64,
    /// The parts of its device number. Only a disk has a major one.
    pub major: u8,
    pub minor: u8,
    /// In bytes.
    pub capacity: u64,
}

const TMPFS: u64 = 0x0102_1994;
/// Half of a machine's memory, as tmpfs(5) has by default.
const TMPFS_SIZE: u64 = 512 << 20;

pub const DISK: Mount = Mount {
    path: "/",
    source: "/dev/sda1",
    kind: "ext4",
    magic: 0xef53,
    major: 8,
    minor: 1,
    capacity: 64 << 30,
};
pub const DEVICES: Mount = Mount::in_memory("/dev", "devtmpfs", TMPFS, 5, TMPFS_SIZE);
pub const PROC: Mount = Mount::in_memory("/proc", "proc", 0x9fa0, 20, 0);
pub const SOCKETS: Mount = Mount::in_memory("", "sockfs", 0x534f_434b, 8, 0);
pub const PIPES: Mount = Mount::in_memory("", "pipefs", 0x5049_5045, 13, 0);
pub const ANONYMOUS: Mount = Mount::in_memory("", "anon_inodefs", 0x0904_1934, 14, 0);

/// Each comes after the one that it is mounted on.
pub(crate) static MOUNTS: [Mount; 9] = [
    DISK,
    DEVICES,
    Mount::in_memory("/dev/shm", "tmpfs", TMPFS, 22, TMPFS_SIZE),
    PROC,
    Mount::in_memory("/run", "tmpfs", TMPFS, 23, TMPFS_SIZE),
    Mount::in_memory("/sys", "sysfs", 0x6265_6572, 21, 0),
    SOCKETS,
    PIPES,
    ANONYMOUS,
];

impl Mount {
    const fn in_memory(
        path: &'static str,
        kind: &'static str,
        magic: u64,
        minor: u8,
        capacity: u64,
    ) -> Self {
        Self { path, source: kind, kind, magic, major: 0, minor, capacity }
    }

    /// Those that are part of the tree of files.
    pub fn visible() -> impl DoubleEndedIterator<Item = &'static Self> {
        MOUNTS.iter().filter(|mount| !mount.path.is_empty())
    }

    /// The mount of an absolute path without `..` and symbolic links.
    pub fn of_path(path: &str) -> &'static Self {
        let is_inside = |rest: &str| rest.is_empty() || rest.starts_with('/');
        Self::visible()
            .rfind(|mount| path.strip_prefix(mount.path).is_some_and(is_inside))
            .unwrap_or(&DISK)
    }

    /// A file never leaves its mount, so any path that it once had will do.
    pub(crate) fn of_record(record: &Record) -> &'static Self {
        Self::of_path(record.path().unwrap_or("/"))
    }

    pub fn of_device(device: u64) -> &'static Self {
        MOUNTS.iter().find(|mount| mount.device() == device).unwrap_or(&DISK)
    }

    /// `st_dev`. It also serves as the id of the mount.
    pub fn device(&self) -> u64 {
        u64::from(self.major) << 8 | u64::from(self.minor)
    }

    /// Whether its files can survive a power failure.
    pub const fn is_durable(&self) -> bool {
        self.major > 0
    }
}

/// A link or a rename needs both names on one mount.
pub fn check_same_mount(from: &str, to: &str) -> io::Result<()> {
    if Mount::of_path(from) == Mount::of_path(to) { Ok(()) } else { Errno::CrossDevice.fail() }
}

/// A mount point can be neither removed nor renamed.
pub(crate) fn check_no_mount_point(path: &str) -> io::Result<()> {
    if Mount::of_path(path).path == path {
        return Errno::Busy.fail();
    }
    Ok(())
}
