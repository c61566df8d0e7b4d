//! Which length and which sectors of a file survive a power failure.
//!
//! The length is metadata, and reaches the disk apart from the data (ext4.rst, "Data Mode"). So a header can survive without the
//! length that it names. Unless the file system orders the two, a length can also survive without its data (`data=writeback`).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use orrery_sim::journal::Damage;

use super::{Change, Crash, FileSystem};
use crate::sectors::{PAGE, SECTOR};
use crate::tree::Tree;
use crate::wire::{Bytes, Record};

/// A write or a resize, with the file's length before and after it.
struct Step<'a> {
    change: Change<'a>,
    before: u64,
    after: u64,
    is_dropped: bool,
}

impl Step<'_> {
    const fn is_resize(&self) -> bool {
        matches!(self.change.record, Record::Resize { .. })
    }

    const fn changes_length(&self) -> bool {
        self.before != self.after
    }

    /// The bytes that it writes.
    fn range(&self) -> Range<u64> {
        match self.change.record {
            Record::Write { offset, bytes, .. } => *offset..*offset + bytes.0.len() as u64,
            _ => 0..0,
        }
    }
}

#[derive(Default)]
pub(super) struct Contents<'a> {
    steps: Vec<Step<'a>>,
    /// How many steps a sync has covered, and how many have surely given the file their length.
    synced: usize,
    committed: usize,
    /// For each page that the sync of a range has written, the number of steps at that time.
    synced_pages: BTreeMap<u64, usize>,
    /// The pages that the last such sync has left unwritten, and the number of steps at that time.
    dirty_pages: BTreeSet<u64>,
    examined: usize,
    /// The places at which it was closed after a rewrite.
    closes: Vec<usize>,
}

/// The numbers of the pages with these bytes.
const fn pages_of(bytes: &Range<u64>) -> Range<u64> {
    bytes.start / PAGE..bytes.end.div_ceil(PAGE)
}

impl<'a> Contents<'a> {
    pub(super) fn add(&mut self, change: Change<'a>) {
        let before = self.steps.last().map_or(0, |step| step.after);
        let mut step = Step { change, before, after: before, is_dropped: false };
        step.after = match change.record {
            Record::Resize { length, .. } => *length,
            _ => before.max(step.range().end),
        };
        self.steps.push(step);
    }

    pub(super) fn sync_before(&mut self, place: usize) {
        self.synced = self.synced.max(self.steps.partition_point(|step| step.change.place < place));
        self.committed = self.committed.max(self.synced);
    }

    pub(super) fn close(&mut self, place: usize) {
        self.closes.push(place);
    }

    /// Covers the rewrites that were closed before this place.
    pub(super) fn sync_rewrites_before(&mut self, place: usize) {
        if let Some(&close) = self.closes.iter().rfind(|close| **close < place) {
            self.sync_before(close);
        }
    }

