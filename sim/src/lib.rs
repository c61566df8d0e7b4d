//! The engine of Orrery: a deterministic discrete-event simulator for distributed systems.
//!
//! A [`Node`] is a state machine without clock, socket, thread or random source. A [`World`] runs many of them under a
//! [`Setup`]: the seed, the properties of the network, the clients, and a [`Plan`](plan::Plan) of faults. Every run is
//! a pure function of its setup. So it can be repeated, and a copy made after any event continues exactly as the
//! original does.
//!
//! ```
//! use orrery_sim::{Context, Duration, Law, Node, NodeId, Setup, SimTime, Start, World, protocol};
//! use serde::{Deserialize, Serialize};
//!
//! /// A token goes round a ring.
//! #[derive(Clone, Debug, PartialEq, Eq)]
//! struct Ring;
//!
//! protocol!(Ring { Message = u64 }); // A message says how many hops the token has made.
//!
//! #[derive(Clone, Serialize)]
//! struct Member {
//!     seen: u64,
//! }
//!
//! impl Node for Member {
//!     type Protocol = Ring;
//!
//!     fn on_start(start: Start<'_, Ring>, ctx: &mut Context<'_, Ring>) -> Self {
//!         if start.id == NodeId(1) {
//!             ctx.send(NodeId(2), 1);
//!         }
//!         Self { seen: 0 }
//!     }
//!
//!     fn on_message(&mut self, _from: NodeId, hops: u64, ctx: &mut Context<'_, Ring>) {
//!         self.seen = hops;
//!         let next = NodeId(ctx.id().0 % ctx.node_count() + 1);
//!         ctx.send(next, hops + 1);
//!     }
//!
//!     fn on_timer(&mut self, _timer: (), _ctx: &mut Context<'_, Ring>) {}
//! }
//!
//! let mut setup = Setup::<Ring>::new(42, vec![(); 5]);
//! setup.links.default.latency = Law::Constant(Duration::from_millis(1));
//! let mut world = World::<Member>::new(setup)?;
//! while world.step(SimTime::from_nanos(1_000_000_000))?.is_some() {}
//! assert_eq!(world.node(NodeId(1)).map(|member| member.seen), Some(1_000));
//! println!("{} events, digest {}", world.events(), world.digest());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! Only the paths that Orrery's manual shows are stable. The other public items serve its other crates, and can change in any release.

#![forbid(unsafe_code)]
#![expect(
    clippy::inline_always,
    reason = "the way of a message is one straight function; with hints alone it costs a sixth more"
)]

/// The README. Its example is tested here.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
pub struct Readme;

// A folder imports only those above it in this table, as `harness/tests/all/layers.rs` checks. `paths.rs` exports their modules side by side.
//
// | folder | what belongs there |
// |---|---|
// | `support` | ids, collections, texts (times, counts, lists), and the digest, size and tree of any value |
// | `time` | simulated time, clocks, timers and the event queue |
// | `randomness` | random streams, probabilities and distributions |
// | `storage` | a node's journal, and what crashes and damage do to it |
// | `network` | which links exist, and their properties |
// | `faults` | faults as data: plans, their predicates, planted bugs, the counts of faults, and groups of nodes with their faults |
// | `nodes` | `Node` and `Context`, clients, and the wrappers around nodes |
// | `world` | the state of a run and the event loop, which executes all of the above |
// | `monitors` | checks that watch a world, and the registration of a protocol with its units |
// | `testing` | short forms for tests of protocols |
mod faults;
#[doc(hidden)]
pub mod internal;
mod monitors;
mod network;
mod nodes;
mod paths;
mod randomness;
mod storage;
mod support;
pub mod testing;
mod time;
pub mod world;

pub use paths::*;

pub use faults::bug::{Bug, Bugs, Difficulty};
pub use faults::predicate::Predicate;
pub use faults::vocabulary::Vocabulary;
pub use monitors::monitor::{
    Changes, Conformance, Monitor, Monitors, NodeSummary, Panel, Summarize, Violation,
};
pub use monitors::registration::Registration;
pub use monitors::results::Results;
pub use monitors::words::of_count;
pub use monitors::world_ref::WorldRef;
pub use network::link::{Bandwidth, Burst, Link, LinkUsage, Order};
pub use network::{Geography, Links, Topology};
pub use nodes::borrowed::JournalRef;
pub use nodes::context::{Context, Effect, Ending};
pub use nodes::erased::Member;
pub use nodes::figure::{Labelled, Sketch};
pub use nodes::node::{Node, Protocol, Start};
pub use nodes::replayed::Replayed;
pub use randomness::law::{Law, Millionths};
pub use randomness::probability::Probability;
pub use storage::{Journal, Position};
pub use support::data::Data;
pub use support::digest::Digest;
pub use support::id::{ClientId, NodeId, OperationId, ProcessId};
pub use support::measure::Kind;
pub use support::per_node::PerNode;
pub use support::sequence::Sequence;
pub use support::value::Value;
pub use time::clock::{Clock, Correction, WallClock, WallRun};
pub use time::tie::TiePolicy;
pub use time::{Duration, DurationRange, EventTime, Interval, LocalTime, SimTime, WallTime};
pub use world::step::Step;
pub use world::{DamageBudget, Disk, Setup, SetupError, World};
