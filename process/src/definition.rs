//! The protocol `process`, as the harness knows it.

use std::sync::Arc;

use orrery_maelstrom::Test;
use orrery_run::histories::Judgement;
use orrery_run::notation::Notation;
use orrery_run::protocol::host::Host;
use orrery_run::protocol::{Codec, Definition, NodeKind};
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::client::{Completion, Generator};
use orrery_sim::registration::{FaultModel, NoteEntry, Statistic, Workload};
use orrery_sim::{Monitor, Monitors, NodeId, Panel, WorldRef};
use serde_json::Value as Json;

use crate::body::Body;
use crate::clients;
use crate::host::Shared;
use crate::libraries::Library;
use crate::member::{Config, Lines, Member, Run};
use crate::monitors::{ElectionSafety, NodeProtocol};
use crate::parameters::Parameters;

/// The most processes in a run. Each takes several of the 1,024 files that a program may usually open.
pub(crate) const NODES: u32 = 100;

const STATISTICS: [Statistic; 4] = [
    Statistic {
        name: "msgs_per_op",
        scale: 100,
        unit: "",
        about: "messages between nodes and services for each operation, reads included",
    },
    Statistic {
        name: "stable_latency_p50",
        scale: 1_000_000,
        unit: "ms",
        about: "half of the added values were in every read after this time",
    },
    Statistic {
        name: "stable_latency_max",
        scale: 1_000_000,
        unit: "ms",
        about: "all added values were in every read after this time",
    },
    Statistic {
        name: "lag_max",
        scale: 1_000_000,
        unit: "ms",
        about: "a run in real time was at most this far behind the clock",
    },
];

#[derive(Clone, Default)]
pub(crate) struct Processes {
    pub shared: Arc<Shared>,
    pub parameters: Parameters,
    /// Present once the definition is [prepared](Host::prepare) for a run.
    pub run: Option<Arc<Run>>,
}

impl Processes {
    pub(crate) fn test(&self) -> Option<&Test> {
        self.run.as_ref()?.judges.test.as_ref()
    }
}

impl Definition<Member> for Processes {
    fn with(&self, parameters: &Json) -> Result<Arc<dyn Definition<Member>>, String> {
        let (shared, parameters) = (Arc::clone(&self.shared), Parameters::read(parameters)?);
        if let Some(group) = parameters.groups.iter().find(|group| group.supervisor.is_some()) {
            let name = &group.name;
            return Err(format!(
                "`{name}` has a `supervisor`, but only the machines of `linux` do"
            ));
        }
        Ok(Arc::new(Self { shared, parameters, run: None }))
    }
    fn parameters(&self) -> Result<Json, String> {
        serde_json::to_value(&self.parameters).map_err(|error| error.to_string())
    }
    fn parameters_schema(&self) -> Json {
        schemars::schema_for!(Parameters).to_value()
    }
    fn name(&self) -> &'static str {
        "process"
    }
    fn summary(&self) -> &'static str {
        "a program in any language, which reads and writes Maelstrom's JSON lines"
    }
    fn statistics(&self) -> &'static [Statistic] {
        &STATISTICS
    }
    fn notation(&self) -> Notation {
        match &self.run {
            Some(run) if self.parameters.lab_part().is_none() => {
                run.programs[0].command.library().map_or(Notation::JSON, Library::notation)
            }
            _ => Notation::JSON,
        }
    }

    fn node_kind(&self) -> NodeKind {
        let kind = NodeKind::programs().with_groups(self.parameters.node_groups());
        if self.parameters.lab_part().is_some() { kind.with_own_tester() } else { kind }
    }

    fn resize_group(&self, parameters: &mut Json, group: &str, count: u32) {
        crate::groups::resize(parameters, group, count);
    }

    fn set_up(&self, nodes: u32) -> Result<Vec<Config>, String> {
        self.parameters.check_node_count(nodes)?;
        if NODES < nodes {
            return Err(format!("{nodes} processes are too many for a run: write at most {NODES}"));
        }
        if let Some(part) = self.parameters.lab_part() {
            part.check_cluster(nodes, &self.parameters.config_of(NodeId(1)))?;
        }
        let Some(run) = &self.run else { return Ok(vec![]) };
        if let Some(part) = self.parameters.lab_part() {
            part.check_folder(&run.programs[0].command.launch.command[0])?;
        }
        let numbers = 1..=nodes + u32::from(run.names.has_services);
        Ok(numbers.map(|number| Config { number, run: Arc::clone(run) }).collect())
    }

    fn monitors(&self, _nodes: u32) -> Box<dyn Panel<Member>> {
        if let Some(part) = self.parameters.lab_part() {
            let mut monitors = part.monitors(&self.parameters.config_of(NodeId(1)));
            monitors.push(Box::new(NodeProtocol::default()));
            return Box::new(monitors.into_iter().collect::<Monitors<_>>());
        }
        let mut monitors: Vec<Box<dyn Monitor<Member>>> = vec![Box::new(NodeProtocol::default())];
        monitors
            .extend(ElectionSafety::of(self.run.as_ref().map(|run| &run.judges), &self.groups()));
        Box::new(monitors.into_iter().collect::<Monitors<_>>())
    }

    fn measure(
        &self,
        world: WorldRef<'_, Member>,
        _notes: &mut dyn Iterator<Item = NoteEntry<Lines>>,
    ) -> Vec<Option<i64>> {
        let counters = world.counters();
        let messages = (100 * counters.total().sent).checked_div(counters.invoked);
        let of_test = |test: &Test| test.stable_latencies(&clients::operations(world.history()));
        let latencies = self.test().map(of_test).unwrap_or_default();
        let lag = self.run.as_ref().and_then(|run| run.lag.get()).map(|lag| lag.as_nanos());
        let values =
            [messages.as_ref(), latencies.get(latencies.len() / 2), latencies.last(), lag.as_ref()];
        values.map(|value| Some(value?.cast_signed())).to_vec()
    }

    fn is_measured(&self, _note: &Body) -> bool {
        false
    }

    fn operation(&self, written: &Json) -> Result<Body, String> {
        clients::request(self.run.as_ref().and_then(|run| run.judges.test_of(written)), written)
    }

    fn generator(&self, workload: &Workload) -> Result<Generator<Body>, String> {
        clients::generator(self.test().cloned(), &self.parameters, workload)
    }

    fn completion(&self) -> Option<Completion<Lines>> {
        clients::completion(self.test(), self.parameters.from_replies.as_ref())
    }

    fn fault_model(&self, nodes: u32) -> FaultModel {
        self.parameters.fault_model(nodes)
    }

    fn is_core(&self, nodes: u32, set: &[NodeId]) -> bool {
        self.parameters.is_core(nodes, set)
    }

    fn linearizable(
        &self,
        model: &str,
        history: HistoryRef<'_, Lines>,
    ) -> Option<Result<Judgement, String>> {
        clients::unfit_reply(model, history).map(Err)
    }

    fn host(&self) -> Option<&dyn Host> {
        Some(self)
    }

    fn codec(&self) -> Option<Codec> {
        Some(crate::transfer::codec())
    }
}
