//! The registration of HyParView and Plumtree.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::client::Generator;
use orrery_sim::internal::{Results, counted, of_count};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef};

use crate::shared::kit::check_positive;

use super::message::Message;
use super::peer::{Note, Operation, Overlay, Peer, Timer};
use super::{bugs, invariants};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // The active view was full, and a peer was dropped.
    "evicted",
    // A node that was asked to become a peer had no room.
    "refused",
    // A node was asked for a sign of life by one that is not its peer.
    "one-sided",
    // A lost peer was asked again.
    "reconnect",
    // An announced broadcast did not arrive, and was requested.
    "graft",
    // A shorter path replaced a longer one.
    "optimized",
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The time within which the nodes join, one after the other.
    pub join: Duration,
    /// The maximum size of the active view: the fanout plus one. Broadcasts reach all nodes if it exceeds the logarithm
    /// of their number.
    pub active: u32,
    /// The maximum size of the passive view: several times that of the active view.
    pub passive: u32,
    /// ARWL: the number of hops for which a join request is forwarded.
    pub active_walk: u32,
    /// PRWL: a joining node enters a passive view when this many hops are left. At most `active_walk`.
    pub passive_walk: u32,
    /// ka: the number of nodes from the active view in a shuffle.
    pub shuffle_active: u32,
    /// kp: the number of nodes from the passive view in a shuffle.
    pub shuffle_passive: u32,
    /// Periods between two shuffles of a node.
    pub shuffle: u64,
    /// How often a node checks that its peers are alive, and asks another node to replace a missing one.
    pub period: Duration,
    /// A peer is dropped after this many unanswered checks in a row.
    pub patience: u64,
    /// The number of periods between attempts to reconnect to a dropped peer.
    pub reconnect: u64,
    /// The wait for a broadcast after its first announcement. It should exceed the slowest path in the tree.
    pub graft_timeout: Duration,
    /// How long a node waits for a broadcast after requesting it: a round trip.
    pub graft_again: Duration,
    /// A path that is this many hops shorter replaces the one in the tree.
    pub threshold: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            join: Duration::from_secs(2),
            active: 5,
            passive: 30,
            active_walk: 6,
            passive_walk: 3,
            shuffle_active: 3,
            shuffle_passive: 4,
            shuffle: 10,
            period: Duration::from_millis(500),
            patience: 3,
            reconnect: 5,
            graft_timeout: Duration::from_millis(200),
            graft_again: Duration::from_millis(100),
            threshold: 7,
        }
    }
}

impl Parameters {
    fn check(&self) -> Result<(), String> {
        let times = [
            ("period", self.period),
            ("graft_timeout", self.graft_timeout),
            ("graft_again", self.graft_again),
        ];
        check_positive(&times, "200ms")?;
        let counts = [
            ("active", u64::from(self.active)),
            ("patience", self.patience),
            ("shuffle", self.shuffle),
            ("reconnect", self.reconnect),
            ("threshold", u64::from(self.threshold)),
        ];
        if let Some((name, _)) = counts.iter().find(|(_, count)| *count == 0) {
            return Err(format!("`{name}` is 0: it needs at least 1"));
        }
        if self.active_walk < self.passive_walk {
            return Err(format!(
                "`passive_walk` is {}: a walk begins with {} steps left, `active_walk`",
                self.passive_walk, self.active_walk
            ));
        }
        Ok(())
    }
}

const STATISTICS: &[Statistic] = &[
    Statistic {
        name: "reliability",
        scale: PARTS,
        unit: "",
        about: "deliveries, per node and broadcast: 1 if every broadcast reached every node",
    },
    Statistic {
        name: "redundancy",
        scale: PARTS,
        unit: "",
        about: "relative message redundancy (Plumtree, §4.1): payloads sent per delivery elsewhere than at the origin, minus 1; 0 is a tree",
    },
    Statistic {
        name: "last_hop",
        scale: 1,
        unit: "steps",
        about: "the longest path of a delivered broadcast from its origin",
    },
];

