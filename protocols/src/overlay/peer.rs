//! A node: its views, the broadcasts that it knows, and the dispatch of messages to its rules.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{Context, Labelled, Node, NodeId, OperationId, Sketch, Start, protocol};

use super::message::Message;
use super::registration::Parameters;
use super::views::Views;

/// HyParView with Plumtree on it, and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Overlay;

/// Timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Time to send keep-alives, and to replace missing peers.
    Period,
    /// An announced broadcast has not come.
    Missing(OperationId),
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A broadcast begins here.
    Broadcasts {
        /// The operation.
        id: OperationId,
    },
    /// A broadcast was delivered, here.
    Delivered {
        /// The operation.
        id: OperationId,
        /// What it says.
        text: String,
        /// Steps from its origin.
        round: u32,
    },
    /// A node entered the active view.
    NeighborUp {
        /// The peer.
        peer: NodeId,
    },
    /// A node left the active view.
    NeighborDown {
        /// The peer.
        peer: NodeId,
        /// Whether it was silent; otherwise one of the two nodes had no room.
        is_lost: bool,
    },
}

/// What a client asks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// Tell everybody.
    Broadcast {
        /// What.
        text: String,
    },
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    /// The broadcast is on its way.
    Sent,
}

protocol!(Overlay {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// A broadcast that was delivered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Received {
    pub round: u32,
    pub text: String,
}

/// A node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Peer {
    pub(super) id: NodeId,
    pub(super) settings: Parameters,
    /// Whether it has not been down yet.
    pub(super) is_first_life: bool,
    pub(super) views: Views,
    /// Periods so far.
    pub(super) round: u64,
    /// The node that it has asked to become its peer, and when.
    pub(super) asked: Option<(NodeId, u64)>,
    /// eagerPushPeers: the peers that get complete broadcasts.
    pub(super) eager: BTreeSet<NodeId>,
    /// lazyPushPeers: the peers that get announcements.
    pub(super) lazy: BTreeSet<NodeId>,
    /// receivedMsgs.
    #[serde(serialize_with = "orrery_sim::internal::long_map")]
    pub(super) received: BTreeMap<OperationId, Received>,
    /// missing: for each announced broadcast that has not arrived, the nodes that announced it and their distance.
    pub(super) missing: BTreeMap<OperationId, Vec<(NodeId, u32)>>,
    /// What was delivered last.
    pub(super) last: String,
}

impl Node for Peer {
    type Protocol = Overlay;

    fn on_start(start: Start<'_, Overlay>, ctx: &mut Context<'_, Overlay>) -> Self {
        let peer = Self {
            id: start.id,
            settings: start.config.clone(),
            is_first_life: start.incarnation == 0,
            views: Views::default(),
            round: 0,
            asked: None,
            eager: BTreeSet::new(),
            lazy: BTreeSet::new(),
            received: BTreeMap::new(),
            missing: BTreeMap::new(),
            last: String::new(),
        };
        peer.await_first_period(start.incarnation == 0, ctx);
        peer
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Overlay>) {
        match message {
            Message::Join => self.on_join(from, ctx),
            Message::ForwardJoin { joiner, ttl } => self.on_forward_join(from, joiner, ttl, ctx),
            Message::Welcome => self.connect(from, ctx),
            Message::Neighbor { is_high } => self.on_neighbor(from, is_high, ctx),
            Message::NeighborReply { is_accepted } => {
                self.on_neighbor_reply(from, is_accepted, ctx);
            }
            Message::Disconnect => self.on_disconnect(from, ctx),
            Message::KeepAlive { round } => self.on_keep_alive(from, round, ctx),
            Message::KeepAliveAck { round } => self.on_keep_alive_ack(from, round),
            Message::Shuffle { origin, nodes, ttl } => {
                self.on_shuffle(from, origin, nodes, ttl, ctx);
            }
            Message::ShuffleReply { nodes, offered } => {
                self.on_shuffle_reply(&nodes, &offered, ctx);
            }
            Message::Gossip { id, round, text } => self.on_gossip(from, id, round, text, ctx),
            Message::IHave { id, round } => self.on_i_have(from, id, round, ctx),
            Message::Graft { id, round } => self.on_graft(from, id, round, ctx),
            Message::Prune => self.on_prune(from),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Overlay>) {
        match timer {
            Timer::Period => self.period(ctx),
            Timer::Missing(id) => self.graft(id, ctx),
        }
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Overlay>,
    ) {
        match operation {
            Operation::Broadcast { text } => self.broadcast(id, text, ctx),
        }
    }

    fn role(&self) -> &'static str {
        if self.views.active.is_empty() { "alone" } else { "member" }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Overlay>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Peer {
    /// Whom it knows.
    pub const fn views(&self) -> &Views {
        &self.views
    }

    /// The peers that get complete broadcasts.
    pub(crate) const fn eager(&self) -> &BTreeSet<NodeId> {
        &self.eager
    }

    /// The peers that get announcements.
    pub(crate) const fn lazy(&self) -> &BTreeSet<NodeId> {
        &self.lazy
    }

    /// The number of broadcasts delivered here since the last restart.
    pub(crate) fn delivered(&self) -> usize {
        self.received.len()
    }

    /// One of these nodes, drawn uniformly.
    pub(super) fn any_of(names: &[NodeId], ctx: &mut Context<'_, Overlay>) -> Option<NodeId> {
        let place = ctx.below(names.len().max(1) as u64) as usize;
        names.get(place).copied()
    }

    /// The active peers except these.
    pub(super) fn peers_but(&self, out: &[NodeId]) -> Vec<NodeId> {
        self.views.active.keys().copied().filter(|peer| !out.contains(peer)).collect()
    }
}
