//! The events that a monitor will cite.

use std::collections::BTreeMap;

use serde::{Serialize, Serializer};

use orrery_sim::EventTime;

/// The event in which each thing first happened. It serializes as nothing, so it tells no two explored states apart.
#[derive(Clone, Debug)]
pub struct FirstEvents<K>(BTreeMap<K, EventTime>);

impl<K: Ord> FirstEvents<K> {
    /// Remembers the event, unless `what` has happened before.
    pub fn record(&mut self, what: K, when: EventTime) {
        self.0.entry(what).or_insert(when);
    }

    /// The `fact`, followed by the event of `what` if that is known.
    pub fn cite(&self, what: &K, fact: String) -> String {
        match self.0.get(what) {
            Some(when) => format!("{fact}, at {when}"),
            None => fact,
        }
    }
}

impl<K> Default for FirstEvents<K> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K> Serialize for FirstEvents<K> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_unit()
    }
}
