//! What only Orrery's other crates and its tests need. Nothing here is promised: it can change or go in any release.

pub use crate::ui::panes::story::drawn::{DrawnMessage, drawn_messages};
pub use crate::ui::panes::story::scene::{Arrow, Meaning, Milestone, MilestoneKind, Scene};
pub use {orrery_harness as harness, orrery_scenarios as scenarios, orrery_sim as sim};

/// The command line.
#[cfg(feature = "cli")]
pub mod cli {
    pub use crate::cli::*;
}

/// The exports of runs.
pub mod export {
    pub use crate::export::*;
}

/// The debugger.
pub mod ui {
    pub use crate::ui::*;
}
