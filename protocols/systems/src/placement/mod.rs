//! Placement by hashing: keys are spread over servers, and some of them move when a server joins.
//!
//! `n1` is the controller. It has all keys at first, and hands them to the servers in epoch 1. In epoch 2, the last node
//! joins. `scheme.rs` decides where keys belong, and `host.rs` moves them.

mod host;
mod invariants;
mod scheme;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_protocols::shared::kit::{BILLION, decimal, only_delays};
use orrery_sim::internal::{Results, number};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Millionths, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use crate::numbers::{check_range, ratio};

use host::{Host, Message, Note, Record};
use scheme::Scheme;
pub(crate) use scheme::hash;

const CONTROLLER: NodeId = NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement;

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The scheme that assigns keys to servers.
    scheme: Scheme,
    /// The number of points that each server has on the ring.
    #[serde(rename = "virtual")]
    points: u32,
    /// The number of keys.
    keys: u32,
    /// With bounded loads, a server is full at this multiple of the mean load.
    bound: Millionths,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { scheme: Scheme::Ring, points: 1, keys: 1_000, bound: Millionths(1_250_000) }
    }
}

impl Parameters {
    /// The maximum number of keys of a server with bounded loads.
    fn capacity(&self, servers: u32) -> u64 {
        (self.bound.0 * u64::from(self.keys)).div_ceil(Millionths::ONE.0 * u64::from(servers))
    }
}

protocol!(Placement {
    Config = Parameters,
    Message = Message,
    Timer = host::Retry,
    Record = Record,
    Note = Note,
});

impl Registration for Placement {
    type Node = Host;
    type Parameters = Parameters;

    const NAME: &'static str = "placement";
    const SUMMARY: &'static str = "keys on servers, by four schemes of hashing";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["controller", "server"],
        messages: &["Move", "Store", "Stored", "Moved"],
        timers: &["Retry"],
        notes: &["Planned", "Dropped", "Balanced"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[host::Y84, host::Y85, host::Y86];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal(
            "spread",
            "standard deviation of the servers' numbers of keys, divided by their mean",
        ),
        decimal("variance", "the square of the spread"),
        decimal("peak", "keys of the fullest server, divided by the mean"),
        decimal("moved", "share of the keys that move when a server joins"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("No Key Lost", "A server deletes keys only when their new server has them in its journal."),
        ("Keys At Their Owners", "In the end, each key is at the server to which the scheme assigns it."),
        ("Minimal Movement", "With `ring` and `rendezvous`, keys move only to the server that joins."),
        ("Bounded Load", "With `bounded`, no server has more keys than its capacity when the keys have moved."),
        ("Journal Assertions", "A restart would restore the keys that a server has."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let servers = nodes.saturating_sub(2);
        check_range("servers", servers, 1..=10_000)?;
        check_range("virtual", parameters.points, 1..=10_000_000 / servers)?;
        check_range("keys", parameters.keys, 1..=(1_000_000_000 / servers).min(1_000_000))?;
        check_range("bound", parameters.bound, Millionths::ONE..=Millionths(1_000_000_000))?;
        Ok(vec![*parameters; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Host>>> {
        invariants::of(parameters.scheme)
    }

    fn measure(world: WorldRef<'_, Host>, _notes: &[NoteEntry<Self>]) -> Measurements {
        measure(world).unwrap_or_default()
    }

    fn describe_outcome(world: WorldRef<'_, Host>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        if results.value("moved").is_none() {
            results.add(
                "the keys have not settled on running servers, so their spread is not measured",
            );
        }
        let joiner = NodeId(world.node_count());
        results.fill(&format!(
            "when {joiner} joins, <moved%> of the keys move; its fair share is {}%",
            number(100, world.node_count().saturating_sub(1).into())
        ));
        results.fill("before that, the fullest server has <peak> [time|times] the mean load, and the standard deviation is <spread%> of the mean");
        results.finish()
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel { families: Family::CRASH_RECOVERY.to_vec(), ..only_delays(nodes) }
    }
}

/// The statistics, from the keys that the servers received in each epoch. `None` until both epochs have ended.
fn measure(world: WorldRef<'_, Host>) -> Option<Measurements> {
    let parameters = world.config(CONTROLLER);
    world
        .node(CONTROLLER)
        .filter(|controller| controller.epoch == 2 && controller.open.is_empty())?;
    let hosts = NodeId::all(world.node_count()).skip(1).map(|id| Some(world.node(id)?.received));
    let received: Vec<[u64; 2]> = hosts.collect::<Option<_>>()?;
    let (servers, keys) = (world.node_count() - 2, u64::from(parameters.keys));
    let shares: Vec<u64> = received.iter().take(servers as usize).map(|counts| counts[0]).collect();
    // After the loss of a disk, keys are sent again, so the shares can add up to more than `keys`.
    let peak = ratio(shares.iter().max()? * u64::from(servers), shares.iter().sum::<u64>());
    let sum = |power| shares.iter().map(|share| u128::from(*share).pow(power)).sum::<u128>();
    let (square, scale) = (sum(1).pow(2), u128::from(BILLION));
    let variance = ((u128::from(servers) * sum(2) - square) * scale).checked_div(square)?;
    let moved = ratio(received.iter().map(|counts| counts[1]).sum(), keys);
    Some(vec![
        ("spread", (variance * scale).isqrt().try_into().ok()),
        ("variance", variance.try_into().ok()),
        ("peak", peak),
        ("moved", moved),
    ])
}
