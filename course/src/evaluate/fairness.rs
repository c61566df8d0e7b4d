//! A right solution must pass the run that is shown for a wrong one.

use orrery_harness::Registry;
use orrery_run::spec::{Case, RunOptions};
use orrery_run::verdict::Verdict;
use orrery_scenarios::Scenario;

use super::bench::{Bench, Recipe};
use super::saved::is_long_without_failure;
use super::{Options, explain};
use crate::files::Scratch;
use crate::{Assignment, Built, Error, Requirement, SavedRun};

/// Whether `rule` holds for a right solution under any delays. A rule of a checker program may rely on the plans of its
/// scenarios, unless it judges a hunt too. `case` is a run of `requirement`.
pub(super) fn judges_any_run(
    bench: &Bench<'_>,
    requirement: &Requirement,
    case: &Case,
    rule: &str,
) -> bool {
    if case.parameters["checker"].is_null() {
        return true;
    }
    let has_same_checker = |world: &Case| {
        ["checker", "checker_config"]
            .iter()
            .all(|key| world.parameters[key] == case.parameters[key])
    };
    bench.assignment.requirements.iter().any(|hunted| {
        hunted_worlds(bench, hunted).unwrap_or_default().iter().any(|world| {
            let rules = world.parameters["rules"].as_array();
            (hunted.name == requirement.name || has_same_checker(world))
                && rules.is_none_or(|rules| rules.contains(&rule.into()))
        })
    })
}

fn hunted_worlds(bench: &Bench<'_>, requirement: &Requirement) -> Option<Vec<Case>> {
    let hunt = requirement.hunt.as_ref()?;
    let name = hunt.scenario.as_ref().or(requirement.scenarios.first())?;
    let scenario = bench.assignment.scenario(name).ok()?;
    let mut worlds = vec![];
    for set in hunt.worlds() {
        let overrides = [&requirement.set[..], &set].concat();
        let recipe = Recipe { scenario: &scenario, seed: 0, overrides };
        worlds.push(bench.case(&recipe.with("command", &bench.built.command)).ok()?);
    }
    Some(worlds)
}

/// Why `built` fails the run that was saved for another solution, if it does. It is replayed as `orrery test` does.
pub(crate) fn failure_in(
    run: &SavedRun,
    registry: &Registry,
    assignment: &Assignment,
    built: &Built,
    options: &Options<'_>,
) -> Result<Option<String>, Error> {
    let tests = Scratch::for_processes(&assignment.test_files())?;
    let bench = Bench::alone(registry, assignment, built, tests.path(), options);
    let scenario = Scenario::from_text(&run.path, &run.text)?;
    let recipe = Recipe { scenario: &scenario, seed: scenario.default_seed(), overrides: vec![] };
    let mut case = bench.case(&recipe)?;
    // It is absent if each group has a file of its own, which every solution names alike.
    if !case.parameters["command"].is_null() {
        case.parameters["command"] = built.command.clone().into();
    }
    case.parameters[explain::VERIFY] = false.into();
    if is_long_without_failure(&bench, &case) {
        return Ok(None);
    }
    let subject = bench.subject(&case);
    let report = match scenario.saved_failure() {
        Some(saved) => saved.replay(subject, &case)?.report,
        None => subject.run(&case, &RunOptions::default())?,
    };
    if report.verdict != Verdict::Fail {
        return Ok(None);
    }
    Ok(Some(bench.stable(&explain::of_report(&report).sentence)))
}
