//! A map that numbers its entries itself, with constant time for most operations.

use std::collections::{BTreeMap, VecDeque};

use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};

/// The slots that a slab may have beyond twice its entries.
const SPARE: u64 = 64;

/// Numbers are never used twice. The slab takes memory in proportion to its entries.
#[derive(Clone)]
pub(super) struct Slab<T> {
    /// The entries before `first`. Their slots would keep those of many removed entries alive.
    old: BTreeMap<u64, T>,
    first: u64,
    slots: VecDeque<Option<T>>,
    len: u64,
}

impl<T> Slab<T> {
    /// An empty slab whose numbers begin at `first`.
    pub(super) const fn new(first: u64) -> Self {
        Self { old: BTreeMap::new(), first, slots: VecDeque::new(), len: 0 }
    }

    pub(super) const fn len(&self) -> u64 {
        self.len
    }

    /// The number that the next entry will get.
    pub(super) fn next_number(&self) -> u64 {
        self.first + self.slots.len() as u64
    }

    pub(super) fn insert(&mut self, entry: T) -> u64 {
        self.len += 1;
        self.slots.push_back(Some(entry));
        self.next_number() - 1
    }

    pub(super) fn get_mut(&mut self, number: u64) -> Option<&mut T> {
        if number < self.first { self.old.get_mut(&number) } else { self.slot(number)?.as_mut() }
    }

    pub(super) fn remove(&mut self, number: u64) -> Option<T> {
        let entry =
            if number < self.first { self.old.remove(&number) } else { self.slot(number)?.take() }?;
        self.len -= 1;
        while let Some(front) = self.slots.front()
            && (front.is_none() || 2 * self.len + SPARE < self.slots.len() as u64)
        {
            self.old.extend(self.slots.pop_front().flatten().map(|entry| (self.first, entry)));
            self.first += 1;
        }
        Some(entry)
    }

    /// The entries with their numbers, the oldest first.
    pub(super) fn iter(&self) -> impl Iterator<Item = (u64, &T)> {
        let slots = (self.first..).zip(&self.slots);
        let old = self.old.iter().map(|(number, entry)| (*number, entry));
        old.chain(slots.filter_map(|(number, slot)| Some((number, slot.as_ref()?))))
    }

    fn slot(&mut self, number: u64) -> Option<&mut Option<T>> {
        self.slots.get_mut(usize::try_from(number - self.first).ok()?)
    }
}

impl<T: Serialize> Serialize for Slab<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.len as usize))?;
        self.iter().try_for_each(|(number, entry)| map.serialize_entry(&number, entry))?;
        map.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_that_stays_does_not_keep_the_slots_after_it() {
        let mut slab = Slab::new(7);
        for entry in 0..10_000 {
            let number = slab.insert(entry);
            if entry % 4_000 != 0 {
                assert_eq!(slab.remove(number), Some(entry));
            }
            assert!(slab.slots.len() < 80);
        }
        assert_eq!(slab.iter().collect::<Vec<_>>(), [(7, &0), (4_007, &4_000), (8_007, &8_000)]);
        assert_eq!((slab.get_mut(8).copied(), slab.next_number()), (None, 10_007));
        assert_eq!((slab.remove(4_007), slab.remove(4_007), slab.len()), (Some(4_000), None, 2));
    }
}
