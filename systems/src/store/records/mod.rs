//! The write path of a store of immutable records that heals itself and obeys data residency. Each record has `copies` owners. A silent owner
//! gets a stand-in with a hint, a dead one is replaced, and an archive keeps a backup. A record with a region in its key
//! stays in that region on all of these paths.
//!
//! **Sources:** S. Ghemawat et al., *The Google File System*, SOSP 2003, for re-replication by reports in heartbeats; G.
//! DeCandia et al., *Dynamo*, SOSP 2007, for preference lists and hints.
//!
//! **System model:** crash-recovery, asynchronous, fair-loss links, no master. Fewer than `copies` disks are lost before
//! their records are copied again.

mod invariants;
mod repair;
mod server;
mod wire;

use std::collections::BTreeSet;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_protocols::kit::{count, time};
use orrery_sim::client::Generator;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Context, Duration, Monitor, NodeId, Protocol, Registration, Vocabulary, WorldRef,
};

use super::{bugs, check_periods, crash_recovery, kinds};
use crate::numbers::{check_range, decimal, ratio_down};
use server::Server;
use wire::{Message, Note, Operation, Purpose, Record, Timer};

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
    /// The number of nodes.
    #[serde(skip)]
    nodes: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        let (heartbeat, dead_after) = (Duration::from_millis(200), Duration::from_secs(2));
        Self { regions: 1, copies: 3, backups: false, heartbeat, dead_after, batch: 4, nodes: 0 }
    }
}

impl Parameters {
    const fn region(&self, node: NodeId) -> &'static str {
        REGIONS[node.index() % self.regions as usize]
    }

    /// Whether a node may have a record, or even its key. The part of the key before a `/` restricts it to a region.
    fn permits(&self, node: NodeId, key: &str) -> bool {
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
        let stir = |hash: u64, byte| {
            (hash ^ hash >> 29 ^ u64::from(byte)).wrapping_mul(0x9E37_79B9_7F4A_7C15)
        };
        let hash = (key.bytes().chain([0]).fold(0, stir) >> 32) as usize;
        let mut ring: Vec<_> = NodeId::all(self.servers()).collect();
        ring.retain(|server| self.permits(*server, key));
        let place = hash.checked_rem(ring.len()).unwrap_or(0);
        ring.rotate_left(place);
        ring
    }
}

impl Protocol for Records {
    type Config = Parameters;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Note = Note;
    type Operation = Operation;
    type Output = ();
}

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
    const BUGS: &'static [Bug] = &[bugs::Y13, bugs::Y49, bugs::Y50];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        count("records", "records that were acknowledged"),
        count("exported", "copies that were stored outside their region"),
        count("hints", "copies that stand-ins stored"),
        count("backups", "copies that archives stored"),
        decimal("recopied", "copies that repairs made, per record"),
        time("repair_time", "time from the first server that was declared dead to the last repair"),
        count("missing", "copies that the live servers lack at the end"),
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

    fn monitors(_: &Parameters, _: u32) -> Vec<Box<dyn Monitor<Server>>> {
        invariants::all()
    }

    fn statistics(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Vec<Option<i64>> {
        let parameters = world.config(NodeId(1));
        let (mut records, mut kept, mut death) = (BTreeSet::new(), vec![], None);
        for entry in notes {
            match &entry.note {
                Note::Acknowledged { key } => _ = records.insert(key.clone()),
                Note::Kept { key, purpose } => {
                    kept.push((*purpose, parameters.permits(entry.node, key), entry.time));
                }
                Note::Dead { .. } => death = death.or(Some(entry.time)),
                Note::Dropped { .. } => {}
            }
        }
        let made = |purpose| kept.iter().filter(move |copy| copy.0 == purpose);
        let repair_time =
            death.zip(made(Purpose::Repair).next_back()).map(|(death, last)| last.2.since(death));
        let missing = records.iter().map(|key| {
            let holders = world
                .up()
                .filter(|(id, it)| !parameters.is_archive(*id) && it.records.contains_key(key));
            (parameters.copies as usize).saturating_sub(holders.count())
        });
        let number = |count: usize| i64::try_from(count).ok();
        vec![
            number(records.len()),
            number(kept.iter().filter(|copy| !copy.1).count()),
            number(made(Purpose::Hint).count()),
            number(made(Purpose::Backup).count()),
            ratio_down(made(Purpose::Repair).count(), records.len()),
            repair_time.and_then(|time| time.as_nanos().try_into().ok()),
            number(missing.sum()),
        ]
    }

    /// `put` stores an unrestricted record, and the name of a region a restricted one.
    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        let (kinds, keys) = (kinds(workload, &["put", "eu", "us", "asia"])?, workload.keys.into());
        Ok(Arc::new(move |_, _, draw| {
            let (kind, number) = (kinds(draw), draw.below(keys) + 1);
            let key =
                if kind == "put" { format!("k{number}") } else { format!("{kind}/k{number}") };
            Some(Operation::Put { key })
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
