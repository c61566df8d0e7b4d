//! Leader election: all processes agree on the one with the highest id.
//!
//! **Sources:** each algorithm has a file that names its paper.
//!
//! **System model:** the ring algorithms are asynchronous and tolerate no crash and no loss. The bully algorithm tolerates
//! crashes and restarts, but it is synchronous: every round trip must take less than `timeout`.

mod bully;
mod chang_roberts;
mod hirschberg_sinclair;
mod invariants;
mod outcome;
mod process;
mod units;

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use crate::shared::kit::{check_durations, check_nodes, count, only_delays, sent, time};
use process::{Message, Note, Process, Role, Timer};

type Ctx<'a> = Context<'a, Election>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Election;

/// An election algorithm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// Ids travel around a ring until they meet a higher one.
    ChangRoberts,
    /// Candidates probe a ring in both directions, twice as far in each phase.
    HirschbergSinclair,
    /// A process leads if no higher one answers. Its id is its node number, because all must know it.
    Bully,
}

/// The order of the ids on a ring, from `n1` on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Each process draws its id.
    Random,
    /// The best case of Chang-Roberts.
    Ascending,
    /// The worst case of Chang-Roberts.
    Descending,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Parameters {
    /// The algorithm.
    pub algorithm: Algorithm,
    /// The order of the ids on a ring.
    pub order: Order,
    /// The id of each process on a ring, in place of `order`.
    pub ids: Vec<u64>,
    /// The processes that start an election. If empty, all do.
    pub initiators: Vec<NodeId>,
    /// How long the bully algorithm waits for a response.
    pub timeout: Duration,
    /// The time between two heartbeats of its leader.
    pub heartbeat: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            algorithm: Algorithm::ChangRoberts,
            order: Order::Random,
            ids: vec![],
            initiators: vec![],
            timeout: Duration::from_millis(30),
            heartbeat: Duration::from_millis(100),
        }
    }
}

protocol!(Election { Config = Parameters, Message = Message, Timer = Timer, Note = Note });

impl Registration for Election {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "election";
    const SUMMARY: &'static str = "leader election: Chang-Roberts, Hirschberg-Sinclair, bully";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: Role::VARIANTS,
        messages: &["Election", "Probe", "Reply", "Answer", "Coordinator", "Heartbeat"],
        timers: Timer::VARIANTS,
        notes: &["Started", "Discarded", "Advanced", "Elected", "Follows"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[chang_roberts::C8, bully::C9, hirschberg_sinclair::C23];
    const PROBES: &'static [&'static str] = &[];
    const BASE: Option<&'static Base> = Some(&units::BASE);
    const STATISTICS: &'static [Statistic] = &[
        count("election_messages", "Election messages, or probes and their replies"),
        count("answer_messages", "Answer messages of the bully algorithm"),
        count("coordinator_messages", "messages that announce the leader"),
        time("election_time", "the time until the first leader is elected"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Highest Id Wins", "On a ring, only the process with the highest id is elected."),
        ("One Leader", "With `bully`, two leaders overlap for at most one timeout."),
        ("All Know the Leader", "In the end, every running process has elected the running process with the highest id."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { algorithm, order, ref ids, timeout, heartbeat, .. } = *parameters;
        check_nodes("initiators", &parameters.initiators, nodes)?;
        check_durations(&[("timeout", timeout), ("heartbeat", heartbeat)])?;
        if timeout.min(heartbeat) == Duration::ZERO {
            return Err("`timeout` or `heartbeat` is 0s: write a positive time".into());
        }
        if algorithm == Algorithm::Bully && (!ids.is_empty() || order == Order::Descending) {
            return Err(
                "the bully algorithm uses node numbers as ids: remove `ids` and `order`".into()
            );
        }
        let distinct = ids.iter().copied().collect::<BTreeSet<_>>().len();
        if !ids.is_empty() && (distinct != ids.len() || distinct != nodes as usize) {
            return Err(format!(
                "`ids` does not give each node its own id: list {nodes} different numbers, or none"
            ));
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(parameters: &Parameters) -> Option<Topology> {
        match parameters.algorithm {
            Algorithm::ChangRoberts | Algorithm::HirschbergSinclair => Some(Topology::Ring),
            Algorithm::Bully => Some(Topology::Clique),
        }
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        invariants::of(parameters.algorithm)
    }

    fn is_measured(note: &Note) -> bool {
        matches!(note, Note::Elected { .. })
    }

    fn measure(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        let elected = notes.iter().find(|entry| Self::is_measured(&entry.note));
        vec![
            ("election_messages", sent(world, &["Election", "Probe", "Reply"])),
            ("answer_messages", sent(world, &["Answer"])),
            ("coordinator_messages", sent(world, &["Coordinator"])),
            ("election_time", elected.and_then(|entry| entry.time.as_nanos().try_into().ok())),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        outcome::describe(world, notes)
    }

    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        if parameters.algorithm != Algorithm::Bully {
            return only_delays(nodes);
        }
        let families = vec![Family::Crash, Family::Restart, Family::Duplication];
        FaultModel { families, down_at_most: nodes - 1, drift_ppb: 0, bears_harsh: false }
    }

    /// Also for the bully algorithm, because nodes that are cut off from a core would elect their own leader.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
