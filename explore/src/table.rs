//! The table of visited states by their fingerprints.

use crate::fingerprint::Fingerprint;
use crate::pieces::Pieces;

/// The number of a state, in the order in which states were found.
pub(crate) type Id = u32;

/// An open-addressing hash table from fingerprints to ids, with linear probing. Looking up a known state usually reads
/// one cache line. Ids are stored separately, because only new states and stored graphs need them.
#[derive(Clone, Debug)]
pub(crate) struct Table {
    fingerprints: Pieces<Option<Fingerprint>>,
    ids: Pieces<Id>,
    /// The number of slots minus one.
    mask: usize,
    used: usize,
}

/// The position of a state in the table. It is valid until the next insertion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Slot(usize);

/// The initial size. All sizes are powers of two.
const SMALLEST: usize = 1 << 10;

impl Table {
    pub(crate) fn new() -> Self {
        let (mut fingerprints, mut ids) = (Pieces::new(), Pieces::new());
        fingerprints.grow(SMALLEST, None);
        ids.grow(SMALLEST, 0);
        Self { fingerprints, ids, mask: SMALLEST - 1, used: 0 }
    }

    /// The position of the state with `fingerprint` that `is_same` accepts. If there is none, inserts it with the
    /// next id and returns `None`. Ids are in another cache line, so `is_same` reads one only if it needs
    /// it.
    #[inline]
    pub(crate) fn find_or_insert(
        &mut self,
        fingerprint: Fingerprint,
        is_same: impl FnMut(&Self, Slot) -> bool,
    ) -> Option<Slot> {
        let slot = match self.probe(fingerprint, is_same) {
            Ok(found) => return Some(found),
            Err(slot) => slot,
        };
        self.set(slot, fingerprint, self.used as Id);
        self.used += 1;
        // The table grows at a load of three quarters. Beyond that, longer probes cost more than the saved memory is
        // worth.
        if self.used > (self.mask + 1) / 4 * 3 {
            self.grow();
        }
        None
    }

    /// Reads the slots of these fingerprints into the processor's cache. The reads overlap, unlike those of look-ups.
    pub(crate) fn prefetch(&self, fingerprints: &[Fingerprint]) {
        for fingerprint in fingerprints {
            std::hint::black_box(self.fingerprints[fingerprint.word() as usize & self.mask]);
        }
    }

    /// The id of the state at `slot`.
    #[inline]
    pub(crate) fn id(&self, slot: Slot) -> Id {
        self.ids[slot.0]
    }

    /// The id of the state with `fingerprint` that `is_same` accepts.
    pub(crate) fn find(
        &self,
        fingerprint: Fingerprint,
        mut is_same: impl FnMut(Id) -> bool,
    ) -> Option<Id> {
        let found = self.probe(fingerprint, |table, slot| is_same(table.id(slot)));
        found.ok().map(|slot| self.id(slot))
    }

    #[inline]
    fn set(&mut self, slot: usize, fingerprint: Fingerprint, id: Id) {
        self.fingerprints[slot] = Some(fingerprint);
        self.ids[slot] = id;
    }

    /// The position of the state with `fingerprint` that `is_same` accepts, or the free slot for it.
    #[inline]
    fn probe(
        &self,
        fingerprint: Fingerprint,
        mut is_same: impl FnMut(&Self, Slot) -> bool,
    ) -> Result<Slot, usize> {
        let mut slot = fingerprint.word() as usize & self.mask;
        while let Some(other) = self.fingerprints[slot] {
            if other == fingerprint && is_same(self, Slot(slot)) {
                return Ok(Slot(slot));
            }
            slot = (slot + 1) & self.mask;
        }
        Err(slot)
    }

    /// Doubles the table in place.
    #[cold]
    fn grow(&mut self) {
        let size = self.mask + 1;
        self.mask = 2 * size - 1;
        self.fingerprints.grow(2 * size, None);
        self.ids.grow(2 * size, 0);
        // Each state moves to its home slot or to the next free one after it, past states that were already moved. This
        // requires reading each run of used slots from its beginning, and the first run may begin at the end of the
        // table.
        let is_empty = |slot: &usize| self.fingerprints[*slot].is_none();
        let first_empty = (0..size).find(is_empty).unwrap_or(size);
        let begun_before: Vec<_> = (0..first_empty).filter_map(|slot| self.take(slot)).collect();
        for slot in first_empty..size {
            if let Some((fingerprint, id)) = self.take(slot) {
                self.put(fingerprint, id);
            }
        }
        for (fingerprint, id) in begun_before {
            self.put(fingerprint, id);
        }
    }

    fn take(&mut self, slot: usize) -> Option<(Fingerprint, Id)> {
        let fingerprint = self.fingerprints[slot].take()?;
        Some((fingerprint, self.ids[slot]))
    }

    /// Inserts a state that is not in the table.
    fn put(&mut self, fingerprint: Fingerprint, id: Id) {
        if let Err(slot) = self.probe(fingerprint, |_, _| false) {
            self.set(slot, fingerprint, id);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Table;
    use crate::fingerprint::Fingerprint;

    #[test]
    fn everything_is_found_again_after_growing() {
        let mut table = Table::new();
        for number in 0..10_000_u32 {
            assert_eq!(table.find_or_insert(Fingerprint::of(&number), |_, _| true), None);
        }
        assert_eq!(table.used, 10_000);
        for number in 0..10_000_u32 {
            let slot = table.find_or_insert(Fingerprint::of(&number), |_, _| true);
            assert_eq!(slot.map(|slot| table.id(slot)), Some(number));
            assert_eq!(table.find(Fingerprint::of(&number), |_| true), Some(number));
        }
        assert_eq!(table.find(Fingerprint::of(&10_000_u32), |_| true), None);
    }

    #[test]
    fn two_states_of_one_fingerprint_are_kept_apart_where_states_are_compared() {
        let mut table = Table::new();
        let fingerprint = Fingerprint::of(&0);
        assert_eq!(table.find_or_insert(fingerprint, |_, _| false), None);
        assert_eq!(table.find_or_insert(fingerprint, |_, _| false), None);
        assert_eq!(table.find(fingerprint, |id| id == 1), Some(1));
    }
}
