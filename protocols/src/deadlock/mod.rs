//! Deadlock detection by edge chasing. A process is blocked until all processes that it asked have replied (the AND
//! model), and a blocked process replies to nobody. So a cycle in the wait-for graph is a deadlock.
//!
//! **Source:** K. M. Chandy, J. Misra and L. Haas, *Distributed Deadlock Detection*, TOCS 1983. Each controller has one
//! process here. The paper's second algorithm, for the OR model, is left out. Deadlocks are not resolved.
//!
//! **System model:** asynchronous with FIFO links; no process crashes, and no message is lost or duplicated.

mod chandy_misra_haas;

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::internal::{Results, of_nodes, seconds};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Duration, DurationRange, Monitor, NodeId, Registration, Step, Topology, Vocabulary,
    WorldRef, protocol,
};

use crate::shared::kit::{
    Eventually, Facts, Invariant, check_durations, check_nodes, count, only_delays, sent,
};
use chandy_misra_haas::{C28, C29, Message, Note, Process, Timer};

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deadlock;

/// A wait at a fixed time. It is skipped if the process is blocked then.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Wait {
    /// When it begins.
    pub at: Duration,
    /// The process that waits.
    pub from: NodeId,
    /// The processes to which it sends requests.
    pub to: Vec<NodeId>,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Parameters {
    /// Whether each process starts by waiting for the next one, and the last for `n1`.
    pub cycle: bool,
    /// How often each process waits for one or two random neighbours.
    pub waits: u32,
    /// The pause before each of these waits.
    pub think: DurationRange,
    /// Further waits, at fixed times.
    pub script: Vec<Wait>,
    /// How long a process is blocked before it sends probes.
    pub patience: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        let think = DurationRange::new(Duration::ZERO, Duration::from_millis(200));
        Self { cycle: false, waits: 0, think, script: vec![], patience: Duration::from_millis(15) }
    }
}

protocol!(Deadlock { Config = Parameters, Message = Message, Timer = Timer, Note = Note });

impl Registration for Deadlock {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "deadlock";
    const SUMMARY: &'static str = "deadlock detection by edge chasing: Chandy-Misra-Haas";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["running", "blocked", "deadlocked"],
        messages: &["Request", "Reply", "Probe"],
        timers: Timer::VARIANTS,
        notes: &["Blocked", "Unblocked", "Discarded", "Deadlocked"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[C28, C29];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        count("probe_messages", "probes of all initiators"),
        count("detections", "processes that found themselves on a cycle"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("No Phantom Deadlock", "A process that declares a deadlock is on a cycle of the wait-for graph."),
        ("Every Cycle Detected", "Some process of each cycle declares the deadlock."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        check_durations(&[("think", parameters.think.max), ("patience", parameters.patience)])?;
        for wait in &parameters.script {
            check_nodes("script", &[&[wait.from], &wait.to[..]].concat(), nodes)?;
            check_durations(&[("at", wait.at)])?;
            if wait.to.is_empty() {
                return Err(format!("{} waits for nobody: name a node in `to`", wait.from));
            }
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    /// A random wait is for neighbours, but a script may name any process.
    fn needed_topology(parameters: &Parameters) -> Option<Topology> {
        let is_scripted = parameters.cycle || !parameters.script.is_empty();
        if !is_scripted {
            return None;
        }
        Some(if parameters.script.is_empty() { Topology::Ring } else { Topology::Clique })
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        let source = "Chandy, Misra and Haas 1983";
        vec![
            Invariant::always("No Phantom Deadlock", source, |(): &mut (), step, world| {
                phantom(step, world)
            }),
            Box::new(Eventually { name: "Every Cycle Detected", source, missing }),
        ]
    }

    fn measure(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        let detections = notes.iter().filter(|entry| entry.note == Note::Deadlocked);
        vec![
            ("probe_messages", sent(world, &["Probe"])),
            ("detections", detections.count().try_into().ok()),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let on_cycle: Vec<NodeId> =
            world.up().map(|(id, _)| id).filter(|id| is_on_cycle(*id, world, |_| true)).collect();
        if on_cycle.is_empty() {
            results.add("the waits of the running processes form no cycle");
        } else {
            results.add(of_nodes(&on_cycle, "[is|are] on a cycle of waits"));
        }
        let detections = || notes.iter().filter(|entry| entry.note == Note::Deadlocked);
        match detections().next() {
            Some(first) => {
                let detectors: Vec<NodeId> = detections().map(|entry| entry.node).collect();
                let detect = of_nodes(&detectors, "[declares|declare] a deadlock[|, first] at");
                results.add(format!("{detect} {}", seconds(first.time)));
            }
            None => results.add("nobody declares a deadlock"),
        }
        results.fill("<probe_messages> [probe is|probes are] sent");
        results.finish()
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        only_delays(nodes)
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}

/// Whether `start` is on a cycle of unanswered requests among the processes that are `included`.
fn is_on_cycle(
    start: NodeId,
    world: WorldRef<'_, Process>,
    included: fn(&Process) -> bool,
) -> bool {
    let (mut reached, mut open) = (BTreeSet::new(), vec![start]);
    while let Some(id) = open.pop() {
        if let Some(process) = world.node(id).filter(|process| included(process)) {
            open.extend(process.unanswered.iter().filter(|waiter| reached.insert(**waiter)));
        }
    }
    reached.contains(&start)
}

/// A process that declares a deadlock is on a cycle.
fn phantom(step: &Step<Deadlock>, world: WorldRef<'_, Process>) -> Facts {
    match step.handled_by.filter(|_| step.notes.contains(&Note::Deadlocked)) {
        Some(id) if !is_on_cycle(id, world, |_| true) => {
            vec![(
                id,
                format!(
                    "declares a deadlock, but is on no cycle of the wait-for graph, at {}",
                    step.when()
                ),
            )]
        }
        _ => vec![],
    }
}

/// Every cycle has a process that has declared the deadlock.
fn missing(world: WorldRef<'_, Process>) -> Facts {
    let unaware =
        world.up().filter(|(id, _)| is_on_cycle(*id, world, |process| !process.is_deadlocked));
    unaware.map(|(id, _)| (id, "is on a cycle that nobody has detected".into())).collect()
}
