//! Property tests for distributed protocols. [`sweep()`] runs your nodes under many seeds and random faults, and
//! checks their properties. If a property is violated, the test panics with the smallest counterexample.
//!
//! The front page of the crate `orrery` shows a whole test with its node. That crate also has the debugger. If you do not
//! need the debugger, write `orrery_harness` in place of `orrery` in that test.
//!
//! [`property`] begins with a short example, and has all properties, faults and environments.
//! The other modules run, judge, shrink, record and replay any [`Node`](orrery_sim::Node).
//!
//! Only the paths that Orrery's manual shows are stable. The other public items serve its other crates, and can change in any release.

#![forbid(unsafe_code)]
// The lint does not accept an `expect` at a narrower place. `support/panics.rs` and `property/watchdog.rs` say why they
// need thread-local state.
#![expect(
    clippy::disallowed_macros,
    reason = "a panic hook has no other way to speak to its thread"
)]

// A folder imports only those above it in this table, as `tests/all/layers.rs` checks. `paths.rs` exports their modules side by side.
//
// | folder | what belongs there |
// |---|---|
// | `support` | text and files |
// | `run` | one run. `run/mod.rs` orders its folders, which describe the run, draw its faults, check it and make it |
// | `explore` | all orders of events from one state; the debugger uses it |
// | `view` | a run for people. `view/mod.rs` orders its folders, among them `trace`, `report` and `story_view` |
// | `find` | many runs, in this order: `counterexample`, `sweep`, `adversary` (episodes), `saved` (failures on changed code), `shrink`, `hunt` |
// | `property` | property tests |
pub mod explore;
mod find;
#[doc(hidden)]
pub mod internal;
mod paths;
pub mod property;
mod registered;
mod run;
mod support;
mod view;

/// Everything that a node needs: `use orrery::node::*`. The derives need `serde` among the crate's dependencies.
pub mod node {
    pub use crate::property::{ms, secs};
    pub use orrery_sim::buggify::Site;
    pub use orrery_sim::journal::DiskError;
    pub use orrery_sim::{
        ClientId, Context, Duration, DurationRange, LocalTime, Node, NodeId, OperationId, Position,
        Protocol, Start, protocol,
    };
    pub use serde::{Deserialize, Serialize};
}

pub use paths::*;

pub use find::subject::{Registry, Subject};
pub use property::{prelude, sweep, sweep_groups};
pub use registered::{defined, registered, registered_with, servable, servable_as};
pub use run::protocol::definition::{Definition, Testable};
pub use run::runner::Runner;
pub use run::spec::case::{Case, CaseError};
pub use run::spec::options::RunOptions;
pub use run::verdict::report::{Report, Verdict};
pub use support::atomic_file::write_atomically;
#[doc(hidden)]
pub use support::content::digest_of_bytes;
#[doc(hidden)]
pub use support::names::constant as intern;
pub use view::events::marks::{FaultWord, Mark, MarkKind};
pub use view::events::snapshot::WorldView;
pub use view::session::Session;

pub use orrery_check as check;
pub use orrery_sim as sim;
