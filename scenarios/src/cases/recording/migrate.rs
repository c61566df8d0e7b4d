//! Reads the scenario of a recording that holds no expanded one. Such a recording is of a release before 0.1.8.

use crate::scenario::{Origin, Scenario};

/// The scenario as the release that is named in `engine` has read it.
pub(super) fn as_read_by(engine: &str, scenario: Scenario) -> Scenario {
    match engine.split('+').next() {
        Some("0.1.0" | "0.1.1" | "0.1.2" | "0.1.3" | "0.1.4" | "0.1.5") => scenario.into_released(),
        Some("0.1.6") => scenario.with_origin(Origin::RecordingOf016),
        Some("0.1.7") => scenario.with_origin(Origin::RecordingOf017),
        _ => scenario.with_origin(Origin::Stored),
    }
}
