//! The description of a cluster, which its folder keeps: a scenario, its settings, and the addresses.

use std::collections::BTreeSet;
use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::Arc;

use orrery_harness::live::LiveSession;
use orrery_harness::{Definition, Registry, Session, write_atomically};
use orrery_real::Service;
use orrery_scenarios::{Override, Scenario};
use orrery_sim::NodeId;
use serde::{Deserialize, Serialize};

use super::args::Serve;
use super::invalid;
use crate::cli::resolve::{self, Resolved};
use crate::cli::{Cli, CliError, environment};

const FILE: &str = "cluster.json";
const PORT: u16 = 7101;
/// Each node is a process, with two threads for each other node.
const NODES: u32 = 32;

#[derive(PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Description {
    scenario: String,
    overrides: Vec<String>,
    bugs: Vec<String>,
    /// Empty for the default addresses.
    peers: Vec<SocketAddr>,
    text: String,
}

pub(super) struct Cluster {
    pub peers: Vec<SocketAddr>,
    pub resolved: Resolved,
    /// The protocol with its default parameters.
    pub definition: Arc<dyn Definition>,
    pub service: Service,
}

impl Cluster {
    /// The cluster that is in a folder.
    pub(super) fn open(cli: &Cli, folder: &Path) -> Result<Self, CliError> {
        Description::read(folder)?.resolve(cli)
    }

    /// The cluster that the arguments describe. It is written to its folder, unless it is there.
    pub(super) fn of_arguments(cli: &Cli, arguments: &Serve) -> Result<Self, CliError> {
        let Serve { what, folder, nodes, node, .. } = arguments;
        let Some(what) = what else { return Self::open(cli, folder) };
        let of_protocol = cli.catalogue.get(&format!("{}/cluster", what.to_lowercase()));
        if of_protocol.is_none() && cli.registry.get(what).is_some() {
            return Err(invalid(format!("`{what}` has no cluster: serve `raft`, or a scenario")));
        }
        let scenario = of_protocol.map_or_else(|| resolve::load(cli, what), Ok)?;
        let nodes = nodes.map(|nodes| format!("nodes={nodes}"));
        let set = arguments.shorthands.and(&arguments.set);
        let description = Description {
            scenario: scenario.name().into(),
            overrides: nodes.into_iter().chain(set.iter().map(ToString::to_string)).collect(),
            bugs: arguments.bugs.clone(),
            peers: arguments.peers.clone(),
            text: scenario.text().into(),
        };
        let (cluster, path) = (description.resolve(cli)?, folder.join(FILE));
        if !path.exists() {
            // A taken port must leave no cluster behind, so that the next command can name others.
            for (peer, id) in cluster.peers.iter().zip(1..) {
                if node.is_none_or(|node| node == NodeId(id)) {
                    orrery_real::listen(*peer)?;
                }
            }
            let write = |file: &mut fs::File| Ok(serde_json::to_writer_pretty(file, &description)?);
            let written = fs::create_dir_all(folder).and_then(|()| write_atomically(&path, write));
            written
                .map_err(|error| invalid(format!("cannot write {}: {error}", path.display())))?;
        } else if Description::read(folder)? != description {
            return Err(invalid(format!(
                "{} has a cluster with other settings. `serve` without a scenario continues it; another `--folder` starts a new one",
                folder.display()
            )));
        }
        Ok(cluster)
    }
}

/// The run of the cluster in whose folder a recording lies, for its labels and figure.
pub(in crate::cli) fn twin(registry: &Registry, recording: &Path) -> Option<Box<dyn Session>> {
    let folder = recording.parent()?;
    let description = Description::read(folder).ok()?;
    let (scenario, overrides) = description.parse().ok()?;
    let case = scenario.case(registry, None, &overrides, &description.bugs).ok()?;
    let definition = registry.get(&case.protocol)?.definition()?;
    let runner = orrery_real::merge(&*definition, &case, folder).ok()?.runner;
    Some(Box::new(LiveSession::of(definition, &runner.case().clone(), runner)))
}

impl Description {
    fn read(folder: &Path) -> Result<Self, CliError> {
        let (path, command) = (folder.join(FILE), environment::command());
        fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)).map_err(|error| {
            let hint = format!("`{command} serve raft` starts a cluster; `--folder` names another");
            invalid(format!("cannot read {}: {error}. {hint}", path.display()))
        })
    }

    fn parse(&self) -> Result<(Scenario, Vec<Override>), CliError> {
        let overrides = self.overrides.iter().map(|text| text.parse::<Override>().map_err(invalid));
        Ok((Scenario::from_text(&self.scenario, &self.text)?, overrides.collect::<Result<_, _>>()?))
    }

    fn resolve(&self, cli: &Cli) -> Result<Cluster, CliError> {
        let (scenario, overrides) = self.parse()?;
        let resolved = resolve::complete(cli, scenario, None, overrides, self.bugs.clone())?;
        if NODES < resolved.case.nodes {
            return Err(invalid(format!("a real cluster has at most {NODES} nodes")));
        }
        let definition = resolved.subject.definition();
        let definition = definition.ok_or_else(|| invalid("this runs only in the simulator"))?;
        let service = Service::of_case(&*definition, &resolved.case)?;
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
        Ok(Cluster { peers, resolved, definition, service })
    }
}
