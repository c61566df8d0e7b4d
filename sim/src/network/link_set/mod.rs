//! A set of directed links, such as those that a partition cuts.
//!
//! Two halves of 100,000 nodes have five billion links between them. So a large set stores a side for each node, and the
//! links that are exceptions to these sides. A ring, for example, is all links within one side, except those between neighbours.

mod sides;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use crate::support::id::NodeId;

use sides::{Side, Sides};

/// The sender and the receiver of a link.
type Pair = (NodeId, NodeId);

/// A set with at most so many links has no sides, so all its links are exceptions. Such lists are combined faster.
const MAX_LISTED: u64 = if cfg!(test) { 8 } else { 1 << 16 };

/// A set of directed links, each a sender and a receiver. Its memory grows with the nodes, and copies share it.
#[derive(Clone, Default)]
pub struct LinkSet(Option<Arc<Parts>>);

#[derive(Default, Serialize)]
struct Parts {
    sides: Sides,
    /// The links that either the sides or the set have, but not both. In order.
    exceptions: Vec<Pair>,
    /// Never 0 in a set, because the empty set has no parts.
    len: u64,
}

impl Parts {
    fn new(sides: Sides, exceptions: Vec<Pair>) -> Self {
        let of_sides: u64 =
            NodeId::all(sides.node_count()).map(|from| sides.links_from(from)).sum();
        let len = with_exceptions(of_sides, &sides, &exceptions);
        Self { sides, exceptions, len }
    }

    #[inline]
    fn contains(&self, link: Pair) -> bool {
        self.sides.contains(link) != self.exceptions.binary_search(&link).is_ok()
    }

    fn exceptions_from(&self, from: NodeId) -> &[Pair] {
        let start = self.exceptions.partition_point(|link| link.0 < from);
        let end = self.exceptions.partition_point(|link| link.0 <= from);
        &self.exceptions[start..end]
    }

    fn senders(&self) -> impl Iterator<Item = NodeId> {
        let last_listed = self.exceptions.last().map_or(0, |(from, _)| from.0);
        NodeId::all(self.sides.node_count().max(last_listed)).filter(|from| {
            let of_sides = self.sides.links_from(*from);
            with_exceptions(of_sides, &self.sides, self.exceptions_from(*from)) > 0
        })
    }

    fn receivers(&self, from: NodeId) -> Vec<NodeId> {
        let of_sides = self.sides.targets(from).flatten().copied();
        let listed = self.exceptions_from(from).iter().map(|(_, to)| *to);
        let mut receivers: Vec<NodeId> =
            of_sides.chain(listed).filter(|to| self.contains((from, *to))).collect();
        receivers.sort_unstable();
        receivers.dedup();
        receivers
    }

    fn iter(&self) -> Box<dyn Iterator<Item = Pair> + '_> {
        if self.sides.node_count() == 0 {
            return Box::new(self.exceptions.iter().copied());
        }
        let links_from = |from| self.receivers(from).into_iter().map(move |to| (from, to));
        Box::new(self.senders().flat_map(links_from))
    }
}

/// Corrects a count of the links of `sides`: each exception removes one of them, or adds another link.
fn with_exceptions(count: u64, sides: &Sides, exceptions: &[Pair]) -> u64 {
    let removed = exceptions.iter().filter(|link| sides.contains(**link)).count() as u64;
    let added = exceptions.len() as u64 - removed;
    count - removed + added
}

impl LinkSet {
    /// No links.
    pub const fn new() -> Self {
        Self(None)
    }

    /// The links among the first `node_count` nodes for which `has_links` accepts the sender's side and the receiver's side.
    pub(crate) fn by_sides<K: Copy + Ord>(
        node_count: u32,
        side_of: impl Fn(NodeId) -> K,
        has_links: impl Fn(K, K) -> bool,
    ) -> Self {
        Self::of_parts(Parts::new(Sides::new(node_count, side_of, has_links), vec![]))
    }

    /// Both ways between the nodes of different groups. A node in several groups counts for the first.
    #[doc(hidden)]
    pub fn between_groups(groups: &[Vec<NodeId>]) -> Self {
        let mut group_of = BTreeMap::new();
        for (group, nodes) in groups.iter().enumerate() {
            for node in nodes {
                group_of.entry(*node).or_insert(group);
            }
        }
        let node_count = group_of.keys().last().map_or(0, |node| node.0);
        let are_apart = |from: Side, to: Side| from.zip(to).is_some_and(|(from, to)| from != to);
        Self::by_sides(node_count, |node| group_of.get(&node).copied(), are_apart)
    }

    /// All links among the first `node_count` nodes.
    #[doc(hidden)]
    pub fn all(node_count: u32) -> Self {
        Self::by_sides(node_count, |_| (), |(), ()| true)
    }

    fn of_parts(parts: Parts) -> Self {
        if parts.len == 0 {
            Self(None)
        } else if parts.len <= MAX_LISTED && parts.sides.node_count() > 0 {
            parts.iter().collect()
        } else {
            Self(Some(Arc::new(parts)))
        }
    }

    /// The number of links.
    pub fn len(&self) -> u64 {
        self.0.as_ref().map_or(0, |parts| parts.len)
    }