    /// Covers the changes up to this time of the wall clock.
    pub(super) fn sync_until(&mut self, time: Duration) {
        let is_old = |step: &&Step<'_>| match step.change.record {
            Record::Write { file, .. } | Record::Resize { file, .. } => file.time <= time,
            _ => false,
        };
        if let Some(last) = self.steps[self.synced..].iter().rfind(is_old) {
            self.sync_before(last.change.place + 1);
        }
    }

    /// Such a sync writes whole pages, and the metadata that is needed to read them (msync(2), and `O_DSYNC` in open(2)).
    pub(super) fn sync_range(&mut self, bytes: Range<u64>) {
        if self.synced >= self.examined {
            self.dirty_pages.clear();
        }
        for (index, step) in self.steps.iter().enumerate().skip(self.examined.max(self.synced)) {
            self.dirty_pages.extend(pages_of(&step.range()));
            if step.is_resize() {
                self.committed = index + 1;
            }
        }
        self.examined = self.steps.len();
        for page in self.dirty_pages.extract_if(pages_of(&bytes), |_| true) {
            self.synced_pages.insert(page, self.steps.len());
        }
        if self.dirty_pages.is_empty() {
            self.sync_before(usize::MAX);
        }
    }

    /// Adds to the surviving `parts` of a step those that the sync of a range has written.
    fn add_synced_pages(&self, index: usize, parts: &mut Vec<Range<u64>>) {
        let written = self.steps[index].range();
        if parts.contains(&written) {
            return;
        }
        let is_synced =
            |page: u64| self.synced_pages.get(&page).is_some_and(|steps| index < *steps);
        parts.retain(|part| !is_synced(part.start / PAGE));
        for page in pages_of(&written).filter(|page| is_synced(*page)) {
            parts.push((page * PAGE).max(written.start)..((page + 1) * PAGE).min(written.end));
        }
    }

    pub(super) fn keep_resizes_before(&mut self, place: usize) {
        self.commit(|step| step.is_resize() && step.change.place < place);
    }

    pub(super) fn keep_truncations_before(&mut self, place: usize) {
        self.commit(|step| step.after < step.before && step.change.place < place);
    }

    fn commit(&mut self, is_committed: impl Fn(&Step<'_>) -> bool) {
        if let Some(last) = self.steps.iter().rposition(is_committed) {
            self.committed = self.committed.max(last + 1);
        }
    }

    /// A failed sync marks its pages as clean, so no later sync writes them (Rebello et al. 2020).
    pub(super) fn drop_pages(&mut self) {
        for step in &mut self.steps[self.synced..] {
            step.is_dropped = !step.is_resize();
        }
    }

    pub(super) fn last_new_length(&self) -> Option<usize> {
        self.steps.iter().rfind(|step| step.changes_length()).map(|step| step.change.place)
    }

    pub(super) fn is_durable(&self) -> bool {
        self.synced == self.steps.len() && !self.steps.iter().any(|step| step.is_dropped)
    }

    /// Gives the file in `tree` what is on the disk.
    pub(super) fn survive(&self, crash: &mut Crash<'_>, tree: &mut Tree) {
        // A disk without order loses each sector by itself.
        let begun = if crash.is_unordered {
            self.steps.len()
        } else {
            self.committed + crash.survivors(self.steps.len() - self.committed)
        };
        let steps = &self.steps[..begun];
        let (sized, limit) = self.draw_length(steps, crash);
        let mut parts = self.draw_sectors(steps, (sized, limit), crash);
        parts.resize(self.steps.len(), vec![]);
        let mut dropped = vec![];
        let mut torn = vec![];
        let mut lost = vec![];
        for (index, (step, mut parts)) in self.steps.iter().zip(parts).enumerate() {
            self.add_synced_pages(index, &mut parts);
            let record = step.change.record;
            let kept: u64 = parts.iter().map(|part| part.end - part.start).sum();
            match record {
                _ if index >= begun && kept == 0 => lost.push(record),
                Record::Write { file, offset, bytes } if kept < bytes.0.len() as u64 => {
                    if index < sized {
                        tree.apply(&Record::Resize { file: file.clone(), length: step.after });
                    }
                    for part in parts {
                        let bytes = Bytes(
                            bytes.0[(part.start - offset) as usize..(part.end - offset) as usize]
                                .to_vec(),
                        );
                        tree.apply(&Record::Write {
                            file: file.clone(),
                            offset: part.start,
                            bytes: bytes.into(),
                        });
                    }
                    match kept {
                        _ if step.is_dropped => dropped.push(record),
                        0 => lost.push(record),
                        _ => torn.push(record),
                    }
                }
                Record::Resize { .. } if index >= sized => lost.push(record),
                _ => drop(tree.apply(record)),
            }
        }
        crash.note_loss("lost", "a failed sync had dropped it", dropped);
        crash.note_loss("lost", "the file was not synced", lost);
        crash.note_loss("torn", "the file was not synced", torn);
    }

    /// How many steps give the file their length, and the offset from which the data of the others is out of reach.
    fn draw_length(&self, steps: &[Step<'_>], crash: &mut Crash<'_>) -> (usize, u64) {
        let open: Vec<usize> =
            (self.committed..steps.len()).filter(|index| steps[*index].changes_length()).collect();
        if !crash.is_unordered {
            return (steps.len(), 0);
        }
        let is_ext4 = crash.file_system == FileSystem::Ext4;
        let is_possible =
            |step: &Step<'_>| step.change.damage.is_none() || !step.is_resize() && !is_ext4;
        let possible = open.iter().take_while(|index| is_possible(&steps[**index])).count();
        let Some(&sized) = open.get(crash.survivors(possible)) else { return (steps.len(), 0) };
        let first = &steps[sized];
        let mut limit = first.before;
        // An append grows its file page by page.
        if !first.is_resize() && first.change.damage != Some(Damage::Missing) {
            let reached = first.before + (crash.below)(first.after - first.before);
            limit = limit.max(reached / PAGE * PAGE);
        }
        // What was written behind a lost truncation is in other blocks than those that the file still has.
        (sized, steps[sized..].iter().map(|step| step.after).fold(limit, u64::min))
    }

    /// For each step, the ranges of its bytes that are on the disk.
    ///
    /// The page cache writes a sector as it is at that moment. So a sector that has one write also has all earlier ones, and a
    /// page that is written again has those that were dropped.
    fn draw_sectors(
        &self,
        steps: &[Step<'_>],
        (sized, limit): (usize, u64),
        crash: &mut Crash<'_>,
    ) -> Vec<Vec<Range<u64>>> {
        let mut all: Vec<_> = steps.iter().map(|step| vec![step.range()]).collect();
        let certain = steps.iter().take(self.synced).take_while(|step| !step.is_dropped).count();
        let mut sectors = BTreeSet::new();
        let mut pages = BTreeSet::new();
        for (index, step) in steps.iter().enumerate().skip(certain).rev() {
            let Range { start, mut end } = step.range();
            if index >= sized {
                end = end.min(limit);
            }
            // With a coin for each sector, a long write would never survive whole.
            let is_whole = index < self.synced
                || !crash.is_unordered
                || step.change.damage.is_none() && (crash.below)(2) == 0;
            all[index].clear();
            for sector in start / SECTOR..end.div_ceil(SECTOR) {
                let part = (sector * SECTOR).max(start)..((sector + 1) * SECTOR).min(end);
                if part.is_empty() {
                    continue;
                }
                let page = part.start / PAGE;
                // ext4 writes appended data before the length (ext4.rst, `data=ordered`).
                let is_ordered = crash.file_system == FileSystem::Ext4 && part.end > step.before;
                let is_written = if step.is_dropped {
                    pages.contains(&page)
                } else {
                    is_whole
                        || is_ordered
                        || sectors.contains(&sector)
                        || step.change.damage != Some(Damage::Missing) && (crash.below)(2) == 0
                };
                if is_written {
                    sectors.insert(sector);
                    pages.insert(page);
                    all[index].push(part);
                }
            }
        }
        all
    }
}
