//! Primary-backup replication: one server executes operations, and sends the results to the others before it answers
//! the client.
//!
//! **Sources:** N. Budhiraja, K. Marzullo, F. B. Schneider and S. Toueg, *The Primary-Backup Approach*, in Mullender
//! (ed.), Distributed Systems, 2nd edition, 1993, cited as BMST with its properties Pb1 to Pb4; as compared with chain
//! replication in R. van Renesse and F. B. Schneider, *Chain Replication for Supporting High Throughput and
//! Availability*, OSDI 2004, cited as vRS. The epochs in the log, and the errors without them, are from Kafka's
//! KIP-101, *Alter Replication Protocol to use Leader Epoch*, 2017.
//!
//! **System model:** in BMST, servers only fail by stopping, and all others notice it in time. Here links lose,
//! duplicate and reorder messages, servers and the view service restart from their disks, and a silent server may be
//! alive. The safety of updates requires nothing else. That of queries requires that the rates of clocks differ by less
//! than `suspicion` and `lease` do. Progress requires the view service and the servers of the view.
//!
//! # The idea
//!
//! - Clients send everything to the *primary*. It orders updates in a log, sends each to all *backups*, and answers the
//!   client when the update is durable at all of them. It answers queries alone. So every backup has every update that
//!   was answered, and may take over.
//! - The *view service* determines the primary and the backups: a *view*. Each view has a number, its *epoch*. A server
//!   that has been silent for too long is not part of the next view. An update that *all* servers of a view have
//!   acknowledged is known to every server of the next.
//! - A server that was wrongly considered failed continues as the primary of its old epoch. This is harmless: servers
//!   in a later epoch refuse its updates (*fencing*, where the epoch is the token), so it cannot get all
//!   acknowledgements. Queries involve no other server, so they need a *lease*: the view service appoints a new primary
//!   only after the lease must have expired.
//! - A new primary first makes the logs of all its backups equal to its own. It keeps entries in its log that no client
//!   was told of, because an update without a response may take effect.
//!
//! # Where to read what
//!
//! | file | rules |
//! |---|---|
//! | `primary.rs` | `become_primary`, `update`, `query`, `send_updates`, `advance`, `vouch` |
//! | `backup.rs` | `install`, `accept`, `refuse` |
//! | `view.rs` | `View`; the view service: `hear`, `silence`, `consider`, `change` |
//! | `server.rs` | a server's state and disk, how it enters an epoch, the time that things take |
//! | `client.rs` | where clients send what |
//! | `log.rs`, `message.rs` | the log; every message and what its fields mean |
//! | `invariants`, `bugs.rs` | what must hold after every event; each rule's mistake |
//!
//! # Kept, ours, left out
//!
//! **Kept:** one primary that orders updates, sends them to all backups, waits for all of them and then answers (BMST,
//! section 8.3; vRS §4); queries only at the primary; at most one primary at any time (Pb1); clients that know the
//! primary (Pb2), and requests that other servers refuse (Pb3); outages of bounded length (Pb4); the service times of
//! vRS §5.1.
//!
//! **Ours:** the view service and its leases, instead of failure detection by message timing; the log, its epochs and
//! the *committed* index (Kafka's high watermark); a restarted server is brought up to date and added to the view
//! again; client sessions, so that a retry takes effect once.
//!
//! **Left out:** replication of the view service; compaction of logs; the transfer of a state instead of its log;
//! expiry of sessions.
//!
#![doc = include_str!("details.md")]

mod backup;
mod bugs;
mod client;
mod figure;
mod invariants;
mod log;
mod message;
mod primary;
mod registration;
mod server;
mod statistics;
mod view;

use std::sync::LazyLock;

use serde::Serialize;

use orrery_sim::{
    Context, Duration, Labelled, Law, Node, NodeId, OperationId, Sketch, Start, protocol,
};

use crate::shared::kv::{Command, Operation, Output, Store};
use crate::shared::replicated::{Milestone, Replica};

use client::Client;
use log::{Entry, Index, Log};
use message::Message;
use server::Server;
use view::{Epoch, View, ViewService};

/// The node that appoints the primary.
pub(crate) const VIEW_SERVICE: NodeId = NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrimaryBackup;

protocol!(PrimaryBackup {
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
    /// What it is.
    pub kind: Kind,
    /// Its settings.
    pub settings: Settings,
}

/// The kinds of nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Kind {
    /// `n1`.
    ViewService,
    /// `n2` and the next ones.
    Server,
    /// All others.
    Client,
}

/// The settings that all nodes share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The view at the start.
    pub first: View,
    /// How many servers there are, those of the first view first.
    pub servers: u32,
    /// How many servers a view should have.
    pub size: u32,
    /// The interval between a server's heartbeats.
    pub heartbeat: Duration,
    /// How long a primary may answer queries after it asked for a lease.
    pub lease: Duration,
    /// How long a server must be silent before the view service, or a primary, wants to remove it from the view.
    pub suspicion: Duration,
    /// How long a primary waits for an acknowledgement before it resends.
    pub retransmit: Duration,
    /// How long the primary takes for an update.
    pub update_service: Law,
    /// How long a backup takes for an update.
    pub install_service: Law,
    /// How long the primary takes for a query.
    pub query_service: Law,
}

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// A server has entered this epoch, and refuses messages of earlier ones. Durable before it
    /// sends anything in it.
    Entered {
        /// The epoch.
        epoch: Epoch,
    },
    /// A server appended an entry to its log. Durable before it is acknowledged.
    Append {
        /// Its place.
        index: Index,
        /// The entry.
        entry: Entry,
    },
    /// A server's log now ends before this entry.
    TruncateFrom {
        /// The first deleted entry.
        index: Index,
    },
    /// A server's log is committed up to here. Written without a sync, because a server that
    /// forgets this learns it again.
    Committed {
        /// The last entry.
        index: Index,
    },
    /// The view service's new view. It is durable before any node is informed.
    View(View),
}

