//! A registered protocol without its types, for scenario files, the command line and the debugger.

use std::ops::Range;
use std::sync::{Arc, OnceLock};

use serde_json::Value as Json;

use orrery_check::record::Record;
use orrery_sim::groups::Groups;
use orrery_sim::registration::Statistic;
use orrery_sim::{Bug, NodeId, Vocabulary};

use crate::explore::{self, Exploration, ExploreOptions};
use crate::find::digests::{self, Trace};
use crate::run::checks::checklist::Checklist;
use crate::run::checks::replay_verdict::ReplayVerdict;
use crate::run::checks::statistics;
use crate::run::protocol::definition::{Definition, NodeKind};
use crate::run::protocol::host::Hosting;
use crate::run::protocol::kernel;
use crate::run::runner::Runner;
use crate::run::runner::idle::Cost;
use crate::run::spec::case::{Case, CaseError, RunOptions};
use crate::run::verdict::properties::PropertyResult;
use crate::run::verdict::report::Report;
use crate::view::events::marks::Mark;
use crate::view::events::row::Row;
use crate::view::live::{self, LiveSession};
use crate::view::recording::{Line, Recorder, Source};
use crate::view::report::Narrative;
use crate::view::report::bugs::planted_bugs;
use crate::view::report::progress::Progress;
use crate::view::session::{Header, Illustration, Session};

/// A protocol of any type. [`registered`](crate::registered) makes one. Copies are cheap.
#[derive(Clone)]
pub struct Subject {
    /// It has the default parameters. Each case brings its own.
    definition: Arc<dyn Definition>,
    /// The verdict of the saved failure that it shows, which replaces that of one run.
    replay_verdict: Option<Arc<ReplayVerdict>>,
    /// They come from the schema of the parameters, which is slow to make.
    parameter_names: Arc<OnceLock<Vec<String>>>,
}

/// All that the checks of a run have found.
pub struct Conclusion {
    /// The report of the run.
    pub report: Report,
    /// Whether each property held, was violated or was not checked.
    pub properties: Vec<PropertyResult>,
    /// The checklist that has made the verdict, for a verdict on several runs.
    pub checklist: Checklist,
    /// How far the protocol has come, if it says.
    pub progress: Option<Progress>,
    /// What the nodes have sent and written while they had no work.
    pub(crate) idle_cost: Cost,
}

/// What the protocol declares.
impl Subject {
    pub(crate) fn new(definition: Arc<dyn Definition>) -> Self {
        Self { definition, replay_verdict: None, parameter_names: Arc::default() }
    }

    /// The same protocol, whose reports, sessions and recordings of one run have this verdict.
    pub(crate) fn with_verdict(&self, verdict: ReplayVerdict) -> Self {
        Self { replay_verdict: Some(Arc::new(verdict)), ..self.clone() }
    }

    /// Its definition, with the default parameters.
    #[doc(hidden)]
    pub fn definition(&self) -> &dyn Definition {
        &*self.definition
    }

    /// The names of its parameters.
    #[doc(hidden)]
    pub fn parameter_names(&self) -> &[String] {
        self.parameter_names.get_or_init(|| {
            let schema = self.definition.parameters_schema();
            let properties = schema["properties"].as_object();
            properties.map(|properties| properties.keys().cloned().collect()).unwrap_or_default()
        })
    }

    /// The same definition, to be kept.
    #[doc(hidden)]
    pub fn shared_definition(&self) -> Arc<dyn Definition> {
        Arc::clone(&self.definition)
    }

