//! Random streams, probabilities and distributions, all in integer arithmetic.

pub(crate) mod law;
pub(crate) mod probability;
pub mod random;
