//! Chain replication: servers form a line. Updates enter at the head, and the tail answers all requests.
//!
//! **Sources:** R. van Renesse and F. B. Schneider, *Chain Replication for Supporting High Throughput and
//! Availability*, OSDI 2004, cited as §3; J. Terrace and M. J. Freedman, *Object Storage on CRAQ*, USENIX ATC 2009, for
//! reads at every server, which are in [`crate::craq`].
//!
//! **System model:** in the paper, servers are fail-stop, links are FIFO and reliable, and the master never fails. Here
//! links lose, duplicate and reorder messages, servers and the master restart from their disks, and a silent server may
//! be alive. Safety requires that the rates of clocks differ by less than `suspicion` and `lease` do (below). Progress
//! requires the master and every server in the chain.
//!
//! # The idea
//!
//! - An *update* goes to the head, which processes it and forwards it to its successor, and so on. When the tail has
//!   processed it, every server has, and the tail answers the client. A *query* goes only to the tail, so it sees
//!   exactly the updates that every server has.
//! - `Hist` contains the updates that a server has processed. It is a prefix of the predecessor's `Hist`: the *Update
//!   Propagation Invariant*.
//! - `Sent` contains the updates that a server has forwarded and that the tail has not processed yet, as far as the
//!   server knows. Acknowledgements travel from the tail to the head and remove them. So a server has processed what
//!   its successor has, plus `Sent`: the *Inprocess Requests Invariant*.
//! - When the head fails, the next server becomes the head. When the tail fails, its predecessor becomes the tail, and
//!   it has all updates that the old tail answered. When a server in the middle fails, its predecessor sends its `Sent`
//!   to the new successor. A new server becomes the tail once it has everything that the old tail has.
//!
//! # Where to read what
//!
//! | file | paper | rules |
//! |---|---|---|
//! | `update.rs` | §2, §3 | `request`, `forward`, `process`, `ack`, `query` |
//! | `reconfiguration.rs` | §3 | `configured`, `new_successor`, `become_tail`, `transfer`, `hand_over` |
//! | `master.rs` | §3 | `silence`, `linked`, `extend`, `handed_over`, `reconfigure` |
//! | `server.rs` | §2 | a server's state, its disk, and the time that things take |
//! | `client.rs` | §2 | where clients send what |
//! | `hist.rs` | §2 | `Hist` |
//! | `configuration.rs` | | who is in the chain |
//! | `message.rs` | | every message and what its fields mean |
//! | `invariants/` | §2, §3 | what must hold after every event |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Kept
//!
//! Updates, queries, acknowledgements; failure of head, tail and middle server, with the four messages of the last;
//! extension of the chain at its tail, while it works; the service times of §4.
//!
//! # Ours
//!
//! - Each update carries its place in `Hist`, and updates that are not acknowledged in time are sent again. Together
//!   this replaces the FIFO links.
//! - Each link between two servers has a number, which is that of the configuration that created it. So messages from a
//!   former predecessor are ignored after a reconfiguration.
//! - A silent server need not have failed. So it answers queries only under a *lease*, which it renews at the master
//!   and which starts when the server requests it. The master replaces a server only after its lease must have expired,
//!   so a wrongly suspected server no longer answers. `suspicion` exceeds `lease` by more than clocks may drift.
//! - `Hist` is durable before an update is forwarded or acknowledged. The paper's servers lose everything in a crash,
//!   so the last server of a chain must not fail. Here it may, and the service continues after its restart.
//! - A server records each configuration before it works in it, and ignores earlier ones after a restart. A new head
//!   would otherwise acknowledge its own updates to the removed head.
//! - A tail stops being the tail before a new one starts. It tells the master only after the new one has all updates
//!   that the old one has answered.
//! - A new tail answers the clients whose updates were not acknowledged. A retry is processed only once (client
//!   sessions, as in Ongaro's dissertation, §6.3): it enters the chain but does not take effect again.
//! - A server repeats the last update of `Sent` until it is acknowledged, even if the successor has it. The successor then
//!   repeats an acknowledgement that was lost, or forgotten in a crash.
//!
//! # Left out
//!
//! - Many chains, placed on servers by hashing, and the master's balancing of them (§4.3, §5).
//! - Replication of the master (§3 refers to Paxos for it).
//! - Pruning of `Hist`: it grows as long as the run does.
//!
#![doc = include_str!("details.md")]

