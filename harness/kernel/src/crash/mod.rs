//! What a file system has on its disk after a crash.
//!
//! The engine has decided which records since its last sync survive, and which are torn or missing. But its sync covers all
//! records, and that of a file covers only this file. So more may be lost here.
//!
//! The rules name their sources:
//!
//! - fsync(2) is the manual page of Linux.
//! - ext4.rst and fsync.c are `Documentation/admin-guide/ext4.rst` and `fs/ext4/fsync.c` in the source of Linux.
//! - Rebello et al. 2020 is "Can applications recover from fsync failures?" (USENIX ATC).

mod contents;
mod names;

use std::collections::BTreeMap;

use orrery_sim::JournalRef;
use orrery_sim::journal::Damage;

use crate::label;
use crate::mounts::Mount;
use crate::recovery::Recovered;
use crate::tree::Tree;
use crate::wire::{Bytes, Item, Record};
use crate::writeback::{EXPIRY, PERIODS_TO_EXPIRY};
use contents::Contents;
use names::Names;

/// The rules by which unsynced changes survive a power failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileSystem {
    /// A sync covers only its own file or folder. A file may have a new length without the data.
    Posix,
    /// ext4 with its default options. The sync of a file also covers its name. An append, and a rename that replaces a file,
    /// survive only with their data.
    Ext4,
}

/// A record, and what the crash has done to it.
#[derive(Clone, Copy)]
struct Change<'a> {
    place: usize,
    record: &'a Record,
    damage: Option<Damage>,
}

/// One failure of the machine.
struct Crash<'a> {
    file_system: FileSystem,
    /// Whether the disk was writing sectors in any order. Otherwise each file keeps its changes up to some point.
    is_unordered: bool,
    /// Draws a random number below its argument.
    below: &'a mut dyn FnMut(u64) -> u64,
    losses: Vec<String>,
}

impl Crash<'_> {
    /// How many of so many changes survive: all of them half of the time.
    fn survivors(&mut self, count: usize) -> usize {
        if count == 0 || (self.below)(2) == 0 { count } else { (self.below)(count as u64) as usize }
    }

    fn note_loss<'a>(
        &mut self,
        what: &str,
        why: &str,
        records: impl IntoIterator<Item = &'a Record>,
    ) {
        // One line has all files that share a reason.
        let start = format!("orrery: {what} in the crash, because {why}: ");
        let Some(changes) = label::changes(records.into_iter()) else { return };
        match self.losses.iter_mut().find(|line| line.starts_with(&start)) {
            Some(line) => line.insert_str(line.len() - 1, &format!("; {changes}")),
            None => self.losses.push(format!("{start}{changes}\n")),
        }
    }
}

