//! The inbox of a node. It buffers the node's events while the node is paused or slow.

use crate::faults::ledger::Family;
use crate::nodes::node::Node;
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::world::step::Arrival;

use super::plan_state::Urgent;
use super::{Pending, QueuedEvent, World};

impl<N: Node> World<N> {
    /// Puts an event into the inbox of a node that is paused or slow.
    pub(super) fn buffer(
        &mut self,
        node: NodeId,
        event: QueuedEvent<N::Protocol>,
    ) -> Result<(), QueueError> {
        let cause = self.step.number;
        let slot = &mut self.nodes[node.index()];
        slot.inbox.push_back(Pending { cause, event });

        // A node that is only slow works through its inbox on its own.
        if !slot.is_paused {
            return self.serve_next(node);
        }

        // A pause counts as an effective fault once it has delayed something.
        if !slot.pause_was_effective {
            slot.pause_was_effective = true;
            self.ledger.tally_mut(Family::Pause).effective += 1;
        }
        Ok(())
    }

    /// Handles the first event that waited for a node which has resumed or is no longer slow. Returns whether there was
    /// one. Between two such events, only actions that they trigger happen.
    pub(super) fn catch_up(&mut self, node: NodeId) -> Result<bool, QueueError> {
        let slot = &mut self.nodes[node.index()];

        // A triggered action may have paused the node again.
        if slot.is_buffering {
            return Ok(false);
        }
        let Some(pending) = slot.inbox.pop_front() else { return Ok(false) };

        // Each buffered event is a step of its own, so that monitors see the states between them.
        if !slot.inbox.is_empty() {
            self.urgent.push_front(Urgent::CatchUp(node));
        }
        self.handle_buffered(pending)
    }

    /// Handles an entry that waited. Returns whether it was an event.
    pub(super) fn handle_buffered(
        &mut self,
        pending: Pending<N::Protocol>,
    ) -> Result<bool, QueueError> {
        let cause = Some(pending.cause);
        match pending.event {
            QueuedEvent::Arrive { address, is_copy, message } => {
                self.begin_event(cause);
                // The message had already arrived, so links that were cut since do not matter.
                self.deliver_inline(Arrival::Handled, address, is_copy, message)?;
            }
            QueuedEvent::Fire { node, timer, .. } => {
                self.begin_event(cause);
                self.fire_or_buffer_timer(false, node, timer)?;
            }
            QueuedEvent::Synced { node, sync, through, .. } => {
                self.begin_event(cause);
                self.report_synced(false, node, sync, through)?;
            }
            QueuedEvent::SyncFailed { node, sync, through, error, .. } => {
                self.begin_event(cause);
                self.report_sync_failure(false, node, sync, through, error)?;
            }
            QueuedEvent::Request { operation, node, attempt, is_first, payload } => {
                self.begin_event(cause);
                self.deliver_request(*operation, node, attempt, is_first, payload)?;
            }
            QueuedEvent::ConnectionNotice(notice) => return self.notify_connection(notice, true),
            // These never wait in an inbox. The order is used only for timers in the queue, so 0 will do.
            QueuedEvent::Start(_)
            | QueuedEvent::Timer { .. }
            | QueuedEvent::Served { .. }
            | QueuedEvent::Damaged { .. }
            | QueuedEvent::Flap(_)
            | QueuedEvent::ConnectionTimeout { .. }
            | QueuedEvent::Restart { .. }
            | QueuedEvent::WakeClient { .. }
            | QueuedEvent::Item(_) => return self.dispatch(0, pending),
        }
        Ok(true)
    }

    /// Schedules `urgent` before the next entry of the queue, and before the events that wait for resumed nodes.
    pub(super) fn interrupt(&mut self, urgent: Urgent) {
        self.urgent.insert(self.interrupt_index(), urgent);
    }

    /// The index in `self.urgent` at which [`World::interrupt`] inserts.
    pub(super) fn interrupt_index(&self) -> usize {
        let is_catching_up = |urgent: &Urgent| matches!(urgent, Urgent::CatchUp(_));
        self.urgent.iter().position(is_catching_up).unwrap_or(self.urgent.len())
    }
}