mod bugs;
mod client;
mod configuration;
mod figure;
mod hist;
pub(crate) mod invariants;
mod master;
pub(crate) mod message;
mod reconfiguration;
mod registration;
mod server;
mod statistics;
mod units;
mod update;
mod variants;

use serde::Serialize;

use orrery_sim::{
    Context, Duration, Labelled, Node, NodeId, OperationId, Position, Sketch, Start, protocol,
};

use crate::shared::kv::{Command, Operation, Output};

use client::Client;
pub(crate) use configuration::Place;
use configuration::{Configuration, Epoch, Member};
use master::Master;
use message::Message;
pub use registration::Parameters;
pub(crate) use registration::has_core;
pub(crate) use registration::{entries, fault_model, is_core, set_up};
pub(crate) use server::Server;
pub(crate) use statistics::{STATISTICS, describe_outcome, of_run};

/// The master of every chain.
pub(crate) const MASTER: NodeId = NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chain;

protocol!(Chain {
    Config = Config,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// The configuration of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    /// The kind of node.
    pub kind: Kind,
    /// The settings of the chain.
    pub settings: Settings,
}

/// The kinds of nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Kind {
    /// `n1`.
    Master,
    /// `n2` and the next ones.
    Server,
    /// All others.
    Client,
}

/// The settings that all nodes share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The chain at the start.
    pub first: Configuration,
    /// The number of servers. Those of the first chain have the lowest ids.
    pub servers: u32,
    /// The intended length of the chain.
    pub length: u32,
    /// The interval between a server's heartbeats.
    pub heartbeat: Duration,
    /// How long a server may answer queries after it requested a lease.
    pub lease: Duration,
    /// How long a server must be silent before the master replaces it.
    pub suspicion: Duration,
    /// How long a server waits for an acknowledgement before it sends updates again.
    pub retransmit: Duration,
    /// The head's service time for an update.
    pub update_service: Duration,
    /// The service time of all other servers for an update.
    pub install_service: Duration,
    /// The service time for a query.
    pub query_service: Duration,
    /// CRAQ: whether every server answers queries.
    pub is_apportioned: bool,
}

impl Settings {
    /// All servers, in the chain or not.
    pub fn servers(&self) -> impl Iterator<Item = NodeId> + use<> {
        (2..=self.servers + 1).map(NodeId)
    }
}

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// A server processed an update, which follows those in earlier records.
    Processed {
        /// The update.
        update: message::Update,
    },
    /// A server received the state from a tail.
    Transferred(message::Transfer),
    /// A server is no longer the tail of this configuration.
    HandedOver {
        /// The number.
        number: Epoch,
    },
    /// A configuration that the master decided, or that a server received.
    Configured(Configuration),
}

