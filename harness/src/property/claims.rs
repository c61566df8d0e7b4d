//! Makes a property test the definition of a protocol, so that everything that runs, shrinks and shows protocols also
//! works on it.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use proptest::strategy::{Strategy, ValueTree as _};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use serde_json::Value as Json;

use orrery_run::checks::Scoped;
use orrery_run::histories::model::Judge;
use orrery_run::histories::{Judgement, MODELS, Reads};
use orrery_run::protocol::{
    ConfigOf, Definition, NodeKind, OperationOf, TestSettings, Testable, Watch, read_operation,
};
use orrery_run::spec::{Case, Stated};
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::client::{Completion, Generator};
use orrery_sim::erased::{AnyConfig, AnyNode, MemberType};
use orrery_sim::ledger::Family;
use orrery_sim::random::{Domain, Draw, Randomness, StreamId};
use orrery_sim::registration::{FaultModel, Workload};
use orrery_sim::{Bug, Duration, Monitor, Monitors, NodeId, Panel, World};

use super::faults::{self, Faults};
use super::groups::Design;
use super::monitors::{ClaimWatch, Holds, Watched};
use super::watchdog::Watchdog;

/// Draws a part of a case.
pub(super) type Drawn = Arc<dyn Fn(&mut Case, &mut Draw<'_>) + Send + Sync>;
/// Draws an operation.
type Operations<N> = Arc<dyn Fn(&mut Draw<'_>) -> OperationOf<N> + Send + Sync>;
/// Draws a configuration.
type Configs<N> = Arc<dyn Fn(&mut Draw<'_>) -> ConfigOf<N> + Send + Sync>;
/// Changes the configuration of a node.
pub(super) type Configure<N> = Arc<dyn Fn(NodeId, &mut ConfigOf<N>) + Send + Sync>;

/// The first stream for draws of strategies. The swarm uses the streams before it.
const STREAMS: u32 = 1 << 10;

/// The parameter that stands for a drawn configuration, because no configuration can be read from a case.
pub(super) const CONFIG_SEED: &str = "config_seed";
/// The parameter that shows it to people.
const CONFIG: &str = "config";

/// The properties of nodes of type `N`.
#[derive(Clone)]
pub(super) struct Claims<N: Testable> {
    pub name: &'static str,
    /// The case of the test, if a command line offers it.
    pub offered: Option<Case>,
    config: ConfigOf<N>,
    pub draw_config: Option<Configs<N>>,
    /// The seed of `config`, if it was drawn.
    config_seed: Option<u64>,
    /// The configuration of upgraded nodes.
    pub upgraded: Option<ConfigOf<N>>,
    /// Changes the configuration of single nodes.
    pub configure: Option<Configure<N>>,
    pub completion: Option<Completion<N::Protocol>>,
    pub never_retries: bool,
    pub stated: Stated,
    /// It has the groups of `design`, once the test is built.
    pub kind: NodeKind,
    pub faults: Faults,
    pub design: Design,
    pub reads: Reads,
    pub outages: Option<Range<Duration>>,
    pub bugs: Vec<Bug>,
    pub operations: Option<Operations<N>>,
    pub drawn: Vec<Drawn>,
    /// The names of the methods that have added a strategy.
    pub drawing_methods: Vec<&'static str>,
    pub monitors: Vec<Arc<dyn Monitor<N> + Sync>>,
    pub model: Option<Arc<dyn Judge<N::Protocol>>>,
    /// The properties that must become true, in every run or in one.
    pub sometimes: Vec<(&'static str, Holds<N>)>,
    pub watchdog: Option<Arc<Watchdog>>,
}

impl<N: Testable> Claims<N> {
    pub(super) fn new(name: &'static str, config: ConfigOf<N>) -> Self {
        Self {
            name,
            config,
            draw_config: None,
            config_seed: None,
            upgraded: None,
            offered: None,
            configure: None,
            completion: None,
            never_retries: false,
            stated: Stated::default(),
            kind: NodeKind::state_machines(),
            faults: faults::all(),
            design: Design::default(),
            reads: Reads::default(),
            outages: None,
            bugs: vec![],
            operations: None,
            drawn: vec![],
            drawing_methods: vec![],
            monitors: vec![],
            model: None,
            sometimes: vec![],
            watchdog: None,
        }
    }

    fn configs(&self, config: &ConfigOf<N>, nodes: u32) -> Vec<ConfigOf<N>> {
        let mut configs = vec![config.clone(); nodes as usize];
        if let Some(configure) = &self.configure {
            NodeId::all(nodes).zip(&mut configs).for_each(|(id, config)| configure(id, config));
        }
        configs
    }
}

/// Generates a value from a strategy, using the next words of a stream. Panics if the strategy rejects almost
/// everything.
pub(super) fn drawn<S: Strategy>(strategy: &S, draw: &mut Draw<'_>) -> S::Value {
    let words = [draw.bits(), draw.bits(), draw.bits(), draw.bits()];
    let seed: Vec<u8> = words.into_iter().flat_map(u64::to_le_bytes).collect();
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed);
    let mut runner = TestRunner::new_with_rng(Config::with_cases(1), rng);
    match strategy.new_tree(&mut runner) {
        Ok(tree) => tree.current(),
        Err(reason) => panic!("a strategy of the test gives no value: {reason}"),
    }
}

/// A placeholder workload. The operations come from a strategy instead.
pub(super) const fn any_workload() -> Workload {
    Workload { keys: 1, mix: BTreeMap::new() }
}

impl<N: Testable> Definition<N> for Claims<N> {
    fn with(&self, parameters: &Json) -> Result<Arc<dyn Definition<N>>, String> {
        let mut parameters = parameters.as_object().cloned().unwrap_or_default();
        let mut claims = self.clone();
        if let Some(draw_config) = &self.draw_config
            && let Some(seed) = parameters.remove(CONFIG_SEED)
        {
            parameters.remove(CONFIG);
            let seed = seed.as_u64().ok_or(format!("`{CONFIG_SEED}` is a whole number"))?;
            let stream = StreamId::new(Domain::Config, STREAMS, 0);
            claims.config = draw_config(&mut Randomness::new(seed).at(stream, 0));
            claims.config_seed = Some(seed);
        }
        if !self.design.is_empty() {
            claims.design = self.design.with_counts(&parameters.into())?;
            claims.kind = self.kind.clone().with_groups(claims.design.groups(&self.faults));
        } else if self.offered.is_some() && !parameters.is_empty() {
            return Err("a test has no parameters: add another test with that configuration".into());
        }
        Ok(Arc::new(claims))
    }
    fn parameters(&self) -> Result<Json, String> {
        let mut parameters = self.design.counts();
        if let Some(seed) = self.config_seed {
            // A map with keys that are no text has no JSON.
            let config = serde_json::to_value(&self.config);
            parameters[CONFIG] = config.unwrap_or_else(|_| format!("{:?}", self.config).into());
            parameters[CONFIG_SEED] = seed.into();
        }
        Ok(parameters)
    }
    fn parameters_schema(&self) -> Json {
        self.design.schema()
    }
    fn name(&self) -> &'static str {
        self.name
    }
    fn summary(&self) -> &'static str {
        "under test"
    }
    fn bugs(&self) -> &[Bug] {
        &self.bugs
    }
    fn set_up(&self, nodes: u32) -> Result<Vec<ConfigOf<N>>, String> {
        self.design.check_node_count(nodes)?;
        Ok(self.configs(&self.config, nodes))
    }
    fn node_kind(&self) -> NodeKind {
        self.kind.clone()
    }
    fn assign_types(&self, configs: &mut [AnyConfig]) {
        MemberType::assign(&self.design.types(), self.kind.groups(), configs);
    }
    fn set_up_upgraded(&self, nodes: u32) -> Result<Vec<ConfigOf<N>>, String> {
        self.design.check_node_count(nodes)?;
        Ok(self.configs(self.upgraded.as_ref().ok_or("the test has no `.upgrade_to`")?, nodes))
    }
    fn monitors(&self, _: u32) -> Box<dyn Panel<N>> {
        let mut monitors = vec![];
        for (index, monitor) in self.monitors.iter().enumerate() {
            let mut monitor: Box<dyn Monitor<N>> = Box::new(Watched(monitor.copy()));
            if let Some(group) = self.design.group_of_monitor(index) {
                monitor = Box::new(Scoped::new(group, monitor).expect("a test has few names"));
            }
            monitors.push(monitor);
        }
        Box::new(monitors.into_iter().collect::<Monitors<N>>())
    }
    fn operation(&self, written: &Json) -> Result<OperationOf<N>, String> {
        read_operation(written).or_else(|error| {
            // TOML has no null, so a file may have an operation as JSON in a string.
            written.as_str().and_then(|text| serde_json::from_str(text).ok()).ok_or(error)
        })
    }
    fn generator(&self, workload: &Workload) -> Result<Generator<OperationOf<N>>, String> {
        let has_mix_of_file = self.offered.is_some() && !workload.mix.is_empty();
        match self.operations.clone() {
            Some(operations) if !has_mix_of_file => {
                Ok(Arc::new(move |_, _, draw| Some(operations(draw))))
            }
            _ => workload.generator().map_err(|problem| {
                format!("{problem}; for other operations, give the test a strategy with `.clients`")
            }),
        }
    }
    fn completion(&self) -> Option<Completion<N::Protocol>> {
        self.completion.clone()
    }
    fn is_property_test(&self) -> bool {
        true
    }
    fn test_settings(&self) -> TestSettings {
        let has_own_swarm = self.drawing_methods.contains(&"swarm");
        TestSettings {
            never_retries: self.never_retries,
            outages: self.outages.clone(),
            reads: self.reads.clone(),
            has_own_swarm,
            stated: (!has_own_swarm).then_some(self.stated),
            down_at_most: self.faults.stated_limit(),
            watch_call: self.watchdog.as_ref().map(Watchdog::for_exploration),
            ..TestSettings::default()
        }
    }
    fn test_case(&self) -> Option<&Case> {
        self.offered.as_ref()
    }
    fn models(&self) -> Vec<String> {
        let names = self.model.iter().map(|model| model.name());
        names.filter(|name| !MODELS.contains(&name.as_str())).collect()
    }
    fn entries(&self, nodes: u32) -> Vec<NodeId> {
        self.design.entries(self.kind.groups(), nodes)
    }
    fn fault_model(&self, nodes: u32) -> FaultModel {
        let mut model = self.design.fault_model(&self.faults, nodes);
        // A saved failure with a late retry refutes nothing once the clients no longer retry.
        if self.never_retries {
            model.families.retain(|family| *family != Family::LostResponse);
        }
        model
    }
    fn is_core(&self, nodes: u32, set: &[NodeId]) -> bool {
        self.design.is_core(&self.faults, nodes, set)
    }

    fn draw(&self, case: &mut Case) {
        let randomness = Randomness::new(case.seed);
        for (stream, drawn) in (STREAMS..).zip(&self.drawn) {
            drawn(case, &mut randomness.at(StreamId::new(Domain::Config, stream, 0), 0));
        }
    }

    fn prepare(&self, case: &Case, world: &mut World<AnyNode>) {
        world.limit_pauses();
        if let Some(watchdog) = &self.watchdog {
            world.watch_calls(watchdog.watcher(case.seed));
        }
    }

    fn linearizable(
        &self,
        name: &str,
        history: HistoryRef<'_, N::Protocol>,
    ) -> Option<Result<Judgement, String>> {
        self.model.as_ref().filter(|model| model.name() == name)?.judge(history)
    }

    fn find_nonlinearizable(
        &self,
        name: &str,
        history: HistoryRef<'_, N::Protocol>,
    ) -> Option<Result<Judgement, String>> {
        self.model.as_ref().filter(|model| model.name() == name)?.find_nonlinearizable(history)
    }

    fn watch(&self, name: &str) -> Option<Box<dyn Watch<N>>> {
        let (name, holds) = self.sometimes.iter().find(|(claim, _)| *claim == name)?;
        Some(Box::new(ClaimWatch::new(name, Arc::clone(holds))))
    }
}
