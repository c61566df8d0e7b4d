//! Links that follow from the sides of their ends.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::support::id::NodeId;

/// The number of a side. `None` for a node that has none, and so has no links.
pub(super) type Side = Option<usize>;

/// A side for each of the first nodes, and all links from some sides to others. No node has a link to itself.
#[derive(Debug, Default, Serialize)]
pub(super) struct Sides {
    side_of: Vec<usize>,
    /// The nodes of each side, in order.
    #[serde(skip)]
    members: Vec<Vec<NodeId>>,
    /// For each side, the sides to which it has links, in order.
    targets: Vec<Vec<usize>>,
}

impl Sides {
    /// Nodes with equal keys share a side. `has_links` gets the key of a sender and that of a receiver.
    pub(super) fn new<K: Copy + Ord>(
        node_count: u32,
        key_of: impl Fn(NodeId) -> K,
        has_links: impl Fn(K, K) -> bool,
    ) -> Self {
        let mut by_key: BTreeMap<K, Vec<NodeId>> = BTreeMap::new();
        for node in NodeId::all(node_count) {
            by_key.entry(key_of(node)).or_default().push(node);
        }
        let keys: Vec<K> = by_key.keys().copied().collect();
        let targets_of =
            |from: &K| (0..keys.len()).filter(|to| has_links(*from, keys[*to])).collect();
        let targets = keys.iter().map(targets_of).collect();
        let members: Vec<Vec<NodeId>> = by_key.into_values().collect();
        let mut side_of = vec![0; node_count as usize];
        for (side, nodes) in members.iter().enumerate() {
            for node in nodes {
                side_of[node.index()] = side;
            }
        }
        Self { side_of, members, targets }
    }

    pub(super) const fn node_count(&self) -> u32 {
        self.side_of.len() as u32
    }

    #[inline]
    pub(super) fn of(&self, node: NodeId) -> Side {
        self.side_of.get(node.index()).copied()
    }

    #[inline]
    pub(super) fn has_links(&self, from: Side, to: Side) -> bool {
        from.zip(to).is_some_and(|(from, to)| self.targets[from].binary_search(&to).is_ok())
    }

    #[inline]
    pub(super) fn contains(&self, (from, to): (NodeId, NodeId)) -> bool {
        from != to && self.has_links(self.of(from), self.of(to))
    }

    /// The nodes of each side to which the side of `from` has links. `from` itself can be among them.
    pub(super) fn targets(&self, from: NodeId) -> impl Iterator<Item = &[NodeId]> {
        let targets = self.of(from).into_iter().flat_map(|side| &self.targets[side]);
        targets.map(|side| &self.members[*side][..])
    }

    pub(super) fn links_from(&self, from: NodeId) -> u64 {
        let receivers: u64 = self.targets(from).map(|nodes| nodes.len() as u64).sum();
        receivers - u64::from(self.has_links(self.of(from), self.of(from)))
    }
}
