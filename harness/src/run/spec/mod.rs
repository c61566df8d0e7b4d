//! What describes a run before it is made.

pub mod case;
pub(crate) mod checks;
pub mod motif;
pub(crate) mod never;
pub(crate) mod options;
pub(crate) mod plan;
pub(crate) mod settings;
pub(crate) mod state_check;
pub(crate) mod swarm;
