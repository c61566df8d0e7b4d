//! A protocol without its types, as searches and views take it.

use std::sync::{Arc, OnceLock};

use serde_json::Value as Json;

use orrery_check::record::Record;
use orrery_sim::groups::Groups;
use orrery_sim::registration::Statistic;
use orrery_sim::{Bug, NodeId, Vocabulary};

use crate::checks::checklist::Checklist;
use crate::checks::replay_verdict::ReplayVerdict;
use crate::checks::statistics;
use crate::protocol::definition::{Definition, NodeKind};
use crate::protocol::host::Hosting;
use crate::protocol::kernel;
use crate::runner::Runner;
use crate::runner::idle::Cost;
use crate::spec::case::{Case, CaseError, RunOptions};
use crate::verdict::properties::PropertyResult;
use crate::verdict::report::Report;

/// A protocol of any type, which can run cases. Copies are cheap.
#[derive(Clone)]
pub struct Runnable {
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
    /// What the nodes have sent and written while they had no work.
    pub idle_cost: Cost,
}

/// What the protocol declares.
impl Runnable {
    /// The protocol that `definition` describes.
    #[doc(hidden)]
    pub fn new(definition: Arc<dyn Definition>) -> Self {
        Self { definition, replay_verdict: None, parameter_names: Arc::default() }
    }

    /// The same protocol, whose reports, sessions and recordings of one run have this verdict.
    #[doc(hidden)]
    pub fn with_verdict(&self, verdict: ReplayVerdict) -> Self {
        Self { replay_verdict: Some(Arc::new(verdict)), ..self.clone() }
    }

    /// The verdict that [`with_verdict`](Self::with_verdict) has set.
    #[doc(hidden)]
    pub fn replay_verdict(&self) -> Option<&ReplayVerdict> {
        self.replay_verdict.as_deref()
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
impl Runnable {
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
        Ok(self.conclusion(Runner::at_end(self.definition(), case, options)?))
    }

    /// Judges a run of this protocol that has reached its end.
    #[doc(hidden)]
    pub fn conclusion(&self, mut runner: Runner) -> Conclusion {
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
        Conclusion { report, properties, checklist, idle_cost }
    }

    /// Gives the run that shows a saved failure the verdict of its replay.
    #[doc(hidden)]
    pub fn apply_replay_verdict(&self, report: &mut Report, properties: &mut Vec<PropertyResult>) {
        if let Some(verdict) = &self.replay_verdict {
            verdict.apply(report, properties);
        }
    }

    /// Runs `case` to its end and returns the clients' history, as files have it.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn history(&self, case: &Case) -> Result<Vec<Record>, CaseError> {
        Runner::history_of(self.definition(), case)
    }
}
