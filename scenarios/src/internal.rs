//! What only Orrery's other crates need. Nothing here is promised: it can change or go in any release.

use orrery_harness::Registry;

use crate::error::ScenarioErrors;
use crate::overrides::Override;
use crate::scenario::{Origin, Scenario};

pub use crate::experiment::fault_model::random_faults_of_sweep;
pub use crate::scenario::Expansion;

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

/// The scenario of a recording, as the release that is named in its `engine` has read it.
/// From 0.1.8 on, a recording holds the [`expanded`](Expansion::document) document.
pub fn for_recording(scenario: Scenario, engine: &str, expanded: Option<&str>) -> Scenario {
    if let Some(expanded) = expanded {
        return scenario.with_expanded(expanded);
    }
    match engine.split('+').next() {
        Some("0.1.0" | "0.1.1" | "0.1.2" | "0.1.3" | "0.1.4" | "0.1.5") => scenario.into_released(),
        Some("0.1.6") => scenario.with_origin(Origin::RecordingOf016),
        Some("0.1.7") => scenario.with_origin(Origin::RecordingOf017),
        _ => scenario.with_origin(Origin::Stored),
    }
}
