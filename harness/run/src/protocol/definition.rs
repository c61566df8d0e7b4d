//! The definition of a protocol as a value: everything that the harness needs to know about it. Both a [`Registration`]
//! with its parameters and a property test provide one. Runs, sessions, recordings and shrinking know a protocol only
//! by its definition.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use orrery_sim::base::{Base, Wait};
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::buggify::Site;
use orrery_sim::client::{Completion, Generator};
use orrery_sim::erased::{self, AnyConfig, AnyData, AnyNode, AnyProtocol};
use orrery_sim::groups::Groups;
use orrery_sim::registration::{
    FaultModel, Membership, NoteEntry, Registration, Statistic, Workload,
};
use orrery_sim::{
    Bug, Conformance, Duration, Monitors, Node, NodeId, Panel, Protocol, SimTime, Summarize,
    Vocabulary, World, WorldRef,
};

use crate::histories::history::Judgement;
use crate::histories::model::Judge;
use crate::notation::Notation;
pub(crate) use crate::protocol::codec::Codec;
use crate::protocol::host::Host;
#[doc(hidden)]
pub(crate) use crate::protocol::info::ProtocolInfo;
pub(crate) use crate::protocol::node_kind::NodeKind;
use crate::protocol::optional;
use crate::protocol::pilot::Pilots;
pub(crate) use crate::protocol::test_settings::TestSettings;
use crate::spec::case::Case;

/// A node that can be run, copied and inspected. Implemented for every node with `Clone`, without interior mutability,
/// and with deserializable operations.
pub trait Testable:
    Node<Protocol: Protocol<Operation: DeserializeOwned>> + Clone + Send + Sync + 'static
{
}

impl<N> Testable for N where
    N: Node<Protocol: Protocol<Operation: DeserializeOwned>> + Clone + Send + Sync + 'static
{
}

/// The configuration of a node.
pub type ConfigOf<N> = <<N as Node>::Protocol as Protocol>::Config;
/// The operations of a node's clients.
pub type OperationOf<N> = <<N as Node>::Protocol as Protocol>::Operation;