/// The timers of all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// A server: its next heartbeat is due.
    Heartbeat,
    /// A server: updates were not acknowledged in time.
    Retransmit,
    /// A server: the current work is done.
    Service,
    /// The master: a server was silent for too long.
    Silence(NodeId),
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A server processed an update.
    Processed {
        /// Its place in `Hist`.
        place: Place,
        /// The operation of the client.
        operation: OperationId,
    },
    /// A server learned that the tail has processed an update, or is the tail and processed it.
    Stable {
        /// Its place in `Hist`.
        place: Place,
        /// The update's command.
        command: Command,
        /// Whether it changed anything. A repeated operation does not.
        took_effect: bool,
    },
    /// A server that crashed knows again which updates the tail has processed. It notes those after this place once
    /// more.
    Recovered {
        /// Up to here it only has the resulting state.
        through: Place,
    },
    /// A client got the response to its update.
    Replied {
        /// The update's place in `Hist`.
        place: Place,
        /// The operation of the client.
        operation: OperationId,
    },
    /// A server answered a query from its current state.
    Answered {
        /// The operation.
        operation: OperationId,
        /// The end of the server's `Hist`.
        place: Place,
        /// The server's configuration.
        number: Epoch,
    },
    /// CRAQ: a query was answered with a version of one key.
    AnsweredVersion {
        /// Which query.
        operation: OperationId,
        /// The place of the update that made the version; `p0` where the key was never written.
        version: Place,
        /// Whether the tail was asked which version it should be.
        was_asked: bool,
    },
    /// The master took a server out of the chain.
    Failed {
        /// The server.
        server: NodeId,
        /// What it was: head, middle or tail.
        role: &'static str,
    },
    /// The master decided what the chain is.
    Configured {
        /// The number of the configuration.
        number: Epoch,
        /// From head to tail.
        chain: Vec<NodeId>,
        /// The server that will become the next tail.
        joining: Option<NodeId>,
    },
    /// A server learned its position in the chain.
    TookPlace {
        /// In this configuration.
        number: Epoch,
        /// Its position: head, middle or tail.
        role: &'static str,
    },
    /// A joining server received the state.
    Transferred {
        /// Up to here.
        through: Place,
    },
    /// A tail stopped being the tail, in favour of a joining server.
    HandedOver {
        /// The last update that it processed as the tail.
        place: Place,
    },
}

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[expect(clippy::large_enum_variant, reason = "few nodes in a run, and no queue of them")]
pub enum Station {
    /// `n1`.
    Master(Master),
    /// `n2` and the next ones.
    Server(Server),
    /// All others.
    Client(Client),
}

impl Station {
    /// The node as a server, if it is one.
    pub const fn server(&self) -> Option<&Server> {
        match self {
            Self::Server(server) => Some(server),
            Self::Master(_) | Self::Client(_) => None,
        }
    }

    /// The node as the master, if it is that.
    pub(crate) const fn master(&self) -> Option<&Master> {
        match self {
            Self::Master(master) => Some(master),
            Self::Server(_) | Self::Client(_) => None,
        }
    }
}

impl Node for Station {
    type Protocol = Chain;

    fn on_start(start: Start<'_, Chain>, ctx: &mut Context<'_, Chain>) -> Self {
        let settings = start.config.settings.clone();
        match start.config.kind {
            Kind::Master => Self::Master(Master::recover(&start, settings, ctx)),
            Kind::Client => Self::Client(Client::recover(&start, settings, ctx)),
            Kind::Server => {
                let mut server = Server::recover(&start, settings);
                server.heartbeat(ctx);
                Self::Server(server)
            }
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Chain>) {
        match self {
            Self::Master(master) => master.on_message(from, &message, ctx),
            Self::Server(server) => server.on_message(from, message, ctx),
            Self::Client(client) => client.on_message(message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Chain>) {
        match (self, timer) {
            (Self::Master(master), Timer::Silence(server)) => master.silence(server, ctx),
            (Self::Server(server), timer) => server.on_timer(timer, ctx),
            (Self::Master(_) | Self::Client(_), _) => {}
        }
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Chain>,
    ) {
        match self {
            Self::Client(client) => client.ask(id, operation, ctx),
            Self::Master(_) | Self::Server(_) => ctx.redirect(id, None),
        }
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, Chain>) {
        match self {
            Self::Server(server) => server.on_synced(through, ctx),
            Self::Master(_) | Self::Client(_) => {}
        }
    }

    fn role(&self) -> &'static str {
        match self {
            Self::Master(_) => "master",
            Self::Server(server) => server.role(),
            Self::Client(_) => "client",
        }
    }

    fn epoch(&self) -> u64 {
        match self {
            Self::Master(master) => master.configuration().number.0,
            Self::Server(server) => server.number().0,
            Self::Client(_) => 0,
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self))
    }

    fn label(data: Labelled<'_, Chain>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}
