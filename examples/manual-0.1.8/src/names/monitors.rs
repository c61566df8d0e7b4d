// Monitors and registrations.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::nodes::{Op, Sample, Server};
use super::sim::client::Generator;
use super::sim::ledger::Family;
use super::sim::monitor::{Conformance, MonitorState, Monitors, Panel};
use super::sim::registration::{FaultModel, NoteEntry, Statistic, Workload};
use super::sim::{
    Bug, Changes, Difficulty, Duration, Monitor, NodeId, NodeSummary, Registration, Step,
    Summarize, Violation, Vocabulary, WorldRef,
};

#[derive(Clone, Serialize)]
pub struct Watch;

impl Monitor<Server> for Watch {
    fn name(&self) -> &'static str {
        "Watch"
    }

    fn depends_on(&self) -> Changes {
        Changes::number(0).and(Changes::MILESTONES).and(Changes::DISK).and(Changes::RESTARTS)
    }

    fn after(&mut self, step: &Step<Sample>, world: WorldRef<'_, Server>) -> Result<(), Violation> {
        let node: NodeId = step.handled_by.unwrap_or(NodeId(1));
        let _: Vec<u32> = step.notes.iter().copied().collect();
        let _: u32 = world.incarnation(node);
        let _: Option<&Server> = world.node(node);
        let _: Vec<(NodeId, &Server)> = world.up().collect();
        let facts = vec![format!("at {}", step.when())];
        Err(Violation { rule: "Watch", source: "a paper", facts, nodes: vec![node] })
    }

    fn finish(&mut self, _world: WorldRef<'_, Server>) -> Result<(), Violation> {
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Server>) -> Option<String> {
        None
    }

    fn remark(&self) -> Option<String> {
        None
    }

    fn is_assertion(&self) -> bool {
        Changes::ALL.meets(Changes::NONE)
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![]
    }
}

fn panel() -> Vec<&'static str> {
    let monitors: Monitors<Server> = Whole::monitors(&Parameters, 3).into_iter().collect();
    monitors.names()
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Parameters;

/// A registration with only what it needs.
pub struct Least;

impl Registration for Least {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "least";

    fn set_up(_parameters: &Parameters, nodes: u32) -> Result<Vec<bool>, String> {
        Ok(vec![true; nodes as usize])
    }
}

struct Whole;

impl Registration for Whole {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "whole";
    const SUMMARY: &'static str = "all that the manual shows";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary { roles: &["leader"], ..Vocabulary::EMPTY });
    const BUGS: &'static [Bug] = &[Bug {
        id: "W1",
        summary: "forgets",
        breaks: &["Watch"],
        source: "a paper",
        difficulty: Difficulty::Easy,
        found_by: &["whole/chaos"],
    }];
    const PROBES: &'static [&'static str] = &["rare"];
    const MOMENTS: &'static [&'static str] = &["become leader"];
    const ADMINISTRATIVE: &'static [&'static str] = &["Add"];
    const STATISTICS: &'static [Statistic] =
        &[Statistic { name: "notes", scale: 1, unit: "", about: "all notes" }];
    const SUMMARIZE: Option<Summarize<Server>> = Some(|server, _journal| {
        let summary: NodeSummary = [server.log.len() as u64, 0, 0, 0, 0];
        Some(summary)
    });

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<bool>, String> {
        Least::set_up(parameters, nodes)
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
        vec![Box::new(Watch)]
    }

    fn statistics(_world: WorldRef<'_, Server>, notes: &[NoteEntry<Sample>]) -> Vec<Option<i64>> {
        vec![notes.last().map(|entry| i64::from(entry.note))]
    }

    fn describe_outcome(_world: WorldRef<'_, Server>, _notes: &[NoteEntry<Sample>]) -> Vec<String> {
        vec![]
    }

    fn generator(_workload: &Workload) -> Result<Generator<Op>, String> {
        Ok(Arc::new(|_, _, _| Some(Op::Read)))
    }

    fn entries(_parameters: &Parameters, _nodes: u32) -> Vec<NodeId> {
        vec![NodeId(1)]
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        let families = Family::CRASH_RECOVERY.to_vec();
        FaultModel { families, down_at_most: nodes, drift_ppb: 0, bears_harsh: true }
    }

    fn message_lifetime(_parameters: &Parameters) -> Option<Duration> {
        None
    }

    fn is_core(_parameters: &Parameters, _nodes: u32, _set: &[NodeId]) -> bool {
        true
    }
}
