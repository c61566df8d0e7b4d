//! Which new, changed and removed names survive a power failure.

use super::{Change, Crash, FileSystem, Files};
use crate::tree::{Entry, Move, Tree};
use crate::wire::{Inode, Item, Record};

struct NameChange<'a> {
    change: Change<'a>,
    effect: Move,
    /// Whether it is a rename onto an existing name.
    replaces: bool,
}

pub(super) struct Names<'a> {
    file_system: FileSystem,
    all: Vec<NameChange<'a>>,
    /// The indexes of those that no sync has covered.
    unsynced: Vec<usize>,
    /// The place up to which ext4 has committed its journal.
    committed: Option<usize>,
}

impl<'a> Names<'a> {
    pub(super) const fn new(file_system: FileSystem) -> Self {
        Self { file_system, all: vec![], unsynced: vec![], committed: None }
    }

    pub(super) const fn are_durable(&self) -> bool {
        self.unsynced.is_empty()
    }

    pub(super) fn add(&mut self, change: Change<'a>, tree: &mut Tree) {
        let replaces =
            matches!(change.record, Record::Rename { to, .. } if tree.entry(to).is_some());
        let Some(effect) = tree.apply(change.record) else { return };
        if !matches!(
            change.record,
            Record::Create {
                file: Item::RealFolder { .. } | Item::RealFile { .. } | Item::RealLink { .. }
            }
        ) {
            self.unsynced.push(self.all.len());
        }
        self.all.push(NameChange { change, effect, replaces });
    }

    /// A sync of this file or folder has succeeded. `new_length` is the place at which its length has last changed.
    pub(super) fn sync(&mut self, file: &Inode, new_length: Option<usize>, tree: &Tree) {
        let Some(entry) = file.number.map(Entry::File).or_else(|| tree.entry(&file.path)) else {
            return;
        };
        match self.file_system {
            // A name needs a sync of its folder (fsync(2)).
            FileSystem::Posix => {
                self.unsynced.retain(|index| !self.all[*index].effect.is_in(entry));
            }
            // The sync commits the journal up to the last change of this inode (fsync.c, `ext4_sync_file`).
            FileSystem::Ext4 => {
                let mut unsynced = self.unsynced.iter().map(|index| &self.all[*index]);
                let last = unsynced.rfind(|it| it.effect.entry == entry || it.effect.is_in(entry));
                self.committed = self.committed.max(new_length).max(last.map(|it| it.change.place));
                self.unsynced.retain(|index| Some(self.all[*index].change.place) > self.committed);
            }
        }
    }

    /// All changes up to this place have reached the disk.
    pub(super) fn commit(&mut self, place: Option<usize>) {
        self.committed = self.committed.max(place);
        self.unsynced.retain(|index| Some(self.all[*index].change.place) > place);
    }

    /// The changes that survive. Tells the files what must have reached the disk before these.
    pub(super) fn survive(mut self, crash: &mut Crash<'_>, files: &mut Files<'_>) -> Vec<Move> {
        let lost = self.unsynced.split_off(crash.survivors(self.unsynced.len()));
        crash.note_loss(
            "lost",
            "the folder was not synced",
            lost.iter().map(|index| self.all[*index].change.record),
        );
        // A name that survives without a sync was in a periodic commit of the journal, which has the earlier truncations too
        // (ext4.rst, `commit`). POSIX does not promise that, but SQLite's rollback needs it.
        if let Some(last) = self.unsynced.last() {
            for contents in files.values_mut() {
                contents.keep_truncations_before(self.all[*last].change.place);
            }
        }
        for index in lost.into_iter().rev() {
            self.all.remove(index);
        }
        if self.file_system == FileSystem::Ext4 {
            // A file that replaces another is written before its rename is committed (ext4.rst, `auto_da_alloc`).
            for rename in self.all.iter().filter(|it| it.replaces) {
                if let Entry::File(number) = rename.effect.entry {
                    files.entry(Some(number)).or_default().sync_before(rename.change.place);
                }
            }
            // The journal has the metadata of all files, in one order (ext4.rst, "Data Mode").
            if let Some(committed) = self.committed.max(self.all.last().map(|it| it.change.place)) {
                for contents in files.values_mut() {
                    contents.keep_resizes_before(committed);
                    // A file that was truncated, rewritten and closed is written before the next commit (ext4.rst, `auto_da_alloc`).
                    contents.sync_rewrites_before(committed);
                }
            }
        }
        self.all.into_iter().map(|it| it.effect).collect()
    }
}
