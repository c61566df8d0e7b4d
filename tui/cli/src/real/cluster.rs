//! The description of a cluster, which its folder keeps: a scenario, its settings, and the addresses.

use std::collections::BTreeSet;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use orrery_explain::live::LiveSession;
use orrery_explain::recording::{Recorder, Source};
use orrery_explain::session::Session;
use orrery_harness::Registry;
use orrery_real::Service;
use orrery_run::files::write_atomically;
use orrery_run::protocol::Definition;
use orrery_run::spec::Case;
use orrery_scenarios::{Override, Scenario};
use orrery_sim::NodeId;
use serde::{Deserialize, Serialize};

use super::args::Serve;
use super::invalid;
use crate::resolve::{self, Resolved};
use crate::{Cli, CliError, environment};

const FILE: &str = "cluster.json";
const PORT: u16 = 7101;
/// Each node is a process, with two threads for each other node.
const NODES: u32 = 32;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Description {
    scenario: String,
    overrides: Vec<String>,
    bugs: Vec<String>,
    /// Empty for the default addresses.
    peers: Vec<SocketAddr>,
    text: String,
    /// In bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    log_limit: Option<u64>,
}

pub(super) struct Cluster {
    pub folder: PathBuf,
    pub peers: Vec<SocketAddr>,
    pub resolved: Resolved,
    /// The protocol with its default parameters.
    pub definition: Arc<dyn Definition>,
    pub service: Service,
}

impl Cluster {
    /// The cluster that is in a folder.
    pub(super) fn open(cli: &Cli, folder: &Path) -> Result<Self, CliError> {
        Description::read(folder)?.resolve(cli, folder)
    }

    /// The cluster that is in the folder, with the limit of the arguments.
    fn continued(cli: &Cli, Serve { folder, log_limit, .. }: &Serve) -> Result<Self, CliError> {
        let mut description = Description::read(folder)?;
        if log_limit.is_some() && *log_limit != description.log_limit {
            description.log_limit = *log_limit;
            description.write(folder)?;
        }
        description.resolve(cli, folder)
    }

    /// Whether both are the same cluster, however their settings were written.
    fn has_settings_of(&self, other: &Self) -> bool {
        let rest = |Self { resolved, .. }: &Self| {
            let mut case = Case { token: String::new(), ..resolved.case.clone() };
            // The service has the parameters of a protocol with their defaults filled in.
            if !resolved.subject.runs_programs() {
                case.parameters.take();
            }
            format!("{case:?}")
        };
        self.peers == other.peers
            && self.service.has_settings_of(&other.service)
            && rest(self) == rest(other)
    }

    /// The cluster that the arguments describe. It is written to its folder, unless it is there.
    pub(super) fn of_arguments(cli: &Cli, arguments: &Serve) -> Result<Self, CliError> {
        let Serve { what, folder, node, .. } = arguments;
        let mut shorthands = arguments.shorthands.clone();
        let nodes = shorthands.conditions.nodes.take();
        if shorthands.conditions.overrides().iter().any(Override::gives_faults) {
            return Err(invalid(
                "a real cluster has no simulated faults: kill a node's process, or use `run`",
            ));
        }
        let Some(what) = what else { return Self::continued(cli, arguments) };
        let of_protocol = cli.catalogue.get(&format!("{}/cluster", what.to_lowercase()));
        if of_protocol.is_none() && cli.registry.get(what).is_some() {
            return Err(invalid(format!("`{what}` has no cluster: serve `raft`, or a scenario")));
        }
        let scenario = of_protocol.map_or_else(|| resolve::load(cli, what, &mut vec![]), Ok)?;
        let nodes = nodes.map(|nodes| format!("nodes={nodes}"));
        let set = shorthands.and(&arguments.set);
        let description = Description {
            scenario: scenario.name().into(),
            overrides: nodes.into_iter().chain(set.iter().map(ToString::to_string)).collect(),
            bugs: arguments.bugs.clone(),
            peers: arguments.peers.clone(),
            text: scenario.text().into(),
            log_limit: arguments.log_limit,
        };
        let cluster = description.resolve(cli, folder)?;
        if !folder.join(FILE).exists() {
            // A taken port must leave no cluster behind, so that the next command can name others.
            for (peer, id) in cluster.peers.iter().zip(1..) {
                if node.is_none_or(|node| node == NodeId(id)) {
                    orrery_real::listen(*peer)?;
                }
            }
            return description.write(folder).map(|()| cluster);
        }
        if !Self::open(cli, folder)?.has_settings_of(&cluster) {
            return Err(invalid(format!(
                "{} has a cluster with other settings. `serve` without a scenario continues it; another `--folder` starts a new one",
                folder.display()
            )));
        }
        Self::continued(cli, arguments)
    }
}

