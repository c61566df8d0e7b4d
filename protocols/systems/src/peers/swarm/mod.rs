//! A swarm: `n1` has a file, and the peers that download it upload its pieces to each other.
//!
//! **Sources:** B. Cohen, P2PECON 2003, for the protocol. J.
//! Mundinger, R. Weber and G. Weiss, *Optimal Scheduling of Peer-to-Peer File Dissemination*, 2008, for the model: a node
//! uploads one piece at a time, all uplinks are equally fast, and downloads are not limited. Only the strategy
//! `bittorrent` may have a faster seed, and limits downloads.

mod peer;
mod plan;
mod torrent;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_protocols::shared::assertion::assertion;
use orrery_protocols::shared::kit::{BILLION, Invariant, decimal_in, only_delays, require, time};
use orrery_sim::internal::{Results, of_count, of_nodes, seconds};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use crate::numbers::{check_range, ratio};
use crate::prelude::TIMER;
use peer::{Message, Note, Peer, Timer, UPLOAD};

/// The unit of the statistics: the time in which a peer uploads the whole file once.
const UNIT: &str = "upload times";

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swarm;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Strategy {
    /// All nodes follow the fastest possible plan.
    Optimal,
    /// `n1` sends every piece to every peer.
    Server,
    /// A node sends the piece that the fewest of its neighbours have.
    Rarest,
    /// Peers meet through a tracker, request pieces, and choke those who give nothing back.
    Bittorrent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Pick {
    /// One of those that the fewest neighbours have.
    Rarest,
    /// Any missing piece.
    Random,
    /// The first missing piece.
    InOrder,
}

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The strategy for distributing the pieces.
    strategy: Strategy,
    /// The number of pieces of the file.
    pieces: u32,
    /// The piece that a peer requests. This and the following parameters are for the strategy `bittorrent`.
    pick: Pick,
    /// Whether a node chokes neighbours. Otherwise it serves all.
    choking: bool,
    /// The number of neighbours that a node unchokes, besides the optimistic one.
    slots: u32,
    /// The time between two rounds in which a node chooses them.
    rechoke: Duration,
    /// The number of addresses that a new peer wants from the tracker.
    neighbours: u32,
    /// The number of peers that never upload. They are the last nodes, or all peers of a smaller swarm.
    free_riders: u32,
    /// How many times as fast as a peer `n1` uploads. If it is the bottleneck, all peers wait for the same pieces.
    seed_speed: u32,
    /// The number of pieces that a peer downloads at a time.
    downloads: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            strategy: Strategy::Rarest,
            pieces: 16,
            pick: Pick::Rarest,
            choking: true,
            slots: 3,
            rechoke: UPLOAD * 2,
            neighbours: 8,
            free_riders: 0,
            seed_speed: 1,
            downloads: 3,
        }
    }
}

impl Parameters {
    fn speed(&self, id: NodeId) -> u32 {
        if self.strategy == Strategy::Bittorrent && id.0 == 1 { self.seed_speed } else { 1 }
    }

    /// `n1` must upload the file once, and all uplinks together once for each peer. With equal uplinks, the copies of the last
    /// piece can at most double in each step.
    fn lower_bound(&self, nodes: u32) -> Option<i64> {
        let (peers, speed) = (nodes - 1, self.speed(NodeId(1)));
        let uplinks = NodeId::all(nodes).filter(|id| !self.is_free_rider(*id, nodes));
        let doublings = if speed == 1 { peers.ilog2() } else { 0 };
        let seed: Option<i64> = ratio(self.pieces + doublings, self.pieces * speed);
        seed.max(ratio(peers, uplinks.map(|id| self.speed(id)).sum()))
    }

    fn is_free_rider(&self, id: NodeId, nodes: u32) -> bool {
        self.strategy == Strategy::Bittorrent
            && nodes.saturating_sub(self.free_riders).max(1) < id.0
    }
}

protocol!(Swarm {
    Config = (Parameters, plan::Uploads),
    Message = Message,
    Timer = Timer,
    // A piece and its content.
    Record = (u32, u64),
    Note = Note,
});

impl Registration for Swarm {
    type Node = Peer;
    type Parameters = Parameters;

    const NAME: &'static str = "file-swarm";
    const SUMMARY: &'static str = "peers download a file from each other";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["seed", "leecher"],
        messages: <Message as strum::VariantNames>::VARIANTS,
        timers: &["Uploaded", "Announce", "Rechoke"],
        notes: &["Stored", "Rejected", "Completed", "Serving"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[peer::Y83, torrent::Y88];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal_in("completion", UNIT, "time until all peers have the file"),
        decimal_in("lower_bound", UNIT, "a time before which no strategy completes"),
        decimal_in("sharer_time", UNIT, "mean time until a peer that uploads has the file"),
        decimal_in("rider_time", UNIT, "mean time until a free rider has the file"),
        time(
            "rider_delay",
            "how much later than the others a free rider has the file; negative if earlier",
        ),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Genuine Pieces", "Every piece that a peer stores equals that piece of the original file."),
        ("Choked Peers Wait", "With `bittorrent`, a node serves only the neighbours that it has unchoked, and unchokes at most `slots` + 1 of them."),
        ("Journal Assertions", "A restart would restore each piece that a peer has."),
    ];