/// The records that may have reached the disk. Only contents can have gaps.
fn changes(journal: JournalRef<'_, Record>, file_system: FileSystem) -> Vec<Change<'_>> {
    let mut changes = vec![];
    let mut has_gap = false;
    for (place, (record, read)) in journal.as_written().zip(journal.entries()).enumerate() {
        let damage = read.err();
        has_gap |= damage.is_some();
        match record {
            Record::Write { .. } | Record::Resize { .. } => {}
            // This sync has not ended.
            _ if record.is_sync() && has_gap => continue,
            // The copy of a real file gets its name only with its data.
            Record::Create { file: Item::RealFile { .. } } if has_gap => break,
            // ext4 commits names in order with lengths, and after the data of those (ext4.rst, `data=ordered`).
            _ if damage.is_some() || has_gap && file_system == FileSystem::Ext4 => break,
            _ => {}
        }
        changes.push(Change { place, record, damage });
    }
    changes
}

/// For the place of each sync that has failed, whether it has dropped its pages.
fn failed_syncs(changes: &[Change<'_>]) -> BTreeMap<usize, bool> {
    let mut failed = BTreeMap::new();
    for change in changes {
        if let Record::Create { file: Item::FailedSync { distance, drops_pages } } = change.record {
            failed.insert(change.place.saturating_sub(*distance), *drops_pages);
        }
    }
    failed
}

pub fn recover(
    journal: JournalRef<'_, Record>,
    file_system: FileSystem,
    below: &mut dyn FnMut(u64) -> u64,
) -> Recovered {
    let is_damaged = journal.is_damaged();
    let crash = Crash { file_system, is_unordered: is_damaged, below, losses: vec![] };
    recover_changes(
        &changes(journal, file_system),
        journal.kept_unsynced_writes() && !is_damaged,
        crash,
    )
}

/// What a traced node finds after a power failure that has damaged no record. It serves tests without an engine.
pub fn recover_undamaged(
    records: &[Record],
    file_system: FileSystem,
    below: &mut dyn FnMut(u64) -> u64,
) -> Recovered {
    let changes: Vec<_> = records
        .iter()
        .enumerate()
        .map(|(place, record)| Change { place, record, damage: None })
        .collect();
    let crash = Crash { file_system, is_unordered: false, below, losses: vec![] };
    recover_changes(&changes, false, crash)
}

fn recover_changes(changes: &[Change<'_>], is_cached: bool, mut crash: Crash<'_>) -> Recovered {
    let mut entries = vec![];
    for change in changes {
        if let Record::Entry(bytes) = change.record {
            entries.push(bytes.0.clone());
        }
    }
    let mut tree = Tree::default();
    // The page cache belongs to the machine, and outlives a process.
    if is_cached {
        for change in changes {
            tree.apply(change.record);
        }
        return Recovered { entries, tree, image: None, losses: String::new(), has_cache: true };
    }

    let is_on_disk = |change: &Change<'_>| Mount::of_record(change.record).is_durable();
    let (on_disk, in_memory): (Vec<_>, Vec<_>) = changes.iter().copied().partition(is_on_disk);
    let (names, mut files) = follow(&on_disk, crash.file_system, &mut tree);
    let is_certain = !crash.is_unordered
        && in_memory.is_empty()
        && names.are_durable()
        && files.values().all(Contents::is_durable);
    let moves = names.survive(&mut crash, &mut files);
    for contents in files.values() {
        contents.survive(&mut crash, &mut tree);
    }
    let created = in_memory
        .iter()
        .map(|change| change.record)
        .filter(|record| matches!(record, Record::Create { file: Item::File(_) }));
    crash.note_loss("lost", "its file system is in memory", created);
    let losses = crash.losses.concat();
    if is_certain {
        return Recovered { entries, tree, image: None, losses, has_cache: false };
    }
    let mut image = std::mem::take(&mut tree).image(moves.into_iter());
    for record in &image {
        tree.apply(record);
    }
    image.extend(entries.iter().map(|entry| Record::Entry(Bytes(entry.clone()))));
    Recovered { entries, tree, image: Some(image), losses, has_cache: false }
}

/// The changes of each file, by its number.
type Files<'a> = BTreeMap<Option<u64>, Contents<'a>>;

/// Finds out what the syncs have covered. The tree gets all names, but no contents.
fn follow<'a>(
    changes: &[Change<'a>],
    file_system: FileSystem,
    tree: &mut Tree,
) -> (Names<'a>, Files<'a>) {
    let failed = failed_syncs(changes);
    let mut names = Names::new(file_system);
    let mut files = Files::new();
    let mut writebacks = vec![];
    for change in changes {
        match change.record {
            Record::Write { file, .. } | Record::Resize { file, .. } => {
                files.entry(file.number).or_default().add(*change);
            }
            Record::Flush { file } => {
                let contents = files.entry(file.number).or_default();
                match failed.get(&change.place) {
                    Some(true) => contents.drop_pages(),
                    Some(false) => {}
                    None => {
                        contents.sync_before(change.place);
                        names.sync(file, contents.last_new_length(), tree);
                    }
                }
            }
            Record::FlushRange { file, offset, length } if !failed.contains_key(&change.place) => {
                let contents = files.entry(file.number).or_default();
                contents.sync_range(*offset..offset + length);
                names.sync(file, contents.last_new_length(), tree);
            }
            Record::Close { file } => files.entry(file.number).or_default().close(change.place),
            Record::WriteBack { time } => {
                writebacks.push(change.place);
                // The wall clock may have jumped back, so the number of periods counts too.
                let expired = writebacks.iter().rev().nth(PERIODS_TO_EXPIRY - 1).copied();
                names.commit(match file_system {
                    FileSystem::Ext4 => Some(change.place),
                    FileSystem::Posix => expired,
                });
                for contents in files.values_mut() {
                    contents.sync_before(expired.unwrap_or(0));
                    contents.sync_until(time.saturating_sub(EXPIRY));
                }
            }
            _ => names.add(*change, tree),
        }
    }
    (names, files)
}
