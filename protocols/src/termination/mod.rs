//! Termination detection: `n1` starts a computation, and must find out when all processes are passive and no work is in
//! transit.
//!
//! **Sources:** each algorithm has a file that names its paper.
//!
//! **System model:** asynchronous; no process crashes, and no message is lost or duplicated. Links may reorder messages.
//! Safra's algorithm needs the links of a ring.

mod dijkstra_scholten;
mod process;
mod safra;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::internal::{Results, of_nodes, seconds};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Duration, DurationRange, Monitor, NodeId, Registration, Step, Topology,
    Vocabulary, WorldRef, protocol,
};

use crate::shared::kit::{
    Eventually, Facts, Invariant, check_durations, count, only_delays, sent, time,
};
use process::{Compute, Message, Note, Process};

/// The process that starts the computation and announces its end.
const INITIATOR: NodeId = NodeId(1);

type Ctx<'a> = Context<'a, Termination>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Termination;

/// An algorithm that detects termination.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// Every message is acknowledged, and the busy processes form a tree.
    DijkstraScholten,
    /// A token on a ring counts the messages in flight.
    Safra,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Parameters {
    /// The algorithm.
    pub algorithm: Algorithm,
    /// How many messages the computation sends in all, each to a random neighbour.
    pub work: u32,
    /// How long an active process computes before it sends a message or becomes passive.
    pub think: DurationRange,
}

impl Default for Parameters {
    fn default() -> Self {
        let think = DurationRange::new(Duration::ZERO, Duration::from_millis(10));
        Self { algorithm: Algorithm::DijkstraScholten, work: 8, think }
    }
}

protocol!(Termination { Config = Parameters, Message = Message, Timer = Compute, Note = Note });

impl Registration for Termination {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "termination";
    const SUMMARY: &'static str = "termination detection: Dijkstra-Scholten, Safra";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["active", "passive"],
        messages: &["Work", "Signal", "Token"],
        timers: &["Compute"],
        notes: &["Passive", "Engaged", "Disengaged", "Inconclusive", "Terminated"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[safra::C18, safra::C26, dijkstra_scholten::C27];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        count("basic_messages", "messages of the computation"),
        count("control_messages", "signals, or hops of the token"),
        time("detection_delay", "the time from termination to its announcement"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("No False Termination", "When `n1` announces termination, no process is active and no work is in flight."),
        ("Termination Detected", "`n1` announces termination in the end."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        check_durations(&[("think", parameters.think.max)])?;
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(parameters: &Parameters) -> Option<Topology> {
        match parameters.algorithm {
            Algorithm::DijkstraScholten => None,
            Algorithm::Safra => Some(Topology::Ring),
        }
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        let source = "Dijkstra and Scholten 1980";
        vec![
            Invariant::always("No False Termination", source, |(): &mut (), step, world| {
                unfinished(step, world)
            }),
            Box::new(Eventually { name: "Termination Detected", source, missing }),
        ]
    }

    fn measure(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        let last = |note| notes.iter().rfind(|entry| entry.note == note).map(|entry| entry.time);
        let delay =
            || last(Note::Terminated)?.since(last(Note::Passive)?).as_nanos().try_into().ok();
        vec![
            ("basic_messages", sent(world, &["Work"])),
            ("control_messages", sent(world, &["Signal", "Token"])),
            ("detection_delay", delay()),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let active: Vec<NodeId> =
            world.up().filter(|(_, process)| process.is_active).map(|(id, _)| id).collect();
        let announcement = notes.iter().rposition(|entry| entry.note == Note::Terminated);
        match announcement {
            Some(index) => {
                let announced =
                    format!("{INITIATOR} announces termination at {}", seconds(notes[index].time));
                if active.is_empty() && index + 1 == notes.len() {
                    results.fill(&format!(
                        "{announced}, <detection_delay> after the last process became passive"
                    ));
                } else {
                    results.add(announced);
                }
            }
            None if active.is_empty() => {
                results.add("termination is not announced, although no running process is active");
            }
            None => results.add("termination is not announced"),
        }
        if !active.is_empty() {
            results.add(of_nodes(&active, "[is|are] still active"));
        }
        let control = match world.config(INITIATOR).algorithm {
            Algorithm::DijkstraScholten => "[signal|signals]",
            Algorithm::Safra => "[hop|hops] of the token",
        };
        results.fill(&format!("the computation sends <basic_messages> [message|messages], and the detection adds <control_messages> {control}"));
        results.finish()
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        only_delays(nodes)
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}

/// When termination is announced, no process is active and no work is in flight.
fn unfinished(step: &Step<Termination>, world: WorldRef<'_, Process>) -> Facts {
    if !step.notes.contains(&Note::Terminated) {
        return vec![];
    }
    let in_transit: i64 = world.up().map(|(_, process)| process.sent - process.received).sum();
    let active = world.up().filter(|(_, process)| process.is_active);
    let mut facts: Facts = active.map(|(id, _)| (id, "is still active".into())).collect();
    if 0 < in_transit || !facts.is_empty() {
        facts.insert(
            0,
            (
                INITIATOR,
                format!(
                    "announces termination with {in_transit} Work in transit, at {}",
                    step.when()
                ),
            ),
        );
    }
    facts
}

fn missing(world: WorldRef<'_, Process>) -> Facts {
    if world.node(INITIATOR).is_some_and(|process| process.has_announced) {
        return vec![];
    }
    vec![(INITIATOR, "has not announced termination, and no further message will arrive".into())]
}
