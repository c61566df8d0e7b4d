//! The commands for real clusters, and their options.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use orrery_scenarios::Override;
use orrery_sim::NodeId;

use crate::args::Shorthands;

pub(super) const FOLDER: &str = "orrery-cluster";

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a cluster of processes on real sockets and disks
    #[command(after_help = "Example: orrery serve raft --nodes 3")]
    Serve(Box<Serve>),
    /// Send an operation to a cluster that `serve` runs
    #[command(after_help = "Example: orrery client put colour blue")]
    Client(Client),
}

#[derive(Debug, Args)]
#[command(mut_arg("nodes", |nodes| nodes.requires("what")))]
pub(crate) struct Serve {
    /// `raft`, or a scenario whose nodes, clients and checks the cluster gets [default: that of the folder]
    #[arg(value_name = "PROTOCOL|SCENARIO|FILE")]
    pub what: Option<String>,
    /// The folder in which the nodes keep their files. If it has a cluster already, that cluster continues
    #[arg(long, default_value = FOLDER)]
    pub folder: PathBuf,
    /// The address of each node. There is no authentication [default: loopback, from port 7101]
    #[arg(long, value_name = "IP:PORT,..", value_delimiter = ',', requires = "what")]
    pub peers: Vec<SocketAddr>,
    /// Run only this node, in this process
    #[arg(long, value_name = "n1")]
    pub node: Option<NodeId>,
    /// The largest size of each node's call logs, such as 500kB or 1GB. The folder remembers it [default: 16MB]
    #[arg(long, value_name = "SIZE", value_parser = bytes)]
    pub log_limit: Option<u64>,
    /// End when standard input ends
    #[arg(long, hide = true, requires = "node")]
    pub attached: bool,
    /// Set a variable, a parameter of the protocol, or a key of the file (repeatable)
    #[arg(long = "set", value_name = "KEY=VALUE", requires = "what")]
    pub set: Vec<Override>,
    /// Switch on one of the planted bugs that `orrery bugs` lists (repeatable)
    #[arg(long = "bug", value_name = "ID", requires = "what")]
    pub bugs: Vec<String>,
    #[command(flatten)]
    pub shorthands: Shorthands,
}

#[derive(Debug, Args)]
pub(crate) struct Client {
    /// `put KEY VALUE`, `get KEY`, `append KEY VALUE`, `cas KEY OLD NEW`, `delete KEY`, or an operation in JSON. `write` and `read`
    /// mean `put` and `get`. `status` shows each node's process and role, and exits with 1 if all are down. `load 10s` runs the scenario's clients
    #[arg(value_name = "WORD", required = true, allow_negative_numbers = true)]
    pub words: Vec<String>,
    /// The folder of the cluster
    #[arg(long, default_value = FOLDER)]
    pub folder: PathBuf,
}

fn bytes(text: &str) -> Result<u64, &'static str> {
    let text = text.to_lowercase();
    let in_unit = |(unit, power)| {
        text.strip_suffix(unit)?.trim().parse::<u64>().ok()?.checked_mul(1_000_u64.pow(power))
    };
    let bytes = ["b", "kb", "mb", "gb"].into_iter().zip(0..).find_map(in_unit);
    bytes.ok_or("write a whole number with B, kB, MB or GB, such as 100MB")
}
