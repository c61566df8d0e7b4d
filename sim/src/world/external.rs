//! What a world offers for nodes whose code runs outside of the simulator.

use crate::nodes::node::{Node, Protocol};
use crate::support::id::NodeId;
use crate::time::SimTime;
use crate::time::queue::QueueError;

use super::{DiskCondition, Pending, QueuedEvent, World};

impl<N: Node> World<N> {
    /// Makes the i-th client send every operation to the i-th entry node, whoever answered the last one.
    pub const fn bind_clients(&mut self) {
        self.has_bound_clients = true;
    }

    /// Declares the last `count` nodes to be services. Both sides of a partition reach them.
    pub const fn set_services(&mut self, count: u32) {
        self.services = count;
    }

    /// The number of nodes that a partition divides: all but the [services](Self::set_services).
    #[doc(hidden)]
    pub fn divided_nodes(&self) -> u32 {
        self.node_count().saturating_sub(self.services)
    }

    /// Calls [`Node::on_timer`] of `node` at the time `at`, unless the node crashes before. The event `cause` is shown
    /// as the cause.
    ///
    /// # Errors
    /// If the queue overflows.
    pub fn fire_at(
        &mut self,
        node: NodeId,
        timer: <N::Protocol as Protocol>::Timer,
        at: SimTime,
        cause: u64,
    ) -> Result<(), QueueError> {
        let event =
            QueuedEvent::Fire { node, incarnation: self.nodes[node.index()].incarnation, timer };
        let order = self.queue.next_order();
        self.queue.push(at.max(self.now), order, Pending { cause, event })
    }

    /// Whether no client has an operation that is open or that the plan has requested.
    pub fn are_clients_idle(&self) -> bool {
        self.clients.iter().all(|client| client.open.is_none() && client.requests.is_empty())
    }

    /// Whether a fault of a node, a disk or a link has begun and not ended. Crashes do not count.
    pub fn has_lasting_fault(&self) -> bool {
        let is_faulty = |id| {
            self.is_paused(id) || self.is_slow(id) || self.disk(id) != DiskCondition::default()
        };
        NodeId::all(self.node_count()).any(is_faulty)
            || !self.closed_pairs().is_empty()
            || !self.clogged_pairs().is_empty()
            || !self.holds.is_empty()
            || !self.disturbances.is_empty()
            || !self.byzantine.is_empty()
            || self.loses_responses()
    }
}
