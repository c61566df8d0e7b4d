//! A list of nodes that all its copies share. If each of 20,000 nodes had its own list of peers, they would take 1.6 GB.

use std::fmt::{self, Debug, Formatter};
use std::ops::Deref;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use orrery_sim::NodeId;

/// It is printed and serialized like a `Vec`.
#[derive(Clone, Default)]
pub struct NodeList {
    nodes: Arc<[NodeId]>,
    /// Whether the ids are consecutive, as in `n2, n3, n4`. Most lists are, and need no search.
    is_range: bool,
}

impl NodeList {
    /// The index of a node.
    pub(crate) fn position(&self, node: NodeId) -> Option<usize> {
        if !self.is_range {
            return self.nodes.iter().position(|other| *other == node);
        }
        let index = node.0.checked_sub(self.nodes.first()?.0)? as usize;
        if index < self.nodes.len() { Some(index) } else { None }
    }

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "it hides the slower method of slices")]
    pub(crate) fn contains(&self, node: &NodeId) -> bool {
        self.position(*node).is_some()
    }
}

impl From<Vec<NodeId>> for NodeList {
    fn from(nodes: Vec<NodeId>) -> Self {
        let is_range = nodes.is_sorted_by(|node, next| node.0.checked_add(1) == Some(next.0));
        Self { nodes: nodes.into(), is_range }
    }
}

impl FromIterator<NodeId> for NodeList {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Self {
        Vec::from_iter(nodes).into()
    }
}

impl Deref for NodeList {
    type Target = [NodeId];

    fn deref(&self) -> &[NodeId] {
        &self.nodes
    }
}

impl<'a> IntoIterator for &'a NodeList {
    type Item = &'a NodeId;
    type IntoIter = std::slice::Iter<'a, NodeId>;

    fn into_iter(self) -> Self::IntoIter {
        self.nodes.iter()
    }
}

impl PartialEq for NodeList {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.nodes, &other.nodes) || self.nodes == other.nodes
    }
}

impl Eq for NodeList {}

impl Debug for NodeList {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        self.nodes.fmt(f)
    }
}

impl Serialize for NodeList {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.nodes.serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_found_where_a_search_finds_it() {
        for ids in [&[][..], &[3], &[2, 3, 4], &[2, 4, 5], &[4, 3, 2]] {
            let list: NodeList = ids.iter().copied().map(NodeId).collect();
            for id in 0..7 {
                assert_eq!(list.position(NodeId(id)), ids.iter().position(|other| *other == id));
            }
        }
    }
}
