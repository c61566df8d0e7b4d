//! The description of a cluster, which its folder keeps: a scenario, its settings, and the addresses.

use std::fs;
use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use orrery_harness::text::shell_path;
use orrery_harness::{Definition, write_atomically};
use orrery_real::Service;
use orrery_scenarios::{Override, Scenario};
use orrery_sim::NodeId;
use serde::{Deserialize, Serialize};

use super::args::Serve;
use crate::cli::resolve::{self, Resolved};
use crate::cli::{Cli, CliError, environment};

const FILE: &str = "cluster.json";
const FORMAT: u32 = 1;
const PORT: u16 = 7101;
/// Each node is a process, with two threads for each other node.
const NODES: u32 = 32;

#[derive(PartialEq, Serialize, Deserialize)]
struct Description {
    orrery_cluster: u32,
    scenario: String,
    overrides: Vec<String>,
    bugs: Vec<String>,
    peers: Vec<SocketAddr>,
    text: String,
}

pub(super) struct Cluster {
    pub folder: PathBuf,
    pub peers: Vec<SocketAddr>,
    pub resolved: Resolved,
    /// The protocol with its default parameters.
    pub definition: Arc<dyn Definition>,
    pub service: Service,
    /// Whether this command has made the folder's cluster.
    is_new: bool,
}

fn invalid(message: String) -> CliError {
    CliError::Input(message)
}

impl Cluster {
    /// The cluster that is in a folder.
    pub(super) fn open(cli: &Cli, folder: &Path) -> Result<Self, CliError> {
        let Some(description) = Description::read(folder)? else {
            let (shown, command) = (folder.display(), environment::command());
            return Err(invalid(format!(
                "{shown} has no cluster: `{command} serve raft` starts one, and `--folder` names another place"
            )));
        };
        description.resolve(cli, folder)
    }

    /// The cluster that the arguments describe. It is written to its folder, unless it is there.
    pub(super) fn of_arguments(cli: &Cli, arguments: &Serve) -> Result<Self, CliError> {
        let folder = &arguments.folder;
        let Some(what) = &arguments.what else { return Self::open(cli, folder) };
        let mut description = Description::new(cli, what, arguments)?;
        let mut cluster = description.resolve(cli, folder)?;
        cluster.peers = addresses(arguments, cluster.service.nodes())?;
        description.peers.clone_from(&cluster.peers);
        match Description::read(folder)? {
            Some(known) if known == description => Ok(cluster),
            Some(_) => Err(invalid(format!(
                "{} has a cluster with other settings. `{} serve --folder {}` continues it; another `--folder` starts a new one",
                folder.display(),
                environment::command(),
                shell_path(folder)
            ))),
            None => {
                let written = description.write(folder);
                written.map_err(|error| {
                    invalid(format!("cannot write {}: {error}", folder.display()))
                })?;
                Ok(Self { is_new: true, ..cluster })
            }
        }
    }

    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        NodeId::all(self.service.nodes())
    }

    /// Removes the description of a cluster that could not start, so that the next command can name other ports.
    pub(super) fn forget_if_new(&self) {
        if self.is_new {
            let _ = fs::remove_file(self.folder.join(FILE));
        }
    }
}

impl Description {
    fn new(cli: &Cli, what: &str, arguments: &Serve) -> Result<Self, CliError> {
        let protocol = what.to_lowercase();
        let scenario = match cli.catalogue.get(&format!("{protocol}/cluster")) {
            Some(scenario) => scenario,
            None if cli.registry.get(&protocol).is_some() => {
                return Err(invalid(format!(
                    "`{what}` has no cluster of its own: serve `raft`, or name a scenario"
                )));
            }
            None => resolve::load(cli, what)?,
        };
        let nodes = arguments.nodes.map(|nodes| format!("nodes={nodes}"));
        let set = arguments.shorthands.and(&arguments.set);
        Ok(Self {
            orrery_cluster: FORMAT,
            scenario: scenario.name().into(),
            overrides: nodes.into_iter().chain(set.iter().map(ToString::to_string)).collect(),
            bugs: arguments.bugs.clone(),
            peers: vec![],
            text: scenario.text().into(),
        })
    }

    fn read(folder: &Path) -> Result<Option<Self>, CliError> {
        let path = folder.join(FILE);
        let bytes = match fs::read(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(invalid(format!("cannot read {}: {error}", path.display()))),
        };
        match serde_json::from_slice::<Self>(&bytes) {
            Ok(description) if description.orrery_cluster == FORMAT => Ok(Some(description)),
            Ok(_) => Err(invalid(format!("{} is of another version of Orrery", path.display()))),
            Err(error) => Err(invalid(format!("{} is damaged: {error}", path.display()))),
        }
    }

    fn write(&self, folder: &Path) -> io::Result<()> {
        fs::create_dir_all(folder)?;
        let text = serde_json::to_string_pretty(self)?;
        write_atomically(&folder.join(FILE), |file| writeln!(file, "{text}"))
    }

    fn resolve(&self, cli: &Cli, folder: &Path) -> Result<Cluster, CliError> {
        let scenario = Scenario::from_text(&self.scenario, &self.text)?;
        let overrides: Result<Vec<Override>, _> =
            self.overrides.iter().map(|text| text.parse()).collect();
        let overrides = overrides.map_err(|error| invalid(format!("{FILE}: {error}")))?;
        let resolved = resolve::complete(cli, scenario, None, overrides, self.bugs.clone())?;
        if NODES < resolved.case.nodes {
            return Err(invalid(format!("a real cluster has at most {NODES} nodes")));
        }
        let definition = resolved.subject.definition().ok_or_else(|| {
            invalid(format!("`{}` runs only in the simulator", resolved.case.protocol))
        })?;
        let service = Service::of_case(&*definition, &resolved.case)?;
        let (folder, peers) = (folder.into(), self.peers.clone());
        Ok(Cluster { folder, peers, resolved, definition, service, is_new: false })
    }
}

fn addresses(arguments: &Serve, nodes: u32) -> Result<Vec<SocketAddr>, CliError> {
    let mut peers = arguments.peers.clone();
    if peers.is_empty() {
        let ports = (arguments.port.unwrap_or(PORT)..=u16::MAX).take(nodes as usize);
        peers.extend(ports.map(|port| SocketAddr::from((Ipv4Addr::LOCALHOST, port))));
    }
    let is_unfit =
        |(place, peer): (usize, &SocketAddr)| peer.port() == 0 || peers[..place].contains(peer);
    if peers.len() != nodes as usize || peers.iter().enumerate().any(is_unfit) {
        return Err(invalid(format!(
            "this cluster needs {nodes} different addresses, with ports from 1 to 65535, as in `--peers 127.0.0.1:7101,..`"
        )));
    }
    Ok(peers)
}
