//! Reads the scenario of a recording as the release that has written it did, so that the recording keeps its run.
//!
//! Before 0.2.0, a recording did not hold the faults of its swarm. Before 0.1.8, it held no expanded scenario either.

use crate::cases::scenario::{Origin, Scenario};
use crate::document::tree::Tree;

/// The scenario as the release that is named in `engine` has read it.
pub(super) fn as_read_by(engine: &str, scenario: Scenario) -> Scenario {
    match engine.split('+').next() {
        Some("0.1.0" | "0.1.1" | "0.1.2" | "0.1.3" | "0.1.4" | "0.1.5") => {
            scenario.into_literal().with_origin(Origin::OtherRecordingOf01)
        }
        Some("0.1.6") => scenario.with_origin(Origin::RecordingOf016),
        Some("0.1.7") => scenario.with_origin(Origin::RecordingOf017),
        Some("0.1.8") => scenario.with_origin(Origin::OtherRecordingOf01),
        _ => scenario.with_origin(Origin::Stored),
    }
}

impl Origin {
    pub(crate) const fn is_recording_of_0_1(self) -> bool {
        matches!(self, Self::RecordingOf016 | Self::RecordingOf017 | Self::OtherRecordingOf01)
    }

    /// Before 0.2.0, only the swarms of format 2 and of `linux` were adaptive.
    pub(crate) fn had_fixed_swarm(self, document: &Tree) -> bool {
        let has_format_2 = document.at("format").and_then(Tree::as_count) == Some(2);
        let is_linux = document.at("protocol").and_then(Tree::as_text) == Some("linux");
        self.is_recording_of_0_1() && !has_format_2 && !is_linux
    }
}
