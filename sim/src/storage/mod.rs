//! A node's durable log of records, as in the commit papers.

mod crash;
mod damage;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use serde::Serialize;

use crate::support::data::Data;
use crate::support::sequence::{Iter, Sequence};

pub(crate) use crash::Draws;
pub use damage::{Damage, Damaged, DiskError};

use damage::Overlays;

/// A position in the history of one journal: the number of changes issued up to and including this one. Everything up
/// to a position is durable once [`on_synced`](crate::Node::on_synced) reports it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Position(pub u64);

/// A change to a journal. The node sees it at once. It survives a crash once it is synced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, serde::Deserialize)]
pub enum Change<R> {
    /// Appends a record.
    Append(R),
    /// Keeps only the first `usize` records.
    Truncate(usize),
    /// Replaces all records, such as by a snapshot and the records after it.
    Checkpoint(Vec<R>),
}

/// The journal of one node: the records on its disk, and the changes that have not reached the disk yet.
///
/// Damage to the disk does not change the records. It is kept beside them, so that it can be removed again. Records
/// have checksums, so whoever reads a damaged place detects it.
#[derive(Debug, PartialEq, Eq)]
pub struct Journal<R> {
    /// The records as they were written, damaged or not.
    records: Sequence<R>,
    damage: Overlays,
    /// How many records, from the first on, the node may rely on: a sync covered them, or a starting node read them.
    vouched: usize,
    /// All changes up to here are on the disk.
    durable: Position,
    /// The disk reported all changes up to here as durable.
    synced: Position,
    /// The changes after `durable`.
    pending: VecDeque<Change<R>>,
    /// Whether the node asked to keep its unsynced writes in its last crash.
    pub(crate) kept_unsynced: bool,
}

crate::support::reuse::clone_by_fields! {
    Journal<R: Clone>: records damage vouched durable synced pending kept_unsynced
}

impl<R> Default for Journal<R> {
    fn default() -> Self {
        Self {
            records: Sequence::new(),
            damage: Overlays::default(),
            vouched: 0,
            durable: Position::default(),
            synced: Position::default(),
            pending: VecDeque::new(),
            kept_unsynced: false,
        }
    }
}

impl<R: Data> Journal<R> {
    /// A journal that was read from a real disk.
    pub(crate) fn recovered(records: Vec<R>, position: Position) -> Self {
        let (vouched, records) = (records.len(), records.into());
        Self { records, vouched, durable: position, synced: position, ..Self::default() }
    }

    /// The same disk, with other records in the same places.
    pub(crate) fn with_records<S: Data>(&self, records: Vec<S>) -> Journal<S> {
        let (damage, Self { vouched, synced, .. }) = (self.damage.clone(), self);
        Journal {
            damage,
            vouched: *vouched,
            synced: *synced,
            kept_unsynced: self.kept_unsynced,
            ..Journal::recovered(records, self.durable)
        }
    }

