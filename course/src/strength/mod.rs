//! Tries what an author has not written down: cheats, mutants, empty runs, and the corners that only grading would draw.

mod cheats;

use orrery_harness::Registry;
use orrery_scenarios::Token;
use serde::Serialize;

use crate::assignment::Answer;
use crate::evaluate::{failures_in_empty_runs, usage_of_reference};
use crate::{
    Assignment, Error, Measurement, Observer, Options, Sample, evaluate, measure, reasons,
};

pub(crate) use cheats::Cheat;
pub use cheats::CheatResult;

/// How well the tests of an assignment tell right solutions from wrong ones.
#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Strength {
    /// Each stock cheat.
    pub cheats: Vec<CheatResult>,
    /// A sample of the mutants, if the reference has any.
    pub mutants: Option<Measurement>,
    /// The number of empty runs that the rules have judged.
    pub empty_runs: usize,
    /// The number of runs of the reference at corners that students do not get.
    pub other_corners: u64,
    /// The kinds of test that the assignment lacks, each with the line to add.
    pub advice: Vec<&'static str>,
    /// What the author must correct, each in one sentence.
    #[serde(skip)]
    pub problems: Vec<String>,
}

/// Measures the tests of an assignment whose reference earns all points. `None` unless its answer is a node.
///
/// # Errors
/// Returns an error if the assignment is invalid, or has no reference.
pub fn strength(
    registry: &Registry,
    assignment: &Assignment,
    mutants: usize,
    options: &Options<'_>,
    observer: &dyn Observer,
) -> Result<Option<Strength>, Error> {
    if assignment.answer != Answer::Node {
        return Ok(None);
    }
    let mut strength = Strength::default();
    let options = Options { stories: 0, verify_below: Some(0), ..*options };
    let whole = assignment.with_hidden_scenarios()?;
    observer.solution_begins("the reference");
    strength.try_other_corners(registry, assignment, &options)?;
    let (empty_runs, problems) = failures_in_empty_runs(registry, &whole)?;
    strength.empty_runs = empty_runs;
    strength.problems.extend(problems);

    let reference = whole.reference()?;
    let usage = usage_of_reference(registry, &whole)?;
    if usage.sends {
        strength.advice = missing_searches(assignment);
    }
    let public = Options { seeds: &crate::Requirement::public_seeds, ..options };
    for cheat in Cheat::ALL {
        observer.solution_begins(&format!("the cheat `{}`", cheat.name()));
        let result = cheat.try_on(registry, assignment, (&reference, usage), &public)?;
        if let (None, Some(advice)) = (&result.rejected_by, result.advice) {
            let name = result.name;
            strength.problems.push(format!(
                "a node with {name} earns all points: {advice}. \
                If the handout allows such a node, add `[[harmless]]` with `why` and `cheats = [\"{name}\"]` to {}",
                reasons::FILE
            ));
        }
        strength.cheats.push(result);
    }
    if mutants > 0 && reference.files.contains_key("reference.py") {
        let progress = |done: usize, all: usize| {
            observer.solution_begins(&format!("mutant {} of {all}", all.min(done + 1)));
        };
        let sample = Sample::drawn(mutants, 0);
        strength.mutants = Some(measure(registry, assignment, sample, options.jobs, &progress)?);
    }
    Ok(Some(strength))
}

/// Scripts and cheats try only the mistakes that somebody has thought of.
fn missing_searches(assignment: &Assignment) -> Vec<&'static str> {
    let mut advice = vec![];
    let mut corners = assignment.requirements.iter().filter_map(|it| it.corners.as_ref());
    if !corners.any(|corners| corners.short > 0) {
        advice.push(
            "No test combines many brief faults. Declare `[limits]`, and give a requirement `corners` with `short = 30`.",
        );
    }
    if assignment.requirements.iter().all(|it| it.hunt.is_none()) && !assignment.is_for_servers() {
        advice.push(
            "No test searches among the orders of messages. Add `hunt = { events = 30000 }` to a requirement whose rules hold under any delay.",
        );
    }
    advice
}

impl Strength {
    /// Gives the reference the corners that the secret of some course could draw, and the calm ones that another design may get.
    fn try_other_corners(
        &mut self,
        registry: &Registry,
        assignment: &Assignment,
        options: &Options<'_>,
    ) -> Result<(), Error> {
        let mut drawn = assignment.clone();
        drawn.add_next_corners();
        let mut requirements = std::mem::take(&mut drawn.requirements);
        requirements.retain(|requirement| requirement.corners.is_some());
        for requirement in &mut requirements {
            let hidden = drawn.hidden_scenarios(requirement).iter();
            let hidden_corners = hidden.filter(|name| drawn.is_corner(name));
            let calm_corners = drawn.calm_corners_of(requirement).into_iter().map(|it| &it.name);
            requirement.scenarios = hidden_corners.chain(calm_corners).cloned().collect();
            requirement.needs.clear();
            requirement.explore = None;
            requirement.hunt = None;
        }
        drawn.requirements = requirements;
        for outcome in evaluate(registry, &drawn, &drawn.reference()?, options)?.requirements {
            self.other_corners += outcome.counts.runs;
            let Some(failure) = outcome.failure else { continue };
            let token = failure.token.as_deref().and_then(|token| token.parse::<Token>().ok());
            if let Some(Token { scenario, .. }) = token
                && drawn.is_calm_corner(&scenario)
            {
                self.problems.push(format!(
                    "the reference loses points in `{}` at {scenario}: {}. \
                    The first base of the corners needs a verdict at each size, also without faults",
                    outcome.name, failure.sentence
                ));
                continue;
            }
            self.problems.push(format!(
                "the reference loses points in `{}` at a corner that grading can draw: {}. \
                To see that run, double the `count` of the corners, and multiply `short` by five",
                outcome.name, failure.sentence
            ));
        }
        Ok(())
    }
}
