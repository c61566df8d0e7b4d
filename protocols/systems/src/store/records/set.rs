//! A set that nodes and messages share. Each heartbeat lists the checksums of all entries, so a set keeps its digest.

use std::collections::BTreeSet;
use std::fmt::{self, Debug, Formatter};
use std::ops::Deref;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use orrery_sim::internal::Summary;

/// It is printed and measured like a `BTreeSet`. Sets with the same digest are equal.
#[derive(Clone, Default)]
pub struct Set<T> {
    members: Arc<BTreeSet<T>>,
    summary: Summary,
}

impl<T: Clone + Ord + Serialize> Set<T> {
    pub(super) fn insert(&mut self, member: &T) {
        if !self.members.contains(member) {
            self.summary = self.summary.with_member(member);
            Arc::make_mut(&mut self.members).insert(member.clone());
        }
    }

    pub(super) fn merge(&mut self, other: &Self) {
        if self.is_empty() {
            self.clone_from(other);
        } else if self != other {
            for member in other.iter() {
                self.insert(member);
            }
        }
    }

    pub(super) fn is_subset(&self, other: &Self) -> bool {
        self == other || self.members.is_subset(&other.members)
    }
}

impl<T> Deref for Set<T> {
    type Target = BTreeSet<T>;

    fn deref(&self) -> &BTreeSet<T> {
        &self.members
    }
}

impl<T: Clone + Default + Ord + Serialize> FromIterator<T> for Set<T> {
    fn from_iter<I: IntoIterator<Item = T>>(members: I) -> Self {
        let mut set = Self::default();
        for member in members {
            set.insert(&member);
        }
        set
    }
}

impl<T> PartialEq for Set<T> {
    fn eq(&self, other: &Self) -> bool {
        self.summary == other.summary
    }
}

impl<T> Eq for Set<T> {}

impl<T: Debug> Debug for Set<T> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.members.fmt(f)
    }
}

impl<T: Serialize> Serialize for Set<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.summary.serialize_with(&self.members, serializer)
    }
}
