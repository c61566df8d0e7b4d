//! Explores the first scenario of a requirement.

use orrery_run::spec::Case;
use orrery_run::verdict::Report;
use orrery_scenarios::PlanFile;
use orrery_search::explore::{ExploreOptions, Faults, Resources, explore_steps_with};

use super::bench::{Bench, Recipe};
use super::explain::{self, Lost, Origin};
use crate::submission::FAILURES;
use crate::{Counts, Error, Failure, Requirement, SavedRun};

/// The bound on states if the requirement has none.
const STATES: u32 = 10_000;

/// Searches for a violation within the bounds. As in a hunt, a spent budget of states costs no point: their number depends on
/// the design, and says nothing about its correctness.
pub(super) fn search(
    bench: &Bench<'_>,
    requirement: &Requirement,
    recipe: &Recipe<'_>,
    counts: &mut Counts,
) -> Result<Option<Lost>, Error> {
    let Some(bounds) = requirement.explore else { return Ok(None) };
    let options = ExploreOptions {
        depth: bounds.depth,
        states: bounds.states.unwrap_or(STATES),
        faults: Faults {
            drops: bounds.drops,
            duplicates: bounds.duplicates,
            crashes: bounds.crashes,
        },
        timers: bounds.timers,
        operations: bounds.operations.unwrap_or(1),
        is_time_frozen: true,
        ..ExploreOptions::default()
    };
    let case = bench.case(recipe)?;
    let definition = bench.subject(&case).definition();
    let (found, doubt) =
        match explore_steps_with(definition, &case, &options, &Resources::default()) {
            Ok(explored) => {
                counts.states = explored.exploration.states;
                // A correct solution may draw random numbers, which the requirement's seeds vary.
                if explored.lacks_only_random_values {
                    return Ok(None);
                }
                (explored.exploration.counterexample, explored.exploration.doubt)
            }
            Err(error) => (None, Some(error.0)),
        };
    if let Some(found) = found {
        let mut lost = match &found.run {
            Ok((case, report)) => {
                let mut failure = explain::of_report(&explain::for_student(bench, report));
                failure.saved = save(requirement, recipe, case);
                Lost::new(failure, Case::clone(case), Report::clone(report), Origin::Run)
            }
            Err(_) => {
                Failure { story: found.steps, ..explain::of_rule(&found.rule, &found.facts) }.into()
            }
        };
        lost.failure.seed = Some(recipe.seed);
        return Ok(Some(lost));
    }
    let Some(doubt) = doubt else { return Ok(None) };
    counts.unknown += 1;
    Ok(Some(
        Failure {
            is_unknown: true,
            ..Failure::saying(&format!("the exploration has no verdict: {doubt}"))
        }
        .into(),
    ))
}

/// The interventions of `case` as a plan file, which gives a token to a run that was not shrunk.
fn save(requirement: &Requirement, recipe: &Recipe<'_>, case: &Case) -> Option<SavedRun> {
    let path = format!("{FAILURES}{}.plan.toml", requirement.name);
    let text =
        PlanFile::write(&case.scenario, case.only_interventions, &case.interventions).ok()?;
    let scenario = recipe.scenario.clone().with_plan(PlanFile::from_text(&path, &text).ok()?);
    let token = Recipe { scenario: &scenario, ..recipe.clone() }.token();
    Some(SavedRun { path, text, token })
}
