//! Judges a run that a student submits. The student chooses the seed and the interventions, and nothing else.

use orrery_explain::counterexample::Counterexample;
use orrery_run::spec::{Case, RunOptions};
use orrery_run::verdict::Verdict;
use orrery_scenarios::internal::for_assignment;
use orrery_scenarios::lesson::{Attempt, Conditions};
use orrery_scenarios::{PlanFile, Scenario, Token};

use super::bench::Bench;
use super::explain;
use crate::assignment::Task;
use crate::submission::ANSWERS;
use crate::{Counts, Error, Failure, Outcome, Requirement, files};

pub(super) fn judge(bench: &Bench<'_>, requirement: &Requirement) -> Result<Outcome, Error> {
    let task = requirement.task.as_ref().expect("a valid requirement of this kind has a task");
    let scenario = bench.assignment.scenario(&requirement.scenarios[0])?;
    let given = scenario.case(&bench.registry, None, &requirement.set, &[])?;
    let lost = |counts, why: Failure, case: &Case| {
        let failure = Failure { seed: Some(case.seed), token: Some(case.token.clone()), ..why };
        let Requirement { name, points, .. } = requirement;
        let next = format!(
            "For {points} points, write a plan in {ANSWERS}{name}.toml, or a token in {ANSWERS}{name}.token."
        );
        Outcome::lost(requirement, counts, 0, failure, next)
    };
    let case = match answer(bench, requirement, scenario).and_then(|run| permitted(task, run)) {
        Ok(case) => case,
        Err(error) => {
            return Ok(lost(Counts::default(), Failure::saying(&error.to_string()), &given));
        }
    };
    let conditions = Conditions {
        subject: bench.subject(&given),
        given: &given,
        most: task.most,
        when: task.when.as_ref(),
        verdict: task.verdict,
        broken: task.broken.as_deref(),
    };
    let counts = Counts { seeds: 1, runs: 1, schedules: 1, ..Counts::default() };
    Ok(match conditions.attempt(&case) {
        Ok(Attempt::Done(_)) => Outcome::passed(requirement, counts),
        Ok(Attempt::NotYet(why)) => lost(counts, explained(bench, task, &case, &why)?, &case),
        Err(error) => lost(counts, Failure::saying(&error.0), &given),
    })
}

/// Explains why the run does not complete the task, and what happens in it. If the task requires a pass and the run
/// does not pass, the run's own failure is reported.
fn explained(bench: &Bench<'_>, task: &Task, case: &Case, why: &str) -> Result<Failure, Error> {
    let report = bench.subject(case).run(case, &RunOptions::default())?;
    let is_own = task.verdict == Some(Verdict::Pass) && report.verdict != Verdict::Pass;
    let mut failure = if is_own { explain::of_report(&report) } else { Failure::saying(why) };
    if 0 < bench.options.stories {
        failure.story = Counterexample::of(bench.subject(case), case, &report)?.story();
    }
    Ok(failure)
}

/// The student's run, made from the assignment's own scenario. A token takes precedence over a plan file.
fn answer(
    bench: &Bench<'_>,
    requirement: &Requirement,
    mut scenario: Scenario,
) -> Result<Case, Error> {
    let (files, stem) = (&bench.built.files, format!("{ANSWERS}{}", requirement.name));
    let (seed, plan) = match files::text(files, &format!("{stem}.token")) {
        Some(text) => {
            let token = token(&text, requirement)
                .map_err(|why| Error::Submission(format!("{stem}.token: {why}")))?;
            (Some(token.seed), token.plan)
        }
        None => (None, Some(format!("{stem}.toml"))),
    };
    if let Some(path) = plan {
        let text = files::text(files, path.trim_start_matches("./")).ok_or_else(|| {
            Error::Submission(format!("the plan file {path} is not in the submission"))
        })?;
        scenario = scenario.with_plan(PlanFile::from_text(&path, &text)?);
    }
    let overrides = for_assignment(&scenario, &requirement.set);
    Ok(scenario.case(&bench.registry, seed, &overrides, &[])?)
}

fn token(text: &str, requirement: &Requirement) -> Result<Token, String> {
    let token = text.trim().parse::<Token>().map_err(|error| error.to_string())?;
    let scenario = &requirement.scenarios[0];
    if token.scenario.trim_start_matches("./") != scenario {
        return Err(format!(
            "this is a run of `{}`, and the task is about `{scenario}`",
            token.scenario
        ));
    }
    if !token.bugs.is_empty() {
        return Err(String::from("planted bugs do not count: leave out `--bug`"));
    }
    match token.overrides.iter().find(|setting| !requirement.set.contains(setting)) {
        Some(change) => Err(format!("the scenario must not change: leave out `--set {change}`")),
        None => Ok(token),
    }
}

fn permitted(task: &Task, case: Case) -> Result<Case, Error> {
    if case.only_interventions {
        return Err(Error::Submission(String::from(
            "the plan of the scenario must stay: leave out `replaces`",
        )));
    }
    let mut words = case.interventions.iter().map(|item| item.action.word());
    let Some(word) = words.find(|word| !task.actions.iter().any(|action| action == word)) else {
        return Ok(case);
    };
    let allowed =
        if task.actions.is_empty() { "only another seed".into() } else { task.actions.join(", ") };
    Err(Error::Submission(format!("the plan uses `{word}`, and the task allows {allowed}")))
}
