//! Stores the payloads in slots. The slot that was freed last is reused first, because it is still in the cache.

use crate::time::SimTime;

use super::QueueError;
use super::key::{Key, NO_SLOT, SLOT_BITS};

/// One slot. It contains its own key, so a list of slots is also a list of keys.
#[derive(Clone, Debug)]
struct Slot<T> {
    time: SimTime,
    /// The order, and the next slot in the list to which this one belongs.
    link: u64,
    /// `None` if the slot is free, or if its payload was removed out of turn.
    payload: Option<T>,
}

/// Payloads in slots.
#[derive(Debug)]
pub(super) struct Slab<T> {
    slots: Vec<Slot<T>>,
    /// The first slot of the list of free slots.
    free: u32,
    /// The largest number of slots.
    pub(super) limit: u32,
}

crate::support::reuse::clone_by_fields!(Slab<T: Clone>: slots free limit);

impl<T> Slab<T> {
    pub(super) const fn new() -> Self {
        Self { slots: Vec::new(), free: NO_SLOT, limit: NO_SLOT }
    }

    /// Reserves the slot for the next payload.
    ///
    /// # Errors
    /// If no slot is left.
    #[inline(always)]
    pub(super) fn reserve(&mut self) -> Result<u32, QueueError> {
        if self.free == NO_SLOT {
            self.grow()?;
        }
        Ok(self.free)
    }

    /// Puts `payload` into the reserved slot `own`, at the head of the list that starts with `next`.
    #[inline(always)]
    pub(super) fn put(
        &mut self,
        (time, order): (SimTime, u64),
        (index, next): (u32, u32),
        payload: impl FnOnce() -> T,
    ) {
        let slot = &mut self.slots[index as usize];
        self.free = slot.link as u32 & NO_SLOT;
        slot.time = time;
        slot.link = order << SLOT_BITS | u64::from(next);
        // The payload is written only here, so that it is built in place.
        slot.payload = None;
        std::mem::forget(slot.payload.replace(payload()));
    }

    #[cold]
    fn grow(&mut self) -> Result<(), QueueError> {
        if self.limit as usize <= self.slots.len() {
            return Err(QueueError::Full);
        }
        self.free = self.slots.len() as u32;
        self.slots.push(Slot { time: SimTime::ZERO, link: u64::from(NO_SLOT), payload: None });
        Ok(())
    }

    /// Frees the slot of `key` and returns its payload.
    #[inline]
    pub(super) fn free(&mut self, key: Key) -> Option<T> {
        let slot = self.slots.get_mut(key.slot() as usize)?;
        slot.link = u64::from(self.free);
        self.free = key.slot();
        slot.payload.take()
    }

    /// Frees the slot of `key`. The caller may take the payload; otherwise it stays until the slot is reused.
    #[inline(always)]
    pub(super) fn release(&mut self, key: Key) -> Option<&mut Option<T>> {
        let slot = self.slots.get_mut(key.slot() as usize)?;
        slot.link = u64::from(self.free);
        self.free = key.slot();
        Some(&mut slot.payload)
    }

    /// Removes the payload of `key` out of turn. The slot is freed when its key is popped.
    pub(super) fn take(&mut self, key: Key) -> Option<T> {
        self.slots.get_mut(key.slot() as usize)?.payload.take()
    }

    /// Puts `key` at the head of the list that starts with `next`.
    #[inline(always)]
    pub(super) fn link(&mut self, key: Key, next: u32) {
        self.slots[key.slot() as usize].link = key.order() << SLOT_BITS | u64::from(next);
    }

    /// The key in `slot`, and the next slot in its list.
    #[inline(always)]
    pub(super) fn follow(&self, slot: u32) -> (Key, u32) {
        let Slot { time, link, .. } = &self.slots[slot as usize];
        (Key::new(*time, *link >> SLOT_BITS, slot), *link as u32 & NO_SLOT)
    }

    /// All payloads with their keys, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Key, &T)> {
        let slots = (0..).zip(&self.slots);
        slots.filter_map(|(index, slot)| {
            let payload = slot.payload.as_ref()?;
            Some((Key::new(slot.time, slot.link >> SLOT_BITS, index), payload))
        })
    }

    /// The number of slots, used or free.
    pub(super) const fn len(&self) -> usize {
        self.slots.len()
    }
}
