//! A map from servers to what is known of each.

use std::fmt;

use serde::{Serialize, Serializer};

use orrery_sim::NodeId;

/// A map from servers, sorted. A cluster has few servers, so a linear search is faster than a tree, and leaders use it
/// for every response.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct ByServer<T>(Vec<(NodeId, T)>);

impl<T> ByServer<T> {
    /// The position of `id`, or where it would be inserted. Servers are numbered from 1, so each is at its number, or a
    /// little before if others are missing.
    fn place(&self, id: NodeId) -> Result<usize, usize> {
        let mut place = id.index().min(self.0.len());
        loop {
            match self.0.get(place) {
                Some((known, _)) if *known == id => return Ok(place),
                Some((known, _)) if *known < id => return Err(place + 1),
                Some(_) | None if place == 0 => return Err(0),
                Some(_) | None => place -= 1,
            }
        }
    }

    /// The value for `id`, if there is one.
    pub(super) fn get(&self, id: NodeId) -> Option<&T> {
        self.place(id).ok().map(|place| &self.0[place].1)
    }

    /// The value for `id` for modification; inserts `first` if there is none.
    pub(crate) fn get_or_insert(&mut self, id: NodeId, first: T) -> &mut T {
        let place = self.place(id).unwrap_or_else(|place| {
            self.0.insert(place, (id, first));
            place
        });
        &mut self.0[place].1
    }
}

impl<T> FromIterator<(NodeId, T)> for ByServer<T> {
    /// If a server occurs twice, the last value counts.
    fn from_iter<I: IntoIterator<Item = (NodeId, T)>>(all: I) -> Self {
        let mut map = Self(Vec::new());
        for (id, value) in all {
            match map.place(id) {
                Ok(place) => map.0[place].1 = value,
                Err(place) => map.0.insert(place, (id, value)),
            }
        }
        map
    }
}

impl<T: Serialize> Serialize for ByServer<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(id, value)| (id, value)))
    }
}

impl<T: fmt::Debug> fmt::Debug for ByServer<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.0.iter().map(|(id, value)| (id, value))).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_a_map_in_the_order_of_servers() {
        let mut map: ByServer<u32> = [(3, 30), (1, 10), (3, 31)]
            .map(|(id, value)| (NodeId(id), value))
            .into_iter()
            .collect();
        *map.get_or_insert(NodeId(2), 0) += 20;
        *map.get_or_insert(NodeId(1), 0) += 1;
        *map.get_or_insert(NodeId(4), 40) += 0;
        assert_eq!(format!("{map:?}"), "{n1: 11, n2: 20, n3: 31, n4: 40}");
        assert_eq!((map.get(NodeId(3)), map.get(NodeId(5))), (Some(&31), None));
    }
}
