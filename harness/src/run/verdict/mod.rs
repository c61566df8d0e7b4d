//! The result of a run: its report, its finding, and what became of each property.

pub(crate) mod finding;
pub(crate) mod migrate;
pub(crate) mod node_protocol;
pub(crate) mod properties;
pub mod report;
