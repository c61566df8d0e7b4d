//! The lists to choose from.

pub mod choose;
mod fault_menu;
pub mod interventions;
pub mod menu;
pub mod picker;
mod runs;