/// A protocol with its parameters decided. Its methods are not called while a run executes, so they do not slow it
/// down.
pub trait Definition<N: Node = AnyNode>: Send + Sync + 'static {
    /// The same protocol with other parameters.
    ///
    /// # Errors
    /// What is wrong with them.
    fn with(&self, parameters: &Json) -> Result<Arc<dyn Definition<N>>, String>;
    /// All parameters, including defaults.
    ///
    /// # Errors
    /// If they cannot be serialized.
    fn parameters(&self) -> Result<Json, String>;
    /// Their JSON Schema.
    fn parameters_schema(&self) -> Json;

    /// As [`Registration::NAME`].
    fn name(&self) -> &'static str;
    /// As [`Registration::SUMMARY`].
    fn summary(&self) -> &'static str;
    /// As [`Registration::BUGS`].
    fn bugs(&self) -> &[Bug] {
        &[]
    }
    /// The names that it declares. The method of the same name returns each part, unless a definition has its own.
    #[doc(hidden)]
    fn info(&self) -> ProtocolInfo {
        ProtocolInfo::default()
    }
    /// As [`Registration::PROBES`].
    fn probes(&self) -> &'static [&'static str] {
        self.info().probes
    }
    /// As [`Registration::SITES`].
    fn sites(&self) -> &'static [Site] {
        self.info().sites
    }
    /// As [`Registration::MOMENTS`].
    fn moments(&self) -> &'static [&'static str] {
        self.info().moments
    }
    /// As [`Registration::VOCABULARY`], completed by the names that other constants declare.
    fn vocabulary(&self) -> Option<Vocabulary> {
        self.info().vocabulary
    }
    /// How the language of its nodes writes values.
    #[doc(hidden)]
    fn notation(&self) -> Notation {
        Notation::RUST
    }
    /// As [`Registration::ADMINISTRATIVE`].
    fn administrative(&self) -> &'static [&'static str] {
        self.info().administrative
    }
    /// As [`Registration::STATISTICS`].
    fn statistics(&self) -> &'static [Statistic] {
        self.info().statistics
    }

    /// As [`Registration::set_up`].
    ///
    /// # Errors
    /// If the parameters contradict each other.
    fn set_up(&self, nodes: u32) -> Result<Vec<ConfigOf<N>>, String>;
    /// The configurations of nodes that are upgraded to these parameters.
    #[doc(hidden)]
    fn set_up_upgraded(&self, nodes: u32) -> Result<Vec<ConfigOf<N>>, String> {
        self.set_up(nodes)
    }
    /// What its nodes can do, and what that costs.
    fn node_kind(&self) -> NodeKind {
        if self.host().is_some() { NodeKind::programs() } else { NodeKind::state_machines() }
    }
    /// As [`NodeKind::groups`].
    #[doc(hidden)]
    fn groups(&self) -> Groups {
        self.node_kind().groups().clone()
    }
    /// Writes into `parameters` that a group has so many nodes.
    #[doc(hidden)]
    fn resize_group(&self, parameters: &mut Json, group: &str, count: u32) {
        parameters[group] = count.into();
    }
    /// Gives the configuration of each node the type of its group.
    #[doc(hidden)]
    fn assign_types(&self, _configs: &mut [AnyConfig]) {}
    /// As [`Registration::monitors`].
    fn monitors(&self, nodes: u32) -> Box<dyn Panel<N>>;
    /// As [`Registration::conformance`].
    fn conformance(&self) -> Option<Box<dyn Conformance>> {
        None
    }
    /// As [`Registration::SUMMARIZE`].
    fn summarize(&self) -> Option<Summarize<N>> {
        None
    }
    /// As [`Registration::statistics`].
    fn measure(
        &self,
        _world: WorldRef<'_, N>,
        _notes: &mut dyn Iterator<Item = NoteEntry<N::Protocol>>,
    ) -> Vec<Option<i64>> {
        vec![]
    }
    /// As [`Registration::describe_outcome`].
    fn describe_outcome(
        &self,
        _world: WorldRef<'_, N>,
        _notes: &mut dyn Iterator<Item = NoteEntry<N::Protocol>>,
    ) -> Vec<String> {
        vec![]
    }
    /// As [`Registration::BASE`].
    #[doc(hidden)]
    fn base(&self) -> Option<&'static Base> {
        self.info().base
    }
    /// Orrery does not call it, as it does not call [`Registration::waits`].
    #[doc(hidden)]
    fn waits(
        &self,
        _world: WorldRef<'_, N>,
        _notes: &mut dyn Iterator<Item = NoteEntry<N::Protocol>>,
    ) -> Vec<Wait> {
        vec![]
    }
    /// As [`Registration::parts`].
    fn parts(&self) -> Vec<(String, u32)> {
        vec![]
    }
    /// As [`Registration::PART_STATISTICS`].
    fn part_statistics(&self) -> &'static [Statistic] {
        self.info().part_statistics
    }
    /// As [`Registration::part_statistics`].
    fn measure_parts(&self, _world: WorldRef<'_, N>) -> Vec<Vec<Option<i64>>> {
        vec![]
    }
    /// As [`Registration::is_measured`].
    fn is_measured(&self, _note: &<N::Protocol as Protocol>::Note) -> bool {
        true
    }
    /// Parses an operation as scenarios write it.
    ///
    /// # Errors
    /// If the protocol does not have such an operation: what is wrong with it.
    fn operation(&self, written: &Json) -> Result<OperationOf<N>, String>;
    /// As [`Registration::generator`].
    ///
    /// # Errors
    /// If the workload names an operation that the protocol does not have.
    fn generator(&self, workload: &Workload) -> Result<Generator<OperationOf<N>>, String>;
    /// What completes operations by earlier responses, if they depend on them.
    fn completion(&self) -> Option<Completion<N::Protocol>> {
        None
    }
    /// Whether it is a property test. Its user has named each of its monitors, so a pass needs all of them checked.
    #[doc(hidden)]
    fn is_property_test(&self) -> bool {
        false
    }
    /// What a property test has fixed for all searches.
    #[doc(hidden)]
    fn test_settings(&self) -> TestSettings {
        TestSettings::default()
    }
    /// The case of a property test that a command line offers. Its `protocol` is the type of the nodes, as in saved failures.
    #[doc(hidden)]
    fn test_case(&self) -> Option<&Case> {
        None
    }
    /// As [`Registration::entries`].
    fn entries(&self, nodes: u32) -> Vec<NodeId> {
        NodeId::all(nodes).collect()
    }
    /// As [`Registration::fault_model`].
    fn fault_model(&self, nodes: u32) -> FaultModel;
    /// As [`Registration::message_lifetime`].
    fn message_lifetime(&self) -> Option<Duration> {
        None
    }
    /// As [`Registration::is_core`].
    fn is_core(&self, nodes: u32, set: &[NodeId]) -> bool;
    /// As [`Registration::membership`].
    fn membership(&self, _nodes: u32) -> Option<Box<dyn Membership<N>>> {
        None
    }
    /// As [`Registration::has_core`].
    fn has_core(&self, _world: WorldRef<'_, N>) -> Option<bool> {
        None
    }

    /// Draws what else the seed of `case` decides about its world, in addition to the faults of its swarm.
    fn draw(&self, _case: &mut Case) {}

    /// Sets what no case can say in the world of `case`, before its first event.
    #[doc(hidden)]
    fn prepare(&self, _case: &Case, _world: &mut World<AnyNode>) {}

    /// The name of a parameter that is set and puts records on the disks before the run.
    #[doc(hidden)]
    fn given_parameter(&self) -> Option<&'static str> {
        None
    }

    /// Checks whether the history is linearizable for a model that the definition itself provides; `None` if `model` is
    /// one of [`MODELS`](crate::histories::history::MODELS).
    ///
    /// # Errors
    /// If the model does not know an operation or an output.
    fn linearizable(
        &self,
        _model: &str,
        _history: HistoryRef<'_, N::Protocol>,
    ) -> Option<Result<Judgement, String>> {
        None
    }

    /// Like [`linearizable`](Self::linearizable), but the failure needs only its kind, rule, event and time.
    ///
    /// # Errors
    /// If the model does not know an operation or an output.
    fn find_nonlinearizable(
        &self,
        model: &str,
        history: HistoryRef<'_, N::Protocol>,
    ) -> Option<Result<Judgement, String>> {
        self.linearizable(model, history)
    }

    /// The names of the models that the definition itself provides.
    fn models(&self) -> Vec<String> {
        vec![]
    }

    /// What runs the nodes, if they are programs outside of the simulator.
    fn host(&self) -> Option<&dyn Host> {
        None
    }

    /// How its data travels over real sockets and to real disks, if it can.
    #[doc(hidden)]
    fn codec(&self) -> Option<Codec> {
        None
    }

    /// Recognizes the goal or probe of this name, if a definition has one that no predicate of a scenario can express.
    fn watch(&self, _name: &str) -> Option<Box<dyn Watch<N>>> {
        None
    }
}

