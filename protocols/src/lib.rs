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

// How to write a protocol; CONTRIBUTING.md has the whole checklist.
//
// 1. Copy `ping.rs`. (`orrery new protocol NAME` writes a crate of its own, for protocols outside of this repository.)
// 2. Write the file in the order in which a reader with the paper needs it: the source and what is left out, the constants with
//    their reasons, the journal's record, the state in the paper's words, the messages in the order of a run without faults, the
//    timers, `impl Node` as dispatch only, and then one function for each rule under the paper's name. Cite the section at the rule.
//    `protocol!` names the types. Nodes get the `Parameters` themselves, unless they need values that are derived from them.
//    Keep modules and functions private unless another crate names them, so that the compiler finds dead code.
//    Differences from the paper belong in the module's documentation, and long tables in a `details.md` that it includes.
//    For consensus and replication, that file names a golden script for each rule: a fixed schedule of at most 60 lines with its
//    expected result. A test checks that they exist.
// 3. The `Registration` has the name, parameters, vocabulary, monitors, bugs, probes and statistics.
//    - Give it labels and a `Sketch` with a curve. `shared/figure.rs` has helpers for labels, and `shared/kit` for invariants and statistics.
//    - Declare statistics with `count`, `time` or `decimal`, and return their values by name from `measure`.
//    - Write an invariant as a function for `Invariant::always` if each of its facts is about one node.
//      A monitor that can skip its check implements `why_not_checked`.
//    - If each node keeps lists of all others, state a `node_limit`.
//    - A parameter that you add after a release is an `Option` with `skip_serializing_if`, so that the headers of recordings stay.
//    - Reports count the clients' requests, unless the protocol declares units.
// 4. Write the right rule first, and a planted bug as one statement after it: `bug!(ctx, LONGER_LOG_WINS, log_ok = ..);`. Deleting that
//    statement must leave correct code. A bug that skips or replaces an effect stands directly before it.
//    Declare the bug with `bugs!`, in that file or in the module `bugs`, and name it there: `use R7 as LONGER_LOG_WINS;`. Functions that
//    only bugs call belong in `variants.rs`. The bug's name and id must be unique among all protocols, and `orrery bugs` lists those in use.
//    Name its scenario in `found_by`, and try it with `orrery run SCENARIO --bug ID`. If clients cannot see the violation of an invariant,
//    list that invariant in `Monitor::inner_rules`, and add a run that shows the bug's harm to `tui/cli/src/bugs/harms/runs.rs`.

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
