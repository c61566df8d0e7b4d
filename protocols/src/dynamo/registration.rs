//! The registration of the store.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::client::Generator;
use orrery_sim::internal::{Results, counted, of_count, of_nodes};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef};

use crate::shared::kit::{check_positive, count};

use super::message::Message;
use super::server::{Dynamo, Note, Operation, Server, Timer};
use super::staleness::StaleReads;
use super::store::Record;
use super::{bugs, invariants};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A reader found an owner that was out of date.
    "read-repair",
    // A node was asked to stand in for an owner that did not answer.
    "stand-in",
    // A hint was handed over, or was too old for that.
    "handed-over",
    "hint-expired",
    // Two owners had different keys.
    "roots-differ",
    // Keys changed while they were compared.
    "changed-meanwhile",
    // Tombstones were removed.
    "collected",
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// N: how many nodes own a key. At most the number of nodes.
    pub n: u32,
    /// R: how many owners answer a read. If R + W > N, a read sees every write that was acknowledged before.
    pub r: u32,
    /// W: how many owners must store a write before it is acknowledged.
    pub w: u32,
    /// Whether a stand-in counts as an owner. If so, a write succeeds as long as W nodes are up, and reads may miss it.
    pub sloppy: bool,
    /// How long the coordinator waits for the owners, and then for their stand-ins.
    pub timeout: Duration,
    /// How often a node tries to hand over its hints.
    pub handoff: Duration,
    /// How long a node keeps a hint. It should be well below `grace`.
    pub hint_life: Duration,
    /// How often a node compares its keys with another, each in turn.
    pub anti_entropy: Duration,
    /// Whether a reader repairs the owners that are out of date.
    pub read_repair: bool,
    /// The minimum time that tombstones are kept. It must exceed the lifetime of any message or hint, or deleted values
    /// reappear.
    pub grace: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            n: 3,
            r: 2,
            w: 2,
            sloppy: false,
            timeout: Duration::from_millis(100),
            handoff: Duration::from_millis(500),
            hint_life: Duration::from_secs(4),
            anti_entropy: Duration::from_secs(1),
            read_repair: true,
            grace: Duration::from_secs(10),
        }
    }
}

impl Parameters {
    pub(super) fn check(&self, nodes: u32) -> Result<(), String> {
        if self.n == 0 || nodes < self.n {
            return Err(format!("`n` is {}: a key has 1 to {nodes} owners", self.n));
        }
        for (name, quorum) in [("r", self.r), ("w", self.w)] {
            if quorum == 0 || self.n < quorum {
                return Err(format!(
                    "`{name}` is {quorum}: it must be from 1 to the {} owners",
                    self.n
                ));
            }
        }
        let times = [
            ("timeout", self.timeout),
            ("handoff", self.handoff),
            ("anti_entropy", self.anti_entropy),
        ];
        check_positive(&times, "100ms")?;
        if self.grace <= self.hint_life {
            return Err(format!(
                "`grace` is {}: a hint of {}, `hint_life`, would bring back what was deleted",
                self.grace, self.hint_life
            ));
        }
        Ok(())
    }
}

const STATISTICS: &[Statistic] = &[
    count("siblings", "the most siblings that a read found"),
    count("hints", "hints that are still to be handed over at the end"),
    count("collected", "removals of tombstones"),
];

/// The kinds of operations that a workload may name.
const KINDS: [&str; 4] = ["get", "put", "add", "delete"];

fn operation(kind: &str, key: String, value: String) -> Operation {
    match kind {
        "get" => Operation::Get { key },
        "put" => Operation::Put { key, value },
        "add" => Operation::Add { key, value },
        "delete" => Operation::Delete { key },
        unknown => unreachable!("`{unknown}` was refused before the run"),
    }
}