/// Watches a run for something.
pub trait Watch<N: Node = AnyNode>: Send {
    /// Tells the watch of a goal its case, with the swarm drawn, before the first event.
    fn begin(&mut self, _case: &Case) {}
    /// Whether it is true after the last event. Only what happened from `since` on counts.
    fn sees(&mut self, world: WorldRef<'_, N>, since: SimTime) -> bool;
    /// Why it was false when it was last asked, if it can say.
    fn reason(&self) -> Option<&str> {
        None
    }
    /// A copy that continues independently.
    fn copy(&self) -> Box<dyn Watch<N>>;
}

impl<N: Node> Clone for Box<dyn Watch<N>> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

/// Parses an operation.
///
/// # Errors
/// If the protocol has no such operation.
pub fn read_operation<O: DeserializeOwned>(written: &Json) -> Result<O, String> {
    serde_json::from_value(written.clone()).map_err(|error| error.to_string())
}

/// The models of a protocol's clients.
pub(crate) type Judges<N> = Vec<Arc<dyn Judge<<N as Node>::Protocol>>>;

/// A registered protocol with its parameters.
struct DefinitionOf<R: Registration>(R::Parameters, Judges<R::Node>, Option<Codec>);

/// The protocol registered by `R`, with its default parameters.
pub fn definition<R: Registration>() -> Arc<dyn Definition<R::Node>> {
    definition_with::<R>(vec![], None)
}

/// The protocol registered by `R`, with its default parameters and with models of its own.
pub fn definition_with<R: Registration>(
    models: Judges<R::Node>,
    codec: Option<Codec>,
) -> Arc<dyn Definition<R::Node>> {
    let parameters = R::Parameters::default();
    Arc::new(DefinitionOf::<R>(parameters, models, codec))
}

impl<R: Registration> DefinitionOf<R> {
    fn with_parameters(&self, parameters: Json) -> Result<Self, String> {
        let read = serde_json::from_value(parameters).map_err(|error| error.to_string())?;
        Ok(Self(read, self.1.clone(), self.2))
    }

