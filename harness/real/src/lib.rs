//! Runs a [`Node`](orrery_sim::Node) unchanged on real sockets, timers and disks. `docs/test/real.md` is the manual.
//!
//! Each node is a process that calls [`serve`]. A [`Client`] invokes operations. Each process logs its calls, and [`merge`]
//! repeats them in the simulator, which gives an ordinary recording with a verdict.
//!
//! Handlers run on one thread. Other threads wait for sockets and for the disk, and tell that thread what has happened.
//!
//! Two things differ from the simulator. A failed sync ends the process without a call of `on_sync_failed`, because a second
//! sync can report success for lost data (Rebello et al., USENIX ATC 2020). And `Context::wall_interval` has no width, because
//! the error of the machine's clock is unknown.

#![forbid(unsafe_code)]
#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "this crate gives nodes real clocks, and waits on threads"
)]

mod calls;
mod client;
mod disk;
mod error;
mod folder;
mod journal;
mod listener;
mod merge;
mod peers;
mod server;
mod service;
mod wire;

use std::net::SocketAddr;
use std::path::Path;

use orrery_harness::Testable;
use orrery_harness::definition::ConfigOf;
use orrery_sim::{NodeId, Protocol};
use serde::de::DeserializeOwned;

pub use client::{Client, Status};
pub use error::Error;
pub use merge::{Delays, Merged, merge};
#[doc(hidden)]
pub use server::Server;
#[doc(hidden)]
pub use service::Service;

/// What everybody who starts a node is told.
#[doc(hidden)]
pub const NO_AUTHENTICATION: &str =
    "there is no authentication or encryption: whoever reaches a port can read and change all data";

/// Runs the node `id` until it fails or the process ends. `peers` has the address of every node, `n1` first. The node
/// listens on its own address, and keeps its files below `folder`. Warnings go to standard error.
///
/// There is no authentication. Use loopback addresses, unless you trust the whole network.
///
/// # Errors
/// If the folder is in use, the port is taken, the journal is damaged, the disk fails, or the node stops or panics.
#[expect(clippy::print_stderr, reason = "a server has no other reader")]
pub fn serve<N: Testable>(
    id: NodeId,
    config: ConfigOf<N>,
    peers: &[SocketAddr],
    folder: impl AsRef<Path>,
) -> Result<(), Error>
where
    <N::Protocol as Protocol>::Message: DeserializeOwned,
    <N::Protocol as Protocol>::Record: DeserializeOwned,
{
    let server = Server::open(Service::of_node::<N>(config, peers), id, peers, folder.as_ref())?;
    eprintln!("{id} listens on {}; {NO_AUTHENTICATION}", peers[id.index()]);
    server.run(true, &mut |warning| eprintln!("{id}: {warning}"))
}
