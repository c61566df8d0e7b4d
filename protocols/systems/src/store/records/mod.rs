//! A store of append-only records that heals itself and obeys data residency. Each record has `copies` owners. A silent owner
//! gets a stand-in with a hint, a dead one is replaced, and an archive keeps a backup. A record with a region in its key
//! stays in that region on all of these paths.
//!
//! **Sources:** S. Ghemawat et al., *The Google File System*, SOSP 2003, for re-replication by reports in heartbeats; G.
//! DeCandia et al., *Dynamo*, SOSP 2007, for preference lists and hints.
//!
//! **System model:** crash-recovery, asynchronous, fair-loss links, no master. Fewer than `copies` disks are lost before
//! their records are copied again.
#![doc = include_str!("details.md")]

mod assertions;
mod invariants;
mod read;
mod repair;
mod server;
mod set;
mod wire;

use std::collections::BTreeMap;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_protocols::shared::kit::{count, decimal, time};
use orrery_sim::client::Generator;
use orrery_sim::internal::Results;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Context, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use super::{SUCCEEDED, bugs, check_periods, crash_recovery, kinds, succeeded};
use crate::numbers::{check_range, ratio_down};
use server::Server;
use wire::{Entries, Message, Note, Operation, Purpose, Record, Timer};

/// The names of the regions.
const REGIONS: [&str; 3] = ["eu", "us", "asia"];

type Ctx<'a> = Context<'a, Records>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Records;

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of regions: `eu`, `us` and `asia`. Nodes are assigned to them in turn.
    regions: u32,
    /// The number of servers that own a record.
    copies: u32,
    /// Whether the last node of each region is an archive for backups.
    backups: bool,
    /// The time between two heartbeats. A server that misses three gets a stand-in.
    heartbeat: Duration,
    /// How long a server is silent before its records get another owner.
    dead_after: Duration,
    /// The most copies that a node sends per heartbeat for repairs, hints and backups.
    batch: u32,
    /// Whether the records of a dead server get new owners.
    healing: bool,
    /// Whether a record with a region in its key must stay there.
    residency: bool,
    /// The number of nodes.
    #[serde(skip)]
    nodes: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        let (heartbeat, dead_after) = (Duration::from_millis(200), Duration::from_secs(2));
        Self {
            regions: 1,
            copies: 3,
            backups: false,
            heartbeat,
            dead_after,
            batch: 4,
            healing: true,
            residency: true,
            nodes: 0,
        }
    }
}

impl Parameters {
    const fn region(&self, node: NodeId) -> &'static str {
        REGIONS[node.index() % self.regions as usize]
    }

    /// Whether a node may have a record, or even its key.
    fn permits(&self, node: NodeId, key: &str) -> bool {
        !self.residency || self.is_home(node, key)
    }

    /// The part of a key before a `/` names its region.
    fn is_home(&self, node: NodeId, key: &str) -> bool {
        key.split_once('/').is_none_or(|(region, _)| region == self.region(node))
    }

    /// The number of nodes that are not archives. They come first.
    const fn servers(&self) -> u32 {
        self.nodes.saturating_sub(if self.backups { self.regions } else { 0 })
    }

    const fn is_archive(&self, node: NodeId) -> bool {
        self.servers() < node.0
    }

    /// The preference list of a record: the servers that may have it, from its place on their ring.
    fn preference(&self, key: &str) -> Vec<NodeId> {
        let hash = (checksum(key) >> 32) as usize;
        let mut ring: Vec<_> = NodeId::all(self.servers()).collect();
        ring.retain(|server| self.permits(*server, key));
        let place = hash.checked_rem(ring.len()).unwrap_or(0);
        ring.rotate_left(place);
        ring
    }
}

fn checksum(text: &str) -> u64 {
    let stir =
        |hash: u64, byte| (hash ^ hash >> 29 ^ u64::from(byte)).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    text.bytes().chain([0]).fold(0, stir)
}

// Operations have no output: the note `Read` has the entries that a read found.
protocol!(Records {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
});

