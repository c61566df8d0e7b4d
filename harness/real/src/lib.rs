//! Runs a [`Node`](orrery_sim::Node) unchanged on real sockets, timers and disks. `docs/test/real.md` is the manual.
//!
//! Each node is a process that calls [`serve`]. A [`Client`] invokes operations. Each process logs its calls, and [`merge`]
//! repeats them in the simulator, which gives an ordinary run with a verdict.
//!
//! Handlers run on one thread. Other threads wait for sockets and for the disk, and tell that thread what has happened.
//!
//! Two things differ from the simulator. A failed sync ends the process without a call of `on_sync_failed`, because a second
//! sync can report success for lost data (Rebello et al., USENIX ATC 2020). And `Context::wall_interval` has no width, because
//! the error of the machine's clock is unknown.
//!
//! The program `orrery` contains this crate:
//!
//! ```sh
//! orrery serve raft --nodes 3       # three processes on loopback
//! orrery client put colour blue     # in another terminal
//! ```

#![forbid(unsafe_code)]
#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "this crate gives nodes real clocks, and waits on threads"
)]

mod calls;
mod client;
mod folder;
mod identity;
mod journal;
mod members;
mod membership;
mod merge;
mod network;
mod recovery;
mod server;
mod service;
mod wire;

use std::net::SocketAddr;
use std::path::Path;
use std::{fmt, io};

use orrery_run::protocol::{Codec, Testable};
use orrery_sim::erased::{AnyConfig, AnyData};
use orrery_sim::{Bugs, NodeId, Protocol, Topology};
use serde::de::DeserializeOwned;

pub use client::Client;
pub use merge::{Merged, merge};
#[doc(hidden)]
pub use {network::listen, service::Service};

/// Runs the node `id` until it fails or the process ends. `peers` has the address of every node, `n1` first. The node
/// listens on its own address, and keeps its files below `folder`. It prints its address and its warnings.
///
/// There is no authentication. Use loopback addresses, unless you trust the whole network.
///
/// # Errors
/// If the folder is in use, the port is taken, the journal is missing, outdated or damaged, the disk fails, or the node
/// stops or panics.
pub fn serve<N>(
    id: NodeId,
    config: <N::Protocol as Protocol>::Config,
    peers: &[SocketAddr],
    folder: impl AsRef<Path>,
) -> Result<(), Error>
where
    N: Testable,
    <N::Protocol as Protocol>::Message: DeserializeOwned,
    <N::Protocol as Protocol>::Record: DeserializeOwned,
{
    type Message<P> = <P as Protocol>::Message;
    let service = Service {
        configs: vec![AnyConfig::new::<N>(config); peers.len()],
        codec: Codec::new::<N::Protocol, Message<N::Protocol>, <N::Protocol as Protocol>::Record>(),
        operation: Box::new(|json| {
            let read = serde_json::from_value::<<N::Protocol as Protocol>::Operation>(json.clone());
            read.map(AnyData::new).map_err(|error| error.to_string())
        }),
        topology: Topology::default(),
        bugs: Bugs::default(),
        seed: orrery_sim::real::fingerprint(&peers),
        settings: 0,
        log_limit: calls::LIMIT,
        case: None,
        definition: None,
    };
    service.serve(id, peers, folder.as_ref(), false)
}

/// Why a node, a client or a merge cannot continue. The text also says what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error(String);

impl Error {
    /// Makes the error of a file that cannot be read or written.
    fn of_file(path: &Path) -> impl Fn(io::Error) -> Self {
        use io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
        let path = path.display();
        move |error| match error.kind() {
            StorageFull | QuotaExceeded | FileTooLarge => Self(format!(
                "no space is left for {path}. All synced records are safe: make room, and start the node again"
            )),
            _ => Self(format!("cannot use {path}: {error}")),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Error {}
