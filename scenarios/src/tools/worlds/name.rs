//! The worlds of a name such as `3pc` or `kafka`. All of them run the name's algorithm, and one is the run of its sweep.

use orrery_harness::Registry;
use orrery_run::spec::Case;
use serde_json::Value as Json;

use super::{Worlds, candidates};
use crate::cases::catalogue::Catalogue;
use crate::cases::experiment::{ALGORITHM_KEYS, RANDOM_FAULTS};
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::ScenarioErrors;

/// The parameters that select an algorithm, with their values. Without any, each algorithm will do.
#[derive(Default)]
pub(super) struct Algorithm(Vec<(&'static str, Json)>);

impl Algorithm {
    fn of(case: &Case) -> Self {
        Self(ALGORITHM_KEYS.map(|key| (key, case.parameters[key].clone())).into())
    }

    pub(super) fn is_that_of(&self, case: &Case) -> bool {
        self.0.iter().all(|(key, value)| case.parameters[key] == *value)
    }

    /// Lets the parameter with this key vary.
    pub(super) fn release(&mut self, key: &str) {
        self.0.retain(|(own, _)| key != *own && key.strip_prefix("parameters.") != Some(own));
    }
}

impl Worlds {
    /// The worlds of the name that has this `base`: the run of its sweep, and the protocol's scenarios with the same algorithm.
    /// Sizes and parameters vary as in [`of_protocol`](Self::of_protocol).
    ///
    /// # Errors
    /// If none of these scenarios takes the overrides and bugs.
    pub fn of_name(
        base: &Scenario,
        catalogue: &Catalogue,
        registry: &Registry,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<Self, ScenarioErrors> {
        let random = vec![Override { key: RANDOM_FAULTS.into(), value: "true".into() }];
        let swept = base.case(registry, None, &random, &[])?;
        // An override may choose another algorithm. It may also name a variable that only some of the scenarios have.
        let chosen = base
            .case(registry, None, overrides, &[])
            .or_else(|_| base.case(registry, None, &[], &[]))?;
        let mut algorithm = Algorithm::of(&chosen);
        let protocol = base.protocol();
        let mut entries =
            candidates(protocol, &catalogue.list().collect::<Vec<_>>(), &algorithm, registry);

        let mut swarms = entries.iter().filter(|(_, _, case)| case.swarm.is_some());
        let has_sweep = if base.is_whole_base() {
            swarms.any(|(_, _, case)| {
                case.swarm == swept.swarm && case.parameters == swept.parameters
            })
        } else {
            swarms.next().is_some()
        };
        if !has_sweep {
            entries.insert(0, (base.clone(), random, swept));
        }
        let worlds = Self::of_entries(protocol, entries, registry, overrides, bugs)?;
        // A service's random faults have parts of their own.
        algorithm.release("parts");
        Ok(Self { algorithm, ..worlds.expect("there is an entry") })
    }
}
