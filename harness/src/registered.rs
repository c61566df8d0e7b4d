//! Converts a typed [`Definition`] to a [`Subject`].

use std::ops::Range;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use orrery_check::record::Record;
use orrery_sim::buggify::Site;
use orrery_sim::registration::{Registration, Statistic, Workload};
use orrery_sim::{Bug, Node, NodeId, Protocol, Vocabulary};

use crate::compat::history::history_of;
use crate::compat::subject::Subject;
use crate::explore::{self, Exploration, ExploreOptions};
use crate::find::digests::{Trace, trace};
use crate::find::hunt::{self, Hunt, HuntOptions};
use crate::find::saved::Replay;
use crate::find::shrink::Witness;
use crate::run::checks::checklist::Checklist;
use crate::run::checks::replay_verdict::ReplayVerdict;
use crate::run::checks::statistics;
use crate::run::histories::model::Judge;
use crate::run::protocol::codec::{Codec, Transferable};
use crate::run::protocol::definition::{Definition, Testable, definition, definition_with, erased};
use crate::run::protocol::host::Hosting;
use crate::run::runner::Runner;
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

/// The subject of a protocol, with its default parameters, and the verdict of the saved failure that it shows.
struct SubjectOf(Arc<dyn Definition>, Option<ReplayVerdict>);

/// The protocol registered by `R`, for a [`Registry`](crate::Registry).
pub fn registered<R: Registration>() -> Arc<dyn Subject> {
    defined(definition::<R>())
}

/// Like [`registered`], with a model of its own for the history of its clients. Scenarios name it as they name those of
/// [`MODELS`](crate::history::MODELS), and property tests use the same value.
///
/// ```text
/// Cli::new().with(registered_with::<Tickets>(model::own("tickets", Office, input, output)))
/// ```
pub fn registered_with<R: Registration>(
    model: impl Judge<<R::Node as Node>::Protocol> + 'static,
) -> Arc<dyn Subject> {
    defined(definition_with::<R>(vec![Arc::new(model)], None))
}

/// Like [`registered`], for a protocol that `orrery serve` can also run on real sockets and disks. Its messages and records
/// must implement `Deserialize`.
pub fn servable<R: Registration>() -> Arc<dyn Subject>
where
    MessageOf<R>: DeserializeOwned,
    RecordOf<R>: DeserializeOwned,
{
    servable_as::<R, MessageOf<R>, RecordOf<R>>()
}

/// Like [`servable`], for a protocol whose `Serialize` leaves something out. Messages travel as `M`, and records are stored as `S`.
pub fn servable_as<R, M, S>() -> Arc<dyn Subject>
where
    R: Registration,
    M: Transferable<MessageOf<R>>,
    S: Transferable<RecordOf<R>>,
{
    let codec = Codec::new::<<R::Node as Node>::Protocol, M, S>();
    defined(definition_with::<R>(vec![], Some(codec)))
}

type MessageOf<R> = <<<R as Registration>::Node as Node>::Protocol as Protocol>::Message;
type RecordOf<R> = <<<R as Registration>::Node as Node>::Protocol as Protocol>::Record;

/// The subject of a definition, for everything that runs, shrinks and shows a [`Subject`].
pub fn defined<N: Testable>(definition: Arc<dyn Definition<N>>) -> Arc<dyn Subject> {
    subject(erased(definition))
}

/// Not generic, so that it is compiled only in this crate.
fn subject(definition: Arc<dyn Definition>) -> Arc<dyn Subject> {
    Arc::new(SubjectOf(definition, None))
}

impl Replay {
    /// Like `subject`, but its reports, sessions and recordings of [`case`](Self::case) have the verdict of this replay.
    pub fn shown_by(&self, subject: Arc<dyn Subject>) -> Arc<dyn Subject> {
        let Some(definition) = subject.definition() else { return subject };
        Arc::new(SubjectOf(definition, Some(self.verdict.clone())))
    }
}

impl SubjectOf {
    fn conclude(&self, runner: &mut Runner) -> (Report, Vec<PropertyResult>) {
        let mut report = runner.conclude();
        let mut properties = runner.properties().to_vec();
        if let Some(verdict) = &self.1 {
            verdict.apply(&mut report, &mut properties);
        }
        (report, properties)
    }

    fn conclude_with_checklist(&self, mut runner: Runner) -> (Report, Checklist) {
        let mut report = runner.conclude();
        if let Some(verdict) = &self.1
            && verdict.digest == report.digest
            && verdict.checklist.verdict() != report.verdict
        {
            verdict.apply(&mut report, &mut vec![]);
            return (report, verdict.checklist.clone());
        }
        (report, runner.into_checklist())
    }
}

