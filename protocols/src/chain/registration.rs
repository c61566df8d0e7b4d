//! The registration of chain replication.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::client::Generator;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{
    FaultModel, Measurements, Membership, NodeLimit, NoteEntry, Statistic, Workload,
};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef};

use crate::shared::kit::check_positive;
use crate::shared::kv::{self, Operation};

use super::message::Message;
use super::{
    Chain, Config, Configuration, Kind, Note, Settings, Station, Timer, bugs, invariants,
    statistics,
};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A new tail answered updates that the old one had not acknowledged.
    "answered-as-new-tail",
    // A client retried an update that was still travelling to the tail.
    "asked-again",
    // An update was lost, duplicated or overtaken.
    "out-of-order",
    // A new successor lacked some of `Sent`.
    "resent",
];

/// The parameters of chain replication and CRAQ.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of servers in the chain: t in the paper. `n2` is the first head.
    pub servers: u32,
    /// The number of spare servers. The remaining nodes are clients.
    pub spares: u32,
    /// How often a server tells the master that it is alive, and asks for a lease.
    pub heartbeat: Duration,
    /// How long a lease to answer queries lasts, from its request. It should be well above `heartbeat`, to avoid gaps.
    pub lease: Duration,
    /// The master removes a server that is silent for this long. It must exceed `lease` by the
    /// clock drift: a ratio of 3 to 2 tolerates 20 % each way.
    pub suspicion: Duration,
    /// How long a server waits for an acknowledgement before it resends. It should exceed a round trip to the tail.
    pub retransmit: Duration,
    /// How long the head takes for an update; 50 ms in §4 of the paper.
    pub update_service: Duration,
    /// How long every other server takes to install the result of an update; 20 ms in §4 of the paper.
    pub install_service: Duration,
    /// How long a query takes; 5 ms in §4 of the paper.
    pub query_service: Duration,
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
            update_service: Duration::ZERO,
            install_service: Duration::ZERO,
            query_service: Duration::ZERO,
        }
    }
}

impl Parameters {
    /// `group` and `master` are the words of the errors for the servers in use and for `n1`.
    pub(crate) fn check(&self, nodes: u32, group: &str, master: &str) -> Result<(), String> {
        let taken = 1 + u64::from(self.servers) + u64::from(self.spares);
        if self.servers == 0 {
            return Err(format!("`servers` is 0: a {group} has at least 1"));
        }
        if u64::from(nodes) <= taken {
            return Err(format!(
                "{nodes} nodes leave none for clients: 1 {master}, {} servers and {} spares need `nodes` to be {} or more",
                self.servers,
                self.spares,
                taken + 1
            ));
        }
        let times =
            [("heartbeat", self.heartbeat), ("lease", self.lease), ("retransmit", self.retransmit)];
        check_positive(&times, "50ms")?;
        if self.suspicion <= self.lease {
            return Err(format!(
                "`suspicion` is {} and `lease` is {}: a server may be replaced only when its lease has expired, so `suspicion` must be longer",
                self.suspicion, self.lease
            ));
        }
        Ok(())
    }

    /// The largest clock drift, in parts per billion. With clock rates between 1 - d and 1 + d, a lease ends before the
    /// master replaces its server if (1 + d) / (1 - d) is at most suspicion / lease.
    fn drift_ppb(&self) -> u64 {
        let (long, short) = (self.suspicion.as_nanos(), self.lease.as_nanos());
        let sum = u128::from(long) + u128::from(short);
        let ppb = u128::from(long.saturating_sub(short)) * 1_000_000_000 / sum.max(1);
        u64::try_from(ppb).unwrap_or(0).min(100_000_000)
    }
}

/// The nodes' configurations, for chain replication or for CRAQ.
///
/// # Errors
/// If the parameters contradict each other.
pub(crate) fn set_up(
    parameters: &Parameters,
    nodes: u32,
    is_apportioned: bool,
) -> Result<Vec<Config>, String> {
    parameters.check(nodes, "chain", "master")?;
    let all = parameters.servers + parameters.spares;
    let settings = Settings {
        first: Configuration::first((2..=parameters.servers + 1).map(NodeId)),
        servers: all,
        length: parameters.servers,
        heartbeat: parameters.heartbeat,
        lease: parameters.lease,
        suspicion: parameters.suspicion,
        retransmit: parameters.retransmit,
        update_service: parameters.update_service,
        install_service: parameters.install_service,
        query_service: parameters.query_service,
        is_apportioned,
    };
    let kind = |id: NodeId| match id.0 {
        1 => Kind::Master,
        number if number <= all + 1 => Kind::Server,
        _ => Kind::Client,
    };
    let ids = NodeId::all(nodes);
    Ok(ids.map(|id| Config { kind: kind(id), settings: settings.clone() }).collect())
}

