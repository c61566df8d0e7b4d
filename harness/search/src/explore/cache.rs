//! Results that many states share, so that they are computed once.

use std::cell::RefCell;

use orrery_explore::Fingerprint;

/// The number of slots of an empty cache. All sizes are powers of two.
const SMALLEST: usize = 1 << 6;

/// The results of a pure function, by the fingerprint of its arguments. A full cache is emptied, so its memory is
/// bounded. What it holds affects only the speed.
pub(super) struct Cache<V> {
    table: RefCell<Table<V>>,
    /// The largest number of results.
    capacity: usize,
}

/// A hash table with linear probing. At most half of its slots are used.
struct Table<V> {
    slots: Vec<Option<(Fingerprint, V)>>,
    used: usize,
}

impl<V: Clone> Cache<V> {
    pub(super) fn new(capacity: usize) -> Self {
        Self { table: RefCell::new(Table::new(SMALLEST)), capacity }
    }

    pub(super) fn get(&self, key: Fingerprint) -> Option<V> {
        let table = self.table.borrow();
        table.slots[table.slot(key)].as_ref().map(|(_, value)| value.clone())
    }

    pub(super) fn insert(&self, key: Fingerprint, value: V) {
        let mut table = self.table.borrow_mut();
        if table.used == self.capacity {
            *table = Table::new(table.slots.len());
        } else if 2 * table.used == table.slots.len() {
            let larger = Table::new(2 * table.slots.len());
            for (key, value) in std::mem::replace(&mut *table, larger).slots.into_iter().flatten() {
                table.insert(key, value);
            }
        }
        table.insert(key, value);
    }

    /// The result for `key`. It is computed only if it is not known.
    pub(super) fn get_or_insert_with(&self, key: Fingerprint, compute: impl FnOnce() -> V) -> V {
        self.get(key).unwrap_or_else(|| {
            let value = compute();
            self.insert(key, value.clone());
            value
        })
    }

    pub(super) fn clear(&self) {
        self.table.replace(Table::new(SMALLEST));
    }
}

impl<V: Clone> Table<V> {
    fn new(slots: usize) -> Self {
        Self { slots: vec![None; slots], used: 0 }
    }

    /// The slot that holds `key`, or the free one where it belongs.
    fn slot(&self, key: Fingerprint) -> usize {
        let mask = self.slots.len() - 1;
        let mut slot = key.bits() as usize & mask;
        while self.slots[slot].as_ref().is_some_and(|(other, _)| *other != key) {
            slot = (slot + 1) & mask;
        }
        slot
    }

    fn insert(&mut self, key: Fingerprint, value: V) {
        let slot = self.slot(key);
        self.used += usize::from(self.slots[slot].replace((key, value)).is_none());
    }
}

#[cfg(test)]
mod tests {
    use super::{Cache, Fingerprint};

    #[test]
    fn results_are_kept_until_the_cache_is_full() {
        let cache = Cache::new(1_000);
        let key = |number: u32| Fingerprint::of(&number);
        for number in 0..1_000 {
            assert_eq!(cache.get_or_insert_with(key(number), || number), number);
        }
        assert!((0..1_000).all(|number| cache.get_or_insert_with(key(number), || 0) == number));
        cache.insert(key(1_000), 1_000);
        assert_eq!((cache.get(key(999)), cache.get(key(1_000))), (None, Some(1_000)));
    }
}
