//! Which nodes can reach each other.

use orrery_sim::step::LinkSet;
use orrery_sim::{Node, NodeId, World};

use crate::events::snapshot::WorldView;

/// The directed links that carry no messages.
pub(crate) struct Cuts(LinkSet);

impl Cuts {
    pub(crate) fn of_view(view: &WorldView) -> Self {
        Self(view.closed.union(&view.clogged))
    }

    pub(super) fn of_world<N: Node>(world: &World<N>) -> Self {
        Self(world.closed_pairs().union(&world.clogged_pairs()))
    }

    pub(super) fn of_links(links: &LinkSet) -> Self {
        Self(links.clone())
    }

    pub(crate) fn links(&self) -> LinkSet {
        self.0.clone()
    }

    /// The strongly connected components of these nodes.
    pub(crate) fn groups(&self, nodes: impl Iterator<Item = NodeId>) -> Vec<Vec<NodeId>> {
        let mut rest: Vec<NodeId> = nodes.collect();
        let mut groups = vec![];
        let reversed = self.0.reversed();
        while let Some((first, others)) = rest.split_first() {
            let mut apart = self.0.unreached(*first, others);
            apart.append(&mut reversed.unreached(*first, others));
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