/// The clients.
pub(crate) fn entries(parameters: &Parameters, nodes: u32) -> Vec<NodeId> {
    let first = parameters.servers + parameters.spares + 2;
    (first..=nodes).map(NodeId).collect()
}

/// All faults except Byzantine nodes and disks that lose data which they reported as durable. Clocks may drift by less
/// than the leases tolerate.
pub(crate) fn fault_model(parameters: &Parameters) -> FaultModel {
    FaultModel {
        families: Family::crash_recovery_with_retries(),
        down_at_most: parameters.servers,
        drift_ppb: parameters.drift_ppb(),
        bears_harsh: false,
    }
}

/// The master, all servers and one client. A chain may have shrunk to any single server, which is then the only one
/// with all updates.
pub(crate) fn is_core(parameters: &Parameters, set: &[NodeId]) -> bool {
    let last = parameters.servers + parameters.spares + 1;
    let able = set.iter().filter(|id| id.0 <= last).count();
    able == last as usize && able < set.len()
}

/// Whether the master, one server of its chain and one client are up.
pub(crate) fn has_core(world: WorldRef<'_, Station>) -> bool {
    let mut masters = world.up().filter_map(|(_, station)| station.master());
    masters.any(|master| master.configuration.servers().any(|id| world.node(id).is_some()))
        && world.up().any(|(_, station)| matches!(station, Station::Client(_)))
}

impl Registration for Chain {
    type Node = Station;
    type Parameters = Parameters;

    const NAME: &'static str = "chain";
    const SUMMARY: &'static str = "chain replication: updates at the head, answers at the tail (van Renesse & Schneider 2004)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["master", "head", "middle", "tail", "joining", "spare", "client"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const HAS_CLIENT_NODES: bool = true;
    const BUGS: &'static [Bug] = bugs::BUGS;
    const MOMENTS: &'static [&'static str] = &[
        "note Failed",
        "note Configured",
        "become joining",
        "become tail",
        "become head",
        "note Processed",
        "restart",
    ];
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = statistics::STATISTICS;
    const BASE: Option<&'static Base> = Some(&super::units::BASE);
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Update Propagation", "The `Hist` of a server is a prefix of the `Hist` of its predecessor."),
        ("Inprocess Requests", "The `Hist` of a server equals the `Hist` of its successor, followed by its own `Sent`."),
        ("Replied Updates Are on Every Server", "When a client gets the reply to an update, every server of the chain has that update."),
        ("Queries at the Tail", "Only the current tail answers queries, and it knows all updates that were answered. CRAQ is exempt."),
        ("Clean Versions", "In CRAQ, a server answers a query only with a version that the tail has."),
        ("State Machine Safety", "No two servers execute different commands at one position of the log, and each executes its commands in order."),
        ("Exactly Once", "An operation takes effect once, even if its client retries it or the network duplicates it."),
        ("State Assertions", "The fields of a server's state agree with each other."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
        ("Peer Assertions", "What a server believes about its neighbours in the chain is true."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        set_up(parameters, nodes, false)
    }

    /// After each change of the chain, each server gets a list of all others.
    fn node_limit(_parameters: &Parameters) -> NodeLimit {
        NodeLimit::Always(20_000)
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Station>>> {
        invariants::all(nodes)
    }

    fn measure(world: WorldRef<'_, Station>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::of_run(world, notes)
    }

    fn describe_outcome(world: WorldRef<'_, Station>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        statistics::describe_outcome(world, notes)
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        kv::generator(workload)
    }

    fn entries(parameters: &Parameters, nodes: u32) -> Vec<NodeId> {
        entries(parameters, nodes)
    }

    fn fault_model(parameters: &Parameters, _nodes: u32) -> FaultModel {
        fault_model(parameters)
    }

    fn is_core(parameters: &Parameters, _nodes: u32, set: &[NodeId]) -> bool {
        is_core(parameters, set)
    }

    /// Goes by the nodes' own memory, for callers that have only a world. Checks use [`Self::membership`].
    fn has_core(world: WorldRef<'_, Station>) -> Option<bool> {
        Some(has_core(world))
    }

    fn membership(_parameters: &Parameters, _nodes: u32) -> Option<Box<dyn Membership<Station>>> {
        Some(Box::new(invariants::Members::default()))
    }
}
