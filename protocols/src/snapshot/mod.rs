//! Consistent global snapshots of banks that keep sending each other money. `n1` starts one snapshot and adds it up.
//!
//! **Sources:** each algorithm has a file that names its paper.
//!
//! **System model:** asynchronous, on any topology; no bank crashes, and no message is lost or duplicated. Chandy-Lamport
//! needs FIFO links, and Lai-Yang does not.

mod bank;
mod chandy_lamport;
mod invariants;
mod lai_yang;
mod outcome;
mod units;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::registration::{FaultModel, Measurements, NodeLimit, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Duration, DurationRange, Monitor, NodeId, Registration, Vocabulary, WorldRef,
    protocol,
};

use crate::shared::kit::{check_durations, check_nodes, count, only_delays, sent};
use bank::{Bank, Message, Note, Timer};

/// The bank that starts the snapshot and collects its parts.
const INITIATOR: NodeId = NodeId(1);

type Ctx<'a> = Context<'a, Snapshot>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot;

/// A snapshot algorithm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// A marker separates the messages before and after the snapshot.
    ChandyLamport,
    /// Each message says whether it was sent before or after the snapshot.
    LaiYang,
}

/// A transfer at a fixed time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Payment {
    /// When it is sent.
    pub at: Duration,
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The amount. A bank sends at most its balance.
    pub amount: u32,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Parameters {
    /// The algorithm.
    pub algorithm: Algorithm,
    /// The money of each bank at the start.
    pub balance: u32,
    /// When `n1` starts the snapshot.
    pub snapshot_at: Duration,
    /// How many random transfers each bank makes.
    pub transfers: u32,
    /// The pause before each of them.
    pub think: DurationRange,
    /// Further transfers, at fixed times.
    pub script: Vec<Payment>,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            algorithm: Algorithm::ChandyLamport,
            balance: 100,
            snapshot_at: Duration::from_millis(20),
            transfers: 0,
            think: DurationRange::new(Duration::ZERO, Duration::from_millis(8)),
            script: vec![],
        }
    }
}

protocol!(Snapshot { Config = Parameters, Message = Message, Timer = Timer, Note = Note });

impl Registration for Snapshot {
    type Node = Bank;
    type Parameters = Parameters;

    const NAME: &'static str = "snapshot";
    const SUMMARY: &'static str = "consistent global snapshots: Chandy-Lamport, Lai-Yang";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["unrecorded", "recording", "recorded"],
        messages: &["Transfer", "Marker", "Control", "Report"],
        timers: Timer::VARIANTS,
        notes: &["Debited", "Credited", "Recorded", "InTransit", "Collected"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] =
        &[chandy_lamport::C6, chandy_lamport::C7, lai_yang::C24, lai_yang::C25];
    const PROBES: &'static [&'static str] = &[];
    const BASE: Option<&'static Base> = Some(&units::BASE);
    const STATISTICS: &'static [Statistic] = &[
        count("markers", "markers, or the control messages of Lai-Yang"),
        count("recorded_total", "the money in the snapshot"),
        count("in_transit", "the part of it that was recorded in channels"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Conservation of Money", "The snapshot has as much money as the banks had at the start."),
        ("Consistent Snapshot", "The snapshot has each transfer exactly once: at its sender, in its channel, or at its receiver."),
        ("Snapshot Completes", "`n1` gets the parts of all processes."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        check_durations(&[
            ("snapshot_at", parameters.snapshot_at),
            ("think", parameters.think.max),
        ])?;
        for payment in &parameters.script {
            check_nodes("script", &[payment.from, payment.to], nodes)?;
            check_durations(&[("at", payment.at)])?;
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    /// The channel of a link takes about 54 bytes.
    fn node_limit(_parameters: &Parameters) -> NodeLimit {
        NodeLimit::InClique(20_000)
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Bank>>> {
        invariants::all()
    }

    fn is_measured(note: &Note) -> bool {
        matches!(note, Note::Collected { .. })
    }

    fn measure(world: WorldRef<'_, Bank>, _notes: &[NoteEntry<Self>]) -> Measurements {
        let sum = world
            .node(INITIATOR)
            .map(|bank| bank.sum)
            .filter(|sum| sum.banks == world.node_count());
        vec![
            ("markers", sent(world, &["Marker", "Control"])),
            ("recorded_total", sum.and_then(|sum| (sum.balances + sum.in_transit).try_into().ok())),
            ("in_transit", sum.and_then(|sum| sum.in_transit.try_into().ok())),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Bank>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        outcome::describe(world, notes)
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        only_delays(nodes)
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
