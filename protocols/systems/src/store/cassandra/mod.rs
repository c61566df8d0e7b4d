//! A store in which the last write wins, after Cassandra. Any node coordinates a request. It stamps a write with its wall
//! clock, sends it to the `n` replicas of the key, and waits for as many as the request's consistency level demands. A
//! replica keeps the version with the highest timestamp. Hints, read repair and anti-entropy bring it what it has missed.
//!
//! **Sources:** A. Lakshman and P. Malik, *Cassandra: A Decentralized Structured Storage System*, 2010; P. Bailis et al.,
//! *Probabilistically Bounded Staleness for Practical Partial Quorums*, VLDB 2012.
//!
//! **System model:** crash-recovery, asynchronous, fair-loss links. Wall clocks may be wrong, which loses writes.
#![doc = include_str!("details.md")]

mod assertions;
mod coordinator;
mod freshness;
mod invariants;
mod server;
mod wire;

use orrery_protocols::dynamo::{self, Dynamo, ring};
use orrery_sim::client::Generator;
use orrery_sim::internal::Results;
use orrery_sim::registration::{FaultModel, Workload};

use super::{SUCCEEDED, bugs, crash_recovery, kinds, succeeded};
use crate::prelude::*;
use server::Server;
use wire::{Level, Message, Note, Operation, Record, Timer, Via};

type Ctx<'a> = Context<'a, Cassandra>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cassandra;

/// A consistency level, or a number of replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "this is not a level: write `ONE`, `QUORUM`, `ALL` or a number")]
enum Replicas {
    Level(Level),
    Count(u32),
}

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[expect(clippy::struct_excessive_bools, reason = "each mechanism has its switch")]
pub struct Parameters {
    /// The replication factor.
    n: u32,
    /// The level of reads that name none.
    r: Replicas,
    /// The level of writes that name none.
    w: Replicas,
    /// Whether replicas compare timestamps. Otherwise they keep the version that arrives last.
    last_write_wins: bool,
    /// How long a coordinator waits for replicas.
    timeout: Duration,
    /// Whether a coordinator keeps a hint for each replica that misses a write.
    hints: bool,
    /// Whether hints count as copies, as with the level ANY.
    sloppy: bool,
    /// How often a coordinator replays its hints.
    handoff: Duration,
    /// The age at which a hint is discarded.
    hint_life: Duration,
    /// Whether a read repairs the replicas that answer with an older version.
    read_repair: bool,
    /// How often replicas compare their keys.
    anti_entropy: Duration,
    /// The age at which a tombstone is removed. A replica that is away for longer brings the deleted value back.
    grace: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        let dynamo = dynamo::Parameters::default();
        Self {
            n: dynamo.n,
            r: Replicas::Level(Level::Quorum),
            w: Replicas::Level(Level::Quorum),
            last_write_wins: true,
            timeout: dynamo.timeout,
            hints: true,
            sloppy: false,
            handoff: dynamo.handoff,
            hint_life: dynamo.hint_life,
            read_repair: true,
            anti_entropy: dynamo.anti_entropy,
            grace: dynamo.grace,
        }
    }
}

impl Parameters {
    const fn needed(&self, replicas: Replicas) -> u32 {
        match replicas {
            Replicas::Level(Level::One) => 1,
            Replicas::Level(Level::Quorum) => self.n / 2 + 1,
            Replicas::Level(Level::All) => self.n,
            Replicas::Count(count) => count,
        }
    }

    fn replicas(&self, key: &str, nodes: u32) -> Vec<NodeId> {
        ring::owners(key, self.n, nodes)
    }
}

protocol!(Cassandra {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = wire::Output,
});

