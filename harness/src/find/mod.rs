//! Finding: makes many runs, to find a failure and to shrink it.

pub mod determinism;
pub mod hunt;
pub mod inevitable;
pub mod search;
pub mod shrink;
pub mod sweep;
