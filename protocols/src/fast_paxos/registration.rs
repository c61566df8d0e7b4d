//! The registration of Fast Paxos, and its statistics.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::client::Generator;
use orrery_sim::internal::{Results, rough};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Duration, DurationRange, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef,
};

use crate::shared::kit::{count, measurements, time};

use super::message::Message;
use super::process::{FastPaxos, Note, Operation, Process, Settings, Timer};
use super::round::Sizes;
use super::{bugs, invariants};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // No value could get a fast quorum any more.
    "collision",
    // A round's request reached an acceptor that had joined a higher round.
    "late-phase-2a",
    // Of several values, one might have been chosen, because O4 held for it.
    "o4",
    // The network delivered a report twice.
    "second-report",
    // The network delivered a vote twice.
    "second-vote-message",
    // A coordinator saw votes for several values in one round.
    "several-values",
    // An acceptor was asked for a second vote in a round.
    "voted-before",
];

const STATISTICS: &[Statistic] = &[
    time(
        "first_learned",
        "from the start of the run until the first learner knows what was chosen",
    ),
    count("fast", "1 if that was chosen in a fast round, 0 if in a classic one"),
    count("collisions", "fast rounds that collided"),
    count("rounds", "rounds that were begun"),
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// *F*: how many acceptors may fail without stopping progress. A classic quorum has *n* − *F*.
    /// If absent, it is the largest safe value, which gives majorities.
    pub f: Option<u32>,
    /// *E*: how many may fail without stopping fast rounds. A fast quorum has *n* − *E*. If absent,
    /// it is the largest safe value for *F*. Safety requires *n* > 2*F* and *n* > 2*E* + *F*.
    pub e: Option<u32>,
    /// The node that begins a fast round at the start.
    pub coordinator: NodeId,
    /// How long a proposer waits before it begins a classic round. Any value is safe.
    pub timeout: DurationRange,
    /// Whether the coordinator recovers from a collision at once, using the votes that it has seen.
    /// Otherwise recovery waits for a proposer's timeout.
    pub recovery: bool,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            f: None,
            e: None,
            coordinator: NodeId(1),
            timeout: DurationRange::new(Duration::from_millis(100), Duration::from_millis(200)),
            recovery: true,
        }
    }
}

impl Parameters {
    fn sizes(&self, nodes: u32) -> Sizes {
        let acceptors = nodes as usize;
        let f = self.f.map_or(Sizes::best(acceptors).f, |f| f as usize);
        let best = acceptors.saturating_sub(f).saturating_sub(1) / 2;
        Sizes { acceptors, f, e: self.e.map_or(best.min(f), |e| e as usize) }
    }
}

impl Registration for FastPaxos {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "fast-paxos";
    const SUMMARY: &'static str = "Fast Paxos: one value is chosen two delays after a client asks, unless two collide (Lamport 2006)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["acceptor", "coordinator", "leader"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = bugs::BUGS;
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Rounds Kept", "An acceptor votes once in each round, and never returns to a lower round, even after a crash."),
        ("Choosable", "When a coordinator picks a value, no other value was chosen in a lower round, or can still be chosen there."),
        ("Integrity", "A process learns a value, or reports it to a client, only if that value was chosen."),
        ("Agreement", "Only one value is chosen."),
        ("Validity", "The chosen value is one that a client has proposed."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Settings>, String> {
        let sizes = parameters.sizes(nodes);
        let Sizes { acceptors: n, f, e } = sizes;
        if !sizes.is_safe() {
            return Err(format!(
                "of {n} acceptors F = {f} and E = {e} cannot be missing: Fast Paxos needs n > 2F and n > 2E + F"
            ));
        }
        if parameters.coordinator.0 == 0 || nodes < parameters.coordinator.0 {
            let id = parameters.coordinator;
            return Err(format!("`coordinator` is {id}: there are n1 to n{nodes}"));
        }
        if parameters.timeout.min == Duration::ZERO {
            return Err(String::from(
                "`timeout` begins at 0s: it needs a positive time, as in `100ms..200ms`",
            ));
        }
        let Parameters { coordinator, timeout, recovery, .. } = *parameters;
        Ok(vec![Settings { sizes, coordinator, timeout, recovery }; n])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        invariants::all(nodes, parameters.sizes(nodes))
    }

    fn measure(_world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut learned, mut fast, mut collisions, mut rounds) = (None, None, 0, 0);
        for entry in notes {
            match &entry.note {
                Note::Began { .. } => rounds += 1,
                Note::Collided { .. } => collisions += 1,
                Note::Learned { vote } => {
                    learned.get_or_insert(entry.time.as_nanos());
                    fast.get_or_insert(u64::from(vote.round.is_fast()));
                }
                Note::Joined { .. } | Note::Picked { .. } | Note::Voted { .. } => {}
            }
        }
        measurements([
            ("first_learned", learned),
            ("fast", fast),
            ("collisions", Some(collisions)),
            ("rounds", Some(rounds)),
        ])
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let first_learned = notes.iter().find_map(|entry| match &entry.note {
            Note::Learned { vote } => Some((entry.time, vote)),
            _ => None,
        });
        match first_learned {
            Some((time, vote)) => {
                let kind = if vote.round.is_fast() { "fast" } else { "classic" };
                let proposed =
                    world.history().iter().next().map_or(time, |request| request.time.min(time));
                results.add(format!(
                    "`{}` is chosen in a {kind} round, and learned {} after the first proposal",
                    vote.value,
                    rough(time.since(proposed))
                ));
            }
            None => results.add("no value is learned"),
        }
        results.fill_or(
            "collisions",
            "proposals collide in <collisions> fast [round|rounds]",
            "no collision is detected",
        );
        results.finish()
    }

    /// Each operation proposes a value of its own.
    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        match workload.mix.keys().find(|kind| *kind != "propose") {
            Some(kind) => Err(format!("fast-paxos has no operation `{kind}`: use propose")),
            None => Ok(Arc::new(|client, number, _| {
                Some(Operation::Propose { value: format!("{client}.{number}") })
            })),
        }
    }

    /// All faults except Byzantine nodes and disks that lose data which they reported as durable.
    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: orrery_sim::ledger::Family::CRASH_RECOVERY.to_vec(),
            down_at_most: parameters.sizes(nodes).f as u32,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    fn is_core(parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        parameters.sizes(nodes).classic() <= set.len()
    }
}
