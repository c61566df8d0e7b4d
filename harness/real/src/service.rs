//! What a server runs: a protocol without its types, so that the server is compiled once.

use std::net::SocketAddr;
use std::sync::Arc;

use orrery_harness::definition::{Codec, ConfigOf, OperationOf};
use orrery_harness::{Case, Definition, Testable};
use orrery_sim::erased::{AnyConfig, AnyData, AnyNode};
use orrery_sim::real::fingerprint;
use orrery_sim::{Bugs, Disk, Links, NodeId, Protocol, SimTime, TiePolicy, Topology};
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use crate::Error;
use crate::folder::CLIENTS;

type ReadOperation = Box<dyn Fn(&Json) -> Result<AnyData, String>>;

/// The nodes of one cluster.
pub struct Service {
    pub(crate) configs: Vec<AnyConfig>,
    pub(crate) codec: Codec,
    pub(crate) operation: ReadOperation,
    pub(crate) topology: Topology,
    pub(crate) bugs: Bugs,
    pub(crate) seed: u64,
    /// A digest of the protocol and its settings.
    pub(crate) identity: u64,
    definition: Option<Arc<dyn Definition>>,
}

impl Service {
    pub(crate) fn of_node<N: Testable>(config: ConfigOf<N>, peers: &[SocketAddr]) -> Self
    where
        <N::Protocol as Protocol>::Message: DeserializeOwned,
        <N::Protocol as Protocol>::Record: DeserializeOwned,
    {
        type Message<N> = <<N as orrery_sim::Node>::Protocol as Protocol>::Message;
        type Record<N> = <<N as orrery_sim::Node>::Protocol as Protocol>::Record;
        let operation = |json: &Json| {
            let read = serde_json::from_value::<OperationOf<N>>(json.clone());
            read.map(AnyData::new).map_err(|error| error.to_string())
        };
        Self {
            configs: vec![AnyConfig::new::<N>(config); peers.len()],
            codec: Codec::new::<N::Protocol, Message<N>, Record<N>>(),
            operation: Box::new(operation),
            topology: Topology::default(),
            bugs: Bugs::default(),
            seed: fingerprint(&peers),
            identity: 0,
            definition: None,
        }
    }

    /// The nodes of a scenario.
    ///
    /// # Errors
    /// If they cannot run on real sockets.
    pub fn of_case(definition: &dyn Definition, case: &Case) -> Result<Self, Error> {
        let definition = prepared(definition, &mut without_faults(case, CLIENTS))?;
        let Some(codec) = definition.codec() else {
            return Err(Error(format!(
                "`{}` runs only in the simulator. `raft` and programs can be served, and so can a protocol of yours that is \
                 registered with `servable`",
                definition.name()
            )));
        };
        let planted =
            definition.bugs().iter().filter(|bug| case.bugs.iter().any(|id| id == bug.id));
        let reader = Arc::clone(&definition);
        let configs = definition.set_up(case.nodes).map_err(Error)?;
        Ok(Self {
            identity: fingerprint(&(definition.name(), &configs, &case.bugs, case.seed)),
            configs,
            codec,
            operation: Box::new(move |json| reader.operation(json)),
            topology: case.links.topology,
            bugs: Bugs::new(planted.copied()),
            seed: case.seed,
            definition: Some(definition),
        })
    }

    /// The number of processes. Maelstrom's services add one to the nodes of a scenario.
    pub fn nodes(&self) -> u32 {
        self.configs.len() as u32
    }

    /// The protocol of a scenario, with its parameters.
    pub fn definition(&self) -> Option<&Arc<dyn Definition>> {
        self.definition.as_ref()
    }

    pub(crate) fn config(&self, node: NodeId) -> Option<AnyConfig> {
        self.configs.get(node.index()).cloned()
    }

    /// What a program has done against the protocol of programs.
    pub(crate) fn breach(&self, node: &AnyNode) -> Option<String> {
        self.definition.as_ref()?.host()?.breach(node)
    }
}

/// The definition with the parameters of `case`, and with its program started once.
pub(crate) fn prepared(
    definition: &dyn Definition,
    case: &mut Case,
) -> Result<Arc<dyn Definition>, Error> {
    let definition = definition.with(&case.parameters).map_err(Error)?;
    let Some(host) = definition.host() else { return Ok(definition) };
    if host.hosting(case).map_err(Error)?.is_real_time {
        return Err(Error(String::from(
            "only a program that takes turns can be served: add `--turns` for a Python program, or use a library: `orrery new node --help`",
        )));
    }
    host.prepare(case).map_err(Error)
}

/// The nodes and checks of a case, without all that the real world decides.
pub(crate) fn without_faults(case: &Case, clients: u32) -> Case {
    let mut case = Case {
        tie: TiePolicy::default(),
        links: Links { topology: case.links.topology, ..Links::default() },
        clocks: vec![],
        wall_clocks: vec![],
        disk: Disk::default(),
        swarm: None,
        only_interventions: true,
        liveness: None,
        stop_at: SimTime::MAX,
        event_budget: u64::MAX,
        ..case.clone()
    };
    case.plan.items.clear();
    case.checks.goals.clear();
    (case.clients.count, case.clients.workload, case.clients.until) = (clients, None, SimTime::MAX);
    case
}
