//! The helpers that protocols share. All code names them by their re-exports in `lib.rs`.

#[doc(hidden)]
pub mod assertion;
pub mod bank;
pub mod clocks;
pub mod conformance;
pub mod figure;
pub mod kit;
pub mod kv;
pub(crate) mod neighbours;
pub(crate) mod number;
pub(crate) mod permutation;
pub mod quorum;
pub mod replicated;
pub(crate) mod undisturbed;
