//! A node of a swarm. It stores and uploads pieces. `torrent.rs` says which, or else the uploader chooses them.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_protocols::shared::assertion::{Turn, differs};
use orrery_protocols::shared::figure::few;
use orrery_protocols::shared::kit::Facts;
use orrery_sim::figure::{Combine, Slot, Stage, Tone};
use orrery_sim::random::Draw;
use orrery_sim::{
    Context, Duration, Labelled, Node, NodeId, Sketch, Start, Step, WorldRef, bug, bugs,
};

use super::torrent::{Torrent, one_of};
use super::{Parameters, Strategy, Swarm, plan::Uploads};
use crate::placement::hash;

use Y83 as UNCHECKED_PIECE;

bugs! {
    Y83: Easy, "a peer of a swarm stores a piece without checking its hash",
        breaks ["Genuine Pieces"] of "Cohen 2003", found by ["peers/swarm-chaos"];
}

/// How long the upload of one piece takes.
pub(super) const UPLOAD: Duration = Duration::from_millis(100);

/// The numbers of pieces that fit a screen with one sign each, but not as boxes.
const AS_SIGNS: std::ops::RangeInclusive<usize> = 17..=40;

pub(super) type Ctx<'a> = Context<'a, Swarm>;

/// A set of pieces has one bit for each piece. In the original file, the content of a piece is its number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    Have { pieces: u64 },
    Piece { piece: u32, data: u64 },
    Announce { wanted: u32 },
    Peers { peers: Vec<NodeId> },
    Bitfield { pieces: u64 },
    Unchoke,
    Request { piece: u32 },
    Choke,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Uploaded,
    Announce,
    Rechoke,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Note {
    Stored { piece: u32 },
    Rejected { piece: u32 },
    Completed,
    Serving { peer: NodeId, piece: u32 },
}

#[derive(Clone, Serialize)]
pub struct Peer {
    pub(super) data: Vec<Option<u64>>,
    upload: Option<(NodeId, u32)>,
    /// The neighbours, each with the pieces that it has announced or has been sent since.
    neighbours: Vec<(NodeId, u64)>,
    plan: Uploads,
    #[serde(skip)]
    upload_time: Duration,
    #[serde(skip)]
    nodes: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    torrent: Option<Torrent>,
}

impl Node for Peer {
    type Protocol = Swarm;

    fn on_start(start: Start<'_, Swarm>, ctx: &mut Ctx<'_>) -> Self {
        let (parameters @ Parameters { strategy, pieces, .. }, plan) = start.config.clone();
        let mut data: Vec<_> =
            (0..pieces).map(|piece| (start.id.0 == 1).then_some(piece.into())).collect();
        start.journal.records().for_each(|(piece, content)| data[*piece as usize] = Some(*content));
        let upload_time =
            Duration::from_nanos(UPLOAD.as_nanos().div_ceil(parameters.speed(start.id).into()));
        let mut peer = Self {
            data,
            upload: None,
            neighbours: vec![],
            plan,
            upload_time,
            nodes: ctx.node_count(),
            torrent: None,
        };
        if strategy == Strategy::Rarest {
            peer.announce(3, ctx);
        } else if strategy == Strategy::Bittorrent {
            peer.torrent = Some(Torrent::start(parameters, peer.set(), ctx));
        }
        peer.use_uplink(ctx);
        peer
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        if let Message::Piece { piece, data } = message {
            self.store(from, piece, data, ctx);
        }
        if let Some(torrent) = &mut self.torrent {
            torrent.receive(from, &message, ctx);
            return self.use_uplink(ctx);
        }
        let coming = self.upload.filter(|(to, _)| *to == from).map_or(0, |(_, piece)| 1 << piece);
        match (message, self.neighbours.iter_mut().find(|(neighbour, _)| *neighbour == from)) {
            (Message::Have { pieces }, Some((_, known))) => *known = pieces | coming,
            (Message::Have { pieces }, None) => {
                self.neighbours.push((from, pieces));
                ctx.send(from, self.have());
            }
            _ => {}
        }
        self.use_uplink(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let (Timer::Rechoke, Some(torrent)) = (timer, &mut self.torrent) {
            torrent.begin_round(ctx);
        } else if timer == Timer::Announce {
            // The wait has timed out. The peer announces its pieces again, and looks for one more neighbour.
            self.announce(1, ctx);
        } else if let Some((to, piece)) = self.upload.take() {
            ctx.send(to, Message::Piece { piece, data: self.data[piece as usize].unwrap_or(0) });
        }
        self.use_uplink(ctx);
    }

    fn corrupt(_: &(Parameters, Uploads), sent: &Message, draw: &mut Draw<'_>) -> Option<Message> {
        let &Message::Piece { piece, data } = sent else { return None };
        Some(Message::Piece { piece, data: data ^ 1 << draw.below(16) })
    }

    fn role(&self) -> &'static str {
        if self.is_complete() { "seed" } else { "leecher" }
    }