impl Subject for SubjectOf {
    fn name(&self) -> &'static str {
        self.0.name()
    }
    fn summary(&self) -> &'static str {
        self.0.summary()
    }
    fn bugs(&self) -> &[Bug] {
        self.0.bugs()
    }
    fn probes(&self) -> &'static [&'static str] {
        self.0.probes()
    }
    fn vocabulary(&self) -> Option<Vocabulary> {
        self.0.vocabulary()
    }
    fn sites(&self) -> &'static [Site] {
        self.0.sites()
    }
    fn statistics(&self) -> Vec<Statistic> {
        statistics::ENGINE.iter().chain(self.0.statistics()).copied().collect()
    }
    fn invariants(&self) -> Vec<&'static str> {
        self.0.monitors(1).names()
    }
    fn invariants_with(&self, parameters: &Json, nodes: u32) -> Vec<&'static str> {
        let mut names = self.invariants();
        let configured =
            self.0.with(parameters).ok().filter(|definition| definition.set_up(nodes).is_ok());
        for name in
            configured.map(|definition| definition.monitors(nodes).names()).unwrap_or_default()
        {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }
    fn has_conformance_rules(&self) -> bool {
        self.0.conformance().is_some()
    }
    fn models(&self) -> Vec<String> {
        self.0.models()
    }
    fn parameters_schema(&self) -> Json {
        self.0.parameters_schema()
    }
    fn complete_parameters(&self, parameters: &Json, nodes: u32) -> Result<Json, String> {
        let read = self.0.with(parameters)?;
        read.set_up(nodes)?;
        read.parameters()
    }
    fn check_operation(&self, operation: &Json) -> Result<(), String> {
        self.0.operation(operation).map(drop)
    }
    fn check_workload(&self, workload: &Workload) -> Result<(), String> {
        self.0.generator(workload).map(drop)
    }
    fn entries(&self, parameters: &Json, nodes: u32) -> Vec<NodeId> {
        self.0.with(parameters).map_or_else(|_| vec![], |read| read.entries(nodes))
    }
    fn runs_programs(&self) -> bool {
        self.0.node_kind().is_external()
    }
    fn hosting(&self, case: &Case) -> Result<Option<Hosting>, CaseError> {
        let definition = self.0.with(&case.parameters).map_err(CaseError)?;
        definition.host().map(|host| host.hosting(case)).transpose().map_err(CaseError)
    }
    fn run(&self, case: &Case, options: &RunOptions) -> Result<Report, CaseError> {
        let mut report = Runner::at_end(&*self.0, &case.into(), *options)?.conclude();
        if let Some(verdict) = &self.1 {
            verdict.apply(&mut report, &mut vec![]);
        }
        Ok(report)
    }
    fn run_with_properties(
        &self,
        case: &Case,
        options: &RunOptions,
    ) -> Result<(Report, Vec<PropertyResult>), CaseError> {
        let mut runner = Runner::at_end(&*self.0, &case.into(), *options)?;
        Ok(self.conclude(&mut runner))
    }
    fn run_told(
        &self,
        case: &Case,
        has_curves: bool,
    ) -> Result<(Report, Vec<PropertyResult>, Option<Narrative>), CaseError> {
        let runner = Runner::new(&*self.0, case, &RunOptions::default())?;
        let mut narrative = Narrative::of(runner, has_curves);
        narrative.log.bugs = planted_bugs(&*self.0, case);
        let (report, properties) = self.conclude(narrative.runner());
        Ok((report, properties, Some(narrative)))
    }
    fn run_with_checklist(
        &self,
        case: &Case,
        options: &RunOptions,
    ) -> Result<(Report, Checklist), CaseError> {
        let runner = Runner::at_end(&*self.0, &case.into(), *options)?;
        Ok(self.conclude_with_checklist(runner))
    }
    fn run_with_progress(
        &self,
        case: &Case,
        options: &RunOptions,
    ) -> Result<(Report, Checklist, Option<Progress>), CaseError> {
        let runner = Runner::at_end(&*self.0, &case.into(), *options)?;
        let progress = Progress::of(&runner);
        let (report, checklist) = self.conclude_with_checklist(runner);
        Ok((report, checklist, progress))
    }
    fn trace(&self, case: &Case, events: Range<u64>) -> Result<Trace, CaseError> {
        trace(&*self.0, case, &events)
    }
    fn witness(&self, case: &Case) -> Result<Witness, CaseError> {
        Witness::of(&*self.0, case)
    }
    fn explore(&self, case: &Case, options: &ExploreOptions<'_>) -> Result<Exploration, CaseError> {
        explore::explore(&*self.0, case, options)
    }
    fn definition(&self) -> Option<Arc<dyn Definition>> {
        Some(Arc::clone(&self.0))
    }
    fn hunt(&self, case: &Case, options: &HuntOptions<'_>) -> Result<Hunt, CaseError> {
        hunt::hunt(&*self.0, case, options)
    }
    fn open(&self, case: &Case) -> Result<Box<dyn Session>, CaseError> {
        let mut session = self.begin(case)?;
        session.complete();
        Ok(session)
    }
    fn tell(
        &self,
        case: &Case,
        wants: &dyn Fn(u64, &Mark) -> bool,
        hear: &mut dyn FnMut(Row),
    ) -> Result<Header, CaseError> {
        Ok(live::tell(&*self.0, case, false, wants, hear)?.header)
    }
    fn illustrate(
        &self,
        case: &Case,
        wants: &dyn Fn(u64, &Mark) -> bool,
        hear: &mut dyn FnMut(Row),
    ) -> Result<Illustration, CaseError> {
        live::tell(&*self.0, case, true, wants, hear)
    }
    fn begin(&self, case: &Case) -> Result<Box<dyn Session>, CaseError> {
        let mut session = LiveSession::new(Arc::clone(&self.0), case)?;
        session.replay_verdict.clone_from(&self.1);
        Ok(Box::new(session))
    }
    fn record(
        &self,
        case: &Case,
        source: &Source,
    ) -> Result<Box<dyn Iterator<Item = Line>>, CaseError> {
        let mut recorder = Recorder::new(&*self.0, case, source)?;
        recorder.replay_verdict.clone_from(&self.1);
        Ok(Box::new(recorder))
    }
    fn history(&self, case: &Case) -> Result<Vec<Record>, CaseError> {
        history_of(&*self.0, case)
    }
}