    /// Its name in scenario files.
    pub fn name(&self) -> &'static str {
        self.definition.name()
    }

    /// What it is, in one line.
    pub fn summary(&self) -> &'static str {
        self.definition.summary()
    }

    /// Its planted bugs.
    pub fn bugs(&self) -> &[Bug] {
        self.definition.bugs()
    }

    /// The names that scenarios may use, if the protocol declares them.
    pub fn vocabulary(&self) -> Option<Vocabulary> {
        self.definition.vocabulary()
    }

    /// The statistics of its runs: first the engine's, then the protocol's.
    pub fn statistics(&self) -> Vec<Statistic> {
        statistics::ENGINE.iter().chain(self.definition.statistics()).copied().collect()
    }

    /// The names of its invariants.
    pub fn invariants(&self) -> Vec<&'static str> {
        self.definition.monitors(1).names()
    }

    /// The same, and those that it has only with these parameters or this number of nodes.
    pub fn invariants_with(&self, parameters: &Json, nodes: u32) -> Vec<&'static str> {
        let mut names = self.invariants();
        // A run reports wrong parameters.
        let Ok(configured) = self.definition.with(parameters) else { return names };
        if configured.set_up(nodes).is_err() {
            return names;
        }
        for name in configured.monitors(nodes).names() {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }

    /// Parses `parameters` and returns them with all defaults filled in.
    ///
    /// # Errors
    /// A message that says what is wrong and how to correct it.
    pub fn complete_parameters(&self, parameters: &Json, nodes: u32) -> Result<Json, String> {
        let configured = self.definition.with(parameters)?;
        configured.set_up(nodes)?;
        configured.parameters()
    }

    /// The nodes that clients contact by default.
    pub fn entries(&self, parameters: &Json, nodes: u32) -> Vec<NodeId> {
        self.definition
            .with(parameters)
            .map_or_else(|_| vec![], |configured| configured.entries(nodes))
    }

    /// What the nodes of `case` can do, and what that costs.
    pub fn node_kind(&self, case: &Case) -> NodeKind {
        match self.definition.with(&case.parameters) {
            Ok(configured) => configured.node_kind(),
            // A run reports wrong parameters.
            Err(_) => self.definition.node_kind(),
        }
    }

    /// The groups of the nodes in `case`.
    pub fn groups(&self, case: &Case) -> Groups {
        self.node_kind(case).groups().clone()
    }

    /// Whether its runs start programs outside of the simulator.
    pub fn runs_programs(&self) -> bool {
        self.definition.node_kind().is_external()
    }

    /// Whether those programs are traced, so that a simulated kernel answers their system calls.
    pub fn traces_programs(&self) -> bool {
        kernel::is_traced(self.definition())
    }

    /// How the nodes of `case` run, if they are programs outside of the simulator.
    ///
    /// # Errors
    /// If the case names no program.
    pub fn hosting(&self, case: &Case) -> Result<Option<Hosting>, CaseError> {
        let configured = self.definition.with(&case.parameters).map_err(CaseError)?;
        configured.host().map(|host| host.hosting(case)).transpose().map_err(CaseError)
    }
}

/// Its runs.
impl Subject {
    /// Runs `case` to its end and judges it.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn run(&self, case: &Case, options: &RunOptions) -> Result<Report, CaseError> {
        let mut report = Runner::at_end(self.definition(), case, options)?.conclude();
        self.apply_replay_verdict(&mut report, &mut vec![]);
        Ok(report)
    }

    /// Like [`run`](Self::run), with the result of each check.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn conclude(&self, case: &Case, options: &RunOptions) -> Result<Conclusion, CaseError> {
        let mut runner = Runner::at_end(self.definition(), case, options)?;
        let progress = Progress::of(&runner);
        let idle_cost = runner.idle_cost();
        let mut report = runner.conclude();
        let (mut properties, mut checklist) = runner.into_results();
        // The checklist of a replay has only the saved rule. The run's own says more, so it stays if its verdict is the same.
        if let Some(replay) = &self.replay_verdict
            && replay.digest == report.digest
            && replay.checklist.verdict() != report.verdict
        {
            checklist = replay.checklist.clone();
        }
        self.apply_replay_verdict(&mut report, &mut properties);
        Ok(Conclusion { report, properties, checklist, progress, idle_cost })
    }

    /// Like [`run`](Self::run), with the result of each property, and with what a report tells about the run. With `has_curves`,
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
        narrative.log.bugs = planted_bugs(self.definition(), case);
        let mut report = narrative.runner().conclude();
        let mut properties = narrative.runner().properties().to_vec();
        self.apply_replay_verdict(&mut report, &mut properties);
        Ok((report, properties, narrative))
    }

    fn apply_replay_verdict(&self, report: &mut Report, properties: &mut Vec<PropertyResult>) {
        if let Some(verdict) = &self.replay_verdict {
            verdict.apply(report, properties);
        }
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
        session.replay_verdict = self.replay_verdict.as_deref().cloned();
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
        recorder.replay_verdict = self.replay_verdict.as_deref().cloned();
        Ok(Box::new(recorder))
    }

    /// Runs `case` to its end. Returns what is needed to compare it with another run: the chain of its digests, and the
    /// events whose numbers are in `events`.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn trace(&self, case: &Case, events: Range<u64>) -> Result<Trace, CaseError> {
        digests::trace(self.definition(), case, &events)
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

    /// Runs `case` to its end and returns the clients' history, as files have it.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn history(&self, case: &Case) -> Result<Vec<Record>, CaseError> {
        Runner::history_of(self.definition(), case)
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
