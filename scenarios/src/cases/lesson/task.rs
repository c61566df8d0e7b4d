//! The task at the end of a lesson, and how its completion is recognized.

use orrery_harness::{Registry, Subject};
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{Verdict, is_same_rule};
use orrery_sim::Predicate;
use orrery_sim::plan::Item;
use serde_json::Value as Json;

use crate::cases::catalogue::Catalogue;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::{Place, Problem, ScenarioErrors};
use crate::document::tree::Tree;
use crate::format::plan_file::PlanFile;

use super::place::{Prepared, reached};
use super::{Lesson, Written};

/// The conditions for completing a task. All of them must be true.
#[derive(Clone, Debug)]
pub(super) struct Aim {
    /// A predicate that must match during the run.
    pub when: Option<Written<Predicate>>,
    /// The run must end with this verdict.
    pub verdict: Option<Verdict>,
    /// A rule that must be violated, or a goal that must be missed.
    pub broken: Option<String>,
    pub place: Place,
}

/// A run that completes the task, which proves that it is possible.
#[derive(Clone, Debug)]
pub(super) struct Solution {
    pub seed: Option<u64>,
    pub set: Vec<Override>,
    /// The interventions.
    pub plan: Option<Tree>,
    pub place: Place,
}

/// The result of an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Attempt {
    /// The task is complete. The value is the event that shows this, if there is one.
    Done(Option<u64>),
    /// The task is not complete, for this reason.
    NotYet(String),
}

/// The conditions that a run must meet to complete the task of a lesson or of an assignment.
#[derive(Clone, Copy)]
pub struct Conditions<'a> {
    /// The protocol.
    pub subject: &'a Subject,
    /// The run that is to be changed.
    pub given: &'a Case,
    /// The largest number of interventions.
    pub most: Option<u32>,
    /// A predicate that must match during the run.
    pub when: Option<&'a Predicate>,
    /// The run must end with this verdict.
    pub verdict: Option<Verdict>,
    /// A rule that must be violated, or a goal that must be missed.
    pub broken: Option<&'a str>,
}

impl Conditions<'_> {
    /// Whether the run of `case` completes the task.
    ///
    /// # Errors
    /// Returns an error if the case cannot be run.
    pub fn attempt(&self, case: &Case) -> Result<Attempt, CaseError> {
        let not_yet = |why: String| Ok(Attempt::NotYet(why));
        if case.scenario != self.given.scenario {
            return not_yet(format!(
                "this is a run of `{}`, and the task is about `{}`",
                case.scenario, self.given.scenario
            ));
        }
        if case.bugs != self.given.bugs {
            return not_yet(String::from("planted bugs do not count: leave out `--bug`"));
        }
        let made = u32::try_from(case.interventions.len()).unwrap_or(u32::MAX);
        if let Some(most) = self.most.filter(|most| *most < made) {
            return not_yet(format!("that took {made} interventions, and the task allows {most}"));
        }
        self.try_aim(case)
    }

    fn try_aim(&self, case: &Case) -> Result<Attempt, CaseError> {
        let mut event = None;
        if let Some(when) = self.when {
            event = reached(self.subject, case, std::slice::from_ref(when))?[0];
            if event.is_none() {
                let why = String::from("what the task asks for does not happen in this run");
                return Ok(Attempt::NotYet(why));
            }
        }
        if self.verdict.is_none() && self.broken.is_none() {
            return Ok(Attempt::Done(event));
        }
        let report = self.subject.run(case, &RunOptions::default())?;
        if let Some(verdict) = self.verdict.filter(|verdict| *verdict != report.verdict) {
            let why = format!("the run ends with `{}`, not with `{verdict}`", report.verdict);
            return Ok(Attempt::NotYet(why));
        }
        let found = report.violation.as_ref().map(|failure| failure.found_by.as_str());
        if let Some(broken) = self.broken
            && !found.is_some_and(|found| is_same_rule(found, broken))
        {
            let why = match found {
                None => {
                    format!("nothing is violated in this run, but the task is to violate {broken}")
                }
                Some(other) => format!("what is violated is {other}, not {broken}"),
            };
            return Ok(Attempt::NotYet(why));
        }
        Ok(Attempt::Done(event.or_else(|| report.violation.map(|failure| failure.event))))
    }
}

impl Lesson {
    /// The run of `scenario` that solves the task.
    pub(super) fn solution(
        &self,
        mut scenario: Scenario,
        registry: &Registry,
    ) -> Result<Case, ScenarioErrors> {
        let solution = &self.task.solution;
        if let Some(items) = &solution.plan {
            scenario = scenario.with_plan(PlanFile::of_items(&self.name, &self.text, items));
        }
        let set: Vec<Override> = self.run.set.iter().chain(&solution.set).cloned().collect();
        scenario.case(registry, solution.seed.or(self.run.seed), &set, &self.run.bugs)
    }
}

impl Prepared {
    pub(super) fn conditions(&self) -> Conditions<'_> {
        let task = &self.lesson.task;
        Conditions {
            subject: &self.subject,
            given: &self.case,
            most: task.most,
            when: task.aim.when.as_ref().map(|when| &when.value),
            verdict: task.aim.verdict,
            broken: task.aim.broken.as_deref(),
        }
    }

    /// Whether the run of `case` completes the task.
    ///
    /// # Errors
    /// Returns an error if the case cannot be run.
    pub fn attempt(&self, case: &Case) -> Result<Attempt, CaseError> {
        Ok(match self.conditions().attempt(case)? {
            Attempt::NotYet(why) => Attempt::NotYet(self.wrong_time(case).unwrap_or(why)),
            done @ Attempt::Done(_) => done,
        })
    }

    /// The interventions of a plan file for the lesson's run.
    ///
    /// # Errors
    /// Returns the errors of the plan, such as a node that the run does not have.
    pub fn interventions_of(
        &self,
        plan: PlanFile,
        registry: &Registry,
        catalogue: &Catalogue,
    ) -> Result<Vec<Item<Json>>, ScenarioErrors> {
        let run = &self.lesson.run;
        let scenario = self.lesson.scenario(catalogue)?.with_plan(plan);
        Ok(scenario.case(registry, run.seed, &run.set, &run.bugs)?.interventions)
    }

    /// Checks that the lesson's own run does not complete the task, and that its solution does.
    ///
    /// # Errors
    /// Returns an error that says which of the two checks failed.
    pub fn check_task(
        &self,
        registry: &Registry,
        catalogue: &Catalogue,
    ) -> Result<(), ScenarioErrors> {
        let lesson = &self.lesson;
        let (aim, solution) = (&lesson.task.aim, &lesson.task.solution);
        let failed = |error: CaseError| lesson.error(Problem::nowhere(error.to_string()));
        if let Attempt::Done(_) = self.conditions().try_aim(&self.case).map_err(failed)? {
            let problem = Problem::at(&aim.place, "the run of the lesson does this already");
            return Err(lesson.error(problem.help("ask for something that it does not do")));
        }
        let case = lesson.solution(lesson.scenario(catalogue)?, registry)?;
        match self.conditions().attempt(&case).map_err(failed)? {
            Attempt::Done(_) => Ok(()),
            Attempt::NotYet(why) => {
                let message = format!("this is not a solution: {why}");
                Err(lesson.error(Problem::at(&solution.place, message)))
            }
        }
    }
}