    /// The durable records, oldest first, up to the first that cannot be read. A starting node gets only these, unless
    /// its protocol [handles damage](crate::Node::recovers_from).
    pub fn records(&self) -> Iter<'_, R> {
        self.records.range(0..self.damage.first().unwrap_or(self.records.len()))
    }

    /// All durable places, oldest first: the record, or the reason why it cannot be read.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = Result<&R, Damage>> {
        self.entries_from(0)
    }

    /// Like [`Journal::entries`], but starts at the place `first`. Skipping the places before it costs nothing.
    pub fn entries_from(&self, first: usize) -> impl ExactSizeIterator<Item = Result<&R, Damage>> {
        let last = self.records.len();
        (first.min(last)..last).map(|place| match self.damage.at(place) {
            None => Ok(&self.records[place]),
            Some(damage) => Err(damage),
        })
    }

    /// Why the record at `place` cannot be read; `None` if it can.
    pub(crate) fn damage_at(&self, place: usize) -> Option<Damage> {
        self.damage.at(place)
    }

    /// The durable records as they were written, damaged or not. For display only: nodes must not see them.
    pub const fn as_written(&self) -> &Sequence<R> {
        &self.records
    }

    /// The places that cannot be read, in order.
    pub fn damage(&self) -> impl Iterator<Item = Damaged> {
        self.damage.iter().map(|(place, damage)| Damaged {
            place,
            damage,
            was_durable: place < self.vouched,
        })
    }

    /// Whether any place cannot be read.
    pub fn is_damaged(&self) -> bool {
        self.damage.first().is_some()
    }

    /// Changes that have not reached the disk, oldest first.
    pub fn unsynced(&self) -> impl ExactSizeIterator<Item = &Change<R>> {
        self.pending.iter()
    }

    /// The last position that the disk reported as durable. It is durable unless the disk lied.
    pub const fn synced(&self) -> Position {
        self.synced
    }

    /// The last position that is durable.
    pub const fn durable(&self) -> Position {
        self.durable
    }

    /// The last written position.
    pub fn written(&self) -> Position {
        Position(self.durable.0 + self.pending.len() as u64)
    }

    pub(crate) fn write(&mut self, change: Change<R>) {
        self.pending.push_back(change);
    }

    /// Makes everything up to `through` durable. Returns how many changes the disk reports as durable for the first
    /// time.
    pub(crate) fn sync(&mut self, through: Position) -> u64 {
        let covered = self.promise(through);
        let reaches = through.0.saturating_sub(self.durable.0).min(self.pending.len() as u64);
        if 0 < reaches {
            self.reach_disk(reaches as usize);
            self.vouched = self.records.len();
        }
        covered
    }

    /// Reports everything up to `through` as durable without making it so. Returns how many changes are reported for
    /// the first time.
    pub(crate) fn promise(&mut self, through: Position) -> u64 {
        let covered = through.0.min(self.written().0).saturating_sub(self.synced.0);
        self.synced.0 += covered;
        covered
    }

    /// How many records there would be if everything up to `through` were durable.
    pub(crate) fn len_at(&self, through: Position) -> usize {
        let count = through.0.saturating_sub(self.durable.0) as usize;
        self.pending.iter().take(count).fold(self.records.len(), |len, change| match change {
            Change::Append(_) => len + 1,
            Change::Truncate(keep) => len.min(*keep),
            Change::Checkpoint(records) => records.len(),
        })
    }

    /// Damages the record at `place`, which must exist.
    pub(crate) fn damage_record(&mut self, place: usize, damage: Damage, event: u64) {
        self.damage.insert(place, damage, event);
    }

    /// Removes the damage that the plan caused. Returns whether there was any.
    pub(crate) fn repair(&mut self) -> bool {
        let was_damaged = self.damage.iter().any(|(_, damage)| !damage.is_of_crash());
        self.damage.repair();
        was_damaged
    }

    /// Marks all damage as read by a starting node. Returns the kind of each fault that was not read before, once per
    /// fault.
    pub(crate) fn read(&mut self) -> Vec<Damage> {
        self.damage.read()
    }

    /// Truncates the journal at the first damaged record, if the node relies on neither that record nor a later one.
    /// Logs do this with records that a crash left half-written at their end. Returns the number of records removed.
    pub(crate) fn cut_torn_end(&mut self) -> usize {
        let Some(first) = self.damage.first().filter(|first| self.vouched <= *first) else {
            return 0;
        };
        let cut = self.records.len() - first;
        self.records.truncate(first);
        self.damage.clear();
        cut
    }

    /// Records that a starting node has read all records and relies on them from now on.
    pub(crate) fn rely(&mut self) {
        self.vouched = self.records.len();
    }

    /// Moves the first `count` changes to the disk.
    fn reach_disk(&mut self, count: usize) {
        for change in self.pending.drain(..count) {
            match change {
                Change::Append(record) => self.records.push(record),
                Change::Truncate(keep) => {
                    self.records.truncate(keep);
                    self.damage.truncate(keep);
                    self.vouched = self.vouched.min(keep);
                }
                Change::Checkpoint(replacement) => {
                    self.records = replacement.into();
                    self.damage.clear();
                    self.vouched = self.records.len();
                }
            }
        }
        self.durable.0 += count as u64;
    }
}