    fn set_up(
        parameters: &Parameters,
        nodes: u32,
    ) -> Result<Vec<(Parameters, plan::Uploads)>, String> {
        check_range("peers", nodes.saturating_sub(1), 1..=1 << 16)?;
        check_range("pieces", parameters.pieces, 1..=64)?;
        check_range("seed_speed", parameters.seed_speed, 1..=100)?;
        check_range("downloads", parameters.downloads, 1..=64)?;
        check_range("slots", parameters.slots, 1..=256)?;
        check_range("rechoke", parameters.rechoke, UPLOAD..=*TIMER.end())?;
        check_range("neighbours", parameters.neighbours, 1..=256)?;
        // `peers/swarm` has four free riders, and must also run with fewer peers.
        check_range("free_riders", parameters.free_riders, 0..=(nodes - 1).max(4))?;
        Ok(plan::of(*parameters, nodes).into_iter().map(|uploads| (*parameters, uploads)).collect())
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Peer>>> {
        let mut all = vec![Invariant::always("Genuine Pieces", "Cohen 2003", peer::genuine_pieces)];
        if parameters.strategy == Strategy::Bittorrent {
            all.push(Invariant::with_precondition(
                "Choked Peers Wait",
                "Cohen 2003",
                peer::choked_wait,
                |(), _| vec![],
                |(), world| require(world.config(NodeId(1)).0.choking, "`choking` is off"),
            ));
        }
        all.push(assertion("Journal Assertions", "a restart restores each piece", peer::journal));
        all
    }

    fn is_measured(note: &Note) -> bool {
        *note == Note::Completed
    }

    fn measure(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Self>]) -> Measurements {
        let is_seed = |id| world.node(id).is_some_and(Peer::is_complete);
        let last = notes.last().filter(|_| NodeId::all(world.node_count()).all(is_seed));
        let (parameters, nodes) = (world.config(NodeId(1)).0, world.node_count());
        let unit = UPLOAD.as_nanos() * u64::from(parameters.pieces);
        let mean = |of_riders, unit: u64| -> Option<i64> {
            let group =
                notes.iter().filter(|it| parameters.is_free_rider(it.node, nodes) == of_riders);
            let sum: u128 = group.clone().map(|it| u128::from(it.time.as_nanos())).sum();
            last.and(ratio(sum, group.count() as u128 * u128::from(unit)))
        };
        let bound = parameters.lower_bound(nodes);
        vec![
            ("completion", last.and_then(|last| ratio(last.time.as_nanos(), unit))),
            ("lower_bound", bound),
            ("sharer_time", mean(false, unit)),
            ("rider_time", mean(true, unit)),
            (
                "rider_delay",
                mean(true, BILLION).zip(mean(false, BILLION)).map(|(rider, sharer)| rider - sharer),
            ),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let lacking: Vec<NodeId> =
            world.up().filter(|(_, peer)| !peer.is_complete()).map(|(id, _)| id).collect();
        if !lacking.is_empty() {
            results.add(of_nodes(&lacking, "still [lacks|lack] pieces of the file at the end"));
            let pieces = 0..world.config(NodeId(1)).0.pieces as usize;
            let extinct = pieces
                .filter(|piece| world.up().all(|(_, peer)| peer.data[*piece].is_none()))
                .count();
            if extinct > 0 {
                results.add(of_count(extinct, "[piece is|pieces are] at no running peer"));
            }
        } else if world.up().next().is_none() {
            results.add("no peer is running");
        } else if let Some(last) = notes.last() {
            results.add(format!(
                "all running peers have the file; the last download ends at {}",
                seconds(last.time)
            ));
        } else {
            results.add("no peer downloads the file");
        }
        results
            .fill("that is <completion> of the whole file, and the lower bound is <lower_bound>");
        results.fill(
            "on average, a free rider needs <rider_time>, and a peer that shares <sharer_time>",
        );
        results.finish()
    }

    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let all = FaultModel { families: Family::CRASH_RECOVERY.to_vec(), ..only_delays(nodes) };
        let is_planned = matches!(parameters.strategy, Strategy::Optimal | Strategy::Server);
        if is_planned { only_delays(nodes) } else { all }
    }
}