impl Registration for Cassandra {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "cassandra";
    const SUMMARY: &'static str = "last write wins, with consistency levels, hints and read repair";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[bugs::Y53, bugs::Y54];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal("stale", "reads older by timestamp than a write acknowledged before them"),
        SUCCEEDED,
        count("lost", "acknowledged writes that lose to one acknowledged before they began"),
        count("handoffs", "versions that replicas got from hints"),
        count("read_repairs", "versions that replicas got from read repair"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Replicas Converge", "After a period without writes and faults, all replicas of a key have the same version."),
        ("Last Write Wins", "A replica replaces a version only by one that wins against it."),
        ("Strict Quorums Meet", "A read of R replicas finds what an earlier write has left on more than N − R replicas."),
        ("Journal Assertions", "The versions and hints that a node has, and those that it counts at other nodes, are on disk."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { n, timeout, handoff, hint_life, anti_entropy, grace, .. } = *parameters;
        let [r, w] = [parameters.r, parameters.w].map(|level| parameters.needed(level));
        // The settings that Dynamo has too have the same bounds.
        let same = dynamo::Parameters { n, r, w, ..dynamo::Parameters::default() };
        let same = dynamo::Parameters { timeout, handoff, hint_life, anti_entropy, grace, ..same };
        Dynamo::set_up(&same, nodes)?;
        Ok(vec![*parameters; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _: u32) -> Vec<Box<dyn Monitor<Server>>> {
        invariants::all(parameters)
    }

    fn measure(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut newest, mut before) = (BTreeMap::new(), BTreeMap::new());
        let (mut reads, mut stale, mut lost, mut handoffs, mut repairs) = (0, 0, 0, 0, 0);
        for entry in notes {
            match &entry.note {
                Note::Reads { id, key, .. } | Note::Wrote { id, key, .. } => {
                    before.entry(id).or_insert_with(|| newest.get(key).copied());
                }
                Note::Acknowledged { id, key, version, .. } => {
                    lost += i64::from(Some(version) < before.insert(id, None).flatten());
                    let newest = newest.entry(key).or_insert(version);
                    *newest = version.max(*newest);
                }
                Note::Read { id, found, .. } => {
                    reads += 1;
                    stale += u64::from(before[id].is_some_and(|it| it.is_missed(found.as_ref())));
                }
                Note::Stored { via: Via::Hint, .. } => handoffs += 1,
                Note::Stored { via: Via::ReadRepair, .. } => repairs += 1,
                _ => {}
            }
        }
        vec![
            ("stale", ratio(stale, reads)),
            ("succeeded", succeeded(world)),
            ("lost", Some(lost)),
            ("handoffs", Some(handoffs)),
            ("read_repairs", Some(repairs)),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.fill_or(
            "stale",
            "<stale%> of the reads are stale, missing a write that was acknowledged earlier",
            &freshness::explain(world.config(NodeId(1)), notes),
        );
        results.fill_or(
    "lost",
    "<lost> acknowledged [write is|writes are] lost to an earlier write with a higher timestamp",
    "no write is lost to an earlier one",
);
        results
            .fill_if_any("handoffs", "hints bring replicas <handoffs> missed [version|versions]");
        results.fill_if_any(
            "read_repairs",
            "read repair brings replicas <read_repairs> missed [version|versions]",
        );
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        let known =
            "get get_one get_quorum get_all put put_one put_quorum put_all add delete probe";
        let kinds = kinds(workload, &known.split(' ').collect::<Vec<_>>())?;
        let keys = workload.keys.into();
        Ok(Arc::new(move |client, number, draw| {
            let (kind, key) = (kinds(draw), format!("k{}", draw.below(keys) + 1));
            let (kind, level) = kind.split_once('_').unwrap_or((kind, ""));
            let level = level.parse().ok();
            let key = if kind == "probe" { format!("k{}", client.0) } else { key };
            Some(match (kind, number % 2) {
                ("get", _) | ("probe", 0) => Operation::Get { key, level },
                ("delete", _) => Operation::Delete { key, level },
                _ => Operation::Put { key, value: format!("{client}.{number}"), level },
            })
        }))
    }

    fn fault_model(_: &Parameters, nodes: u32) -> FaultModel {
        crash_recovery(nodes)
    }

    /// A request at the level ALL needs every replica.
    fn is_core(_: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
