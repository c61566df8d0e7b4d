//! What a hunt has found, as people read it: a failure, or the example of a suspect.

use std::fmt;

use orrery_run::Runnable;
use orrery_run::spec::{Case, CaseError};
use orrery_run::text::one_line;
use orrery_run::verdict::{Failure, Report};
use orrery_search::hunt::{Example, Found, SLACK, Smallest, Suspect, Worlds};
use orrery_search::shrink::Knowledge;
use orrery_sim::Duration;

use super::Counterexample;
use crate::trace::{Extras, setting};

/// The most lines that are printed of a suspect's example.
const EXAMPLE_LINES: usize = 12;

/// The smallest form of a failure.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ShrunkFailure {
    /// A case without a swarm, whose plan has all that happens.
    pub case: Case,
    /// The report of its run.
    pub report: Report,
    /// The events that lead to the failure. A long one has several lines.
    pub story: Vec<String>,
    /// Whether the adversary made the run. Then only the messages in the story arrive.
    pub is_episode: bool,
    counterexample: Box<Counterexample>,
}

impl ShrunkFailure {
    /// Shrinks what a hunt of `subject` has `found`, until `is_due` returns true.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    pub fn of(
        subject: &Runnable,
        found: Found,
        is_due: &dyn Fn() -> bool,
    ) -> Result<Self, CaseError> {
        Self::of_smallest(subject, found.shrink(subject, Knowledge::default(), is_due)?)
    }

    /// Tells the story of a run that is shrunk already.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn of_smallest(subject: &Runnable, smallest: Smallest) -> Result<Self, CaseError> {
        let Smallest { case, report, added_to_limits } = smallest;
        let mut found = Counterexample::of(subject, &case, &report)?;
        for rule in &case.checks.ignored {
            found.add_fact(&format!("this run also violates `{rule}`, which may be the cause"));
        }
        // The case has only the goal that was missed.
        if let Some(goal) = case.checks.goals.first()
            && case.is_episode()
            && goal.after.is_some()
        {
            match added_to_limits {
                None if case.checks.lasting(&goal.name).is_none() => found.add_fact(&format!(
                    "a hunt gives a goal at least {SLACK} times its limit, because it leaves more to repair than a run does"
                )),
                Some(added) if added > Duration::ZERO => found.add_fact(&format!(
                    "a hunt adds {added} to the stated limit, in which an interrupted operation times out at every node"
                )),
                _ => {}
            }
        }
        Ok(Self::new(found, report))
    }

    /// A short run that ends with a step like that of `suspect`. `subject` and `worlds` are those of the hunt. `None` if
    /// the step does not repeat, because they have changed.
    ///
    /// # Errors
    /// If the world cannot be run.
    pub fn of_suspect(
        subject: &Runnable,
        suspect: Suspect<'_>,
        worlds: &Worlds<'_>,
    ) -> Result<Option<Self>, CaseError> {
        let Some(Example { case, report, step }) = suspect.example(subject, worlds)? else {
            return Ok(None);
        };
        let with_step = Report { violation: Some(step), ..report.clone() };
        let example = Counterexample::with_extras(subject, &case, &with_step, Extras::Doubt)?;
        Ok(Some(Self::new(example, report)))
    }

    fn new(counterexample: Counterexample, report: Report) -> Self {
        let case = counterexample.case().clone();
        Self {
            is_episode: case.is_episode(),
            case,
            report,
            story: counterexample.events(),
            counterexample: Box::new(counterexample),
        }
    }

    /// The failure as reports print it.
    pub const fn counterexample(&self) -> &Counterexample {
        &self.counterexample
    }

    /// What failed, in one line.
    pub fn summary(&self) -> String {
        summary(self.counterexample.report())
    }

    /// The sentences before the story: the number of nodes, and the parameters that differ from the defaults.
    pub fn setting(&self) -> String {
        setting(self.case.nodes, self.counterexample.parameters(), self.is_episode)
    }
}

impl fmt::Display for ShrunkFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.counterexample.fmt(f)
    }
}

/// What failed in a run, in one line.
pub fn summary(report: &Report) -> String {
    let violation = report.violation.as_ref();
    let broken = violation.map_or_else(|| report.verdict.to_string(), Failure::headline);
    let fact = violation.and_then(Failure::summary_fact);
    fact.map_or(broken.clone(), |fact| format!("{broken}: {fact}"))
}

/// What is printed about a suspect: the end of the story of its `example`, or else its fact.
pub fn suspect_lines(suspect: Suspect<'_>, example: Option<&ShrunkFailure>) -> Vec<String> {
    let Some(example) = example else { return vec![format!("  - {}", one_line(suspect.fact()))] };
    let (earlier, last) = example.story.split_at(example.story.len().saturating_sub(EXAMPLE_LINES));
    let mut lines = vec![format!("  {}", example.setting())];
    lines.extend((!earlier.is_empty()).then(|| format!("  .. {} more", earlier.len())));
    lines.extend_from_slice(last);
    lines
}