/// The run of the cluster in whose folder a recording lies, for its labels and figure.
pub(crate) fn twin(registry: &Registry, recording: &Path) -> Option<(Box<dyn Session>, Recorder)> {
    let folder = recording.parent()?;
    let description = Description::read(folder).ok()?;
    let (scenario, overrides) = description.parse().ok()?;
    let case = scenario.case(registry, None, &overrides, &description.bugs).ok()?;
    let definition = registry.get(&case.protocol)?.shared_definition();
    let runner = orrery_real::merge(&*definition, &case, folder).ok()?.runner;
    let recorder = Recorder::of(runner.clone(), &Source::default());
    Some((Box::new(LiveSession::of(definition, &runner.case().clone(), runner)), recorder))
}

impl Description {
    fn read(folder: &Path) -> Result<Self, CliError> {
        let (path, command) = (folder.join(FILE), environment::command());
        fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)).map_err(|error| {
            let hint = format!("`{command} serve raft` starts a cluster; `--folder` names another");
            invalid(format!("cannot read {}: {error}. {hint}", path.display()))
        })
    }

    fn write(&self, folder: &Path) -> Result<(), CliError> {
        let path = folder.join(FILE);
        let write = |file: &mut fs::File| Ok(serde_json::to_writer_pretty(file, self)?);
        let written = fs::create_dir_all(folder).and_then(|()| write_atomically(&path, write));
        written.map_err(|error| invalid(format!("cannot write {}: {error}", path.display())))
    }

    fn parse(&self) -> Result<(Scenario, Vec<Override>), CliError> {
        let overrides = self.overrides.iter().map(|text| text.parse::<Override>().map_err(invalid));
        Ok((Scenario::from_text(&self.scenario, &self.text)?, overrides.collect::<Result<_, _>>()?))
    }

    fn resolve(&self, cli: &Cli, folder: &Path) -> Result<Cluster, CliError> {
        let (scenario, overrides) = self.parse()?;
        let resolved = resolve::complete(cli, scenario, None, overrides, self.bugs.clone())?;
        if NODES < resolved.case.nodes {
            return Err(invalid(format!("a real cluster has at most {NODES} nodes")));
        }
        let definition = resolved.subject.shared_definition();
        let mut service = Service::of_case(&*definition, &resolved.case)?;
        if let Some(bytes) = self.log_limit {
            service.limit_logs(bytes);
        }
        let (mut peers, nodes) = (self.peers.clone(), service.nodes() as usize);
        if peers.is_empty() {
            peers = (PORT..).take(nodes).map(|port| (Ipv4Addr::LOCALHOST, port).into()).collect();
        }
        let fit: BTreeSet<_> = peers.iter().filter(|peer| peer.port() != 0).collect();
        if peers.len() != nodes || fit.len() != nodes {
            return Err(invalid(format!(
                "this cluster needs {nodes} different addresses, with ports from 1 to 65535, as in `--peers 127.0.0.1:7101,..`"
            )));
        }
        Ok(Cluster { folder: folder.into(), peers, resolved, definition, service })
    }
}
