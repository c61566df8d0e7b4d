//! The protocol `linux`, as the harness knows it.

use std::sync::Arc;

use orrery_maelstrom::Test;
use orrery_run::histories::Judgement;
use orrery_run::notation::Notation;
use orrery_run::protocol::host::Host;
use orrery_run::protocol::{Definition, NodeKind, TestSettings};
use orrery_run::spec::Case;
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::client::{Completion, Generator};
use orrery_sim::registration::{FaultModel, Workload};
use orrery_sim::{Monitor, Monitors, NodeId, Panel};
use serde_json::Value as Json;

use super::host::{Run, connect};
use super::node::{LinuxNode, Sockets, printed_line};
use super::parameters::Parameters;
use super::verdict::ProgramsDoNotFail;
use crate::body::Body;
use crate::clients;
use crate::definition::NODES;
use crate::host::Shared;
use crate::member::Config;
use crate::monitors::ElectionSafety;

#[derive(Default)]
pub(super) struct Machines {
    pub shared: Arc<Shared>,
    pub parameters: Parameters,
    /// Present once the definition is [prepared](Host::prepare) for a run.
    pub run: Option<Arc<Run>>,
}

impl Machines {
    pub(super) fn test(&self) -> Option<&Test> {
        self.run.as_ref()?.judges.test.as_ref()
    }
}

impl Definition<LinuxNode> for Machines {
    fn with(&self, parameters: &Json) -> Result<Arc<dyn Definition<LinuxNode>>, String> {
        let parameters = Parameters::read(parameters)?;
        Ok(Arc::new(Self { shared: Arc::clone(&self.shared), parameters, run: None }))
    }
    fn parameters(&self) -> Result<Json, String> {
        self.parameters.to_json()
    }
    fn parameters_schema(&self) -> Json {
        Parameters::schema()
    }
    fn name(&self) -> &'static str {
        "linux"
    }
    fn summary(&self) -> &'static str {
        "an unchanged Linux program, with simulated sockets, threads and files"
    }
    fn is_measured(&self, _note: &Body) -> bool {
        false
    }

    fn notation(&self) -> Notation {
        Notation::RUST.with_printed_lines(|note| printed_line(note.get()))
    }

    fn node_kind(&self) -> NodeKind {
        self.parameters.node_kind()
    }

    fn set_up(&self, nodes: u32) -> Result<Vec<Config<Run>>, String> {
        self.parameters.common.check_node_count(nodes)?;
        if nodes > NODES {
            return Err(format!("{nodes} machines are too many for a run: write at most {NODES}"));
        }
        let Some(run) = &self.run else { return Ok(vec![]) };
        Ok((1..=nodes).map(|number| Config { number, run: Arc::clone(run) }).collect())
    }

    fn monitors(&self, _nodes: u32) -> Box<dyn Panel<LinuxNode>> {
        let mut monitors: Vec<Box<dyn Monitor<LinuxNode>>> = vec![Box::new(ProgramsDoNotFail)];
        monitors
            .extend(ElectionSafety::of(self.run.as_ref().map(|run| &run.judges), &self.groups()));
        Box::new(monitors.into_iter().collect::<Monitors<_>>())
    }

    fn operation(&self, written: &Json) -> Result<Body, String> {
        clients::request(self.run.as_ref().and_then(|run| run.judges.test_of(written)), written)
    }

    fn generator(&self, workload: &Workload) -> Result<Generator<Body>, String> {
        clients::generator(self.test().cloned(), &self.parameters.common, workload)
    }

    fn completion(&self) -> Option<Completion<Sockets>> {
        clients::completion(self.test(), self.parameters.common.from_replies.as_ref())
    }

    fn test_settings(&self) -> TestSettings {
        TestSettings::of_traced_programs()
    }

    fn fault_model(&self, nodes: u32) -> FaultModel {
        self.parameters.fault_model(nodes)
    }

    fn is_core(&self, nodes: u32, set: &[NodeId]) -> bool {
        let missing = nodes.saturating_sub(set.len() as u32);
        self.parameters.common.is_core(nodes, set)
            && self.parameters.down_at_most.is_none_or(|limit| missing <= limit)
    }

    /// The faults of a swarm depend on the kind of the links.
    fn draw(&self, case: &mut Case) {
        connect(&mut case.links);
    }

    fn linearizable(
        &self,
        model: &str,
        history: HistoryRef<'_, Sockets>,
    ) -> Option<Result<Judgement, String>> {
        clients::unfit_reply(model, history).map(Err)
    }

    fn host(&self) -> Option<&dyn Host> {
        Some(self)
    }
}
