//! What a server runs: a protocol without its types, so that the server is compiled once.

use std::sync::Arc;

use orrery_run::protocol::{Codec, Definition};
use orrery_run::spec::Case;
use orrery_sim::erased::{AnyConfig, AnyData};
use orrery_sim::real::fingerprint;
use orrery_sim::{Bugs, Disk, Links, SimTime, TiePolicy, Topology};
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
    pub(crate) settings: u64,
    pub(crate) log_limit: u64,
    pub(crate) case: Option<Case>,
    /// The protocol of a scenario, with its parameters.
    pub definition: Option<Arc<dyn Definition>>,
}

impl Service {
    /// The nodes of a scenario.
    ///
    /// # Errors
    /// If they cannot run on real sockets.
    pub fn of_case(definition: &dyn Definition, case: &Case) -> Result<Self, Error> {
        let definition = prepared(definition, case)?;
        let Some(codec) = definition.codec() else {
            return Err(Error(format!(
                "`{}` runs only in the simulator. `raft` and `process` can be served, and so can a protocol of yours that is \
                 registered with `servable`",
                definition.name()
            )));
        };
        let planted =
            definition.bugs().iter().filter(|bug| case.bugs.iter().any(|id| id == bug.id));
        let reader = Arc::clone(&definition);
        let configs = definition.set_up(case.nodes).map_err(Error)?;
        Ok(Self {
            log_limit: crate::calls::LIMIT,
            case: Some(case.clone()),
            settings: fingerprint(&(definition.name(), &configs, &case.bugs, case.seed)),
            configs,
            codec,
            operation: Box::new(move |json| reader.operation(json)),
            topology: case.links.topology,
            bugs: Bugs::new(planted.copied()),
            seed: case.seed,
            definition: Some(definition),
        })
    }

    /// Limits the call logs of each node to so many bytes.
    pub const fn limit_logs(&mut self, bytes: u64) {
        self.log_limit = bytes;
    }

    /// Whether both have the same protocol, configurations, bugs and seed.
    pub const fn has_settings_of(&self, other: &Self) -> bool {
        self.settings == other.settings
    }

    /// The number of processes. Maelstrom's services add one to the nodes of a scenario.
    pub fn nodes(&self) -> u32 {
        self.configs.len() as u32
    }
}

/// The definition with the parameters of `case`, and with its program started once.
pub(crate) fn prepared(of: &dyn Definition, case: &Case) -> Result<Arc<dyn Definition>, Error> {
    if case.new_version.is_some() {
        return Err(Error(String::from(
            "only the simulator can upgrade nodes: remove `new_version` to run a real cluster",
        )));
    }
    let definition = of.with(&case.parameters).map_err(Error)?;
    if let Some(name) = definition.given_parameter() {
        return Err(Error(format!(
            "only the simulator can fill the disks before a run: remove `{name}` to run a real cluster"
        )));
    }
    let Some(host) = definition.host() else { return Ok(definition) };
    // The caller refuses it.
    if definition.codec().is_none() {
        return Ok(definition);
    }
    let case = &mut without_faults(case, CLIENTS);
    if host.hosting(case).map_err(Error)?.is_real_time {
        return Err(Error(String::from(
            "only a program that takes turns can be served: add `--turns` for Python or Node.js, or use a library: `orrery new node --help`",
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
