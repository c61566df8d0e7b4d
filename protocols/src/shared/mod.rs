//! The helpers that protocols share.
//!
//! - `bank`: accounts, transfers and locks, on which atomic commit operates.
//! - [`clocks`]: logical clocks, which count events instead of measuring time.
//! - [`kv`]: the key-value store that the replicated logs drive.
//! - [`kit`] and [`figure`]: invariants made of functions, statistics, labels and sketches.
//! - `conformance`: rules that each single step of a node obeys.
//! - `log`: a list that messages can carry whole, at no cost for its length.
//! - `node_list`: a list of peers that all nodes share.
//! - [`quorum`]: the arithmetic of majorities.
//! - `replicated`: what all replicated logs have in common, and their common invariants.

#[doc(hidden)]
pub mod assertion;
pub(crate) mod bank;
pub mod clocks;
pub(crate) mod conformance;
pub mod figure;
pub mod kit;
pub mod kv;
pub(crate) mod log;
pub(crate) mod neighbours;
pub(crate) mod node_list;
pub(crate) mod number;
pub(crate) mod permutation;
pub mod quorum;
pub(crate) mod replicated;
pub(crate) mod undisturbed;
