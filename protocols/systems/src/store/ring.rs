//! A ring with tunable quorums and siblings. The nodes and invariants are those of
//! [`orrery_protocols::dynamo`]. This registration measures what a choice of R and W costs: stale reads and refused
//! operations.

use orrery_protocols::dynamo::staleness::StaleReads;
use orrery_protocols::dynamo::{Dynamo, Operation, Parameters, Server};
use orrery_protocols::shared::kit::decimal;
use orrery_sim::client::Generator;
use orrery_sim::registration::{Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Monitor, Registration, Topology, Vocabulary, WorldRef};

use crate::numbers::ratio_down;

/// The registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ring;

impl Registration for Ring {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "quorum-ring";
    const SUMMARY: &'static str = "tunable quorums on the Dynamo store, with their cost";
    const VOCABULARY: Option<Vocabulary> = Dynamo::VOCABULARY;
    const BUGS: &'static [Bug] = &[];
    const PROBES: &'static [&'static str] = Dynamo::PROBES;
    const STATISTICS: &'static [Statistic] = &[
        decimal("stale", "reads that missed a write which was acknowledged before they began"),
        super::SUCCEEDED,
    ];
    const INVARIANTS: &'static [(&'static str, &'static str)] = Dynamo::INVARIANTS;

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        Dynamo::set_up(parameters, nodes)
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
        Dynamo::monitors(parameters, nodes)
    }

    fn measure(world: WorldRef<'_, Server>, notes: &[NoteEntry<Dynamo>]) -> Measurements {
        let StaleReads { stale, reads, .. } = StaleReads::of(notes);
        vec![("stale", ratio_down(stale, reads)), ("succeeded", super::succeeded(world))]
    }

    fn describe_outcome(world: WorldRef<'_, Server>, notes: &[NoteEntry<Dynamo>]) -> Vec<String> {
        Dynamo::describe_outcome(world, notes)
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        Dynamo::generator(workload)
    }
}
