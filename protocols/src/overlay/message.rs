//! The messages of HyParView, then those of Plumtree.

use serde::Serialize;

use orrery_sim::{NodeId, OperationId};

/// All messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// To the contact: the sender is a new node.
    Join,
    /// On a random walk: a new node has joined. The node at the end of the walk adds it to its active view.
    ForwardJoin {
        /// Who is new.
        joiner: NodeId,
        /// Steps that are left.
        ttl: u32,
    },
    /// To a new node: the sender has added it to its active view.
    Welcome,
    /// Be my peer.
    Neighbor {
        /// Whether the sender has no peer, or is looking for a lost one. Such a request must not be refused.
        is_high: bool,
    },
    /// To that.
    NeighborReply {
        /// Whether the sender has it in its active view now.
        is_accepted: bool,
    },
    /// The receiver is not in the sender's active view.
    Disconnect,
    /// Are you there?
    KeepAlive {
        /// The sender's period.
        round: u64,
    },
    /// The sender is alive and has the receiver in its active view.
    KeepAliveAck {
        /// The period of the question.
        round: u64,
    },
    /// On a random walk: some names. The node at the end of the walk keeps them and sends back as many.
    Shuffle {
        /// The node that gets names in return.
        origin: NodeId,
        /// The origin and some that it knows.
        nodes: Vec<NodeId>,
        /// Steps that are left.
        ttl: u32,
    },
    /// Names in return.
    ShuffleReply {
        /// Some that the sender knows.
        nodes: Vec<NodeId>,
        /// The names that they are exchanged for.
        offered: Vec<NodeId>,
    },
    /// A complete broadcast (Plumtree: GOSSIP).
    Gossip {
        /// The operation.
        id: OperationId,
        /// The number of hops from its origin, including this one.
        round: u32,
        /// What it says.
        text: String,
    },
    /// The sender has a broadcast (Plumtree: IHAVE).
    IHave {
        /// The operation.
        id: OperationId,
        /// The number of hops from its origin, including this one.
        round: u32,
    },
    /// Asks the receiver to send complete broadcasts from now on (Plumtree: GRAFT).
    Graft {
        /// A broadcast to send at once, if any.
        id: Option<OperationId>,
        /// The number of hops from its origin.
        round: u32,
    },
    /// Asks the receiver to send only announcements from now on (Plumtree: PRUNE).
    Prune,
}
