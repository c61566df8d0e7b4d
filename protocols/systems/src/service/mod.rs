//! Services under load: one protocol whose parts a scenario file composes.
//!
//! A part is a group of equal nodes of one kind, such as a source of requests, a balancer, a server or a cache. All parts
//! exchange the same requests and replies, so any part can call any other. `compose.rs` reads the parts, each kind has a
//! file, and `calls.rs` has what all callers share: timeouts, retries, hedging and fan-out. `docs/learn/systems/services.md` has the
//! formulas and the invariants.
//!
//! **System model:** nodes crash and restart, and links lose, duplicate and reorder messages. Only stores, brokers,
//! authorities and fleets write to their disks. Clocks may have any offset, but they do not drift.
//!
//! The queue, the retries and the quorum of `protocols/src/engine` are such compositions too. The originals remain,
//! because their types, bugs, tokens and the paths into their states are released.

mod agenda;
mod assertions;
mod authority;
mod autoscaler;
mod bottleneck;
mod broker;
mod bugs;
mod cache;
mod calls;
mod compose;
mod device;
mod eviction;
mod figure;
mod fleet;
mod function;
mod gate;
mod groups;
mod guard;
mod invariants;
mod keys;
mod meter;
mod node;
mod offload;
mod outcome;
mod policy;
mod popularity;
mod replayer;
mod rollout;
mod route;
mod server;
mod sizing;
mod slab;
mod source;
mod statistics;
mod store;
mod tally;
mod warm;
mod wire;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use strum::VariantNames;

use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use compose::{Config, Kind};
use node::Member;
use wire::{Message, Note, Record, Timer};

type Ctx<'a> = Context<'a, Service>;
type World<'a> = WorldRef<'a, Member>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Service;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Parameters {
    /// The parts, in the order of their nodes. Each is a table with a `name`, a `kind` and the keys of that kind, which
    /// `docs/learn/systems/services.md` lists. Without parts, `n1` is a source and all other nodes are servers.
    pub parts: Vec<Json>,
}

protocol!(Service {
    Config = Config,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
});

impl Registration for Service {
    type Node = Member;
    type Parameters = Parameters;

    const NAME: &'static str = "service";
    const SUMMARY: &'static str =
        "services under load, composed of sources, balancers, servers, caches and brokers";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: Kind::VARIANTS,
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = bugs::ALL;
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = statistics::ALL;
    const PART_STATISTICS: &'static [Statistic] = meter::ALL;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Conservation", "Each request is in one place, no limit is exceeded, and no worker is idle while requests wait."),
        ("Retry Limit", "No call exceeds its `retries` or its `budget`."),
        ("One Probe", "A half-open breaker lets only one call pass."),
        ("No Late Work", "No server begins a request after its deadline."),
        ("Rate Limit", "A limiter admits at most `burst` + `rate` × `window` requests in any window."),
        ("Effect Once", "An idempotent store applies each write once, unless an at-least-once broker feeds it."),
        ("No Lost Write", "Each write that has succeeded is on the disk of its store or broker."),
        ("Never Oversold", "A store sells no more than its stock."),
        ("Purged Stays Purged", "A cache serves no version whose purge it has received."),
        ("Freshness", "A cache serves no version that was replaced more than `ttl` + `stale_while_revalidate` ago."),
        ("Revocation", "A guard admits no request that arrives more than `remember` after the revocation of its token."),
        ("No Replay", "A guard admits each signed attempt once."),
        ("Halt on Failure", "No wave of a rollout starts after too many devices have failed."),
        ("No Lost Reading", "Each reading is on its device, or on the disk of its store or broker."),
        ("Recall Is Final", "A device that has confirmed a recall never runs the update."),
        ("Site Autonomy", "A server with `fallback` takes back each request that it could not offload."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        compose::configs(&parameters.parts, nodes)
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Member>>> {
        invariants::of(&compose::parts(&parameters.parts).unwrap_or_default())
    }

    fn is_measured(_note: &Note) -> bool {
        false
    }

    fn measure(world: World<'_>, _notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::measure(world)
    }

    fn describe_outcome(world: World<'_>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        outcome::describe(world, notes)
    }

    fn parts(parameters: &Parameters) -> Vec<(String, u32)> {
        compose::sizes(&parameters.parts)
    }

    fn part_statistics(world: World<'_>) -> Vec<Vec<Option<i64>>> {
        meter::measure(world)
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        let families = Family::CRASH_RECOVERY.to_vec();
        FaultModel { families, down_at_most: nodes, drift_ppb: 0, bears_harsh: false }
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
