//! Further runs of written scenarios under other conditions.
//!
//! A script is written for the messages of one design. The same mistake in another design may need a message that arrives
//! twice, or that overtakes another.

use orrery_scenarios::Override;
use serde::Deserialize;

use super::requirement::overrides;
use super::{Assignment, Kind, Requirement};

/// The table `reruns` of `assignment.toml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Reruns {
    /// Each safety requirement that has one of these scenarios runs it again.
    pub scenarios: Vec<String>,
    /// The changes for these runs, which follow those of the requirement. The handout must allow them.
    #[serde(deserialize_with = "overrides")]
    pub set: Vec<Override>,
    /// The number of a requirement's seeds that are run again, from its first seed on.
    pub seeds: usize,
}

impl Assignment {
    /// The reruns of a requirement's scenario. Only safety has any, because other kinds award points by a share or a mean of their runs.
    pub(crate) fn reruns_of(&self, requirement: &Requirement, scenario: &str) -> Option<&Reruns> {
        let reruns = self.reruns.as_ref()?;
        let is_listed = reruns.scenarios.iter().any(|name| name == scenario);
        if is_listed && requirement.kind == Kind::Safety { Some(reruns) } else { None }
    }
}