impl Registration for Records {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "records";
    const SUMMARY: &'static str = "a store with re-replication, hints, backups and data residency";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["server", "archive"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[bugs::Y13, bugs::Y49, bugs::Y50, bugs::Y51, bugs::Y52];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        count("records", "records that were acknowledged"),
        count("exported", "copies that were stored outside their region"),
        count("hints", "copies that stand-ins stored"),
        count("backups", "copies that archives stored"),
        decimal("recopied", "copies that repairs made, per record"),
        time("repair_time", "time from the first server that was declared dead to the last repair"),
        count("missing", "copies that the live servers lack at the end"),
        decimal("unreadable", "records of which no live node has a copy at the end"),
        SUCCEEDED,
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Records Stay in Their Region", "No node has a record of another region, or has heard of its key from another server."),
        ("Enough Copies Remain", "A server drops a record only if `copies` other servers have stored it."),
        ("No Record Is Lost", "After the loss of a disk, every acknowledged entry is still on another disk."),
        ("Reads Return What Was Written", "A read returns only entries that a client has put into that record."),
        ("Journal Assertions", "The copies that a server counts, at itself and at other servers, are on disk."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { regions, copies, heartbeat, dead_after, batch, .. } = *parameters;
        check_range("nodes", nodes, 1..=100)?;
        check_range("regions", regions, 1..=REGIONS.len() as u32)?;
        check_range("copies", copies, 1..=nodes)?;
        check_range("batch", batch, 1..=10_000)?;
        check_periods(&[("heartbeat", heartbeat), ("dead_after", dead_after)])?;
        let needed = regions * (copies + u32::from(parameters.backups));
        if nodes < needed {
            return Err(format!("a region has too few servers for `copies`: use {needed} nodes"));
        }
        Ok(vec![Parameters { nodes, ..*parameters }; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _: u32) -> Vec<Box<dyn Monitor<Server>>> {
        invariants::all(parameters)
    }

    fn measure(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Measurements {
        let parameters = world.config(NodeId(1));
        let (mut records, mut kept, mut death) = (BTreeMap::<_, Entries>::new(), vec![], None);
        for entry in notes {
            match &entry.note {
                Note::Acknowledged { key, value } => {
                    records.entry(key).or_default().insert(value);
                }
                Note::Kept { key, purpose } => {
                    kept.push((*purpose, parameters.is_home(entry.node, key), entry.time));
                }
                Note::Dead { .. } => death = death.or(Some(entry.time)),
                _ => {}
            }
        }
        let made = |purpose| kept.iter().filter(move |copy| copy.0 == purpose);
        let repair_time =
            death.zip(made(Purpose::Repair).next_back()).map(|(death, last)| last.2.since(death));
        let is_gone = |key: &str| world.up().all(|(_, it)| !it.data.contains_key(key));
        let missing = records.iter().map(|(key, entries)| {
            let is_whole = |it: &Server| it.data.get(*key).is_some_and(|it| entries.is_subset(it));
            let holders = world.up().filter(|(id, it)| !parameters.is_archive(*id) && is_whole(it));
            (parameters.copies as usize).saturating_sub(holders.count())
        });
        let number = |count: usize| i64::try_from(count).ok();
        vec![
            ("records", number(records.len())),
            ("exported", number(kept.iter().filter(|copy| !copy.1).count())),
            ("hints", number(made(Purpose::Hint).count())),
            ("backups", number(made(Purpose::Backup).count())),
            ("recopied", ratio_down(made(Purpose::Repair).count(), records.len())),
            ("repair_time", repair_time.and_then(|time| time.as_nanos().try_into().ok())),
            ("missing", number(missing.sum())),
            (
                "unreadable",
                ratio_down(records.keys().filter(|key| is_gone(key)).count(), records.len()),
            ),
            ("succeeded", succeeded(world)),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.fill("<records> [record is|records are] acknowledged");
        results.fill_if_any("hints", "stand-ins store <hints> [copy|copies] for silent owners");
        results.fill_if_any("recopied", "repairs make <recopied> [copy|copies] per record");
        results.fill_or(
            "missing",
            "<missing> [copy is|copies are] missing at the end",
            "no copy is missing at the end",
        );
        results.fill_if_any("unreadable", "<unreadable%> of the records are on no running node");
        results.fill_if_any(
            "exported",
            "<exported> [copy is stored outside its|copies are stored outside their] region",
        );
        results.finish()
    }

    /// `put` stores an unrestricted record, and the name of a region a restricted one. `get` and `get_eu` read them.
    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        let known = ["put", "eu", "us", "asia", "get", "get_eu", "get_us", "get_asia"];
        let (kinds, keys) = (kinds(workload, &known)?, workload.keys.into());
        Ok(Arc::new(move |client, turn, draw| {
            let (kind, number) = (kinds(draw), draw.below(keys) + 1);
            let key = match kind.trim_start_matches("get_") {
                "put" | "get" => format!("k{number}"),
                region => format!("{region}/k{number}"),
            };
            Some(if kind.starts_with("get") {
                Operation::Get { key }
            } else {
                Operation::Put { key, value: format!("{client}.{turn}") }
            })
        }))
    }

    fn fault_model(_: &Parameters, nodes: u32) -> FaultModel {
        let mut model = crash_recovery(nodes);
        model.families.push(Family::Amnesia);
        model
    }

    /// Any record may have its last copy at any node, so all must return.
    fn is_core(_: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
