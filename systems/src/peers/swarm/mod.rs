//! A swarm: `n1` has a file, and the peers that download it upload its pieces to each other.
//!
//! **Sources:** B. Cohen, P2PECON 2003, for hashes of pieces and rarest first. J.
//! Mundinger, R. Weber and G. Weiss, *Optimal Scheduling of Peer-to-Peer File Dissemination*, 2008, for the model: a node
//! uploads one piece at a time, all uplinks are equally fast, and downloads are not limited.

mod peer;
mod plan;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_protocols::kit::{Invariant, only_delays};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, NoteEntry, Statistic};
use orrery_sim::{Bug, Monitor, NodeId, Protocol, Registration, Vocabulary, WorldRef};

use crate::numbers::{check_range, decimal, ratio};
use peer::{Message, Note, Peer, Timer, UPLOAD};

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
}

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The strategy for distributing the pieces.
    strategy: Strategy,
    /// The number of pieces of the file.
    pieces: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { strategy: Strategy::Rarest, pieces: 16 }
    }
}

impl Protocol for Swarm {
    type Config = (Parameters, plan::Uploads);
    type Message = Message;
    type Timer = Timer;
    /// A piece and its content.
    type Record = (u32, u64);
    type Note = Note;
    type Operation = ();
    type Output = ();
}

impl Registration for Swarm {
    type Node = Peer;
    type Parameters = Parameters;

    const NAME: &'static str = "file-swarm";
    const SUMMARY: &'static str = "peers download a file from each other";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["seed", "leecher"],
        messages: &["Have", "Piece"],
        timers: &["Uploaded", "Announce"],
        notes: &["Stored", "Rejected", "Completed"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[peer::Y83];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] =
        &[decimal("completion", "time until all peers have the file, in uploads of the file")];

    fn set_up(
        parameters: &Parameters,
        nodes: u32,
    ) -> Result<Vec<(Parameters, plan::Uploads)>, String> {
        check_range("peers", nodes.saturating_sub(1), 1..=1 << 16)?;
        check_range("pieces", parameters.pieces, 1..=64)?;
        Ok(plan::of(*parameters, nodes).into_iter().map(|uploads| (*parameters, uploads)).collect())
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Peer>>> {
        vec![Invariant::always("Genuine Pieces", "Cohen 2003", peer::genuine_pieces)]
    }

    fn is_measured(note: &Note) -> bool {
        *note == Note::Completed
    }

    fn statistics(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Self>]) -> Vec<Option<i64>> {
        let is_seed = |id| world.node(id).is_some_and(Peer::is_complete);
        let last = notes.last().filter(|_| NodeId::all(world.node_count()).all(is_seed));
        let unit = UPLOAD * u64::from(world.config(NodeId(1)).0.pieces);
        vec![last.and_then(|last| ratio(last.time.as_nanos(), unit.as_nanos()))]
    }

    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let all = FaultModel { families: Family::CRASH_RECOVERY.to_vec(), ..only_delays(nodes) };
        if parameters.strategy == Strategy::Rarest { all } else { only_delays(nodes) }
    }
}
