//! A map that numbers its entries itself, with constant time for each operation.

use std::collections::VecDeque;

use serde::ser::SerializeMap;
use serde::{Serialize, Serializer};

/// Numbers are never used twice. The slab takes memory from its oldest entry to its newest.
#[derive(Clone)]
pub(super) struct Slab<T> {
    first: u64,
    slots: VecDeque<Option<T>>,
    len: u64,
}

impl<T> Slab<T> {
    /// An empty slab whose numbers begin at `first`.
    pub(super) const fn new(first: u64) -> Self {
        Self { first, slots: VecDeque::new(), len: 0 }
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
        self.slot(number)?.as_mut()
    }

    pub(super) fn remove(&mut self, number: u64) -> Option<T> {
        let entry = self.slot(number)?.take()?;
        self.len -= 1;
        while self.slots.front().is_some_and(Option::is_none) {
            self.slots.pop_front();
            self.first += 1;
        }
        Some(entry)
    }

    fn slot(&mut self, number: u64) -> Option<&mut Option<T>> {
        self.slots.get_mut(usize::try_from(number.checked_sub(self.first)?).ok()?)
    }
}

impl<T: Serialize> Serialize for Slab<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.len as usize))?;
        for (number, slot) in (self.first..).zip(&self.slots) {
            slot.iter().try_for_each(|entry| map.serialize_entry(&number, entry))?;
        }
        map.end()
    }
}