/// The denominator of fractions.
const PARTS: u64 = 1_000_000;

impl Registration for Overlay {
    type Node = Peer;
    type Parameters = Parameters;

    const NAME: &'static str = "hyparview";
    const SUMMARY: &'static str = "HyParView with Plumtree: partial views and broadcast trees (Leitão, Pereira & Rodrigues 2007)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["alone", "member"],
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
        ("Delivered Once", "A node delivers only what was broadcast, and delivers nothing twice unless it has crashed."),
        ("Views in Shape", "No view exceeds its size, no node is in both views of another node, and the eager and lazy peers form the active view."),
        ("Active Links Are Mutual", "A link that only one of its ends knows disappears within a bounded time."),
        ("Peers Deliver", "If a node has delivered a broadcast, every node that remains its peer delivers it too."),
        ("Overlay Mends", "If the views have room for all nodes, the active links come to connect all nodes that know of each other."),
        ("Broadcasts Reach All", "Announcements bring a broadcast to the nodes that the tree misses."),
        ("Nobody Stays Alone", "A node that has lost all its peers gets a new one."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        parameters.check()?;
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Peer>>> {
        if parameters.check().is_err() {
            return vec![];
        }
        invariants::all(parameters, nodes)
    }

    fn measure(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut broadcasts, mut delivered, mut last_hop) = (0_u64, 0_u64, None);
        for entry in notes {
            match &entry.note {
                Note::Broadcasts { .. } => broadcasts += 1,
                Note::Delivered { round, .. } => {
                    delivered += 1;
                    last_hop = last_hop.max(Some(i64::from(*round)));
                }
                Note::NeighborUp { .. } | Note::NeighborDown { .. } => {}
            }
        }
        let counts = world.counters().messages();
        let payloads: u64 =
            counts.filter(|(kind, _)| *kind == "Gossip").map(|(_, count)| count.sent).sum();
        let parts = |part: u64, whole: u64| {
            i64::try_from((u128::from(part) * u128::from(PARTS)).checked_div(u128::from(whole))?)
                .ok()
        };
        let elsewhere = delivered.saturating_sub(broadcasts);
        vec![
            ("reliability", parts(delivered, broadcasts * u64::from(world.node_count()))),
            ("redundancy", parts(payloads, elsewhere).map(|redundancy| redundancy - 1_000_000)),
            ("last_hop", last_hop),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        match results.value("last_hop") {
            Some(hops) => results.fill(&format!(
                "on average a broadcast reaches <reliability%> of all nodes, in at most {}",
                counted(hops.unsigned_abs(), "hop")
            )),
            None => results.add("no broadcast is delivered"),
        }
        results.fill_or(
            "redundancy",
            "it sends <redundancy%> more copies than a tree would",
            "it sends no more copies than a tree would",
        );
        let lost = notes
            .iter()
            .filter(|entry| matches!(entry.note, Note::NeighborDown { is_lost: true, .. }))
            .count();
        if lost > 0 {
            results.add(of_count(
                lost,
                "[link to a silent neighbour is|links to silent neighbours are] dropped from the active views",
            ));
        }
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        match workload.mix.keys().find(|kind| *kind != "broadcast") {
            Some(kind) => Err(format!("hyparview has no operation `{kind}`: use broadcast")),
            None => Ok(Arc::new(|client, number, _| {
                Some(Operation::Broadcast { text: format!("{client}.{number}") })
            })),
        }
    }

    /// All faults. There are no disks that could fail.
    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        let is_of_disks = |family: &Family| {
            matches!(
                family,
                Family::TornWrite
                    | Family::ReorderedWrites
                    | Family::DiskStall
                    | Family::DiskFull
                    | Family::DiskError
            )
        };
        let families = Family::CRASH_RECOVERY.into_iter().filter(|family| !is_of_disks(family));
        FaultModel {
            families: families.collect(),
            down_at_most: nodes,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// Nodes can only be reached if they are up and connected.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