/// The timers of all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// A server: its next heartbeat is due.
    Heartbeat,
    /// A primary: updates were not acknowledged in time.
    Retransmit,
    /// A server: the current work is done.
    Service,
    /// The view service: a server was silent for too long.
    Silence(NodeId),
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// The view service decided on a view.
    ViewChanged {
        /// Its epoch.
        epoch: Epoch,
        /// The primary.
        primary: NodeId,
        /// The backups.
        backups: Vec<NodeId>,
    },
    /// A server takes part in an epoch.
    Entered {
        /// The epoch.
        epoch: Epoch,
    },
    /// A primary and all its backups have the same log, so it starts to serve.
    Serving {
        /// In this epoch.
        epoch: Epoch,
        /// With these backups.
        backups: Vec<NodeId>,
    },
    /// A primary has brought a spare up to date, and now waits for its acknowledgements
    /// too.
    Vouched {
        /// The server.
        server: NodeId,
    },
    /// A primary has the acknowledgements of all for everything up to here.
    Committed {
        /// The last entry.
        index: Index,
        /// The epoch of that entry.
        epoch: Epoch,
        /// The servers that acknowledged.
        by: Vec<NodeId>,
    },
    /// A server executed an entry that it knows to be committed.
    Executed {
        /// Its place.
        index: Index,
        /// What it was.
        command: Command,
        /// Whether it changed anything. A repeated operation does not.
        took_effect: bool,
    },
    /// A server replayed its committed entries after a crash.
    Recovered {
        /// The last entry.
        through: Index,
    },
    /// A server deleted entries from the end of its log.
    Truncated {
        /// The place of the first.
        from: Index,
        /// Their epochs, in order.
        epochs: Vec<Epoch>,
    },
    /// A server refused an update of an earlier epoch.
    Fenced {
        /// Of this one.
        epoch: Epoch,
        /// Who sent it.
        primary: NodeId,
    },
    /// A primary answered a query.
    Answered {
        /// The operation.
        operation: OperationId,
        /// In this epoch.
        epoch: Epoch,
    },
    /// A query waits, because the primary has no lease.
    NoLease {
        /// The operation.
        operation: OperationId,
    },
}

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[expect(clippy::large_enum_variant, reason = "few nodes in a run, and no queue of them")]
pub enum Party {
    /// `n1`.
    ViewService(ViewService),
    /// `n2` and the next ones.
    Server(Server),
    /// All others.
    Client(Client),
}

impl Party {
    /// The node as a server, if it is one.
    pub const fn server(&self) -> Option<&Server> {
        match self {
            Self::Server(server) => Some(server),
            Self::ViewService(_) | Self::Client(_) => None,
        }
    }
}

impl Node for Party {
    type Protocol = PrimaryBackup;

    fn on_start(start: Start<'_, PrimaryBackup>, ctx: &mut Context<'_, PrimaryBackup>) -> Self {
        match start.config.kind {
            Kind::ViewService => Self::ViewService(ViewService::recover(&start, ctx)),
            Kind::Server => Self::Server(Server::recover(&start, ctx)),
            Kind::Client => Self::Client(Client::recover(&start, ctx)),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, PrimaryBackup>) {
        match self {
            Self::ViewService(service) => service.on_message(from, message, ctx),
            Self::Server(server) => server.on_message(from, message, ctx),
            Self::Client(client) => client.on_message(message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, PrimaryBackup>) {
        match (self, timer) {
            (Self::ViewService(service), Timer::Silence(server)) => service.silence(server, ctx),
            (Self::Server(server), timer) => server.on_timer(timer, ctx),
            (Self::ViewService(_) | Self::Client(_), _) => {}
        }
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        match self {
            Self::Client(client) => client.ask(id, operation, ctx),
            Self::ViewService(_) | Self::Server(_) => ctx.redirect(id, None),
        }
    }

    fn on_synced(&mut self, through: orrery_sim::Position, ctx: &mut Context<'_, PrimaryBackup>) {
        match self {
            Self::Server(server) => server.own_entries_are_durable(through, ctx),
            Self::ViewService(_) | Self::Client(_) => {}
        }
    }

    fn role(&self) -> &'static str {
        match self {
            Self::ViewService(_) => "view service",
            Self::Server(server) => server.role(),
            Self::Client(_) => "client",
        }
    }

    fn epoch(&self) -> u64 {
        match self {
            Self::ViewService(service) => service.view().epoch.0,
            Self::Server(server) => server.epoch().0,
            Self::Client(_) => 0,
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self))
    }

    fn label(data: Labelled<'_, PrimaryBackup>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Replica for Party {
    fn store(&self) -> &Store {
        /// The empty store of nodes that are not servers.
        static NOTHING: LazyLock<Store> = LazyLock::new(Store::default);
        self.server().map_or(&NOTHING, Server::store)
    }

    fn executed(&self) -> u64 {
        self.server().map_or(0, |server| server.executed().0)
    }

    fn milestone(note: &Note) -> Option<Milestone<'_>> {
        match note {
            Note::Executed { index, command, took_effect } => {
                Some(Milestone::Executed { position: index.0, command, took_effect: *took_effect })
            }
            Note::Recovered { through } => Some(Milestone::Installed { position: through.0 }),
            Note::ViewChanged { .. }
            | Note::Entered { .. }
            | Note::Serving { .. }
            | Note::Vouched { .. }
            | Note::Committed { .. }
            | Note::Truncated { .. }
            | Note::Fenced { .. }
            | Note::Answered { .. }
            | Note::NoLease { .. } => None,
        }
    }
}