    fn sketch(&self) -> Option<Sketch> {
        let upload = self.upload.map_or(String::new(), |(to, piece)| format!("{piece} to {to}"));
        let requested = self.torrent.as_ref().map_or(0, Torrent::requested);
        let slot = |at: u64| match self.data[at as usize] {
            Some(_) => Some(Slot::new('#', Tone::Good, Stage::Applied)),
            None => {
                (requested >> at & 1 == 1).then(|| Slot::new(' ', Tone::Warning, Stage::Accepted))
            }
        };
        let sketch = Sketch::new().curve("copies of pieces", Combine::Sum, self.pieces().count());
        let sketch = match &self.torrent {
            Some(torrent) => torrent.sketch(sketch, self.nodes),
            None => sketch,
        };
        if AS_SIGNS.contains(&self.data.len()) {
            let sign =
                |at| slot(at).map_or('.', |it| if it.stage == Stage::Applied { '#' } else { '?' });
            let signs: String = (0..self.data.len() as u64).map(sign).collect();
            return Some(sketch.column("pieces: # has, ? requested", Tone::Good.on(signs)));
        }
        let asks = self.torrent.is_some().then_some((Stage::Accepted, "requested"));
        let sketch = sketch.column("sends piece", upload).legend(asks.as_slice());
        let sketch = sketch.legend(&[(Stage::Applied, "downloaded and verified")]);
        Some(sketch.strip("", 0..self.data.len() as u64, slot))
    }

    fn label(data: Labelled<'_, Swarm>) -> Option<String> {
        let message = match data {
            Labelled::Message(message) => message,
            Labelled::Note(Note::Stored { piece }) => return Some(format!("Stored {piece}")),
            Labelled::Note(Note::Rejected { piece }) => return Some(format!("Rejected {piece}")),
            Labelled::Note(Note::Serving { peer, piece }) => {
                return Some(format!("Serving {piece} to {peer}"));
            }
            _ => return None,
        };
        Some(match message {
            Message::Piece { piece, .. } => format!("Piece {piece}"),
            Message::Request { piece } => format!("Request {piece}"),
            Message::Have { pieces } => format!("Have {}", pieces.count_ones()),
            Message::Bitfield { pieces } => format!("Bitfield {}", pieces.count_ones()),
            Message::Announce { wanted } => format!("Announce wants {wanted}"),
            Message::Peers { peers } => format!("Peers {}", few(peers)),
            Message::Unchoke | Message::Choke => return None,
        })
    }
}

impl Peer {
    pub(super) fn is_complete(&self) -> bool {
        !self.data.contains(&None)
    }

    fn pieces(&self) -> impl Iterator<Item = u32> {
        self.data.iter().zip(0..).filter_map(|(data, piece)| data.map(|_| piece))
    }

    fn set(&self) -> u64 {
        self.pieces().map(|piece| 1_u64 << piece).sum()
    }

    fn have(&self) -> Message {
        Message::Have { pieces: self.set() }
    }

    /// Tells the neighbours and some random `strangers` which pieces the node has.
    fn announce(&self, strangers: u32, ctx: &mut Ctx<'_>) {
        self.neighbours.iter().for_each(|(node, _)| ctx.send(*node, self.have()));
        for _ in 0..strangers {
            let drawn = ctx.id().0 + ctx.below(u64::from(ctx.node_count() - 1)) as u32;
            ctx.send(NodeId(drawn % ctx.node_count() + 1), self.have());
        }
        if !self.is_complete() && (0 < strangers || !self.neighbours.is_empty()) {
            ctx.set_timer(Timer::Announce, UPLOAD * 4);
        }
    }

