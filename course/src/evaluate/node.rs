//! Judges a student's node.

use orrery_scenarios::Scenario;

use super::bench::{Bench, Recipe};
use super::explain::Lost;
use super::trials::{self, Trial};
use super::{budget, exploration, hunt, replies, saved, share};
use crate::assignment::Kind;
use crate::results::Judged;
use crate::{Counts, Error, Failure, Mishap, Outcome, Remark, Requirement};

pub(super) fn judge(
    bench: &Bench<'_>,
    requirement: &Requirement,
    remarks: &mut Vec<Remark>,
) -> Result<Judged, Error> {
    let scenarios = bench.scenarios(requirement)?;
    let recipes = bench.recipes(requirement, &scenarios, &bench.built.command)?;
    let mut calm = vec![];
    for corner in bench.assignment.calm_corners_of(requirement) {
        calm.push((corner.size, bench.assignment.scenario(&corner.name)?));
    }
    let nothing = |counts, Lost { failure, run }| {
        let next = format!(
            "Every run must pass for the {} points of `{}`.",
            requirement.points, requirement.name
        );
        Judged { run, ..Outcome::lost(requirement, counts, 0, failure, next).into() }
    };
    if let Some(failure) = saved::replay(bench, requirement) {
        let counts = Counts { seeds: 1, runs: 1, schedules: 1, ..Counts::default() };
        return Ok(nothing(counts, failure));
    }
    let Runs { trials, planned } = match run_all(bench, requirement, &recipes, &calm) {
        Err(Error::Submission(why)) => {
            return Ok(nothing(Counts::default(), Failure::saying(&why).into()));
        }
        other => other?,
    };
    let mut counts = trials::count(&trials);
    if let Some(worst) = trials::worst(&trials) {
        let mut lost = Lost::of_trial(bench, worst)?;
        if let Some(wrong) = replies::first_wrong(bench, worst)? {
            let rule = lost.failure.rule.filter(|rule| !orrery_process::is_breach(rule));
            lost = Lost::of_trial(bench, &wrong)?;
            match rule {
                Some(rule) => {
                    lost = lost.with_remark(format!("the whole run also violates {rule}"));
                }
                // The runs had no verdict because the checker could not read their replies.
                None => counts.unknown = 0,
            }
        }
        if worst.is_calm_corner(bench) && lost.failure.is_unknown {
            let remark = "no corner with this number of nodes has a verdict, not even this one without faults";
            lost = lost.with_remark(remark.into());
        }
        if requirement.kind != Kind::Liveness || worst.mishap == Some(Mishap::NotDeterministic) {
            return Ok(nothing(counts, lost));
        }
        let (points, next) = in_proportion(requirement, &trials, planned);
        let outcome = Outcome::lost(requirement, counts, points, lost.failure, next);
        return Ok(Judged { run: lost.run, ..outcome.into() });
    }
    if let Some(failure) = exploration::search(bench, requirement, &recipes[0], &mut counts)? {
        return Ok(nothing(counts, failure));
    }
    if let Some(failure) = hunt::search(bench, requirement, &recipes[0], &mut counts, remarks)? {
        return Ok(nothing(counts, failure));
    }
    Ok(match requirement.kind {
        Kind::Budget => budget::judge(bench, requirement, &trials, counts)?.into(),
        _ => Outcome::passed(requirement, counts).into(),
    })
}

/// The runs that count for a requirement.
struct Runs<'a> {
    trials: Vec<Trial<'a>>,
    /// Their number, with those that were not made because an earlier one has ended the test.
    planned: usize,
}

fn run_all<'a>(
    bench: &Bench<'_>,
    requirement: &Requirement,
    recipes: &[Recipe<'a>],
    calm: &'a [(u32, Scenario)],
) -> Result<Runs<'a>, Error> {
    let is_last: fn(&Trial<'a>) -> bool =
        if requirement.kind == Kind::Liveness { |_| false } else { Trial::fails };
    let mut trials = trials::run(bench, recipes, requirement.crash_points, is_last)?;
    let has_ended_early = trials.last().is_some_and(|last| last.ends_test() || is_last(last));
    let mut planned = recipes.len() - trials::remove_idle_corners(bench, &mut trials);
    if !has_ended_early {
        planned += trials::add_calm_corners(bench, requirement, calm, &mut trials)?;
    }
    Ok(Runs { trials, planned })
}

/// The points for the trials that pass, of `all` that were planned, and a sentence on how to earn
/// more.
fn in_proportion(requirement: &Requirement, trials: &[Trial<'_>], all: usize) -> (u32, String) {
    let passed = trials.iter().filter(|trial| trial.passes()).count();
    let points = share(requirement, passed, all);
    let needed = (passed..all).find(|more| points < share(requirement, *more, all)).unwrap_or(all);
    let (then, most) = (share(requirement, needed, all), requirement.points);
    let untried =
        if trials.len() < all { " A run that reaches a limit ends the test." } else { "" };
    (
        points,
        format!(
            "{passed} of {all} runs pass. With {needed}, you get {then} of {most} points.{untried}"
        ),
    )
}
