//! Lets a recording reach the end of a long map without walking through it.

use std::collections::{BTreeMap, btree_map};

use serde::{Serialize, Serializer};

/// Serializes a map as serde does. Name it in `#[serde(serialize_with = "..")]` for a map in a node's state that grows with the run.
///
/// A recording looks at the last entries after each event. The map's own iterator passes all earlier ones to get there.
///
/// # Errors
/// Those of the serializer.
pub fn long_map<K: Serialize + Ord, V: Serialize, S: Serializer>(
    map: &BTreeMap<K, V>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(Entries::of(map))
}

/// The entries of a map, in order.
struct Entries<'a, K, V> {
    map: &'a BTreeMap<K, V>,
    rest: btree_map::Range<'a, K, V>,
    remaining: usize,
}

impl<'a, K: Ord, V> Entries<'a, K, V> {
    fn of(map: &'a BTreeMap<K, V>) -> Self {
        Self { map, rest: map.range::<K, _>(..), remaining: map.len() }
    }
}

impl<'a, K: Ord, V> Iterator for Entries<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        self.remaining = self.remaining.checked_sub(1)?;
        self.rest.next()
    }

    /// Counts from the end of the map.
    fn nth(&mut self, skipped: usize) -> Option<Self::Item> {
        self.remaining = self.remaining.saturating_sub(skipped);
        let key = self.map.keys().nth_back(self.remaining.checked_sub(1)?)?;
        self.rest = self.map.range::<K, _>(key..);
        self.next()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.remaining, Some(self.remaining))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn skipping_gives_the_entries_of_the_usual_iterator() {
        let map: BTreeMap<usize, usize> = (0..30).map(|key| (key, 2 * key)).collect();
        for skipped in 0..35 {
            let mut entries = Entries::of(&map);
            let mut usual = map.iter();
            assert_eq!(entries.next(), usual.next());
            assert_eq!(entries.nth(skipped), usual.nth(skipped));
            assert_eq!(entries.size_hint(), usual.size_hint());
            assert!(entries.eq(usual));
        }
    }
}
