//! Broadcast: best-effort, reliable and uniform; in FIFO, causal and total order.
//!
//! **Sources:** Cachin, Guerraoui and Rodrigues, *Introduction to Reliable and Secure Distributed Programming*, 2011;
//! Défago, Schiper and Urbán, "Total Order Broadcast and Multicast Algorithms", 2004.
//!
//! **System model:** asynchronous. Links may delay, reorder and duplicate messages, but lose none between correct
//! processes. A process that crashes stays down. The algorithms for total order block after a crash.
//!
//! A process has two layers. The lower one (`diffusion.rs`) decides who gets a message. The upper one, with a file for
//! each order, decides when it is delivered.

mod bugs;
mod causal;
mod cost;
mod diffusion;
mod fifo;
mod invariants;
mod isis;
mod lamport;
mod messages;
mod outcome;
mod process;
mod queue;
mod sequencer;
mod units;

use std::collections::BTreeSet;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::client::Generator;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Duration, Monitor, Registration, Topology, Vocabulary, WorldRef, protocol};

use crate::shared::kit::time;

use self::bugs::{C19, C35, C36, C37, C38, C39, C40, C41};
use self::messages::{Id, Message, Note, Operation, Transmit};
use self::process::Process;

type Ctx<'a> = orrery_sim::Context<'a, Broadcast>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broadcast;

/// A broadcast algorithm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// The sender sends to everybody.
    BestEffort,
    /// Every receiver relays the message.
    #[default]
    Reliable,
    /// A process delivers once a majority has relayed the message.
    Uniform,
    /// Reliable, in the order of each sender.
    Fifo,
    /// Reliable, with causes before their effects.
    Causal,
    /// Total order: `n1` assigns positions.
    Sequencer,
    /// Total order by logical timestamps and acknowledgements.
    Lamport,
    /// Total order by the highest priority that a receiver proposes.
    Isis,
}

/// A property of broadcast. A process is correct if it never crashes.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Property {
    /// A process delivers only what was broadcast, and at most once.
    Integrity,
    /// All correct processes deliver what a correct process broadcasts.
    Validity,
    /// All correct processes deliver what a correct process delivers.
    Agreement,
    /// All correct processes deliver what any process delivers.
    UniformAgreement,
    /// The broadcasts of one sender are delivered in their order.
    FifoOrder,
    /// A broadcast is delivered after all that may have caused it.
    CausalOrder,
    /// All processes deliver prefixes of one sequence.
    TotalOrder,
}

impl Algorithm {
    const fn relays(self) -> bool {
        matches!(self, Self::Reliable | Self::Uniform | Self::Fifo | Self::Causal)
    }

    /// What it guarantees besides integrity and validity.
    const fn guarantees(self) -> &'static [Property] {
        match self {
            Self::BestEffort => &[],
            Self::Reliable => &[Property::Agreement],
            Self::Uniform => &[Property::UniformAgreement],
            Self::Fifo => &[Property::Agreement, Property::FifoOrder],
            Self::Causal => &[Property::Agreement, Property::CausalOrder],
            Self::Sequencer | Self::Isis => &[Property::TotalOrder],
            Self::Lamport => &[Property::CausalOrder, Property::TotalOrder],
        }
    }
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The algorithm.
    pub algorithm: Algorithm,
    /// A property that is checked even if the algorithm does not guarantee it.
    pub require: Option<Property>,
    /// The time that a process needs to send one message. If it is positive, a crash can interrupt a broadcast.
    pub send_time: Duration,
}

protocol!(Broadcast {
    Config = Parameters,
    Message = Message,
    Timer = Transmit,
    Note = Note,
    Operation = Operation,
    Output = Id,
});

impl Registration for Broadcast {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "broadcast";
    const SUMMARY: &'static str =
        "best-effort, reliable, uniform, FIFO, causal and total order broadcast";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["member", "sequencer"],
        messages: Message::VARIANTS,
        timers: &["Transmit"],
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[C19, C35, C36, C37, C38, C39, C40, C41];
    const PROBES: &'static [&'static str] = &[];
    const BASE: Option<&'static Base> = Some(&units::BASE);
    const STATISTICS: &'static [Statistic] = &[
        Statistic {
            name: "messages_per_broadcast",
            scale: 1_000,
            unit: "",
            about: "messages between different processes, per finished broadcast",
        },
        time("delivery_time", "the mean time from a finished broadcast to its last delivery"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Integrity", "A process delivers a message at most once, and only if it was broadcast."),
        ("Validity", "All correct processes deliver the message of a correct sender."),
        ("Agreement", "If a correct process delivers a message, all correct processes deliver it."),
        ("Uniform Agreement", "If any process delivers a message, even a process that then crashes, all correct processes deliver it."),
        ("FIFO Order", "The messages of one sender are delivered in the order in which it sent them."),
        ("Causal Order", "A message is delivered after all messages that its sender had sent or delivered before it."),
        ("Total Order", "All processes deliver messages in the same order."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        let mut properties = BTreeSet::from([Property::Integrity, Property::Validity]);
        properties.extend(parameters.algorithm.guarantees().iter().chain(&parameters.require));
        properties.into_iter().map(invariants::monitor).collect()
    }

    fn measure(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        cost::measure(world, notes)
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        outcome::describe(world, notes)
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        match workload.mix.keys().find(|kind| *kind != "broadcast") {
            Some(kind) => Err(format!("there is no operation `{kind}`: write `broadcast`")),
            None => Ok(Arc::new(|_, _, _| Some(Operation::Broadcast {}))),
        }
    }

    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let mut families =
            vec![Family::Pause, Family::Slow, Family::Clog, Family::Delay, Family::Duplication];
        if !parameters.algorithm.guarantees().contains(&Property::TotalOrder) {
            families.push(Family::Crash);
        }
        let others = nodes.saturating_sub(1);
        let down_at_most =
            if parameters.algorithm == Algorithm::Uniform { others / 2 } else { others };
        FaultModel { families, down_at_most, drift_ppb: 0, bears_harsh: false }
    }
}