    fn given_records(&self, nodes: u32) -> Result<Vec<Vec<AnyData>>, String> {
        if R::given_parameter(&self.0).is_none() {
            return Ok(vec![]);
        }
        let disks = R::given_records(&self.0, nodes)?.into_iter();
        Ok(disks.map(|records| records.into_iter().map(AnyData::new).collect()).collect())
    }
}

impl<R: Registration> Definition<R::Node> for DefinitionOf<R> {
    fn with(&self, parameters: &Json) -> Result<Arc<dyn Definition<R::Node>>, String> {
        // A parameter that accepts any text keeps a word such as "none", so the plain reading comes first.
        let definition = self.with_parameters(parameters.clone()).or_else(|_| {
            let mut parameters = parameters.clone();
            optional::read_nulls(&mut parameters, &self.parameters_schema());
            self.with_parameters(parameters)
        })?;
        Ok(Arc::new(definition))
    }
    fn parameters(&self) -> Result<Json, String> {
        let written = |parameters| serde_json::to_value(parameters).map_err(|it| it.to_string());
        let defaults = R::Parameters::default();
        let mut own = written(&self.0)?;
        optional::mark_nulls(&mut own, &written(&defaults)?);
        Ok(own)
    }
    fn parameters_schema(&self) -> Json {
        schemars::schema_for!(R::Parameters).to_value()
    }
    fn name(&self) -> &'static str {
        R::NAME
    }
    fn summary(&self) -> &'static str {
        R::SUMMARY
    }
    fn bugs(&self) -> &'static [Bug] {
        R::BUGS
    }
    fn info(&self) -> ProtocolInfo {
        ProtocolInfo::of::<R>(&self.0)
    }
    fn set_up(&self, nodes: u32) -> Result<Vec<ConfigOf<R::Node>>, String> {
        self.given_records(nodes)?;
        R::set_up(&self.0, nodes)
    }
    fn given_parameter(&self) -> Option<&'static str> {
        R::given_parameter(&self.0)
    }
    fn prepare(&self, case: &Case, world: &mut World<AnyNode>) {
        // `set_up` has reported any error.
        let disks = self.given_records(case.nodes).unwrap_or_default();
        for (id, records) in NodeId::all(case.nodes).zip(disks) {
            world.give_records(id, records);
        }
    }
    fn monitors(&self, nodes: u32) -> Box<dyn Panel<R::Node>> {
        Box::new(R::monitors(&self.0, nodes).into_iter().collect::<Monitors<_>>())
    }
    fn conformance(&self) -> Option<Box<dyn Conformance>> {
        R::conformance()
    }
    fn summarize(&self) -> Option<Summarize<R::Node>> {
        R::SUMMARIZE
    }
    fn measure(
        &self,
        world: WorldRef<'_, R::Node>,
        notes: &mut dyn Iterator<Item = NoteEntry<<R::Node as Node>::Protocol>>,
    ) -> Vec<Option<i64>> {
        if R::STATISTICS.is_empty() {
            return vec![];
        }
        R::statistics(world, &notes.collect::<Vec<_>>())
    }
    fn describe_outcome(
        &self,
        world: WorldRef<'_, R::Node>,
        notes: &mut dyn Iterator<Item = NoteEntry<<R::Node as Node>::Protocol>>,
    ) -> Vec<String> {
        R::describe_outcome(world, &notes.collect::<Vec<_>>())
    }
    fn is_measured(&self, note: &<<R::Node as Node>::Protocol as Protocol>::Note) -> bool {
        R::is_measured(note)
    }
    fn operation(&self, written: &Json) -> Result<OperationOf<R::Node>, String> {
        read_operation(written)
    }
    fn generator(&self, workload: &Workload) -> Result<Generator<OperationOf<R::Node>>, String> {
        R::generator(workload)
    }
    fn entries(&self, nodes: u32) -> Vec<NodeId> {
        R::entries(&self.0, nodes)
    }
    fn fault_model(&self, nodes: u32) -> FaultModel {
        R::fault_model(&self.0, nodes)
    }
    fn message_lifetime(&self) -> Option<Duration> {
        R::message_lifetime(&self.0)
    }
    fn is_core(&self, nodes: u32, set: &[NodeId]) -> bool {
        R::is_core(&self.0, nodes, set)
    }
    fn parts(&self) -> Vec<(String, u32)> {
        R::parts(&self.0)
    }
    fn measure_parts(&self, world: WorldRef<'_, R::Node>) -> Vec<Vec<Option<i64>>> {
        R::part_statistics(world)
    }
    fn membership(&self, nodes: u32) -> Option<Box<dyn Membership<R::Node>>> {
        R::membership(&self.0, nodes)
    }
    fn has_core(&self, world: WorldRef<'_, R::Node>) -> Option<bool> {
        R::has_core(world)
    }
    fn codec(&self) -> Option<Codec> {
        self.2
    }
    fn models(&self) -> Vec<String> {
        self.1.iter().map(|model| model.name()).collect()
    }
    fn linearizable(
        &self,
        model: &str,
        history: HistoryRef<'_, <R::Node as Node>::Protocol>,
    ) -> Option<Result<Judgement, String>> {
        self.1.iter().find(|judge| judge.name() == model)?.judge(history)
    }
    fn find_nonlinearizable(
        &self,
        model: &str,
        history: HistoryRef<'_, <R::Node as Node>::Protocol>,
    ) -> Option<Result<Judgement, String>> {
        self.1.iter().find(|judge| judge.name() == model)?.find_nonlinearizable(history)
    }
}

