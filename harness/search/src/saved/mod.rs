//! A saved failure, which survives a change of the code.
//!
//! A plan names events and messages by number, and a link draws each delay by the number of its message. One more message
//! shifts all of these. So a [`SavedFailure`] lists what happened by name, and [`SavedFailure::replay`] makes a plan in which
//! the same happens to the present code.
//!
//! It also keeps its numbered plan, because an `Action` names a message by number. The crate `orrery` gives
//! property tests the file format, which this crate does not know.

mod evidence;
mod follow;
mod guide;
mod migrate;
mod network;
mod record;
mod search;
mod service;
mod way;

use orrery_run::Runnable;
use orrery_run::checks::{Checklist, ReplayVerdict};
use orrery_run::histories::Judgement;
use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions, start_of_episode};
use orrery_run::verdict::{Failure, FailureKind, PropertyKind, Report, Verdict};

pub use record::{SavedFailure, TestSettings};
use search::{Search, Stop};

/// How a saved failure relates to the present code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fit {
    /// The run is the saved one, and fails.
    Same,
    /// The run has changed, and still violates the saved rule.
    Fails,
    /// A run near the saved one fails in the same way.
    FailsNearby,
    /// The saved rule was checked and has held in the fitted run, and no run near it violates the rule.
    Passes,
    /// The saved requests or faults cannot be applied, for this reason.
    DoesNotFit(String),
    /// No run violates the saved rule, but the fitted run has not checked it, for this reason.
    NotChecked(String),
    /// The fitted run violates another rule than the saved one.
    FailsAnotherRule,
    /// The file has no saved events. Its plan passes as written, but the run differs from the story in the file, in this way.
    StoryDiffers(String),
}

/// The result of replaying a saved failure.
#[derive(Clone, Debug)]
pub struct Replay {
    /// What the replay has shown.
    pub fit: Fit,
    /// An ordinary case: the failing run if there is one, or else the closest to the saved run.
    pub case: Case,
    /// The report of that run, with the verdict of the whole replay.
    pub report: Report,
    /// The verdict of the whole replay, for those who show its run.
    pub verdict: ReplayVerdict,
}

impl Replay {
    /// Whether the code fails, by the saved rule or by another.
    pub const fn fails(&self) -> bool {
        matches!(self.fit, Fit::Same | Fit::Fails | Fit::FailsNearby | Fit::FailsAnotherRule)
    }

    /// Whether the run fails even if no progress is demanded of it. A shrunk run may be too short for any code to make progress.
    pub fn violates_safety(&self, subject: &Runnable) -> bool {
        if !self.fails() {
            return false;
        }
        let Ok(mut runner) = Runner::new(subject.definition(), &self.case, &RunOptions::default())
        else {
            return false;
        };
        while runner.world().events() < self.report.events && runner.step() {}
        if let Some(host) = runner.definition().host().filter(|host| !host.needs_whole_runs()) {
            let judgement = host.judge_prefix(runner.world().history().into());
            return matches!(judgement, Judgement::Violated(_))
                || runner.failure().is_some_and(|it| !it.is_goal());
        }
        // Checker programs demand no progress while messages are kept back.
        runner.act(start_of_episode());
        runner.check_history();
        runner.failure().is_some_and(|failure| !failure.is_goal())
    }
}

impl SavedFailure {
    /// Runs `case`, which must have no swarm, and lists what happens. `None` if the run does not fail.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn of(subject: &Runnable, case: &Case) -> Result<Option<Self>, CaseError> {
        Self::of_run(subject.definition(), case)
    }

    /// Whether a property test has saved it.
    pub const fn is_of_test(&self) -> bool {
        self.test.is_some()
    }

    /// Whether `failure` violates the same rule as the saved one.
    pub fn is_like(&self, failure: &Failure) -> bool {
        self.has_rule_of(failure)
    }

    /// Replays the failure, which was saved with `case`, on the code of `subject`. The result is the same on every machine.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn replay(&self, subject: &Runnable, case: &Case) -> Result<Replay, CaseError> {
        let report = subject.run(case, &RunOptions::default())?;
        let is_same = report.digest == self.digest;
        let is_edited = case.plan.items.len() != self.items;
        let fit = match &report.violation {
            Some(failure) if report.verdict == Verdict::Fail && (is_same || is_edited) => {
                match (self.is_like(failure), is_same) {
                    (true, true) => Fit::Same,
                    (true, false) => Fit::Fails,
                    (false, _) => Fit::FailsAnotherRule,
                }
            }
            _ if is_edited => {
                Fit::DoesNotFit("its plan was edited; without `[saved]`, it runs as written".into())
            }
            _ => return self.search(subject.definition(), case),
        };
        Ok(self.conclude(fit, case.clone(), report))
    }

    fn search(&self, definition: &dyn Definition, case: &Case) -> Result<Replay, CaseError> {
        let (fit, run) = match Search::new(definition, self).run(case) {
            Ok(evidence) => (evidence.fit, evidence.run),
            Err(Stop::Failure(fit, run)) => (fit, *run),
            Err(Stop::Error(error)) => return Err(error),
        };
        Ok(self.conclude(fit, run.case.clone(), run.report))
    }

    /// Makes the verdict of a replay, and gives it to the `report` of the run that shows it.
    fn conclude(&self, fit: Fit, case: Case, mut report: Report) -> Replay {
        let kind = PropertyKind::SavedRule;
        let mut list = Checklist::default();
        list.require(kind, &self.rule, "the saved run was not completed");
        match &fit {
            Fit::Same | Fit::Fails | Fit::FailsNearby => {
                let facts = report.violation.as_ref().map(|failure| failure.facts.join("; "));
                list.record(kind.violated(&self.rule, &facts.unwrap_or_default()));
            }
            Fit::FailsAnotherRule => list.record_failure(),
            Fit::Passes => list.record(kind.held(&self.rule)),
            Fit::NotChecked(why) => list.record(kind.not_checked(&self.rule, why)),
            Fit::DoesNotFit(why) | Fit::StoryDiffers(why) => list.record_incomplete(why),
        }
        let title = match fit {
            Fit::DoesNotFit(_) => "the saved failure does not fit",
            _ => "no verdict",
        };
        let undecided = |why| {
            Failure::new(FailureKind::Undecided, title, "unknown never counts as pass")
                .with_facts(vec![why])
                .at(report.events, report.sim_ns)
        };
        let verdict = ReplayVerdict {
            digest: report.digest.clone(),
            violation: match list.verdict() {
                Verdict::Fail => report.violation.clone(),
                _ => list.why_unknown().map(undecided),
            },
            checklist: list,
        };
        verdict.apply(&mut report, &mut vec![]);
        Replay { fit, case, report, verdict }
    }
}
