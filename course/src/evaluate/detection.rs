//! Judges a student's checker by the wrong nodes that it detects.

use orrery_run::verdict::FailureKind;
use orrery_scenarios::Scenario;

use super::bench::Bench;
use super::explain::{self, Lost};
use super::share;
use super::trials::{self, Trial};
use crate::results::Judged;
use crate::{Error, Failure, Outcome, Requirement};

pub(super) fn judge(bench: &Bench<'_>, requirement: &Requirement) -> Result<Outcome, Error> {
    let scenarios = bench.scenarios(requirement)?;
    let mut all = try_node(bench, requirement, &scenarios, "reference.py")?;
    if let Some(worst) = trials::worst(&all) {
        let Lost { failure, run } = Lost::of_trial(bench, worst)?;
        let next =
            String::from("The checker earns points only if every run of the correct node passes.");
        let outcome = Outcome::lost(requirement, trials::count(&all), 0, failure, next);
        // The mistake is in the checker, so the sentence must say more than the run's verdict.
        let mut judged = Judged { run, ..outcome.into() };
        explain::complete(bench, &mut judged)?;
        if let Some(failure) = &mut judged.outcome.failure {
            failure.sentence.insert_str(0, "the checker does not accept the correct node: ");
        }
        return Ok(judged.outcome);
    }
    let (mut missed, mut first) = (Vec::new(), None);
    for name in &requirement.detects {
        let of_wrong = try_node(bench, requirement, &scenarios, &format!("wrong.py {name}"))?;
        if !of_wrong.iter().any(is_detected) {
            missed.push(format!("`{name}`"));
            first.get_or_insert_with(|| undetected(name, &of_wrong));
        }
        all.extend(of_wrong);
    }
    let counts = trials::count(&all);
    let Some(failure) = first else { return Ok(Outcome::passed(requirement, counts)) };
    let (found, wrong) = (requirement.detects.len() - missed.len(), requirement.detects.len());
    let next = format!(
        "The checker detects {found} of {wrong} wrong nodes. The other points are for {}.",
        missed.join(", ")
    );
    Ok(Outcome::lost(requirement, counts, share(requirement, found, wrong), failure, next))
}

/// Passes the runs of one node to the checker, until the checker rejects one. Each node gets one new process of the
/// checker, so a checker cannot tell the nodes apart by counting runs.
fn try_node<'s>(
    bench: &Bench<'_>,
    requirement: &Requirement,
    scenarios: &'s [Scenario],
    node: &str,
) -> Result<Vec<Trial<'s>>, Error> {
    let mut bench = bench.with_new_processes();
    bench.options.jobs = 1;
    let recipes = bench.recipes(requirement, scenarios, &format!("python3 tests/{node}"))?;
    let recipes: Vec<_> =
        recipes.into_iter().map(|recipe| recipe.with("checker", &bench.built.command)).collect();
    trials::run(&bench, &recipes, false, is_detected)
}

fn is_detected(trial: &Trial<'_>) -> bool {
    trial.fails()
        && trial
            .report
            .violation
            .as_ref()
            .is_some_and(|violation| violation.kind == FailureKind::History)
}

fn undetected(name: &str, trials: &[Trial<'_>]) -> Failure {
    let shown = trials::worst(trials).unwrap_or(&trials[0]);
    let facts = shown
        .report
        .violation
        .as_ref()
        .map(|violation| violation.facts.join("\n"))
        .unwrap_or_default();
    Failure {
        mishap: shown.mishap,
        seed: Some(shown.recipe.seed),
        token: Some(shown.recipe.token()),
        ..Failure::saying(&format!(
            "the checker finds no violation in any run of the wrong node `{name}`\n{facts}"
        ))
    }
}