impl Registration for Dynamo {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "dynamo";
    const SUMMARY: &'static str =
        "a store with N, R and W, siblings, hints and repair, after Dynamo (DeCandia et al. 2007)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["node"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = bugs::BUGS;
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = STATISTICS;
    const BASE: Option<&'static Base> = Some(&super::units::BASE);
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Versions", "No two writes have the same name (Names Are Unique), and no sibling has seen another (Siblings Are Concurrent). An owner drops a \
            version only for one that overwrites it (Replicas Forget Nothing), and never takes it back (Deleted Stays Deleted)."),
        ("Strict Quorums Meet", "With strict quorums and R + W > N, a read finds every write that was acknowledged before it, or a version that \
            overwrites that write."),
        ("Replicas Converge", "After a period without writes and faults, all owners of a key have the same versions."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
        ("Peer Assertions", "The copies that a node counts at other nodes are on their disks."),
        ("Lifetime Assertions", "A tombstone lasts for `grace`, and no hint is used after `hint_life`."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        parameters.check(nodes)?;
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
        if parameters.check(nodes).is_err() {
            return vec![];
        }
        invariants::all(parameters, nodes)
    }

    fn measure(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut siblings, mut collected) = (None, 0_i64);
        for entry in notes {
            match &entry.note {
                Note::Read { found, .. } => {
                    siblings = siblings.max(i64::try_from(found.len()).ok());
                }
                Note::Collected { .. } => collected += 1,
                Note::Reads { .. } | Note::Wrote { .. } | Note::Acknowledged { .. } => {}
            }
        }
        let hints = world.up().map(|(_, server)| server.store().hints.len()).sum::<usize>();
        vec![
            ("siblings", siblings),
            ("hints", i64::try_from(hints).ok()),
            ("collected", Some(collected)),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let StaleReads { stale, reads } = StaleReads::of(notes);
        let Parameters { n, r, w, .. } = *world.config(NodeId(1));
        let overlap = if r + w > n { "exceeds" } else { "does not exceed" };
        results.add(format!("R + W = {r} + {w} {overlap} N = {n}"));
        let stale = match stale {
            0 => "none is stale".into(),
            _ => of_count(
                stale,
                "[is stale: it misses|are stale: they miss] a write that was acknowledged earlier",
            ),
        };
        results.add(format!("of {}, {stale}", counted(reads as u64, "read")));
        if results.value("siblings") > Some(1) {
            results.fill("concurrent writes leave up to <siblings> siblings for a read");
        }
        let stand_ins: Vec<NodeId> = NodeId::all(world.node_count())
            .filter(|id| {
                world
                    .journal(*id)
                    .as_written()
                    .any(|record| matches!(record, Record::Hinted { .. }))
            })
            .collect();
        if !stand_ins.is_empty() {
            results.add(of_nodes(&stand_ins, "[stores|store] hints for unreachable owners"));
        }
        results.fill_if_any("hints", "<hints> [hint is|hints are] not handed over at the end");
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        if let Some(kind) = workload.mix.keys().find(|kind| !KINDS.contains(&kind.as_str())) {
            return Err(format!(
                "the store has no operation `{kind}`: it has {}",
                KINDS.join(", ")
            ));
        }
        let weights = KINDS.map(|kind| workload.mix.get(kind).copied().unwrap_or(0));
        let total: u64 = weights.iter().map(|weight| u64::from(*weight)).sum();
        let keys = u64::from(workload.keys);
        if total == 0 || keys == 0 {
            return Err(format!(
                "operations need a key, and a kind of weight above 0: there are {}",
                KINDS.join(", ")
            ));
        }
        Ok(Arc::new(move |client, number, draw| {
            let key = format!("k{}", draw.below(keys) + 1);
            let mut rest = draw.below(total);
            let drawn = KINDS.into_iter().zip(weights).find(|(_, weight)| {
                let is_it = rest < u64::from(*weight);
                rest = rest.saturating_sub(u64::from(*weight));
                is_it
            });
            drawn.map(|(kind, _)| operation(kind, key, format!("{client}.{number}")))
        }))
    }

    /// A deleted value can travel to a stand-in, wait there as a hint, and travel on. All that must end within `grace`.
    fn message_lifetime(parameters: &Parameters) -> Option<Duration> {
        parameters.grace.saturating_sub(parameters.hint_life).checked_mul_ratio(1, 2)
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: Family::CRASH_RECOVERY.to_vec(),
            down_at_most: nodes,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// All owners must agree eventually.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