    /// Whether there are no links.
    #[inline]
    pub const fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Whether it has this link.
    #[inline]
    pub fn contains(&self, link: (NodeId, NodeId)) -> bool {
        self.0.as_ref().is_some_and(|parts| parts.contains(link))
    }

    /// The links in order. Their number can be the square of the number of nodes.
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, NodeId)> {
        self.0.iter().flat_map(|parts| parts.iter())
    }

    /// The links in order, as a list.
    pub fn to_vec(&self) -> Vec<(NodeId, NodeId)> {
        self.iter().collect()
    }

    /// The nodes from which it has a link, in order.
    #[doc(hidden)]
    pub fn senders(&self) -> Vec<NodeId> {
        self.0.iter().flat_map(|parts| parts.senders()).collect()
    }

    /// The nodes to which it has a link from `from`, in order.
    #[doc(hidden)]
    pub fn receivers(&self, from: NodeId) -> Vec<NodeId> {
        self.0.as_ref().map_or_else(Vec::new, |parts| parts.receivers(from))
    }

    /// The same links in the other direction.
    #[doc(hidden)]
    pub fn reversed(&self) -> Self {
        let Some(parts) = &self.0 else { return Self::new() };
        let Parts { sides, exceptions, len } = &**parts;
        let has_links = |from, to| sides.has_links(to, from);
        let sides = Sides::new(sides.node_count(), |node| sides.of(node), has_links);
        let mut exceptions: Vec<Pair> = exceptions.iter().map(|(from, to)| (*to, *from)).collect();
        exceptions.sort_unstable();
        Self::of_parts(Parts { sides, exceptions, len: *len })
    }

    /// The links of both sets.
    #[doc(hidden)]
    pub fn union(&self, other: &Self) -> Self {
        match (&self.0, &other.0) {
            (Some(one), Some(other)) => {
                Self::combine(one, other, |in_one, in_other| in_one || in_other)
            }
            (Some(_), None) => self.clone(),
            (None, _) => other.clone(),
        }
    }

    /// The links that `other` lacks.
    #[doc(hidden)]
    pub fn without(&self, other: &Self) -> Self {
        match (&self.0, &other.0) {
            (Some(one), Some(other)) => {
                Self::combine(one, other, |in_one, in_other| in_one && !in_other)
            }
            _ => self.clone(),
        }
    }

    /// The links that `keeps` accepts. It is told whether each of the sets has the link, and accepts none that both lack.
    fn combine(one: &Parts, other: &Parts, keeps: fn(bool, bool) -> bool) -> Self {
        let sides = Sides::new(
            one.sides.node_count().max(other.sides.node_count()),
            |node| (one.sides.of(node), other.sides.of(node)),
            |from, to| {
                keeps(one.sides.has_links(from.0, to.0), other.sides.has_links(from.1, to.1))
            },
        );
        let mut exceptions = [&one.exceptions[..], &other.exceptions].concat();
        exceptions.sort();
        exceptions.dedup();
        exceptions.retain(|link| {
            keeps(one.contains(*link), other.contains(*link)) != sides.contains(*link)
        });
        Self::of_parts(Parts::new(sides, exceptions))
    }

    /// Those of the `others` that `start` reaches neither directly nor through one of them, if the links of this set are cut.
    #[doc(hidden)]
    pub fn unreached(&self, start: NodeId, others: &[NodeId]) -> BTreeSet<NodeId> {
        let Some(parts) = &self.0 else { return BTreeSet::new() };
        let mut by_side: BTreeMap<Side, BTreeSet<NodeId>> = BTreeMap::new();
        for node in others {
            by_side.entry(parts.sides.of(*node)).or_default().insert(*node);
        }
        let mut reached = vec![start];
        while let Some(from) = reached.pop() {
            for (side, unreached) in &mut by_side {
                if parts.sides.has_links(parts.sides.of(from), *side) {
                    // Only an exception leads to this side, so the other nodes there need no look.
                    let receivers = parts.exceptions_from(from).iter().map(|(_, to)| *to);
                    reached.extend(receivers.filter(|to| unreached.remove(to)));
                } else {
                    reached.extend(unreached.extract_if(.., |to| !parts.contains((from, *to))));
                }
            }
        }
        by_side.into_values().flatten().collect()
    }
}

impl FromIterator<(NodeId, NodeId)> for LinkSet {
    fn from_iter<I: IntoIterator<Item = Pair>>(links: I) -> Self {
        let mut links: Vec<Pair> = links.into_iter().collect();
        links.sort_unstable();
        links.dedup();
        Self::of_parts(Parts::new(Sides::default(), links))
    }
}

impl PartialEq for LinkSet {
    fn eq(&self, other: &Self) -> bool {
        let is_copy = self.0.as_ref().map(Arc::as_ptr) == other.0.as_ref().map(Arc::as_ptr);
        is_copy || (self.len() == other.len() && self.without(other).is_empty())
    }
}

impl Eq for LinkSet {}

impl fmt::Debug for LinkSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

/// The form for digests. Equal sets with sides can differ in it.
impl Serialize for LinkSet {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0 {
            Some(parts) if parts.sides.node_count() > 0 => parts.serialize(serializer),
            Some(parts) => parts.exceptions.serialize(serializer),
            None => serializer.collect_seq(std::iter::empty::<Pair>()),
        }
    }
}
