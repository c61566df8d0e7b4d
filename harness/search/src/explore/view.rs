//! The part of a state that properties can read.

use orrery_sim::context::Ending;
use orrery_sim::{Journal, Node, NodeId, Protocol};

use super::NodesState;

/// The part of a state that properties can read.
pub struct View<'a, N: Node> {
    pub(super) state: &'a NodesState<N>,
}

impl<'a, N: Node> View<'a, N> {
    /// The nodes that are up, in order.
    pub fn up(&self) -> impl Iterator<Item = (NodeId, &'a N)> + use<'a, N> {
        let sites = self.state.sites.iter().enumerate();
        sites.filter_map(|(number, placed)| Some((NodeId(number as u32 + 1), placed.site.node()?)))
    }

    /// A node, if it is up.
    pub fn node(&self, id: NodeId) -> Option<&'a N> {
        self.state.site(id).node()
    }

    /// The records on a node's disk, and the changes that have not reached the disk.
    pub fn journal(&self, id: NodeId) -> &'a Journal<<N::Protocol as Protocol>::Record> {
        self.state.site(id).journal()
    }

    /// The response to the operation with this index, counted from 0 in the order in which they were given to
    /// [`Nodes`](super::Nodes).
    pub fn answer(
        &self,
        operation: usize,
    ) -> Option<&'a Ending<<N::Protocol as Protocol>::Output>> {
        self.state.answers[operation].as_ref().map(|answer| &answer.ending)
    }

    /// The messages in flight: sender, receiver and content.
    pub fn wire(
        &self,
    ) -> impl Iterator<Item = (NodeId, NodeId, &'a <N::Protocol as Protocol>::Message)> + use<'a, N>
    {
        self.state.wire.iter().map(|letter| (letter.from, letter.to, &letter.message))
    }
}
