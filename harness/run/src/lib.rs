//! One run of Orrery: its case, its faults, its checks and its verdict.
//!
//! A [`Case`](spec::Case) describes a run as data, and a [`Runnable`] is the protocol that runs it. A
//! [`Runner`](runner::Runner) makes the events one by one, and ends with a [`Report`](verdict::Report).
//!
//! This crate must never know how failures are searched for, or how a run is shown. Users' tests compile it with
//! optimisation, so code that no run calls belongs elsewhere.
//!
//! | module | job |
//! |---|---|
//! | [`support`], [`text`], [`files`] | tools that know nothing of a run |
//! | [`notation`] | writes a protocol's values |
//! | [`verdict`] | holds the result of a run |
//! | [`histories`] | checks the clients' operations against a model |
//! | [`spec`] | describes a run as data |
//! | [`protocol`] | says what a run needs to know about a protocol |
//! | [`faults`] | draws the random faults |
//! | [`checks`] | watches a run, judges it and measures it |
//! | [`runner`] | makes the run |
//! | [`causes`] | finds the events that happened before another |
//!
//! The names of this crate can change in any release. Programs get the stable ones from `orrery-harness`.

#![forbid(unsafe_code)]
// The lint does not accept an `expect` at a narrower place.
#![expect(
    clippy::disallowed_macros,
    reason = "the hook in `support/panics.rs` has no other way to speak to its thread"
)]

pub mod causes;
pub mod checks;
pub mod faults;
pub mod files;
pub mod histories;
pub mod notation;
pub mod protocol;
mod runnable;
pub mod runner;
pub mod spec;
pub mod support;
pub mod text;
pub mod verdict;

pub use runnable::{Conclusion, Runnable};

/// The `opt-level` with which this crate was compiled.
pub const OPT_LEVEL: &str = env!("OPT_LEVEL");
