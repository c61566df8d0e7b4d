//! Checks that watch a run, and the registration that lists a protocol's checks.
//!
//! Only the harness calls them. They are in this crate because a protocol carries its own invariants, and depends on this crate alone.

pub mod base;
pub mod election;
pub(crate) mod erased;
pub mod monitor;
pub mod registration;
pub(crate) mod results;
pub mod units;
pub(crate) mod words;
mod workload;
pub(crate) mod world_ref;