/// The definition without the type `N`, for all code that knows a protocol as a value. That code is compiled only once.
pub fn erased<N: Testable>(definition: Arc<dyn Definition<N>>) -> Arc<dyn Definition> {
    Arc::new(AnyDefinition(definition, Pilots::default()))
}

/// The definitions with other parameters share its pilots.
struct AnyDefinition<N: Node>(Arc<dyn Definition<N>>, Pilots);

impl<N: Testable> AnyDefinition<N> {
    fn erase(&self, configs: Vec<ConfigOf<N>>) -> Vec<AnyConfig> {
        let mut erased: Vec<AnyConfig> = configs.into_iter().map(AnyConfig::new::<N>).collect();
        self.0.assign_types(&mut erased);
        erased
    }
}

struct AnyMembership<N: Node>(Box<dyn Membership<N>>);

impl<N: Testable> Membership<AnyNode> for AnyMembership<N> {
    fn record(&mut self, id: NodeId, note: &AnyData, world: WorldRef<'_, AnyNode>) {
        self.0.record(id, note.get(), world.known());
    }
    fn has_core(&self, world: WorldRef<'_, AnyNode>) -> bool {
        self.0.has_core(world.known())
    }
    fn copy(&self) -> Box<dyn Membership<AnyNode>> {
        Box::new(Self(self.0.copy()))
    }
}

