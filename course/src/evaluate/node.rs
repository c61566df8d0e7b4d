//! Judges a student's node.

use super::bench::Bench;
use super::explain::Lost;
use super::trials::{self, Trial};
use super::{budget, exploration, hunt, replies, saved, share};
use crate::assignment::{Kind, Spec};
use crate::results::Judged;
use crate::{Counts, Error, Failure, Mishap, Outcome, Remark, Requirement};

pub(super) fn judge(
    bench: &Bench<'_>,
    spec: &Spec,
    remarks: &mut Vec<Remark>,
) -> Result<Judged, Error> {
    let requirement = &spec.requirement;
    let scenarios = bench.scenarios(requirement)?;
    let recipes = bench.recipes(requirement, &scenarios, &bench.built.command)?;
    let is_liveness = requirement.kind == Kind::Liveness;
    let is_last =
        if is_liveness { |_: &Trial<'_>| false } else { |trial: &Trial<'_>| trial.fails() };
    let nothing = |counts, Lost { failure, run }| {
        let next = format!(
            "Every run must pass for the {} points of `{}`.",
            requirement.points, requirement.name
        );
        Judged { run, ..Outcome::lost(requirement, counts, 0, failure, next).into() }
    };
    if let Some(failure) = saved::replay(bench, spec) {
        let counts = Counts { seeds: 1, runs: 1, schedules: 1, ..Counts::default() };
        return Ok(nothing(counts, failure));
    }
    let mut trials = match trials::run(bench, &recipes, requirement.crash_points, is_last) {
        Err(Error::Submission(why)) => {
            return Ok(nothing(Counts::default(), Failure::saying(&why).into()));
        }
        other => other?,
    };
    let planned = recipes.len() - trials::remove_idle_corners(bench, &mut trials);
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
        if !is_liveness || worst.mishap == Some(Mishap::NotDeterministic) {
            return Ok(nothing(counts, lost));
        }
        let (points, next) = in_proportion(requirement, &trials, planned);
        let outcome = Outcome::lost(requirement, counts, points, lost.failure, next);
        return Ok(Judged { run: lost.run, ..outcome.into() });
    }
    if let Some(failure) = exploration::search(bench, requirement, &recipes[0], &mut counts)? {
        return Ok(nothing(counts, failure));
    }
    if let Some(failure) = hunt::search(bench, spec, &recipes[0], &mut counts, remarks)? {
        return Ok(nothing(counts, failure));
    }
    Ok(match requirement.kind {
        Kind::Budget => budget::judge(bench, requirement, &trials, counts)?.into(),
        _ => Outcome::passed(requirement, counts).into(),
    })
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
