//! A node: what it keeps, what it coordinates, and which rule handles what.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{
    ClientId, Context, Digest, Duration, Labelled, LocalTime, Node, NodeId, OperationId, Sketch,
    Start, protocol,
};

use super::message::Message;
use super::registration::Parameters;
use super::ring;
use super::store::{Actor, Name, Record, Siblings, Store};

/// The store, and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dynamo;

/// Timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Too few have answered.
    Quorum(OperationId),
    /// Hints may be handed over.
    Handoff,
    /// Keys may be compared.
    AntiEntropy,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A read begins.
    Reads {
        /// The operation.
        id: OperationId,
        /// The key.
        key: String,
    },
    /// A read is done.
    Read {
        /// The operation.
        id: OperationId,
        /// The key.
        key: String,
        /// The versions that it found.
        found: Vec<Name>,
    },
    /// A version was made.
    Wrote {
        /// Its name.
        name: Name,
        /// The key.
        key: String,
        /// The versions that its writer had seen, which it overwrites.
        over: Vec<Name>,
    },
    /// A write has its quorum.
    Acknowledged {
        /// The name of its version.
        name: Name,
        /// The key.
        key: String,
    },
    /// Tombstones were removed.
    Collected {
        /// The key.
        key: String,
        /// The names.
        names: Vec<Name>,
    },
}

/// What a client requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// All versions of a key.
    Get {
        /// Which.
        key: String,
    },
    /// Reads, and overwrites what was read.
    Put {
        /// Which key.
        key: String,
        /// The value.
        value: String,
    },
    /// Overwrites nothing.
    Add {
        /// Which key.
        key: String,
        /// The value.
        value: String,
    },
    /// Reads, and deletes what was read.
    Delete {
        /// Which key.
        key: String,
    },
}

impl Operation {
    /// The key that it is about.
    pub fn key(&self) -> &str {
        match self {
            Self::Get { key }
            | Self::Put { key, .. }
            | Self::Add { key, .. }
            | Self::Delete { key } => key,
        }
    }
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    /// The values of all versions, in order; tombstones are left out.
    Values(Vec<String>),
    /// It is done.
    Written,
}

protocol!(Dynamo {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// The phase of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Phase {
    /// The nodes that have answered, and for which owners.
    Reading(BTreeMap<NodeId, Siblings>),
    /// The owners that have the write.
    Writing { siblings: Siblings, name: Name, acks: BTreeSet<NodeId> },
}

/// An operation that this node coordinates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Pending {
    pub operation: Operation,
    pub phase: Phase,
    /// Whether others were asked to stand in.
    pub has_stand_ins: bool,
}

/// Tombstones that may be removed some time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Grave {
    pub siblings: Siblings,
    /// When the last owner confirmed them, or when this node got them. `grace` counts from here.
    pub since: LocalTime,
    /// Owners that are known to have the same.
    pub confirmed: BTreeSet<NodeId>,
}

/// A node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Server {
    pub(super) id: NodeId,
    pub(super) nodes: u32,
    pub(super) settings: Parameters,
    pub(super) store: Store,
    pub(super) pending: BTreeMap<OperationId, Pending>,
    pub(super) graves: BTreeMap<String, Grave>,
    /// The last node with which it compared its keys, and the hash that it sent.
    pub(super) compared: Option<(NodeId, Digest)>,
    /// For each client, the number of the last operation for which this node made a version.
    pub(super) last_writes: BTreeMap<ClientId, u64>,
}

impl Node for Server {
    type Protocol = Dynamo;

    fn on_start(start: Start<'_, Dynamo>, ctx: &mut Context<'_, Dynamo>) -> Self {
        let mut server = Self {
            id: start.id,
            nodes: ctx.node_count(),
            settings: start.config.clone(),
            store: Store::replay(start.journal.records().cloned()),
            pending: BTreeMap::new(),
            graves: BTreeMap::new(),
            compared: None,
            last_writes: BTreeMap::new(),
        };
        for record in start.journal.records() {
            let Record::Stored { siblings, .. } = record else { continue };
            for (dot, written) in siblings.versions() {
                if dot.server == Actor::Node(start.id) {
                    server.remember_write(written.id);
                }
            }
        }
        for key in server.store.keys.keys().cloned().collect::<Vec<_>>() {
            server.look_for_tombstones(&key, ctx.now());
        }
        ctx.set_timer(Timer::Handoff, server.settings.handoff);
        let phase = ctx.below(server.settings.anti_entropy.as_nanos());
        ctx.set_timer(Timer::AntiEntropy, Duration::from_nanos(phase));
        server
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Dynamo>) {
        match message {
            Message::Read { id, key, owner } => self.on_read(from, id, &key, owner, ctx),
            Message::ReadReply { id, owner, siblings } => {
                self.on_read_reply(from, id, owner, siblings, ctx);
            }
            Message::Write { id, key, siblings, owner } => {
                self.on_write(from, id, key, &siblings, owner, ctx);
            }
            Message::WriteReply { id, owner } => self.on_write_reply(from, id, owner, ctx),
            Message::Repair { key, siblings } => self.on_repair(&key, siblings, ctx),
            Message::Handoff { key, siblings } => self.on_handoff(from, key, siblings, ctx),
            Message::HandoffReply { key, siblings } => {
                self.on_handoff_reply(from, key, &siblings, ctx);
            }
            Message::Root { root } => self.on_root(from, root, ctx),
            Message::Same { root } => self.on_same(from, root, ctx),
            Message::Leaves { leaves } => self.on_leaves(from, &leaves, ctx),
            Message::Keys { parts, keys, is_answer } => {
                self.on_keys(from, parts, keys, is_answer, ctx);
            }
            Message::Collect { key, siblings } => self.on_collect(&key, &siblings, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Dynamo>) {
        match timer {
            Timer::Quorum(id) => self.stand_in(id, ctx),
            Timer::Handoff => self.hand_off(ctx),
            Timer::AntiEntropy => self.compare(ctx),
        }
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Dynamo>,
    ) {
        self.coordinate(id, operation, ctx);
    }

    fn role(&self) -> &'static str {
        "node"
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Dynamo>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Server {
    /// The owners of a key.
    pub(super) fn owners(&self, key: &str) -> Vec<NodeId> {
        ring::owners(key, self.settings.n, self.nodes)
    }

    /// Remembers that this node made a version for an operation.
    pub(super) fn remember_write(&mut self, id: OperationId) {
        let last = self.last_writes.entry(id.client).or_default();
        *last = id.number.max(*last);
    }

    /// Writes a record and applies it. The caller syncs before any message depends on it.
    pub(super) fn record(&mut self, record: Record, ctx: &mut Context<'_, Dynamo>) {
        ctx.append(record.clone());
        self.store.apply(record);
    }

    /// Sets the versions of a key.
    pub(super) fn set(&mut self, key: &str, siblings: Siblings, ctx: &mut Context<'_, Dynamo>) {
        self.record(Record::Stored { key: key.into(), siblings }, ctx);
        self.look_for_tombstones(key, ctx.now());
    }

    /// What it keeps.
    pub const fn store(&self) -> &Store {
        &self.store
    }
}
