//! Vector clocks: C. Fidge, *Timestamps in Message-Passing Systems That Preserve the Partial Ordering*, ACSC 1988; F.
//! Mattern, *Virtual Time and Global States of Distributed Systems*, 1988.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use serde::{Deserialize, Serialize};

/// The causal relation between two events or two versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Causality {
    /// They are equal.
    Equal,
    /// The first may have caused the second.
    Before,
    /// The second may have caused the first.
    After,
    /// Neither can have caused the other.
    Concurrent,
}

/// The number of known events of each process. Missing processes have none.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct VectorClock<K: Ord>(BTreeMap<K, u64>);

impl<K: Ord> Default for VectorClock<K> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<K: Ord + Copy> VectorClock<K> {
    /// How many events of `process` are known.
    pub fn get(&self, process: K) -> u64 {
        self.0.get(&process).copied().unwrap_or(0)
    }

    /// An event of `process`.
    pub fn tick(&mut self, process: K) {
        *self.0.entry(process).or_default() += 1;
    }

    /// Raises the number of known events of `process` to at least `count`.
    pub fn raise(&mut self, process: K, count: u64) {
        if 0 < count {
            let known = self.0.entry(process).or_default();
            *known = count.max(*known);
        }
    }

    /// Adds everything that `other` knows: the least upper bound.
    pub fn merge(&mut self, other: &Self) {
        for (process, count) in &other.0 {
            self.raise(*process, *count);
        }
    }

    /// Whether it knows everything that `other` knows.
    pub fn covers(&self, other: &Self) -> bool {
        other.0.iter().all(|(process, count)| *count <= self.get(*process))
    }

    /// The causal relation to `other`.
    pub fn compare(&self, other: &Self) -> Causality {
        match (self.covers(other), other.covers(self)) {
            (true, true) => Causality::Equal,
            (false, true) => Causality::Before,
            (true, false) => Causality::After,
            (false, false) => Causality::Concurrent,
        }
    }

    /// The processes with known events, and their numbers, in order.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = (K, u64)> {
        self.0.iter().map(|(process, count)| (*process, *count))
    }

    /// Forgets the events of `process`. The clock may then mistake known events of that process for new ones.
    pub fn forget(&mut self, process: K) {
        self.0.remove(&process);
    }
}

impl<K: Ord> FromIterator<(K, u64)> for VectorClock<K> {
    fn from_iter<I: IntoIterator<Item = (K, u64)>>(entries: I) -> Self {
        Self(entries.into_iter().filter(|(_, count)| 0 < *count).collect())
    }
}

/// A vector time among so many nodes, as a sentence has it: `(2,0,1)`. A long one names its entries above zero: `(n1:2,n12:1)`.
pub(crate) fn vector_time(vector: &VectorClock<NodeId>, nodes: u32) -> String {
    const MAX_POSITIONS: u32 = 8;
    let entries: Vec<String> = if nodes <= MAX_POSITIONS {
        NodeId::all(nodes).map(|id| vector.get(id).to_string()).collect()
    } else {
        vector.entries().map(|(id, count)| format!("{id}:{count}")).collect()
    };
    format!("({})", entries.join(","))
}
