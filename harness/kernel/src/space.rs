//! How long files can be, and how much space they take.

use std::collections::BTreeSet;
use std::io;

use crate::mounts::Mount;
use crate::sectors::PAGE;
use crate::{Entry, Errno, Kernel};

/// The length of the longest file of ext4.
const LONGEST: u64 = (1 << 44) - PAGE;
/// The most bytes that a file stores, unless the front end has its own limit. Files are kept in memory.
const MAX_STORED: u64 = 1 << 30;

impl Kernel {
    /// Checks that a file may reach this length, with so many more bytes of data.
    pub(crate) fn check_size(&self, entry: Entry, length: u64, more: u64) -> io::Result<()> {
        let has_room =
            || self.options.is_traced || self.tree.content(entry).stored() + more <= MAX_STORED;
        let fits = length <= MAX_STORED || length <= LONGEST && has_room();
        if fits { Ok(()) } else { Errno::FileTooLarge.fail() }
    }

    /// The bytes in the blocks of a file.
    pub(crate) fn space_of(&self, entry: Entry) -> u64 {
        let content = self.tree.content(entry);
        let allocated = self.allocated.get(&entry).copied().unwrap_or(0);
        content.stored().max(allocated.min(content.len() as u64)).next_multiple_of(PAGE)
    }

    /// The number of files and folders that the node has on a mount, and their space.
    pub fn usage_of(&self, mount: &Mount) -> (u64, u64) {
        let mut entries = BTreeSet::new();
        for ((folder, _), entry) in &self.tree.names {
            if self.tree.path_of(*folder).is_ok_and(|path| Mount::of_path(&path) == mount) {
                entries.insert(*entry);
            }
        }
        (entries.len() as u64, entries.iter().map(|entry| self.space_of(*entry)).sum())
    }
}
