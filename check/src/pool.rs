//! Containers that keep their values in numbered places.

use std::collections::BTreeMap;
use std::ops::Index;

/// Values in numbered places. The place of a removed value is used again.
pub(crate) struct Pool<T> {
    values: Vec<Option<T>>,
    free: Vec<usize>,
}

impl<T> Pool<T> {
    pub(crate) const fn new() -> Self {
        Self { values: Vec::new(), free: Vec::new() }
    }

    /// Stores the value, and returns its place.
    pub(crate) fn insert(&mut self, value: T) -> usize {
        let place = self.free.pop().unwrap_or_else(|| {
            self.values.push(None);
            self.values.len() - 1
        });
        self.values[place] = Some(value);
        place
    }

    pub(crate) fn remove(&mut self, place: usize) -> Option<T> {
        self.free.push(place);
        self.values[place].take()
    }
}

impl<T> Index<usize> for Pool<T> {
    type Output = T;

    fn index(&self, place: usize) -> &T {
        self.values[place].as_ref().expect("the place is in use")
    }
}

/// A map for values whose type depends on a model. A B-tree is much code, and this one is compiled
/// only once for each type of key.
pub(crate) struct PooledMap<K, V> {
    places: BTreeMap<K, usize>,
    pool: Pool<V>,
}

impl<K: Ord, V> PooledMap<K, V> {
    pub(crate) const fn new() -> Self {
        Self { places: BTreeMap::new(), pool: Pool::new() }
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        if let Some(replaced) = self.places.insert(key, self.pool.insert(value)) {
            self.pool.remove(replaced);
        }
    }

    pub(crate) fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.pool.values[*self.places.get(key)?].as_mut()
    }

    pub(crate) fn get_or_insert_with(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        let place = *self.places.entry(key).or_insert_with(|| self.pool.insert(make()));
        self.pool.values[place].as_mut().expect("the place is in use")
    }

    pub(crate) fn remove(&mut self, key: &K) -> Option<V> {
        self.pool.remove(self.places.remove(key)?)
    }

    /// Removes the value of the smallest key.
    pub(crate) fn pop_first(&mut self) -> Option<V> {
        let (_, place) = self.places.pop_first()?;
        self.pool.remove(place)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_map_uses_the_places_of_removed_values_again() {
        let mut map = PooledMap::new();
        for round in 0..100 {
            map.insert(2, round);
            assert_eq!(*map.get_or_insert_with(2, || 0), round);
            map.insert(1, 7);
            assert_eq!(map.pop_first(), Some(7));
        }
        assert_eq!((map.remove(&2), map.remove(&2)), (Some(99), None));
        assert_eq!(map.pool.values.len(), 2);
    }
}
