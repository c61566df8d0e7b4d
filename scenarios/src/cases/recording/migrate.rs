//! Reads the scenario of a recording as the release that has written it did, so that the recording keeps its run.
//!
//! Before 0.2.0, a recording did not hold the faults of its swarm. Before 0.1.8, it held no expanded scenario either.

use crate::cases::scenario::{Origin, Scenario};
use crate::document::tree::Tree;

/// The releases before 0.2.0, as far as they differ in how they read a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OldRelease {
    V0_1_6,
    V0_1_7,
    Other,
}

/// The scenario as the release that is named in `engine` has read it.
pub(super) fn as_read_by(engine: &str, scenario: Scenario) -> Scenario {
    let (scenario, release) = match engine.split('+').next() {
        Some("0.1.0" | "0.1.1" | "0.1.2" | "0.1.3" | "0.1.4" | "0.1.5") => {
            (scenario.into_literal(), OldRelease::Other)
        }
        Some("0.1.6") => (scenario, OldRelease::V0_1_6),
        Some("0.1.7") => (scenario, OldRelease::V0_1_7),
        Some("0.1.8") => (scenario, OldRelease::Other),
        _ => return scenario.with_origin(Origin::Stored),
    };
    scenario.with_origin(Origin::OldRecording(release))
}

impl Origin {
    pub(crate) const fn is_recording_of_0_1(self) -> bool {
        matches!(self, Self::OldRecording(_))
    }

    /// Release 0.1.6 read an empty fault as the option alone.
    pub(crate) fn kept_empty_faults(self) -> bool {
        self == Self::OldRecording(OldRelease::V0_1_6)
    }

    /// Release 0.1.6 kept the end of a fault that lies within another fault of the same node.
    pub(crate) fn kept_early_ends(self) -> bool {
        self == Self::OldRecording(OldRelease::V0_1_6)
    }

    /// The later releases before 0.2.0 left such an end out of the plan, where today it is an event that changes nothing.
    pub(crate) fn left_out_early_ends(self) -> bool {
        self.is_recording_of_0_1() && !self.kept_early_ends()
    }

    /// Release 0.1.6 applied the overrides before it inherited anything from the base.
    pub(crate) fn inherited_only_after_overrides(self) -> bool {
        self == Self::OldRecording(OldRelease::V0_1_6)
    }

    /// Release 0.1.7 let the limits of all goals grow with the outages, also those that the scenario stated.
    pub(crate) fn let_all_limits_grow(self) -> bool {
        self == Self::OldRecording(OldRelease::V0_1_7)
    }

    /// Before 0.2.0, only the swarms of format 2 and of `linux` were adaptive.
    pub(crate) fn had_fixed_swarm(self, document: &Tree) -> bool {
        let has_format_2 = document.at("format").and_then(Tree::as_count) == Some(2);
        let is_linux = document.at("protocol").and_then(Tree::as_text) == Some("linux");
        self.is_recording_of_0_1() && !has_format_2 && !is_linux
    }
}
