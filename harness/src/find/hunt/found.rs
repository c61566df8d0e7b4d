//! A failure that a search has found.

use std::fmt;

use orrery_sim::Duration;

use super::{Method, substitute, violated};
use crate::find::adversary::{SLACK, Script};
use crate::find::counterexample::Counterexample;
use crate::find::shrink::{Knowledge, ShrinkOptions, shrink_with};
use crate::find::subject::Subject;
use crate::run::spec::case::{Case, CaseError};
use crate::run::verdict::report::{Failure, Report};
use crate::view::trace::setting;

/// A whole run with at most so many events is shrunk quickly.
const SHORT_RUN: u64 = 50;

/// A failure that a search has found.
#[derive(Clone)]
pub struct Found {
    pub(super) find: Find,
    pub(super) method: Method,
    failure: Option<Failure>,
    /// The world of a whole run, if an episode in it may be reported in its place.
    pub(super) world: Option<Box<Case>>,
}

/// A failure before it is shrunk.
#[derive(Clone)]
pub(super) enum Find {
    Script(Box<Script>),
    Run(Box<(Case, Report)>),
}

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
    pub(super) fn new(counterexample: Counterexample, report: Report) -> Self {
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

impl Found {
    pub(super) fn new(find: Find, method: Method) -> Self {
        let failure = match &find {
            Find::Script(script) => Some(script.failure.clone()),
            Find::Run(run) => run.1.violation.clone(),
        };
        Self { find, method, failure, world: None }
    }

    /// What failed.
    pub const fn failure(&self) -> Option<&Failure> {
        self.failure.as_ref()
    }

    /// The failing run as it was found, with its report.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    pub fn run(&self) -> Result<(Case, Report), CaseError> {
        let (case, report) = match &self.find {
            Find::Script(script) => script.written()?,
            Find::Run(run) => (**run).clone(),
        };
        Ok((case, report))
    }

    /// Shrinks the failure and tells its story. `subject` is the protocol that was searched.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    pub fn shrink(self, subject: &Subject) -> Result<ShrunkFailure, CaseError> {
        self.shrink_until(subject, &|| false)
    }

    /// Like [`shrink`](Self::shrink), but returns the smallest run so far once `is_due` returns true.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    pub fn shrink_until(
        self,
        subject: &Subject,
        is_due: &dyn Fn() -> bool,
    ) -> Result<ShrunkFailure, CaseError> {
        self.shrink_with(subject, Knowledge::default(), is_due)
    }

    /// Like [`shrink_until`](Self::shrink_until), with what the caller knows about the test.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    #[doc(hidden)]
    pub fn shrink_with(
        self,
        subject: &Subject,
        knowledge: Knowledge,
        is_due: &dyn Fn() -> bool,
    ) -> Result<ShrunkFailure, CaseError> {
        let substitute = self.shrunk_substitute(subject, is_due);
        let mut added_to_limits = None;
        let (mut case, report) = match (substitute, self.find) {
            (Some((case, report, added)), _) => {
                added_to_limits = added;
                (case, report)
            }
            (None, Find::Script(script)) => {
                added_to_limits = script.arena.added_to_limits;
                let (case, report) = script.shrunk(is_due)?;
                (case, report)
            }
            (None, Find::Run(run)) => {
                let shrunk =
                    shrink_with(subject, &run.0, &ShrinkOptions::default(), knowledge, is_due)?;
                (shrunk.case, shrunk.report)
            }
        };

        violated::ignore_fewest(subject.definition(), &mut case)?;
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
        Ok(ShrunkFailure::new(found, report))
    }

    /// The smallest form of an episode that fails like the whole run, and what was added to its stated limits. After
    /// any error, the whole run is still there.
    fn shrunk_substitute(
        &self,
        subject: &Subject,
        is_due: &dyn Fn() -> bool,
    ) -> Option<(Case, Report, Option<Duration>)> {
        let world = self.world.as_ref()?;
        let Find::Run(run) = &self.find else { return None };
        if run.1.events <= SHORT_RUN {
            return None;
        }
        let script =
            substitute::episode(subject.definition(), world, run.1.violation.as_ref()?, is_due);
        let script = script.ok()??;
        let added_to_limits = script.arena.added_to_limits;
        let (case, report) = script.shrunk(is_due).ok()?;
        Some((case, report, added_to_limits))
    }
}
