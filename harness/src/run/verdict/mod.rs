//! The result of a run: its report, its finding, and what became of each property.

pub(crate) mod finding;
pub(crate) mod properties;
pub mod report;
