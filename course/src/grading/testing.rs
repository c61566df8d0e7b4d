//! Builds one submission, and gives it the public and the hidden test within the time limit.

use orrery_harness::Registry;
use orrery_sandbox::internal::Stopwatch;

use super::Course;
use super::isolation::Isolation;
use super::record::{Known, Record};
use crate::assignment::Answer;
use crate::build::Builder;
use crate::evaluate::evaluate_until;
use crate::results::{Evaluation, Judged};
use crate::time_limit::TimeLimit;
use crate::{
    Assignment, Built, Counts, Error, Failure, Language, Mishap, Options, Outcome, Requirement,
    Results, Submission,
};

/// Is called with the name of each step of a submission.
pub(super) type OnStep<'a> = &'a (dyn Fn(&str) + Sync);

/// The tests of one submission.
pub(super) struct Test<'a> {
    pub registry: &'a Registry,
    pub course: &'a Course,
    pub isolation: &'a Isolation,
    pub assignment: &'a Assignment,
    pub submission: &'a Submission,
    pub known: &'a Known,
    pub on_step: OnStep<'a>,
    /// Saves a record, so that an interrupted grading can resume from it.
    pub save: &'a dyn Fn(Record) -> Result<Record, Error>,
}

impl Test<'_> {
    pub(super) fn record(&self) -> Result<Record, Error> {
        let assignment = self.assignment;
        let record = match self.build_and_test() {
            Err(Error::Submission(why)) => Record::refused(assignment, why),
            other => other?,
        };
        let language = match assignment.answer {
            Answer::Node if assignment.build.is_some() => None,
            Answer::Node => self.submission.language,
            Answer::Checker => Some(Language::Python),
            Answer::Run => None,
        };
        // A missing tool looks like a broken submission, and must not cost points.
        if let Some(language) = language
            && record.public.points() == 0
        {
            self.isolation.check_tools(language)?;
        }
        Ok(record)
    }

    fn build_and_test(&self) -> Result<Record, Error> {
        let own_time = Stopwatch::default();
        let limit = TimeLimit::from_now(self.course.time_limit(), &own_time);
        (self.on_step)("the build");
        let builder = Builder { private: &self.isolation.private, time_limit: Some(limit) };
        let failure = match builder.build(self.submission, self.assignment)? {
            Ok(built) => return self.test(&built, limit),
            Err(failure) => failure,
        };
        let refused = Record::refused(self.assignment, failure.refusal());
        if !failure.is_timeout {
            return Ok(refused);
        }
        if limit.has_ended() && !limit.is_spent_by_submission() {
            let public = Results { requirements: self.known.public.clone(), ..refused.public };
            return Ok(Record::unfinished(public, self.known.hidden.clone()));
        }
        Ok(self.at_time_limit(refused))
    }

    /// The two tests share no process, so a node cannot carry a hidden run into the public results.
    fn test(&self, built: &Built, limit: TimeLimit<'_>) -> Result<Record, Error> {
        // The public test leaves time for the hidden one. Without that, its points would not count.
        let has_hidden_test = self.course.has_hidden_test(self.assignment);
        let parts = if has_hidden_test { 1 + self.course.hidden_factor.max(1) as u32 } else { 1 };
        let overrides = self.isolation.overrides(self.assignment, built);
        // With one job, even a node with global variables always sees its runs in the same order.
        let options = Options { overrides: &overrides, jobs: 1, ..Options::default() };

        let public = self.public_test(built, options, limit.first_of(parts))?;
        let mut is_out_of_time = public.is_out_of_time();
        let mut so_far = Record::unfinished(public.decided(), self.known.hidden.clone());
        if is_out_of_time && !limit.is_spent_by_submission() {
            return Ok(so_far);
        }
        let public = Results::from(public);

        let mut hidden = Vec::new();
        if has_hidden_test {
            so_far = (self.save)(so_far)?;
            if let Some(evaluation) = self.hidden_test(built, options, limit, &public)? {
                if evaluation.is_out_of_time() && !limit.is_spent_by_submission() {
                    return Ok(Record { hidden: evaluation.decided().requirements, ..so_far });
                }
                is_out_of_time |= evaluation.is_out_of_time();
                hidden = Results::from(evaluation).requirements;
            }
        }
        let record = Record::new(public, hidden);
        Ok(if is_out_of_time { self.at_time_limit(record) } else { record })
    }

    fn at_time_limit(&self, record: Record) -> Record {
        Record { reached_limit: Some(self.course.time_limit().as_millis() as u64), ..record }
    }

    fn public_test(
        &self,
        built: &Built,
        options: Options<'_>,
        limit: TimeLimit<'_>,
    ) -> Result<Evaluation, Error> {
        let on_step = self.on_step;
        let progress = |requirement: &Requirement| on_step(&format!("`{}`", requirement.name));
        let options = Options { progress: &progress, ..options };
        self.evaluate(self.assignment, built, &options, limit, &self.known.public)
    }

    /// Tests the requirements that have earned points in the `public` test, if any of them has a hidden test.
    fn hidden_test(
        &self,
        built: &Built,
        options: Options<'_>,
        limit: TimeLimit<'_>,
        public: &Results,
    ) -> Result<Option<Evaluation>, Error> {
        let assignment = self.hidden_requirements()?;
        let earning = public.requirements.iter().filter(|outcome| outcome.points > 0);
        let mut only: Vec<_> = earning.map(|outcome| outcome.name.clone()).collect();
        only.retain(|name| assignment.requirement(name).is_ok());
        if only.is_empty() {
            return Ok(None);
        }
        let Self { course, on_step, .. } = *self;
        let seeds = |requirement: &Requirement| course.hidden_seeds(&assignment, requirement);
        let progress = |_: &Requirement| on_step("the hidden test");
        let options = Options { seeds: &seeds, only: &only, progress: &progress, ..options };
        self.evaluate(&assignment, built, &options, limit, &self.known.hidden).map(Some)
    }

    fn evaluate(
        &self,
        assignment: &Assignment,
        built: &Built,
        options: &Options<'_>,
        limit: TimeLimit<'_>,
        known: &[Outcome],
    ) -> Result<Evaluation, Error> {
        let mut evaluation =
            evaluate_until(self.registry, assignment, built, options, Some(limit), known, &())?;
        evaluation.requirements.iter_mut().for_each(make_repeatable);
        Ok(evaluation)
    }

    /// The assignment with its hidden scenarios, and without what would only repeat the public test.
    fn hidden_requirements(&self) -> Result<Assignment, Error> {
        let mut whole = self.assignment.with_hidden_scenarios()?;
        let has_hidden_seeds = self.course.hidden_factor > 0;
        whole.requirements.retain(|requirement| {
            has_hidden_seeds || !self.assignment.hidden_scenarios(requirement).is_empty()
        });
        for requirement in &mut whole.requirements {
            // A hidden failure costs only its own requirement: the student could not see it.
            requirement.needs.clear();
            requirement.explore = None;
            if !has_hidden_seeds {
                requirement.hunt = None;
            }
        }
        Ok(whole)
    }
}

/// Removes what differs between two tests of a node that is not deterministic: its answers, and where they differed.
fn make_repeatable(judged: &mut Judged) {
    const TEXT: &str = "the node is not deterministic: it gave two answers to the same input\n\
        look for a global variable, a thread, the system's clock, or the order of a hash table";
    let mishap = Some(Mishap::NotDeterministic);
    let outcome = &mut judged.outcome;
    if outcome.failure.as_ref().is_some_and(|failure| failure.mishap == mishap) {
        outcome.failure = Some(Failure { mishap, ..Failure::saying(TEXT) });
        outcome.counts = Counts::default();
        judged.slips.clear();
    }
}
