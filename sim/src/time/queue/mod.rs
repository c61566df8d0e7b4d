//! The event queue. Entries are strictly ordered by time and order, and their payloads are kept in a slab.

mod calendar;
mod key;
mod slab;
mod sorted_keys;
#[cfg(test)]
mod tests;

use crate::time::SimTime;

use key::ORDER_BITS;
use slab::Slab;
use sorted_keys::SortedKeys;

pub(crate) use key::{Key, ORDER_MAX};

/// Why an entry cannot be queued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueueError {
    /// More events are pending than the slots of a key can number.
    #[error("more than {} events are pending: some node sends without bound", key::NO_SLOT)]
    Full,
    /// More events were queued during the run than the order of a key can number.
    #[error("more than {} events were queued in one run", 1_u64 << ORDER_BITS)]
    Worn,
}

/// [`Queue::next_order`] never returns an order below this number. Those orders are for entries that must come before
/// all others of their time.
pub(crate) const FORCED: u64 = 1 << 16;

/// Entries of type `T`, ordered by time. Entries with the same time keep the order that they were given.
#[derive(Debug)]
pub struct Queue<T> {
    sorted_keys: SortedKeys,
    slab: Slab<T>,
    /// The number of keys whose entries were removed out of turn.
    taken: usize,
    orders: u64,
}

crate::support::reuse::clone_by_fields!(Queue<T: Clone>: sorted_keys slab taken orders);

impl<T> Default for Queue<T> {
    fn default() -> Self {
        Self { sorted_keys: SortedKeys::new(), slab: Slab::new(), taken: 0, orders: FORCED }
    }
}

impl<T> Queue<T> {
    /// The next number in the order of simultaneous entries. It is taken when something is decided, even if the entry
    /// is queued later.
    #[inline]
    pub(crate) fn next_order(&mut self) -> u64 {
        self.orders = self.orders.wrapping_add(1);
        self.orders
    }

    /// Queues `payload` for `time`, at the position `order` among simultaneous entries.
    ///
    /// # Errors
    /// If too many entries are pending, or were queued during the run.
    #[inline(always)]
    pub fn push(&mut self, time: SimTime, order: u64, payload: T) -> Result<(), QueueError> {
        self.push_with(time, order, || payload)
    }

    /// Like [`Queue::push`], but builds the payload in its slot. A payload that has a destructor would otherwise be built on the stack,
    /// and the processor would wait for those writes before it copies them.
    #[inline(always)]
    pub(crate) fn push_with(
        &mut self,
        time: SimTime,
        order: u64,
        payload: impl FnOnce() -> T,
    ) -> Result<(), QueueError> {
        if order > ORDER_MAX {
            return Err(QueueError::Worn);
        }

        // Only small keys are sorted. The payload stays in its slot until it is popped.
        let slot = self.slab.reserve()?;
        let next = self.sorted_keys.insert(Key::new(time, order, slot));
        self.slab.put((time, order), (slot, next), payload);
        Ok(())
    }

    /// Removes the first entry. Returns its time, its order and its payload.
    #[inline]
    pub fn pop(&mut self) -> Option<(SimTime, u64, T)> {
        loop {
            let key = self.pop_key(SimTime::MAX)?;
            if let Some(entry) = self.pop_entry(key) {
                return Some((key.time(), key.order(), entry));
            }
        }
    }

    /// Removes the first key, if it is due by `until`. The caller must then remove its entry with [`Queue::pop_entry`].
    #[inline(always)]
    pub(crate) fn pop_key(&mut self, until: SimTime) -> Option<Key> {
        self.sorted_keys.pop(until, &mut self.slab)
    }

    /// Removes the entry of a popped key; `None` if it was already removed out of turn.
    #[inline]
    fn pop_entry(&mut self, key: Key) -> Option<T> {
        let entry = self.slab.free(key);
        if entry.is_none() {
            self.taken -= 1;
        }
        entry
    }

    /// The slot with the entry of a popped key, from which the caller must take it at once. `None` if the entry was
    /// already removed out of turn.
    #[inline(always)]
    pub(crate) fn release(&mut self, key: Key) -> Option<&mut Option<T>> {
        let slot = self.slab.release(key)?;
        if slot.is_none() {
            self.taken -= 1;
            return None;
        }
        Some(slot)
    }

    /// The time of the first entry.
    pub(crate) fn peek_time(&self) -> Option<SimTime> {
        // The entry of the first key may have been removed out of turn. The first existing entry is then not earlier.
        self.sorted_keys.first_time(&self.slab)
    }

    /// The entries that `wanted` accepts, in order.
    pub(crate) fn sorted(&self, wanted: impl Fn(&T) -> bool) -> Vec<(Key, &T)> {
        let mut entries: Vec<(Key, &T)> =
            self.slab.iter().filter(|(_, entry)| wanted(entry)).collect();
        entries.sort_unstable_by_key(|(key, _)| *key);
        entries
    }

    /// All entries with their times, in order. This sorts the entries, so it is meant for display and not for every
    /// step.
    pub fn entries(&self) -> Vec<(SimTime, &T)> {
        self.sorted(|_| true).into_iter().map(|(key, entry)| (key.time(), entry)).collect()
    }

    /// Removes the first entry that `wanted` accepts, out of turn. This sorts the entries, so it is meant for
    /// interventions.
    pub fn take(&mut self, wanted: impl Fn(&T) -> bool) -> Option<T> {
        let (key, _) = self.sorted(wanted).into_iter().next()?;
        self.taken += 1;
        self.slab.take(key)
    }

    /// The number of pending entries.
    pub fn len(&self) -> usize {
        self.sorted_keys.len() - self.taken
    }

    /// Whether nothing is pending.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The number of entries that fit without further allocation. This is the largest number that was ever pending.
    pub fn capacity(&self) -> usize {
        self.slab.len()
    }
}
