//! Draws a run's random faults from its seed.

pub mod adaptive;
pub mod swarm;
