//! The result of a run: its report, its failure, and what became of each property.

pub(crate) mod fact;
pub(crate) mod failure;
pub(crate) mod migrate;
pub(crate) mod node_protocol;
pub(crate) mod properties;
pub mod report;
