//! A failure that a search has found.

use crate::find::adversary::{Script, shrunk_as_episode};
use crate::find::shrink::{self, ShrinkOptions};
use crate::find::subject::Subject;
use crate::run::case::{Case, CaseError};
use crate::run::report::{Failure, Report};
use crate::view::story::{EVENTS, changed_parameters, of_failure, setting};

/// A whole run whose story has more lines is also shrunk as an episode.
const LONG_STORY: usize = EVENTS;

/// A failure that a search has found.
pub struct Found(pub(super) Find, pub(super) super::Method);

/// A failure before it is shrunk.
pub(super) enum Find {
    Script(Box<Script>),
    Run(Box<(Case, Report)>),
}

/// The smallest form of a failure.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Finding {
    /// A case without a swarm, whose plan has all that happens.
    pub case: Case,
    /// The report of its run.
    pub report: Report,
    /// The events that lead to the failure, one in a line.
    pub story: Vec<String>,
    /// Whether the adversary made the run. Then only the messages in the story arrive.
    pub is_episode: bool,
    pub(super) parameters: Vec<String>,
}

impl Finding {
    fn of(subject: &dyn Subject, case: Case, report: Report) -> Result<Self, CaseError> {
        let story = of_failure(subject.open(&case)?, &case, &report, None);
        let parameters = changed_parameters(subject.definition().as_deref(), &case);
        Ok(Self { is_episode: case.is_episode(), case, report, story, parameters })
    }

    /// The sentences before the story: the number of nodes, and the parameters that differ from the defaults.
    pub fn setting(&self) -> String {
        setting(self.case.nodes, &self.parameters, self.is_episode)
    }
}

impl Found {
    /// What failed.
    pub fn failure(&self) -> Option<&Failure> {
        match &self.0 {
            Find::Script(script) => Some(&script.failure),
            Find::Run(run) => run.1.violation.as_ref(),
        }
    }

    /// The failing run as it was found, with its report.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    pub fn run(&self) -> Result<(Case, Report), CaseError> {
        match &self.0 {
            Find::Script(script) => script.written(),
            Find::Run(run) => Ok((**run).clone()),
        }
    }

    /// Shrinks the failure and tells its story. `subject` is the protocol that was searched.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    pub fn shrink(self, subject: &dyn Subject) -> Result<Finding, CaseError> {
        self.shrink_until(subject, &|| false)
    }

    /// Like [`shrink`](Self::shrink), but returns the smallest run so far once `is_due` returns true.
    ///
    /// # Errors
    /// If the failure does not repeat, because the nodes are not deterministic.
    pub fn shrink_until(
        self,
        subject: &dyn Subject,
        is_due: &dyn Fn() -> bool,
    ) -> Result<Finding, CaseError> {
        let (case, report) = match self.0 {
            Find::Script(script) => script.shrunk(is_due)?,
            Find::Run(run) => {
                let shrunk =
                    shrink::shrink_until(subject, &run.0, &ShrinkOptions::default(), is_due)?;
                (shrunk.case, shrunk.report)
            }
        };
        let finding = Finding::of(subject, case, report)?;

        // A small plan can still give a long run, whose ordinary messages only an episode can leave out.
        if !finding.is_episode
            && finding.story.len() > LONG_STORY
            && let Some(definition) = subject.definition()
            && let Some(failure) = finding.report.violation.as_ref().filter(|it| !it.is_goal())
            && let Some((case, report)) =
                shrunk_as_episode(&*definition, &finding.case, failure, is_due)?
        {
            let episode = Finding::of(subject, case, report)?;
            if episode.story.len() < finding.story.len() {
                return Ok(episode);
            }
        }
        Ok(finding)
    }
}
