//! The lists to choose from.

pub(crate) mod choose;
mod fault_menu;
pub(crate) mod interventions;
pub mod menu;
pub mod picker;
mod runs;
