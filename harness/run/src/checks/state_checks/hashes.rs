//! Hashes of a Rust node's fields. They show what has changed, at a small part of the cost of a tree.

use orrery_sim::erased::AnyNode;
use orrery_sim::field::{Collection, Query, Reading};
use orrery_sim::{Digest, Value};

use super::fields;

/// A list or journal is long if it has more elements. No check of a short one is put off.
pub(super) const LONG: usize = 48;

/// Whether a list should be read whole again, after so many events that read only its end. Each event then pays for two elements.
pub(super) const fn is_due(events: usize, len: usize) -> bool {
    len <= LONG || len <= 2 * events
}

/// The first elements of a list.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Prefix {
    pub len: usize,
    digest: Digest,
    last: u128,
}

impl Prefix {
    pub(super) fn extended(mut self, hashes: &[u128]) -> Self {
        for hash in hashes {
            self.digest.pair(*hash as u64, (hash >> 64) as u64);
            self.last = *hash;
        }
        self.len += hashes.len();
        self
    }

    /// Where to read on. The last known element shows whether the list was cut or has moved.
    pub(super) const fn resume_at(self) -> usize {
        if self.len > LONG { self.len - 1 } else { 0 }
    }

    /// The elements that follow in `list`; `None` if it begins differently. It was read whole, or from [`Self::resume_at`].
    pub(super) fn rest_of(self, list: &Collection) -> Option<&[u128]> {
        if list.start > 0 {
            return list.hashes.strip_prefix(&[self.last]);
        }
        let (known, rest) = list.hashes.split_at_checked(self.len)?;
        (Self::default().extended(known) == self).then_some(rest)
    }
}

/// Equal fingerprints mean equal values.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Fingerprint {
    /// All but the lists.
    rest: Digest,
    /// One for each collection. Those of maps and sets are empty.
    lists: Vec<Prefix>,
    /// The number of values in its maps and sets.
    pub unordered: usize,
}

impl Fingerprint {
    pub(super) fn of(node: &AnyNode, path: &str) -> Self {
        let Some(reading) = node.read(Query::hashes(path)) else {
            if fields::is_undeclared(node, path) {
                return Self::default();
            }
            return match fields::value(node, path) {
                Ok(Value::Null) => Query::hashes("")
                    .read(&())
                    .map_or_else(Self::default, |null| Self::of_reading(&null)),
                Ok(tree) => Self { rest: super::digest(&fields::sorted(tree)), ..Self::default() },
                Err(_) => Self::default(),
            };
        };
        Self::of_reading(&reading)
    }

    fn of_reading(reading: &Reading) -> Self {
        let whole =
            |it: &Collection| Prefix::default().extended(if it.is_list { &it.hashes } else { &[] });
        Self {
            rest: without_lists(reading),
            lists: reading.collections.iter().map(whole).collect(),
            unordered: reading.collections.iter().filter(|it| !it.is_list).map(|it| it.size).sum(),
        }
    }

    /// The length of its longest list.
    pub(super) fn longest(&self) -> usize {
        self.lists.iter().map(|list| list.len).max().unwrap_or(0)
    }

    /// The present fingerprint, if at most lists have grown. It assumes that long lists have kept their old elements.
    pub(super) fn grown(&self, node: &AnyNode, path: &str) -> Option<Self> {
        let ends: Vec<_> = self.lists.iter().map(|list| list.resume_at()..usize::MAX).collect();
        match node.read(Query::hashes(path).within(&ends)) {
            Some(reading) => self.grown_to(&reading),
            None => Some(Self::of(node, path)).filter(|now| now == self),
        }
    }

    /// Whether the field has changed in a way that [`Self::grown`] overlooks.
    pub(super) fn has_hidden_change(&self, node: &AnyNode, path: &str) -> bool {
        self.longest() > LONG
            && self.grown(node, path).is_some_and(|assumed| assumed != Self::of(node, path))
    }

    fn grown_to(&self, reading: &Reading) -> Option<Self> {
        if without_lists(reading) != self.rest || reading.collections.len() != self.lists.len() {
            return None;
        }
        let mut grown = self.clone();
        for (prefix, collection) in grown.lists.iter_mut().zip(&reading.collections) {
            if collection.is_list {
                *prefix = prefix.extended(prefix.rest_of(collection)?);
            }
        }
        Some(grown)
    }
}

fn without_lists(reading: &Reading) -> Digest {
    let unordered = reading.collections.iter().filter(|it| !it.is_list);
    let sums = unordered.map(|it| it.hashes.iter().copied().fold(0, u128::wrapping_add));
    let mut digest = Digest::default();
    for hash in sums.chain([reading.rest]) {
        digest.pair(hash as u64, (hash >> 64) as u64);
    }
    digest
}
