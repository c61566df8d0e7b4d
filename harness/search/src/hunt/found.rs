//! A failure that a search has found.

use orrery_run::Runnable;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::{Failure, Report};
use orrery_sim::Duration;

use super::{Method, substitute, violated};
use crate::adversary::Script;
use crate::shrink::{Knowledge, ShrinkOptions, shrink_with};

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

/// The smallest run that fails like a [`Found`] one.
pub struct Smallest {
    /// A case without a swarm, whose plan has all that happens.
    pub case: Case,
    /// The report of its run.
    pub report: Report,
    /// The time that an episode has added to the stated limits of the goals.
    pub added_to_limits: Option<Duration>,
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

    /// Shrinks the failure, and returns the smallest run so far once `is_due` returns true. `subject` is the protocol
    /// that was searched.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    pub fn shrink(
        self,
        subject: &Runnable,
        knowledge: Knowledge,
        is_due: &dyn Fn() -> bool,
    ) -> Result<Smallest, CaseError> {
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
        Ok(Smallest { case, report, added_to_limits })
    }

    /// The smallest form of an episode that fails like the whole run, and what was added to its stated limits. After
    /// any error, the whole run is still there.
    fn shrunk_substitute(
        &self,
        subject: &Runnable,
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
