//! Distributed protocols, implemented close to their papers so that both can be read side by side. Each has its own
//! file or folder, with the paper's names for its rules, and with its invariants and planted bugs.
//!
//! The program `orrery` runs them. These commands show a planted bug of Raft beside its rule, and a run in which it does harm:
//!
//! ```sh
//! orrery bugs R1
//! orrery run raft/figure-8 --bug R1
//! ```
//!
//! - [`ping`]: an introduction. Thirty lines of protocol, with which every tool is demonstrated.
//! - [`raft`]: consensus with a leader and a replicated log.
//! - [`paxos`]: consensus on a single value by a majority.
//! - [`fast_paxos`]: the same, within two message delays.
//! - [`flp`]: consensus under a scheduler that prevents a decision for as long as it likes.
//! - [`multi_paxos`]: a sequence of commands, each chosen by an instance of Paxos.
//! - [`abd`]: a register that is replicated on a majority, with one or several writers.
//! - [`primary_backup`]: a primary executes operations, and its backups store them before the client gets a response.
//! - [`chain`]: chain replication, and [`craq`] with reads at every server.
//! - [`viewstamped`]: consensus by a primary and views, without a disk.
//! - [`gossip`]: epidemic protocols, in which sites tell random others what they know.
//! - [`crdt`]: replicated data types that need no consensus.
//! - [`two_phase_commit`]: a transaction takes effect at all nodes or at none.
//! - [`commit`]: the same between banks, in nine variants.
//! - [`saga`]: a sequence of short transactions, each with a compensation.
//! - [`overlay`]: HyParView and Plumtree, in which a node knows a few others and still reaches all.
//! - [`swim`]: group membership and failure detection.
//! - [`detector`]: failure detectors with heartbeats, by a fixed timeout or by φ accrual.
//! - [`mutex`]: mutual exclusion by a server, timestamps, quorums or a token.
//! - [`election`]: leader election on a ring, and the bully algorithm.
//! - [`snapshot`]: consistent global states; [`termination`] and [`deadlock`] detect two stable properties.
//! - [`dynamo`]: a store that always accepts writes, and keeps concurrent versions.
//! - [`broadcast`]: reliable broadcast, and FIFO, causal and total order.
//! - [`byzantine`]: agreement among nodes of which some lie.
//! - [`clock_sync`]: synchronisation of physical clocks.
//! - [`sessions`]: the use of logical clocks, and clients that read their own writes.
//! - [`engine`]: small models whose results are known exactly.
//!
//! The protocols' common helpers are in [`shared`]. Only the paths that the manual shows are stable, such as [`clocks`].

#![forbid(unsafe_code)]

pub mod abd;
pub mod broadcast;
pub mod byzantine;
pub mod chain;
pub mod clock_sync;
pub mod commit;
pub mod craq;
pub mod crdt;
pub mod deadlock;
pub mod detector;
pub mod dynamo;
pub mod election;
pub mod engine;
pub mod fast_paxos;
pub mod flp;
pub mod gossip;
mod migrate;
pub mod multi_paxos;
pub mod mutex;
pub mod overlay;
pub mod paxos;
pub mod ping;
pub mod primary_backup;
pub mod raft;
pub mod saga;
pub mod sessions;
pub mod shared;
pub mod snapshot;
pub mod swim;
pub mod termination;
pub mod two_phase_commit;
pub mod viewstamped;

// The manual names this path.
pub use shared::clocks;

/// The path and the text of each source file with planted bugs.
#[doc(hidden)]
pub static BUG_FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/bugs_of_protocols.rs"));