impl<N: Testable> Definition for AnyDefinition<N> {
    fn with(&self, parameters: &Json) -> Result<Arc<dyn Definition>, String> {
        let definition = self.0.with(parameters)?;
        Ok(Arc::new(Self(definition, self.1.clone())))
    }
    fn parameters(&self) -> Result<Json, String> {
        self.0.parameters()
    }
    fn parameters_schema(&self) -> Json {
        self.0.parameters_schema()
    }
    fn name(&self) -> &'static str {
        self.0.name()
    }
    fn summary(&self) -> &'static str {
        self.0.summary()
    }
    fn bugs(&self) -> &[Bug] {
        self.0.bugs()
    }
    fn info(&self) -> ProtocolInfo {
        ProtocolInfo::of_definition(&*self.0)
    }
    fn notation(&self) -> Notation {
        self.0.notation()
    }
    fn set_up(&self, nodes: u32) -> Result<Vec<AnyConfig>, String> {
        Ok(self.erase(self.0.set_up(nodes)?))
    }
    fn set_up_upgraded(&self, nodes: u32) -> Result<Vec<AnyConfig>, String> {
        Ok(self.erase(self.0.set_up_upgraded(nodes)?))
    }
    fn node_kind(&self) -> NodeKind {
        self.0.node_kind()
    }
    fn resize_group(&self, parameters: &mut Json, group: &str, count: u32) {
        self.0.resize_group(parameters, group, count);
    }
    fn monitors(&self, nodes: u32) -> Box<dyn Panel> {
        erased::panel(self.0.monitors(nodes), self.0.summarize())
    }
    fn conformance(&self) -> Option<Box<dyn Conformance>> {
        self.0.conformance()
    }
    fn measure(
        &self,
        world: WorldRef<'_, AnyNode>,
        notes: &mut dyn Iterator<Item = NoteEntry<AnyProtocol>>,
    ) -> Vec<Option<i64>> {
        self.0.measure(world.known(), &mut notes.map(|entry| erased::note(&entry)))
    }
    fn describe_outcome(
        &self,
        world: WorldRef<'_, AnyNode>,
        notes: &mut dyn Iterator<Item = NoteEntry<AnyProtocol>>,
    ) -> Vec<String> {
        self.0.describe_outcome(world.known(), &mut notes.map(|entry| erased::note(&entry)))
    }
    fn is_measured(&self, note: &AnyData) -> bool {
        self.0.is_measured(note.get())
    }
    fn operation(&self, written: &Json) -> Result<AnyData, String> {
        self.0.operation(written).map(AnyData::new)
    }
    fn generator(&self, workload: &Workload) -> Result<Generator<AnyData>, String> {
        let generator = self.0.generator(workload)?;
        Ok(Arc::new(move |client, number, draw| generator(client, number, draw).map(AnyData::new)))
    }
    fn is_property_test(&self) -> bool {
        self.0.is_property_test()
    }
    fn test_settings(&self) -> TestSettings {
        TestSettings { pilots: self.1.clone(), ..self.0.test_settings() }
    }
    fn test_case(&self) -> Option<&Case> {
        self.0.test_case()
    }
    fn completion(&self) -> Option<Completion<AnyProtocol>> {
        let completion = self.0.completion()?;
        Some(Completion::new(move |client, operation: AnyData, history| {
            AnyData::new(completion.complete(client, operation.into(), history.known()))
        }))
    }
    fn entries(&self, nodes: u32) -> Vec<NodeId> {
        self.0.entries(nodes)
    }
    fn fault_model(&self, nodes: u32) -> FaultModel {
        self.0.fault_model(nodes)
    }
    fn message_lifetime(&self) -> Option<Duration> {
        self.0.message_lifetime()
    }
    fn is_core(&self, nodes: u32, set: &[NodeId]) -> bool {
        self.0.is_core(nodes, set)
    }
    fn parts(&self) -> Vec<(String, u32)> {
        self.0.parts()
    }
    fn measure_parts(&self, world: WorldRef<'_, AnyNode>) -> Vec<Vec<Option<i64>>> {
        self.0.measure_parts(world.known())
    }
    fn membership(&self, nodes: u32) -> Option<Box<dyn Membership<AnyNode>>> {
        Some(Box::new(AnyMembership(self.0.membership(nodes)?)))
    }
    fn has_core(&self, world: WorldRef<'_, AnyNode>) -> Option<bool> {
        self.0.has_core(world.known())
    }
    fn draw(&self, case: &mut Case) {
        self.0.draw(case);
    }
    fn prepare(&self, case: &Case, world: &mut World<AnyNode>) {
        self.0.prepare(case, world);
    }
    fn given_parameter(&self) -> Option<&'static str> {
        self.0.given_parameter()
    }
    fn linearizable(
        &self,
        model: &str,
        history: HistoryRef<'_, AnyProtocol>,
    ) -> Option<Result<Judgement, String>> {
        self.0.linearizable(model, history.known())
    }
    fn find_nonlinearizable(
        &self,
        model: &str,
        history: HistoryRef<'_, AnyProtocol>,
    ) -> Option<Result<Judgement, String>> {
        self.0.find_nonlinearizable(model, history.known())
    }
    fn models(&self) -> Vec<String> {
        self.0.models()
    }
    fn host(&self) -> Option<&dyn Host> {
        self.0.host()
    }
    fn codec(&self) -> Option<Codec> {
        self.0.codec()
    }
    fn watch(&self, name: &str) -> Option<Box<dyn Watch>> {
        self.0.watch(name).map(|watch| Box::new(Watching(watch)) as _)
    }
}

struct Watching<N: Node>(Box<dyn Watch<N>>);

impl<N: Node> Watch for Watching<N> {
    fn begin(&mut self, case: &Case) {
        self.0.begin(case);
    }
    fn sees(&mut self, world: WorldRef<'_, AnyNode>, since: SimTime) -> bool {
        self.0.sees(world.known(), since)
    }
    fn reason(&self) -> Option<&str> {
        self.0.reason()
    }
    fn copy(&self) -> Box<dyn Watch> {
        Box::new(Self(self.0.copy()))
    }
}
