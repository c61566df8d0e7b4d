//! The registration of primary-backup.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::client::Generator;
use orrery_sim::internal::{Results, of_nodes, seconds};
use orrery_sim::registration::{
    FaultModel, Measurements, NodeLimit, NoteEntry, Statistic, Workload,
};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef};

use crate::chain;
use crate::engine::Times;
use crate::shared::kv::{self, Operation};

use super::message::Message;
use super::view::{Epoch, View};
use super::{
    Config, Kind, Note, Party, PrimaryBackup, Settings, Timer, bugs, invariants, statistics,
};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A client retried an update that had taken effect.
    "answer-from-session",
    // A server received an update from an old epoch.
    "fenced",
    // A backup had entries that conflict with its primary's.
    "log-conflict",
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How many servers a view has, the primary included. `n2` is the first primary.
    pub servers: u32,
    /// The number of spare servers. The remaining nodes are clients.
    pub spares: u32,
    /// How often a server tells the view service that it is alive, and asks for a lease.
    pub heartbeat: Duration,
    /// How long a lease to answer queries lasts, from its request. It should be well above `heartbeat`, to avoid gaps.
    pub lease: Duration,
    /// A server that is silent for this long is left out of the next view. It must exceed `lease`
    /// by the clock drift: a ratio of 3 to 2 tolerates 20 % each way.
    pub suspicion: Duration,
    /// How long a primary waits for an acknowledgement before it resends. It should exceed a round trip.
    pub retransmit: Duration,
    /// How long the primary takes for an update, as a duration or a distribution. Van Renesse and Schneider (§5.1) assume
    /// 50 ms.
    pub update_service: Times,
    /// How long a backup takes to install the result of an update. Van Renesse and Schneider assume 20 ms.
    pub install_service: Times,
    /// How long the primary takes for a query. Van Renesse and Schneider assume 5 ms.
    pub query_service: Times,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            servers: 3,
            spares: 0,
            heartbeat: Duration::from_millis(50),
            lease: Duration::from_millis(200),
            suspicion: Duration::from_millis(300),
            retransmit: Duration::from_millis(200),
            update_service: Times::Always(Duration::ZERO),
            install_service: Times::Always(Duration::ZERO),
            query_service: Times::Always(Duration::ZERO),
        }
    }
}

impl Parameters {
    /// A chain with the same nodes and leases. It has the same limits and tolerates the same faults.
    fn as_chain(&self) -> chain::Parameters {
        let Self { servers, spares, heartbeat, lease, suspicion, retransmit, .. } = *self;
        let rest = chain::Parameters::default();
        chain::Parameters { servers, spares, heartbeat, lease, suspicion, retransmit, ..rest }
    }

    fn check(&self, nodes: u32) -> Result<(), String> {
        self.as_chain().check(nodes, "view", "view service")?;
        let laws = [
            ("update_service", &self.update_service),
            ("install_service", &self.install_service),
            ("query_service", &self.query_service),
        ];
        for (name, law) in laws {
            law.law().check().map_err(|problem| format!("`{name}`: {problem}"))?;
        }
        Ok(())
    }
}

impl Registration for PrimaryBackup {
    type Node = Party;
    type Parameters = Parameters;

    const NAME: &'static str = "primary-backup";
    const SUMMARY: &'static str = "primary-backup with epochs, leases and fencing (Budhiraja, Marzullo, Schneider & Toueg 1993)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["view service", "primary", "backup", "client"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const HAS_CLIENT_NODES: bool = true;
    const BUGS: &'static [Bug] = bugs::BUGS;
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = statistics::STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("One Primary", "At any time, at most one server would answer a query."),
        ("One Primary per Epoch", "Only one server serves as the primary of an epoch."),
        ("Acknowledged by All", "When a primary commits an entry, all servers of its view have that entry."),
        ("Committed Entries Stay", "Every later primary has all committed entries, and no server commits another entry in their place."),
        ("State Machine Safety", "No two servers execute different commands at one position of the log, and each executes its commands in order."),
        ("Exactly Once", "An operation takes effect once, even if its client retries it or the network duplicates it."),
        ("State Equals Replay", "The state of a server equals the result of executing its log, also after it has restored a snapshot."),
        ("State Assertions", "The fields of a server's state agree with each other."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
        ("Peer Assertions", "What a primary and the view service believe about the disks of other servers is true."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        parameters.check(nodes)?;
        let all = parameters.servers + parameters.spares;
        let backups = (3..=parameters.servers + 1).map(NodeId).collect();
        let settings = Settings {
            first: View { epoch: Epoch(1), primary: NodeId(2), backups },
            servers: all,
            size: parameters.servers,
            heartbeat: parameters.heartbeat,
            lease: parameters.lease,
            suspicion: parameters.suspicion,
            retransmit: parameters.retransmit,
            update_service: parameters.update_service.law(),
            install_service: parameters.install_service.law(),
            query_service: parameters.query_service.law(),
        };
        let kind = |id: NodeId| match id.0 {
            1 => Kind::ViewService,
            number if number <= all + 1 => Kind::Server,
            _ => Kind::Client,
        };
        let ids = NodeId::all(nodes);
        Ok(ids.map(|id| Config { kind: kind(id), settings: settings.clone() }).collect())
    }

    /// Each server gets a list of all others with each lease.
    fn node_limit(_parameters: &Parameters) -> NodeLimit {
        NodeLimit::Always(30_000)
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Party>>> {
        invariants::all(nodes)
    }

    fn measure(world: WorldRef<'_, Party>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::of_run(world, notes)
    }

    fn describe_outcome(world: WorldRef<'_, Party>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let last_view = notes.iter().rev().find_map(|entry| match &entry.note {
            Note::ViewChanged { primary, backups, .. } => Some((entry.time, primary, backups)),
            _ => None,
        });
        match last_view {
    Some((time, primary, backups)) => results.fill(&format!(
        "after <views> [change|changes] of view, {primary} is the primary from {} on, and {}",
        seconds(time),
        of_nodes(backups, "[is its backup|are its backups]")
    )),
    None => results.add("the primary and its backups never change"),
}
        results.fill("an update takes <update_latency> on average");
        results.fill("a read takes <query_latency> on average");
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        kv::generator(workload)
    }

    fn entries(parameters: &Parameters, nodes: u32) -> Vec<NodeId> {
        chain::entries(&parameters.as_chain(), nodes)
    }

    fn fault_model(parameters: &Parameters, _nodes: u32) -> FaultModel {
        chain::fault_model(&parameters.as_chain())
    }

    fn is_core(parameters: &Parameters, _nodes: u32, set: &[NodeId]) -> bool {
        chain::is_core(&parameters.as_chain(), set)
    }
}
