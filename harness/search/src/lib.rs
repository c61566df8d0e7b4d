//! Many runs of Orrery: the searches for a failing run, and the shrinker that makes it small.
//!
//! Each search takes a protocol and a case of `orrery-run`, and returns data: a case that fails, or what it has covered.
//! This crate must never know how a run is shown. Users' tests compile it with optimisation, so the wording of its
//! results belongs in `orrery-explain`.
//!
//! | module | job |
//! |---|---|
//! | [`explore`] | tries every order of events, within bounds |
//! | [`seeds`] | finds the first seed whose run has some property |
//! | [`sweep`] | runs many seeds, and adds up their results |
//! | `adversary` | chooses the faults and the order of messages in short episodes |
//! | [`saved`] | repeats a saved failure on code that has changed |
//! | [`shrink`] | removes from a failing run what the failure does not need |
//! | [`hunt`] | joins sweeps and the adversary into the default search |
//!
//! The names of this crate can change in any release. Programs get the stable ones from `orrery-harness`.

#![forbid(unsafe_code)]

mod adversary;
pub mod explore;
pub mod hunt;
pub mod saved;
pub mod seeds;
pub mod shrink;
pub mod sweep;
mod witness;

/// The `opt-level` with which this crate was compiled.
pub const OPT_LEVEL: &str = env!("OPT_LEVEL");
