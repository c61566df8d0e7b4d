//! What a full or failing disk does to the calls of a program.

use std::collections::{BTreeMap, VecDeque};
use std::io;

use orrery_sim::Position;

use crate::disk::Synced;
use crate::sectors::PAGE;
use crate::wire::{Item, Record};
use crate::{Effect, Entry, Errno, Fd, Kernel};

#[derive(Default)]
pub(crate) struct DiskErrors {
    /// Whether the program gets the error of a sync. Otherwise the node stops.
    pub(crate) are_handled: bool,
    pub(crate) is_full: bool,
    /// The syncs of files and folders that have no answer yet.
    pub(crate) open_syncs: VecDeque<(Position, Entry)>,
    /// How many syncs of each have failed.
    counts: BTreeMap<Entry, u64>,
}

impl DiskErrors {
    pub(crate) fn new(are_handled: bool) -> Self {
        Self { are_handled, ..Self::default() }
    }

    pub(crate) fn count(&self, entry: Entry) -> u64 {
        self.counts.get(&entry).copied().unwrap_or(0)
    }
}

impl Kernel {
    /// Takes the disk's answer to a sync.
    pub(crate) fn synced(&mut self, through: Position, result: Synced) {
        // Writeback keeps its pages, and tries again.
        if result.is_err() && self.disk.concerns_no_program(through) {
            self.writeback.note_change(self.now);
            return self.disk.synced(through, Ok(()));
        }
        let has_failed = result.is_err() && self.is_like_linux;
        let errors = &mut self.disk_errors;
        while let Some((position, entry)) =
            errors.open_syncs.pop_front_if(|(position, _)| *position <= through)
        {
            if has_failed {
                *errors.counts.entry(entry).or_default() += 1;
                let distance = (self.disk.written.0 + 1 - position.0) as usize;
                let file = Item::FailedSync { distance, drops_pages: errors.are_handled };
                self.disk.append(Record::Create { file }, &mut self.outbox);
            }
        }
        if has_failed && !errors.are_handled {
            self.outbox.push(Effect::Stop);
        } else {
            self.disk.synced(through, result);
        }
    }

    /// Ends a sync. Each open file learns once that pages were dropped, also if the failed sync was that of another
    /// (`Documentation/filesystems/vfs.rst` of Linux, "Handling errors during writeback").
    pub fn end_sync(&mut self, fd: Fd) -> io::Result<()> {
        let Ok(file) = self.files.get(fd) else { return Ok(()) };
        let count = self.disk_errors.count(file.entry);
        if std::mem::replace(&mut file.errors_seen, count) == count {
            Ok(())
        } else {
            Errno::DiskFailed.fail()
        }
    }

    /// How many of `count` bytes fit at `offset` of a file with this `length`. On a full disk, it keeps the blocks that it has. So
    /// a write may be short, and the next one fails (write(2)).
    pub(crate) fn room(&mut self, length: u64, offset: u64, count: usize) -> io::Result<usize> {
        if !self.disk_errors.is_full || count == 0 {
            return Ok(count);
        }
        let room = length.next_multiple_of(PAGE).saturating_sub(offset) as usize;
        self.disk.has_failed |= room < count;
        if room == 0 { Errno::DiskFull.fail() } else { Ok(room.min(count)) }
    }
}