    /// Serves the next request, begins the next upload of the plan, or sends the rarest piece to a random neighbour that lacks it.
    fn use_uplink(&mut self, ctx: &mut Ctx<'_>) {
        if self.upload.is_some() {
            return;
        }
        let lacking = |piece: u32| {
            self.neighbours.iter().filter(move |neighbour| neighbour.1 >> piece & 1 == 0)
        };
        let most = self.pieces().map(|piece| lacking(piece).count()).max();
        let rarest = self.pieces().filter(|piece| Some(lacking(*piece).count()) == most);
        let choices: Uploads =
            rarest.flat_map(|at| lacking(at).map(move |neighbour| (neighbour.0, at))).collect();
        let drawn = match &mut self.torrent {
            Some(torrent) => torrent.next_upload(ctx),
            None => one_of(&choices, ctx),
        };
        self.upload =
            drawn.or_else(|| self.plan.pop_if(|upload| self.data[upload.1 as usize].is_some()));
        let Some((to, piece)) = self.upload else { return };
        self.neighbours
            .iter_mut()
            .filter(|neighbour| neighbour.0 == to)
            .for_each(|neighbour| neighbour.1 |= 1 << piece);
        ctx.set_timer(Timer::Uploaded, self.upload_time);
    }

    fn store(&mut self, from: NodeId, piece: u32, data: u64, ctx: &mut Ctx<'_>) {
        // Every peer has the hashes of all pieces from the description of the file.
        let mut is_corrupt = hash(0, data) != hash(0, piece.into());
        bug!(ctx, UNCHECKED_PIECE, is_corrupt = false);
        if is_corrupt {
            ctx.note(Note::Rejected { piece });
        } else if self.data[piece as usize].replace(data).is_none() {
            ctx.append((piece, data));
            ctx.sync();
            ctx.note(Note::Stored { piece });
            if self.is_complete() {
                ctx.note(Note::Completed);
            }
            match &mut self.torrent {
                Some(torrent) => torrent.stored(from, piece, ctx),
                None => self.announce(0, ctx),
            }
        }
    }
}

/// A node serves only neighbours that it has unchoked, and these fit into its slots and the optimistic one.
pub(super) fn choked_wait((): &mut (), step: &Step<Swarm>, world: WorldRef<'_, Peer>) -> Facts {
    let (Some(id), Some(Note::Serving { peer, .. })) = (step.handled_by, step.notes.last()) else {
        return vec![];
    };
    let Some(torrent) = world.node(id).and_then(|node| node.torrent.as_ref()) else {
        return vec![];
    };
    let Parameters { choking, slots, .. } = world.config(id).0;
    let fits = !choking || torrent.unchoked.len() <= slots as usize + 1;
    if fits && torrent.unchoked.contains(peer) {
        return vec![];
    }
    vec![(
        id,
        format!(
            "uploads to {peer}, has unchoked {}, and has {slots} + 1 slots, at {}",
            few(&torrent.unchoked),
            step.when()
        ),
    )]
}

/// Every piece that a peer stores equals the piece of the original file.
pub(super) fn genuine_pieces((): &mut (), step: &Step<Swarm>, world: WorldRef<'_, Peer>) -> Facts {
    let Some((id, peer)) = step.handled_by.and_then(|id| Some((id, world.node(id)?))) else {
        return vec![];
    };
    let wrong = peer.pieces().filter(|piece| peer.data[*piece as usize] != Some((*piece).into()));
    wrong
        .map(|piece| {
            (id, format!("has a piece {piece} that differs from the original, at {}", step.when()))
        })
        .collect()
}

/// A peer has the pieces of its journal. The first peer has the whole file without one.
pub(super) fn journal((): &mut (), turn: &Turn<'_, Peer>) -> Option<String> {
    let peer = turn.state_to_compare().filter(|_| turn.id != NodeId(1))?;
    let stored: BTreeMap<u32, u64> = turn.disk(turn.id).copied().collect();
    let pieces = (0..).zip(&peer.data).filter_map(|(piece, data)| Some((piece, (*data)?)));
    differs("piece", pieces, stored)
}
