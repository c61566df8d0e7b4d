//! What only Orrery's other crates and its tests need. Nothing here is promised: it can change or go in any release.

pub use crate::ui::panes::story::drawn::{DrawnMessage, drawn_messages};
pub use crate::ui::panes::story::scene::{Arrow, Meaning, Milestone, MilestoneKind, Scene};
