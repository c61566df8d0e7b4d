//! Finding: makes many runs, to find a failure and to shrink it.

mod adversary;
pub mod counterexample;
pub mod determinism;
pub(crate) mod digests;
pub mod hunt;
pub mod inevitable;
pub mod saved;
pub mod search;
pub(crate) mod shrink;
pub(crate) mod subject;
pub mod sweep;
pub(crate) mod witness;
