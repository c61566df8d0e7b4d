//! Writes what programs have left unsynced, as Linux does by default.
//!
//! Every five seconds, ext4 commits its journal (`commit` in `Documentation/admin-guide/ext4.rst`), and the flusher writes the pages
//! that have been dirty for thirty (`dirty_writeback_centisecs` and `dirty_expire_centisecs` in `Documentation/admin-guide/sysctl/vm.rst`).
//! One [`Record::WriteBack`] stands for both, and a [crash](crate::crash) finds out what it has covered.
//!
//! A file that was truncated to nothing does not wait for the flusher. ext4 begins to write it at its next close (`auto_da_alloc` in
//! `ext4.rst`). So after `echo two > state`, the next commit has the new contents. A [`Record::Close`] marks that close.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::files::OpenFile;
use crate::mounts::Mount;
use crate::wire::Record;
use crate::{Entry, Kernel};

const PERIOD: Duration = Duration::from_secs(5);
pub(crate) const EXPIRY: Duration = Duration::from_secs(30);
/// So many writebacks after a change, it has surely expired.
pub(crate) const PERIODS_TO_EXPIRY: usize = 7;

#[derive(Default)]
pub(crate) struct Writeback {
    is_on: bool,
    pub due: Option<Duration>,
    /// How many more the latest change needs.
    remaining: usize,
    /// The files that were truncated to nothing, and not closed since.
    emptied: BTreeSet<Entry>,
}

impl Writeback {
    /// After a kill, the page cache may have changes that have expired meanwhile.
    pub(crate) fn new(is_on: bool, has_cache: bool, now: Duration) -> Self {
        if is_on && has_cache {
            Self { is_on, due: Some(now), remaining: PERIODS_TO_EXPIRY, ..Self::default() }
        } else {
            Self { is_on, ..Self::default() }
        }
    }

    pub(crate) fn note_change(&mut self, now: Duration) {
        if self.is_on {
            self.due.get_or_insert(now + PERIOD);
            self.remaining = PERIODS_TO_EXPIRY;
        }
    }
}

impl Kernel {
    /// The program has truncated this file to nothing.
    pub fn note_emptied(&mut self, entry: Entry) {
        if self.writeback.is_on {
            self.writeback.emptied.insert(entry);
        }
    }

    /// The last descriptor of `file` is closed.
    pub(crate) fn write_back_if_rewritten(&mut self, file: &OpenFile) {
        if self.writeback.emptied.remove(&file.entry)
            && !self.tree.content(file.entry).is_empty()
            && Mount::of_path(&file.path).is_durable()
            && let Ok(file) = self.inode(file.entry, file.path.clone())
        {
            self.record(Record::Close { file });
        }
    }

    pub(crate) fn write_back_if_due(&mut self) {
        if self.writeback.due.take_if(|due| *due <= self.now).is_none() {
            return;
        }
        self.writeback.remaining -= 1;
        if self.writeback.remaining > 0 {
            self.writeback.due = Some(self.now + PERIOD);
        }
        self.disk.append(Record::WriteBack { time: self.wall }, &mut self.outbox);
        self.disk.sync_in_background(&mut self.outbox);
    }
}
