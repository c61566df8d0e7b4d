//! Draws a run's random faults from its seed.

pub(crate) mod adaptive;
pub(crate) mod swarm;
