//! A registered protocol, with all that can be done with it: one run, the searches and the views.

use std::ops::{Deref, Range};

use orrery_explain::events::{Mark, Row};
use orrery_explain::live::{self, LiveSession};
use orrery_explain::recording::{Line, Recorder, Source};
use orrery_explain::report::{Narrative, Progress};
use orrery_explain::session::{Header, Illustration, Session};
use orrery_run::Runnable;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{PropertyResult, Report};
use orrery_search::explore::{self, Exploration, ExploreOptions};
use orrery_search::saved::Replay;
use orrery_search::sweep::{Shard, Sweep, SweepOptions};

/// A protocol of any type. [`registered`](crate::registered) makes one. Copies are cheap.
///
/// It is a [`Runnable`], and adds the searches and the views, which that type cannot know.
#[derive(Clone)]
pub struct Subject(pub(crate) Runnable);

impl Deref for Subject {
    type Target = Runnable;

    fn deref(&self) -> &Runnable {
        &self.0
    }
}

impl Subject {
    /// The same protocol, whose reports, sessions and recordings of the replay's case have the verdict of the whole replay.
    #[doc(hidden)]
    pub fn showing(&self, replay: &Replay) -> Self {
        Self(self.with_verdict(replay.verdict.clone()))
    }

    /// The sweep of `case` over those of `seeds` that belong to `shard`. It counts the answers that reports give.
    #[doc(hidden)]
    pub fn sweep<'a>(
        &'a self,
        case: &'a Case,
        seeds: Range<u64>,
        shard: Shard,
        options: &'a SweepOptions<'a>,
    ) -> Sweep<'a> {
        let judge_progress = |runner: &Runner| {
            Progress::of(runner).map(|progress| (progress.status, progress.answers))
        };
        Sweep::new(self, judge_progress, case, seeds, shard, options)
    }

    /// Like [`run`](Runnable::run), with the result of each property, and with what a report tells about the run. With `has_curves`,
    /// its figure has curves.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    #[doc(hidden)]
    pub fn narrate(
        &self,
        case: &Case,
        options: &RunOptions,
        has_curves: bool,
    ) -> Result<(Report, Vec<PropertyResult>, Narrative), CaseError> {
        let runner = Runner::new(self.definition(), case, options)?;
        let mut narrative = Narrative::of(runner, has_curves);
        narrative.find_planted_bugs(self.definition(), case);
        let mut report = narrative.runner().conclude();
        let mut properties = narrative.runner().properties().to_vec();
        self.apply_replay_verdict(&mut report, &mut properties);
        Ok((report, properties, narrative))
    }

    /// Runs `case` to its end for viewing.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn open(&self, case: &Case) -> Result<Box<dyn Session>, CaseError> {
        let mut session = self.begin(case)?;
        session.complete();
        Ok(session)
    }

    /// Like [`open`](Self::open), but with no events made yet. The viewer [makes](Session::advance) them step by step,
    /// so that a long run can be viewed while it is being made.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn begin(&self, case: &Case) -> Result<Box<dyn Session>, CaseError> {
        let mut session = LiveSession::new(self.shared_definition(), case)?;
        session.replay_verdict = self.replay_verdict().cloned();
        Ok(Box::new(session))
    }

    /// Runs `case` to its end, and passes the descriptions of those events to `hear` that `wants` selects by number and
    /// mark. Nothing else of the run is kept.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn tell(
        &self,
        case: &Case,
        wants: &dyn Fn(u64, &Mark) -> bool,
        hear: &mut dyn FnMut(Row),
    ) -> Result<Header, CaseError> {
        Ok(live::tell(self.definition(), case, false, wants, hear)?.header)
    }

    /// Like [`tell`](Self::tell), but with the protocol's labels in the rows. Also returns the last figure.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn illustrate(
        &self,
        case: &Case,
        wants: &dyn Fn(u64, &Mark) -> bool,
        hear: &mut dyn FnMut(Row),
    ) -> Result<Illustration, CaseError> {
        live::tell(self.definition(), case, true, wants, hear)
    }

    /// Runs `case`, which came from `source`, and returns the lines of its recording while it executes.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn record(
        &self,
        case: &Case,
        source: &Source,
    ) -> Result<Box<dyn Iterator<Item = Line>>, CaseError> {
        let mut recorder = Recorder::new(self.definition(), case, source)?;
        recorder.replay_verdict = self.replay_verdict().cloned();
        Ok(Box::new(recorder))
    }

    /// Explores the states that can follow the start of `case`, or one of its events.
    ///
    /// # Errors
    /// If the case cannot be run, or its nodes cannot be explored: a message that says what is wrong and how to correct
    /// it.
    pub fn explore(
        &self,
        case: &Case,
        options: &ExploreOptions<'_>,
    ) -> Result<Exploration, CaseError> {
        explore::explore(self.definition(), case, options)
    }
}

/// All known protocols.
#[derive(Clone, Default)]
pub struct Registry {
    subjects: Vec<Subject>,
}

impl Registry {
    /// Adds a protocol. It replaces an earlier one with the same name.
    #[must_use]
    pub fn with(mut self, subject: Subject) -> Self {
        self.subjects.retain(|known| known.name() != subject.name());
        self.subjects.push(subject);
        self
    }

    /// The protocol with this name.
    pub fn get(&self, name: &str) -> Option<&Subject> {
        self.subjects.iter().find(|subject| subject.name() == name)
    }

    /// All protocols, in the order in which they were registered.
    pub fn all(&self) -> impl Iterator<Item = &Subject> {
        self.subjects.iter()
    }
}
