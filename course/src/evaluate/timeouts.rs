//! Finds the timeouts of the reference that the random faults of a test cannot outlast.

use std::collections::BTreeSet;

use orrery_harness::Registry;

use super::Options;
use super::bench::Bench;
use crate::assignment::Answer;
use crate::files::Scratch;
use crate::{Assignment, Error};

/// A text for each scenario whose swarm is too short for a timeout of the reference, with the lines to add.
///
/// # Errors
/// Returns an error if the assignment is invalid, or has no reference.
#[doc(hidden)]
pub fn untested_timeouts(
    registry: &Registry,
    assignment: &Assignment,
    options: &Options<'_>,
) -> Result<Vec<String>, Error> {
    if assignment.answer != Answer::Node {
        return Ok(vec![]);
    }
    let assignment = assignment.with_hidden_scenarios()?;
    let reference = assignment.reference()?;
    let tests = Scratch::for_processes(&assignment.test_files())?;
    let bench = Bench::alone(registry, &assignment, &reference, tests.path(), options);
    let mut seen = BTreeSet::new();
    let mut texts = vec![];
    for requirement in &assignment.requirements {
        if !options.only.is_empty() && !options.only.contains(&requirement.name) {
            continue;
        }
        let scenarios = bench.scenarios(requirement)?;
        for recipe in bench.recipes(requirement, &scenarios, &reference.command)? {
            let scenario = recipe.scenario;
            if !seen.insert(scenario.name().to_owned()) || assignment.is_corner(scenario.name()) {
                continue;
            }
            let case = bench.case(&recipe)?;
            let text = scenario.untested_timeout(&case, &recipe.overrides, bench.subject(&case));
            texts.extend(text.map(|text| format!("{} does not test {text}", scenario.name())));
        }
    }
    Ok(texts)
}
