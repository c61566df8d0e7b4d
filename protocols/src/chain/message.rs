//! What the nodes of a chain send.

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{LocalTime, NodeId, OperationId};

use crate::craq::Versions;
use crate::shared::kv::{self, Operation, Store};

use super::configuration::{Configuration, Epoch, Place};

/// A message: first those of clients and servers, in the order of a run without faults, then those of the master.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From a client to the head: an update.
    Request(Update),
    /// From a server to its successor: an update to append to `Hist`.
    Forward {
        /// The link from the sender to the receiver.
        link: Epoch,
        /// The update's place. The paper assumes FIFO links. Here the places restore the order.
        place: Place,
        /// The update.
        update: Update,
    },
    /// From the tail to its predecessor, and on to the head.
    Ack {
        /// The link from the receiver to the sender.
        link: Epoch,
        /// The end of the sender's `Hist`.
        received: Place,
        /// The tail has processed everything up to here.
        through: Place,
    },
    /// To a client: the result of its update.
    Reply {
        /// The client's operation.
        id: OperationId,
        /// The outcome.
        reply: kv::Reply,
    },
    /// From a client to the tail, or in CRAQ to any server: a query.
    Query(Query),
    /// CRAQ: from a server to the tail. Asks for the committed version of this key.
    VersionQuery {
        /// For this query.
        id: OperationId,
        /// The key.
        key: String,
    },
    /// CRAQ: the tail's response.
    VersionReply {
        /// For this query.
        id: OperationId,
        /// The key.
        key: String,
        /// The place of the update that made the version; `p0` for a key that was never written.
        version: Place,
    },
    /// From a server to the master: a heartbeat.
    Alive {
        /// The latest configuration that the sender has, `e0` after a crash.
        number: Epoch,
        /// The reading of the sender's clock. Its lease counts from here.
        sent: LocalTime,
        /// The end of its `Hist`, if it is in the chain or has joined; `p0` if not.
        received: Place,
    },
    /// From the master to a live server: a promise not to replace it before its lease expires.
    Lease {
        /// The configuration in which it may be used.
        number: Epoch,
        /// The time in the `Alive` message.
        sent: LocalTime,
    },
    /// From the master: the new configuration.
    Configured {
        /// The chain.
        configuration: Configuration,
        /// For a server with a new successor: that one's progress (§3, message 3 of a middle server's failure).
        successor_has: Option<Place>,
    },
    /// From a client to the master: no server answers, so the client asks for the current configuration.
    Locate {
        /// The client's latest configuration.
        number: Epoch,
    },
    /// From the tail to a server that joins: the earlier updates.
    Transfer(Box<Transfer>),
    /// From the tail to the master: it is no longer the tail, and the joining server has all updates that it has
    /// answered.
    HandedOver {
        /// The configuration whose tail the sender was.
        number: Epoch,
    },
}

/// A client's update on its way through the chain.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Update {
    /// The client's operation, with its number in the session.
    pub request: kv::Request,
    /// The client that the tail answers.
    pub client: NodeId,
}

/// A client's query.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Query {
    /// The operation.
    pub id: OperationId,
    /// The operation of the query.
    pub operation: Arc<Operation>,
    /// The client to answer.
    pub client: NodeId,
}

/// `Hist` in compact form: the resulting state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Transfer {
    /// The link from the sender to the receiver.
    pub link: Epoch,
    /// The state after this update.
    pub through: Place,
    /// The state.
    pub store: Store,
    /// CRAQ: which update made the version of each key.
    pub versions: Option<Versions>,
}
