//! Which nodes can reach each other.

use std::collections::BTreeSet;

use orrery_sim::{Node, NodeId, World};

use crate::view::events::snapshot::WorldView;

/// The directed links that carry no messages.
pub(crate) struct Cuts(BTreeSet<(NodeId, NodeId)>);

impl Cuts {
    pub(crate) fn of_view(view: &WorldView) -> Self {
        Self(view.closed.iter().chain(&view.clogged).copied().collect())
    }

    pub(super) fn of_world<N: Node>(world: &World<N>) -> Self {
        Self(world.closed_pairs().into_iter().chain(world.clogged_pairs()).collect())
    }

    pub(super) fn of_links(links: &[(NodeId, NodeId)]) -> Self {
        Self(links.iter().copied().collect())
    }

    pub(crate) fn links(&self) -> Vec<(NodeId, NodeId)> {
        self.0.iter().copied().collect()
    }

    /// The strongly connected components of these nodes.
    pub(crate) fn groups(&self, nodes: impl Iterator<Item = NodeId>) -> Vec<Vec<NodeId>> {
        let mut rest: Vec<NodeId> = nodes.collect();
        let mut groups = vec![];
        while let Some(first) = rest.first().copied() {
            let unreached = |link: fn(NodeId, NodeId) -> (NodeId, NodeId)| {
                let mut open = vec![first];
                let mut others = rest[1..].to_vec();
                while let Some(from) = open.pop() {
                    open.extend(others.extract_if(.., |to| !self.0.contains(&link(from, *to))));
                }
                others
            };
            let apart =
                [unreached(|from, to| (from, to)), unreached(|from, to| (to, from))].concat();
            groups.push(rest.extract_if(.., |node| !apart.contains(node)).collect());
        }
        groups
    }

    /// The words that complete "The network is".
    pub(super) fn condition(&self, nodes: u32) -> &'static str {
        if self.0.is_empty() {
            "fully connected"
        } else if self.groups(NodeId::all(nodes)).len() > 1 {
            "partitioned"
        } else {
            "connected, but not by all links"
        }
    }
}
