//! What only Orrery's other crates need. Nothing here is promised: it can change or go in any release.

pub use crate::shared::kit::invariant::liveness_rule;
