//! Names of updates, and sets of them.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};

use serde::{Serialize, Serializer};

use orrery_sim::NodeId;

/// A replica and its restart count. A node that lost its state in a crash must not reuse its old name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReplicaId {
    /// The node.
    pub node: NodeId,
    /// The restart count.
    pub incarnation: u32,
}

impl fmt::Debug for ReplicaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}'{}", self.node, self.incarnation))
    }
}

impl Serialize for ReplicaId {
    /// For people `n1'0`; for a digest and for the size of a message its two numbers.
    #[inline]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(&format_args!("{self:?}"))
        } else {
            (self.node.0, self.incarnation).serialize(serializer)
        }
    }
}

/// The name of an update: the replica that made it, and its number.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Dot {
    /// The replica.
    pub replica: ReplicaId,
    /// The number of the update at its replica, from 1.
    pub number: u64,
}

impl Dot {
    /// Its fields as one number, which is compared without a branch.
    #[inline]
    fn key(self) -> u128 {
        let ReplicaId { node, incarnation } = self.replica;
        u128::from(node.0) << 96 | u128::from(incarnation) << 64 | u128::from(self.number)
    }
}

impl Ord for Dot {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(&other.key())
    }
}

impl PartialOrd for Dot {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for Dot {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128(self.key());
    }
}

impl fmt::Debug for Dot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{:?}.{}", self.replica, self.number))
    }
}

impl Serialize for Dot {
    /// For people `n1'0.7`; for a digest and for the size of a message its numbers.
    #[inline]
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(&format_args!("{self:?}"))
        } else {
            (self.replica, self.number).serialize(serializer)
        }
    }
}

/// A version vector: for each replica, how many of its updates are included, from the first on.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Versions(BTreeMap<ReplicaId, u64>);

impl Versions {
    /// This update and all earlier ones of its replica.
    pub fn of(dot: Dot) -> Self {
        Self(BTreeMap::from([(dot.replica, dot.number)]))
    }

    /// How many updates of a replica it has.
    pub fn count(&self, replica: ReplicaId) -> u64 {
        self.0.get(&replica).copied().unwrap_or(0)
    }

    /// Each replica with the number of its updates.
    pub(super) fn entries(&self) -> impl Iterator<Item = (ReplicaId, u64)> {
        self.0.iter().map(|(replica, count)| (*replica, *count))
    }

    /// Whether it has this update.
    pub fn has(&self, dot: Dot) -> bool {
        dot.number <= self.count(dot.replica)
    }

    /// Whether it has all that `other` has.
    pub fn covers(&self, other: &Self) -> bool {
        other.0.iter().all(|(replica, count)| *count <= self.count(*replica))
    }

    /// Adds one update.
    pub fn add(&mut self, dot: Dot) {
        let count = self.0.entry(dot.replica).or_default();
        *count = dot.number.max(*count);
    }

    /// Adds all that `other` has.
    pub fn join(&mut self, other: &Self) {
        for (replica, count) in &other.0 {
            let highest = self.0.entry(*replica).or_default();
            *highest = (*highest).max(*count);
        }
    }
}
