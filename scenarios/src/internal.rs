//! What only Orrery's other crates need. Nothing here is promised: it can change or go in any release.

use orrery_harness::Registry;

use crate::cases::overrides::Override;
use crate::cases::scenario::{Origin, Scenario};
use crate::document::error::ScenarioErrors;

pub use crate::cases::assignment::for_assignment;
pub use crate::cases::experiment::trial::Trial;
pub use crate::cases::recording::{recorded_scenario, recorded_swarm};
pub use crate::cases::scenario::Expansion;
pub use crate::support::algorithms::Algorithm;

/// Like [`Scenario::case`], with the notes and the expanded document.
///
/// # Errors
/// As [`Scenario::case`].
pub fn expand(
    scenario: &Scenario,
    registry: &Registry,
    seed: Option<u64>,
    overrides: &[Override],
    bugs: &[String],
) -> Result<Expansion, ScenarioErrors> {
    scenario.expand(registry, seed, overrides, bugs)
}

/// The scenario for overrides that a link or a file holds. A fault without effect among them is no error.
pub fn for_stored_overrides(scenario: Scenario) -> Scenario {
    scenario.with_origin(Origin::Stored)
}
