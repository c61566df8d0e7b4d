//! The order of simultaneous events.

use serde::Serialize;

use crate::nodes::node::Node;
use crate::randomness::random::{Domain, StreamId};
use crate::support::digest::Digest;
use crate::support::id::NodeId;
use crate::time::SimTime;
use crate::time::tie::TiePolicy;

use super::{QueuedEvent, World};
use crate::time::queue::FORCED;

/// This bit is set in all drawn orders. Orders that are not drawn come first in their nanosecond.
const DRAWN: u64 = 1 << 39;
/// The sender in the addresses of ties between events of nodes that are no messages. Nodes count from 1.
const OF_NODES: u32 = 0;
/// The same for clients. No run has this many nodes.
const OF_CLIENTS: u32 = (1 << 28) - 1;

impl<N: Node> World<N> {
    /// The order of `event` among the events of the nanosecond `at`. It depends only on the event's address, not on how
    /// many events there were before. So if one message is missing, the order of all others stays the same.
    #[inline]
    pub(super) fn tie_order(&mut self, at: SimTime, event: &QueuedEvent<N::Protocol>) -> u64 {
        match self.tie {
            TiePolicy::Fifo => self.queue.next_order(),
            TiePolicy::Shuffled => self.drawn_order(at, event),
        }
    }

    /// The order of `event`, which an item of the plan or an intervention forces to happen now. After an event, this is
    /// before everything else that waits. An item with its own time is ordered among all events of that time.
    pub(super) fn order_forced(
        &mut self,
        item: Option<usize>,
        event: &QueuedEvent<N::Protocol>,
    ) -> u64 {
        if item.is_none_or(|index| self.plan.items()[index].behind().is_some()) {
            return self.last_forced.next_after(self.now, 0).min(FORCED - 1);
        }
        self.tie_order(self.now, event)
    }

    #[cold]
    fn drawn_order(&mut self, at: SimTime, event: &QueuedEvent<N::Protocol>) -> u64 {
        match event {
            QueuedEvent::Arrive { address, is_copy, message }
            | QueuedEvent::Damaged { address, is_copy, message } => {
                let order =
                    self.draw_order(address.from.0, address.to.0, &(address.number, *is_copy));
                if self.bypasses_connection(*address, message) {
                    return order;
                }
                // Shuffling must not reorder the messages of a link that keeps its order.
                self.network.link(address.from, address.to).tie_order(at, order)
            }
            QueuedEvent::Served { node, entry } => {
                self.draw_order(OF_NODES, node.0, &("served", entry))
            }
            QueuedEvent::WakeClient { client, invocations, attempt } => {
                self.draw_order(OF_CLIENTS, client.0, &(invocations, attempt))
            }
            QueuedEvent::ConnectionTimeout { connection, since } => {
                self.draw_order(OF_NODES, OF_NODES, &("connection", connection, since))
            }
            QueuedEvent::Synced { node, sync, .. } | QueuedEvent::SyncFailed { node, sync, .. } => {
                let order = self.draw_order(OF_NODES, node.0, &("sync", sync));
                // A disk answers its syncs in order.
                self.nodes[node.index()].disk.last_tie.next_after(at, order)
            }
            // These have an order of their own (see `timer_order`), or follow directly from the plan.
            QueuedEvent::Timer { .. }
            | QueuedEvent::Start(_)
            | QueuedEvent::Fire { .. }
            | QueuedEvent::Request { .. }
            | QueuedEvent::Restart { .. }
            | QueuedEvent::Item(_)
            | QueuedEvent::ConnectionNotice(_)
            | QueuedEvent::Flap(_) => self.queue.next_order(),
        }
    }

    /// The order of a timer that is due at `due`.
    #[inline]
    pub(super) fn timer_order<T: Serialize>(
        &mut self,
        id: NodeId,
        timer: &T,
        due: Option<SimTime>,
    ) -> u64 {
        match self.tie {
            TiePolicy::Fifo => self.queue.next_order(),
            TiePolicy::Shuffled => self.draw_order(OF_NODES, id.0, &("timer", timer, due)),
        }
    }

    /// The drawn order for `event` between `from` and `to`.
    fn draw_order<T: Serialize>(&self, from: u32, to: u32, event: &T) -> u64 {
        let mut address = Digest::default();
        if let Err(error) = address.feed(event) {
            panic!("{error}");
        }
        let index = address.bits() as u64 >> 17;
        let stream = StreamId::new(Domain::Tie, from, to);

        // 39 random bits fit below `DRAWN`.
        DRAWN | self.randomness.at(stream, index).bits() >> 25
    }
}
