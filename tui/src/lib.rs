//! Property tests for distributed protocols, with a debugger. [`sweep()`] runs your nodes many times with random
//! faults, and checks their properties. If a property is violated, the test panics with the smallest counterexample,
//! and `ORRERY_TUI=1` opens that run in the debugger.
//!
// Unoptimised, the events of `.check()` take more than a minute. So the quick tests only compile this example.
#![cfg_attr(feature = "thorough", doc = "```")]
#![cfg_attr(not(feature = "thorough"), doc = "```no_run")]
//! use std::collections::BTreeSet;
//!
//! use orrery::node::*;
//! use orrery::prelude::*;
//!
//! orrery::sweep::<Server>(())
//!     .nodes(3)
//!     .clients(1, Just(()))
//!     .faults(faults::all())
//!     .always("one leader", |w| w.up().filter(|server| server.leads()).count() <= 1)
//!     .sometimes("a leader", |w| w.up().any(Server::leads))
//!     .check();
//!
//! /// A server leads if two of three voted for it. Each votes once.
//! #[derive(Clone, Serialize)]
//! struct Server {
//!     vote: Option<NodeId>,
//!     voters: BTreeSet<NodeId>,
//! }
//!
//! impl Server {
//!     fn leads(&self) -> bool {
//!         self.voters.len() >= 2
//!     }
//! }
//!
//! #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
//! enum Message {
//!     Ask,
//!     Vote,
//! }
//!
//! #[derive(Clone, Debug, PartialEq, Eq)]
//! struct Election;
//!
//! protocol!(Election {
//!     Message = Message,
//!     Record = NodeId, // The vote, on disk.
//!     Operation = (),  // A client asks a server to become the leader.
//! });
//!
//! impl Node for Server {
//!     type Protocol = Election;
//!
//!     fn on_start(start: Start<'_, Election>, _ctx: &mut Context<'_, Election>) -> Self {
//!         Self { vote: start.journal.records().next().copied(), voters: BTreeSet::new() }
//!     }
//!
//!     fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Election>) {
//!         for server in NodeId::all(ctx.node_count()) {
//!             ctx.send(server, Message::Ask);
//!         }
//!         ctx.complete(id, ());
//!     }
//!
//!     fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Election>) {
//!         match message {
//!             Message::Ask if self.vote.is_none() => {
//!                 self.vote = Some(from);
//!                 ctx.append(from);
//!                 ctx.sync(); // What follows waits for the disk.
//!                 ctx.send(from, Message::Vote);
//!             }
//!             Message::Ask => {}
//!             Message::Vote => drop(self.voters.insert(from)),
//!         }
//!     }
//! }
//! ```
//!
//! # What to use
//!
//! | to | use |
//! |---|---|
//! | write a node | [`node`], which has [`node::protocol!`], [`sim::Protocol`], [`sim::Node`], [`sim::Start`], [`sim::Context`], [`sim::Journal`] |
//! | name nodes, requests and times | [`sim::NodeId`], [`sim::OperationId`], [`sim::Duration`], [`sim::LocalTime`] |
//! | wrap a library whose state has no `Clone` | [`sim::Replayed`] |
//! | test a node | [`sweep()`], and the methods of [`prelude::PropertyTest`] |
//! | test several kinds of node | [`sweep_groups`] |
//! | state a property | [`prelude::Seen`], [`prelude::model`], [`sim::Monitor`], [`sim::Violation`] |
//! | choose requests and faults | [`prelude::strategies`], [`prelude::faults`] |
//! | describe the environment | [`sim::Link`], [`sim::Disk`], [`sim::Clock`] |
//! | test an upgrade | [`prelude::Versioned`] |
//! | give a test the command line | [`Cli::with_test`] |
//! | add a protocol with parameters and statistics | [`sim::Registration`], [`harness::registered()`], [`Cli::with`] |
//! | show it in the debugger | [`sim::Summarize`], [`sim::Labelled`], [`sim::Sketch`] |
//! | run a scenario from Rust | [`scenarios::Scenario`], [`scenarios::Catalogue`], [`harness::Report`], [`harness::Verdict`] |
//! | check a history of clients | [`harness::check`] |
//! | run a node on real sockets and disks | [`real::serve`], [`real::Client`] |
//!
//! # Features
//!
//! All but `wasmtime` are on by default. Property tests and the debugger need none, and build much faster with
//! `default-features = false`.
//!
//! | feature | what it adds |
//! |---|---|
//! | `cli` | [`Cli`], the command line |
//! | `builtin` | the protocols that come with Orrery, and programs as nodes |
//! | `course` | the commands for students and lecturers |
//! | `real` | nodes on real sockets and disks |
//! | `web` | the command that serves the lab for browsers |
//! | `allocator` | mimalloc, for the program `orrery` alone |
//! | `wasmtime` | a compiler for nodes in Go and other WebAssembly |

#![forbid(unsafe_code)]

pub mod harness;
pub mod scenarios;
pub mod sim;

#[cfg(not(target_family = "wasm"))]
use orrery_harness::{
    definition::{ConfigOf, Testable},
    property::PropertyTest,
};

#[cfg(feature = "cli")]
#[doc(inline)]
pub use orrery_cli::{Cli, CommandLine};
#[doc(inline)]
pub use orrery_harness::node;
#[cfg(feature = "real")]
#[doc(inline)]
pub use orrery_real as real;

/// Everything that a property test needs apart from its own protocol: `use orrery::prelude::*`.
pub mod prelude {
    pub use orrery_harness::property::prelude::*;
}

/// A property test of nodes with this configuration. By default it has three nodes, no clients, and all faults that a protocol
/// in the crash-recovery model must tolerate. [`PropertyTest`] has the properties and settings.
///
/// The smallest failing run is saved beside the source file, and is tried first from then on. `ORRERY_TUI=1` opens it in the debugger.
#[cfg(not(target_family = "wasm"))]
#[track_caller]
pub fn sweep<N: Testable>(config: ConfigOf<N>) -> PropertyTest<N> {
    let view = |session| orrery_debugger::show_failure(session).map_err(|error| error.to_string());
    let test = orrery_harness::sweep(config).viewer(std::sync::Arc::new(view));
    test.saves_with(orrery_scenarios::write_test_failure, orrery_scenarios::read_test_failure)
}

/// Like [`sweep()`], for several kinds of node that share the protocol `P`. Add each kind with
/// [`group`](prelude::PropertyTest::group).
#[cfg(not(target_family = "wasm"))]
#[track_caller]
pub fn sweep_groups<P>(config: P::Config) -> PropertyTest<sim::Member<P>>
where
    P: sim::Protocol<Operation: serde::de::DeserializeOwned>,
{
    sweep(config)
}
