//! The entries of the event queue.

use crate::faults::plan::MessageAddress;
use crate::nodes::node::Protocol;
use crate::storage::{DiskError, Position};
use crate::support::id::{ClientId, NodeId, OperationId};

use super::actions::connections::ConnectionNotice;

/// An entry of the event queue.
#[derive(Clone, Debug)]
pub(super) struct Pending<P: Protocol> {
    /// The event that caused it.
    pub cause: u64,
    pub event: QueuedEvent<P>,
}

impl<P: Protocol> Pending<P> {
    /// The address of the message, if it is one, and whether it is a copy.
    pub(super) const fn message_id(&self) -> Option<(MessageAddress, bool)> {
        match &self.event {
            QueuedEvent::Arrive { address, is_copy, .. }
            | QueuedEvent::Damaged { address, is_copy, .. } => Some((*address, *is_copy)),
            QueuedEvent::Start(_)
            | QueuedEvent::Timer { .. }
            | QueuedEvent::Fire { .. }
            | QueuedEvent::Synced { .. }
            | QueuedEvent::SyncFailed { .. }
            | QueuedEvent::Served { .. }
            | QueuedEvent::WakeClient { .. }
            | QueuedEvent::Request { .. }
            | QueuedEvent::Flap(_)
            | QueuedEvent::ConnectionNotice(_)
            | QueuedEvent::ConnectionTimeout { .. }
            | QueuedEvent::Restart { .. }
            | QueuedEvent::Item(_) => None,
        }
    }

    /// The message, if it is one.
    pub(super) fn message(&self) -> Option<(MessageAddress, &P::Message)> {
        match &self.event {
            QueuedEvent::Arrive { address, message, .. }
            | QueuedEvent::Damaged { address, message, .. } => Some((*address, message)),
            QueuedEvent::Start(_)
            | QueuedEvent::Timer { .. }
            | QueuedEvent::Fire { .. }
            | QueuedEvent::Synced { .. }
            | QueuedEvent::SyncFailed { .. }
            | QueuedEvent::Served { .. }
            | QueuedEvent::WakeClient { .. }
            | QueuedEvent::Request { .. }
            | QueuedEvent::Flap(_)
            | QueuedEvent::ConnectionNotice(_)
            | QueuedEvent::ConnectionTimeout { .. }
            | QueuedEvent::Restart { .. }
            | QueuedEvent::Item(_) => None,
        }
    }
}

/// What happens when the entry is due.
#[derive(Clone, Debug)]
pub(super) enum QueuedEvent<P: Protocol> {
    Start(NodeId),
    Arrive {
        address: MessageAddress,
        is_copy: bool,
        message: P::Message,
    },
    /// A message that the receiver's checksum will discard.
    Damaged {
        address: MessageAddress,
        is_copy: bool,
        message: P::Message,
    },
    /// The entry of a timer, by its number in `Timers`.
    Timer {
        node: NodeId,
        entry: u64,
    },
    /// A timer that was forced to fire, or that waited for its node.
    Fire {
        node: NodeId,
        incarnation: u32,
        timer: P::Timer,
    },
    Synced {
        node: NodeId,
        incarnation: u32,
        sync: u64,
        through: Position,
    },
    /// A failed sync that waited for its node to resume.
    SyncFailed {
        node: NodeId,
        incarnation: u32,
        sync: u64,
        through: Position,
        error: DiskError,
    },
    /// A slow node has finished the first event in its inbox.
    Served {
        node: NodeId,
        /// The number of this entry on that node. The entry is stale if there is a later one.
        entry: u64,
    },
    /// A client invokes its next operation or retries the open one. The entry is stale if the client has moved on.
    WakeClient {
        client: ClientId,
        invocations: u64,
        attempt: u32,
    },
    /// An operation that waited for its node.
    Request {
        /// It is boxed, so that a slot of the queue fits into one line of cache.
        operation: Box<OperationId>,
        node: NodeId,
        attempt: u32,
        /// Whether no earlier attempt can have been taken up by a node.
        is_first: bool,
        payload: P::Operation,
    },
    /// A change of a connection that a paused or slow node learns later.
    ConnectionNotice(ConnectionNotice),
    /// The ends of a connection could not reach each other since this event. The entry is stale if they could in
    /// between.
    ConnectionTimeout {
        connection: usize,
        since: u64,
    },
    /// A node that has stopped itself starts again. The entry is stale if it has done so already.
    Restart {
        node: NodeId,
        incarnation: u32,
    },
    Item(usize),
    /// The flapping with this number starts or ends a cut.
    Flap(u64),
}
