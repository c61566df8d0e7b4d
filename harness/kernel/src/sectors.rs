//! The units in which a disk is written.

/// The bytes that a disk writes atomically, and the unit of direct I/O.
pub(crate) const SECTOR: u64 = 512;
/// The unit of the page cache, and of the space on the disk.
pub(crate) const PAGE: u64 = 4096;
