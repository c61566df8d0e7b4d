//! The messages that nodes send.

use serde::Serialize;

use orrery_sim::{LocalTime, NodeId, OperationId};

use crate::shared::kv::{Reply, Request};

use super::log::{Entry, Index};
use super::view::{Epoch, View};

/// A message: first those of clients and servers, in the order of a run without faults, then those of the view service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From a client to the primary: an update or a query.
    Request(Request),
    /// From the primary to a backup: entries that follow those that the backup has.
    Update(Update),
    /// To the primary: the entries are durable.
    Ack {
        /// The epoch of the update.
        epoch: Epoch,
        /// The sender's log is the primary's up to here.
        matched: Index,
    },
    /// To the primary: the update does not match the log.
    Refuse {
        /// The epoch of the sender. If it is a later one, the receiver is primary no longer.
        epoch: Epoch,
        /// The first entry that the sender lacks, or may have of an earlier epoch.
        retry_from: Index,
    },
    /// To a client: the result of its operation.
    Reply {
        /// The client's operation.
        id: OperationId,
        /// The outcome.
        reply: Reply,
    },
    /// To a client that asked a server other than the primary: the primary, as far as the sender knows.
    Elsewhere(View),
    /// From a server to the view service: a heartbeat.
    Alive(Alive),
    /// The response. If the receiver is this view's primary, it is not replaced before its lease expires.
    Lease {
        /// The view.
        view: View,
        /// The time in the `Alive` message.
        sent: LocalTime,
        /// Live servers outside of the view, if the view has too few servers.
        spares: Vec<NodeId>,
    },
    /// From the view service to all nodes: the new view.
    View(View),
    /// From a client to the view service: no server answers, so the client asks for the current view.
    Locate {
        /// The epoch of the client's latest view.
        epoch: Epoch,
    },
}

/// Entries for a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Update {
    /// The epoch of the primary, which is the fencing token.
    pub epoch: Epoch,
    /// The place before the entries.
    pub prev: Index,
    /// The epoch of the entry there.
    pub prev_epoch: Epoch,
    /// The next entries. Empty if a new primary only asks up to which point the backup's log equals its own.
    pub entries: Vec<Entry>,
    /// The primary knows everything up to here to be committed.
    pub committed: Index,
}

/// What a server tells the view service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Alive {
    /// The epoch that it is in.
    pub epoch: Epoch,
    /// The reading of its clock. Its lease counts from here.
    pub sent: LocalTime,
    /// Whether it acts as the primary of that epoch. A primary that does not has crashed since.
    pub is_primary: bool,
    /// As a primary: backups that have not acknowledged anything for too long.
    pub suspects: Vec<NodeId>,
    /// As a primary: servers outside the view that have all committed entries, and must acknowledge
    /// all further ones.
    pub vouched: Vec<NodeId>,
}
