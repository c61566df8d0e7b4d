//! Checks that watch a run, and the registration that lists a protocol's checks.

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
