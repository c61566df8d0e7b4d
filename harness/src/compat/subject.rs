//! A registered protocol without its types, for scenario files, the command line and the debugger.

use std::ops::Range;
use std::sync::Arc;

use serde_json::Value as Json;

use orrery_check::record::Record;
use orrery_sim::buggify::Site;
use orrery_sim::groups::Groups;
use orrery_sim::registration::{Statistic, Workload};
use orrery_sim::{Bug, NodeId, Vocabulary};

use crate::explore::{Exploration, ExploreOptions};
use crate::find::digests::Trace;
use crate::find::witness::Witness;
use crate::run::checks::checklist::Checklist;
use crate::run::protocol::definition::{Definition, NodeKind};
use crate::run::protocol::host::Hosting;
use crate::run::spec::case::{Case, CaseError, RunOptions};
use crate::run::verdict::properties::PropertyResult;
use crate::run::verdict::report::{Report, Verdict};
use crate::view::events::marks::Mark;
use crate::view::events::row::Row;
use crate::view::figure::Figure;
use crate::view::recording::{Line, Source};
use crate::view::report::Narrative;
use crate::view::report::progress::Progress;
use crate::view::session::{Header, Illustration, Session};

/// A protocol of any type.
pub trait Subject: Send + Sync {
    /// Its name in scenario files.
    fn name(&self) -> &'static str;
    /// What it is, in one line.
    fn summary(&self) -> &'static str;
    /// Its planted bugs.
    fn bugs(&self) -> &[Bug];
    /// Its probes.
    fn probes(&self) -> &'static [&'static str];
    /// The names that scenarios may use, if the protocol declares them.
    fn vocabulary(&self) -> Option<Vocabulary> {
        None
    }
    /// The sites at which its nodes can be made to take rare paths more often.
    fn sites(&self) -> &'static [Site];
    /// The statistics of its runs: first the engine's, then the protocol's.
    fn statistics(&self) -> Vec<Statistic>;
    /// The names of its invariants.
    fn invariants(&self) -> Vec<&'static str>;
    /// The same, and those that it has only with these parameters or this number of nodes.
    fn invariants_with(&self, _parameters: &Json, _nodes: u32) -> Vec<&'static str> {
        self.invariants()
    }
    /// Whether it has [conformance rules](orrery_sim::Conformance).
    fn has_conformance_rules(&self) -> bool {
        false
    }
    /// The names of its own models for the history of its clients.
    fn models(&self) -> Vec<String> {
        vec![]
    }
    /// The JSON Schema of its parameters.
    fn parameters_schema(&self) -> Json;

    /// Parses `parameters` and returns them with all defaults filled in.
    ///
    /// # Errors
    /// A message that says what is wrong and how to correct it.
    fn complete_parameters(&self, parameters: &Json, nodes: u32) -> Result<Json, String>;

    /// Checks that the protocol has this operation.
    ///
    /// # Errors
    /// A message that says what is wrong and how to correct it.
    fn check_operation(&self, operation: &Json) -> Result<(), String>;

    /// Checks that clients can run this workload.
    ///
    /// # Errors
    /// A message that says what is wrong and how to correct it.
    fn check_workload(&self, workload: &Workload) -> Result<(), String>;

    /// The nodes that clients contact by default.
    fn entries(&self, parameters: &Json, nodes: u32) -> Vec<NodeId>;

    /// What the nodes of `case` can do, and what that costs.
    fn node_kind(&self, case: &Case) -> NodeKind {
        match self.definition() {
            // A run reports wrong parameters.
            Some(definition) => definition.with(&case.parameters).unwrap_or(definition).node_kind(),
            None if self.runs_programs() => NodeKind::programs(),
            None => NodeKind::state_machines(),
        }
    }

    /// Whether its runs start programs outside of the simulator.
    fn runs_programs(&self) -> bool {
        false
    }

    /// Whether those programs are [traced](crate::run::protocol::kernel::is_traced).
    #[doc(hidden)]
    fn traces_programs(&self) -> bool {
        self.definition()
            .is_some_and(|definition| crate::run::protocol::kernel::is_traced(&*definition))
    }

    /// How the nodes of `case` run, if they are programs outside of the simulator.
    ///
    /// # Errors
    /// If the case names no program.
    fn hosting(&self, _case: &Case) -> Result<Option<Hosting>, CaseError> {
        Ok(None)
    }

    /// Runs `case` to its end and judges it.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn run(&self, case: &Case, options: &RunOptions) -> Result<Report, CaseError>;

    /// Like [`run`](Self::run). Also returns whether each property held, was violated or was not checked.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn run_with_properties(
        &self,
        case: &Case,
        options: &RunOptions,
    ) -> Result<(Report, Vec<PropertyResult>), CaseError> {
        let report = self.run(case, options)?;
        let properties = report.properties();
        Ok((report, properties))
    }

    /// Like [`run`](Self::run). Also returns the checklist that has made the verdict, for a verdict on several runs.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn run_with_checklist(
        &self,
        case: &Case,
        options: &RunOptions,
    ) -> Result<(Report, Checklist), CaseError> {
        let (report, properties) = self.run_with_properties(case, options)?;
        let mut checklist = Checklist::default();
        checklist.record_run(&properties);
        match report.verdict {
            Verdict::Pass => {}
            Verdict::Fail => checklist.record_failure(),
            Verdict::Unknown | Verdict::Error => {
                checklist.record_incomplete("the run has no verdict");
            }
        }
        Ok((report, checklist))
    }

    /// Like [`run_with_checklist`](Self::run_with_checklist), with the progress of the run.
    #[doc(hidden)]
    fn run_with_progress(
        &self,
        case: &Case,
        options: &RunOptions,
    ) -> Result<(Report, Checklist, Option<Progress>), CaseError> {
        let (report, checklist) = self.run_with_checklist(case, options)?;
        Ok((report, checklist, None))
    }

    /// Runs `case` to its end. Returns what is needed to compare it with another run: the chain of its digests, and the
    /// events whose numbers are in `events`.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn trace(&self, case: &Case, events: Range<u64>) -> Result<Trace, CaseError>;

    /// Runs `case` to its end. Returns what only the run determines: when each item of its plan happened and to which
    /// node, and the operations that clients invoked on their own.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn witness(&self, _case: &Case) -> Result<Witness, CaseError> {
        Err(CaseError(format!("runs of `{}` cannot be written down", self.name())))
    }

    /// Explores the states that can follow the start of `case`, or one of its events.
    ///
    /// # Errors
    /// If the case cannot be run, or its nodes cannot be explored: a message that says what is wrong and how to correct
    /// it.
    fn explore(
        &self,
        _case: &Case,
        _options: &ExploreOptions<'_>,
    ) -> Result<Exploration, CaseError> {
        Err(CaseError(format!("the states of `{}` cannot be explored", self.name())))
    }

    /// Its definition, if it was made from one. A [`Search`](crate::hunt::Search) needs it.
    fn definition(&self) -> Option<Arc<dyn Definition>> {
        None
    }

    /// Searches for a failing run of `case`, with any seed.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn hunt(&self, _case: &Case, _options: &HuntOptions<'_>) -> Result<Hunt, CaseError> {
        Err(CaseError(format!("`{}` cannot be hunted", self.name())))
    }

    /// Runs `case` to its end for viewing.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn open(&self, case: &Case) -> Result<Box<dyn Session>, CaseError>;

    /// Runs `case` to its end, and passes the descriptions of those events to `hear` that `wants` selects by number and
    /// mark. Nothing else of the run is kept.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn tell(
        &self,
        case: &Case,
        wants: &dyn Fn(u64, &Mark) -> bool,
        hear: &mut dyn FnMut(Row),
    ) -> Result<Header, CaseError> {
        let session = self.open(case)?;
        for row in session.rows().filter(|row| wants(row.number, &Mark::of(row))) {
            hear(Row::clone(&row));
        }
        Ok(session.header().clone())
    }

    /// Like [`tell`](Self::tell), but with the protocol's labels in the rows. Also returns the last figure.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn illustrate(
        &self,
        case: &Case,
        wants: &dyn Fn(u64, &Mark) -> bool,
        hear: &mut dyn FnMut(Row),
    ) -> Result<Illustration, CaseError> {
        let header = self.tell(case, wants, hear)?;
        Ok(Illustration { header, figure: Figure::default(), curves: vec![] })
    }

    /// Like [`run_with_properties`](Self::run_with_properties), with what a report tells about the run, if that is known.
    /// With `has_curves`, its figure has curves.
    #[doc(hidden)]
    fn run_told(
        &self,
        case: &Case,
        _has_curves: bool,
    ) -> Result<(Report, Vec<PropertyResult>, Option<Narrative>), CaseError> {
        let (report, properties) = self.run_with_properties(case, &RunOptions::default())?;
        Ok((report, properties, None))
    }

    /// Like [`open`](Self::open), but with no events made yet. The viewer [makes](Session::advance) them step by step,
    /// so that a long run can be viewed while it is being made.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn begin(&self, case: &Case) -> Result<Box<dyn Session>, CaseError> {
        self.open(case)
    }

    /// Runs `case`, which came from `source`, and returns the lines of its recording while it executes.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn record(
        &self,
        case: &Case,
        source: &Source,
    ) -> Result<Box<dyn Iterator<Item = Line>>, CaseError>;

    /// Runs `case` to its end and returns the clients' history, as files have it.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    fn history(&self, case: &Case) -> Result<Vec<Record>, CaseError>;

    /// The groups of the nodes in `case`.
    #[doc(hidden)]
    fn groups(&self, case: &Case) -> Groups {
        self.node_kind(case).groups().clone()
    }
}

/// The options of a search.
#[derive(Clone, Copy)]
pub struct HuntOptions<'a> {
    /// The seed of all draws.
    pub seed: u64,
    /// The search ends with the run that reaches this number of events.
    pub events: u64,
    /// Called now and then with the number of events so far, and with [`Hunt::states`].
    pub progress: &'a dyn Fn(u64, usize),
}

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Hunt {
    /// The number of episodes and whole runs.
    pub runs: u64,
    /// The number of events in all runs.
    pub events: u64,
    /// The number of [different steps](crate::hunt::Coverage::steps).
    pub states: usize,
    /// The failing run with its report. Its case has other faults and clients than the one that was searched.
    pub found: Option<(Case, Report)>,
}

/// All known protocols.
#[derive(Clone, Default)]
pub struct Registry {
    subjects: Vec<Arc<dyn Subject>>,
}

impl Registry {
    /// Adds a protocol. It replaces an earlier one with the same name.
    #[must_use]
    pub fn with(mut self, subject: Arc<dyn Subject>) -> Self {
        self.subjects.retain(|known| known.name() != subject.name());
        self.subjects.push(subject);
        self
    }

    /// The protocol with this name.
    pub fn get(&self, name: &str) -> Option<&Arc<dyn Subject>> {
        self.subjects.iter().find(|subject| subject.name() == name)
    }

    /// All protocols, in the order in which they were registered.
    pub fn all(&self) -> impl Iterator<Item = &Arc<dyn Subject>> {
        self.subjects.iter()
    }
}
