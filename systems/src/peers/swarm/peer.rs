//! A node of a swarm. The uploader chooses the piece; requests and choking are left out.

use serde::Serialize;

use orrery_protocols::kit::Facts;
use orrery_sim::figure::{Combine, Slot, Stage, Tone};
use orrery_sim::random::Draw;
use orrery_sim::{Context, Duration, Labelled, Node, NodeId, Sketch, Start, Step, WorldRef};

use super::{Parameters, Strategy, Swarm, plan::Uploads};
use crate::placement::hash;

orrery_protocols::easy_bugs! {
    Y83: "a peer of a swarm stores a piece without checking its hash",
        breaks ["Genuine Pieces"] of "Cohen 2003", found by ["peers/swarm-chaos"];
}

/// How long the upload of one piece takes.
pub(super) const UPLOAD: Duration = Duration::from_millis(100);

type Ctx<'a> = Context<'a, Swarm>;

/// A set of pieces has one bit for each piece. In the original file, the content of a piece is its number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Message {
    Have { pieces: u64 },
    Piece { piece: u32, data: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Uploaded,
    Announce,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Note {
    Stored { piece: u32 },
    Rejected { piece: u32 },
    Completed,
}

#[derive(Clone, Serialize)]
pub struct Peer {
    data: Vec<Option<u64>>,
    upload: Option<(NodeId, u32)>,
    /// The neighbours, each with the pieces that it has announced or has been sent since.
    neighbours: Vec<(NodeId, u64)>,
    plan: Uploads,
}

impl Node for Peer {
    type Protocol = Swarm;

    fn on_start(start: Start<'_, Swarm>, ctx: &mut Ctx<'_>) -> Self {
        let (Parameters { strategy, pieces }, plan) = start.config.clone();
        let mut data: Vec<_> =
            (0..pieces).map(|piece| (start.id.0 == 1).then_some(piece.into())).collect();
        start.journal.records().for_each(|(piece, content)| data[*piece as usize] = Some(*content));
        let mut peer = Self { data, upload: None, neighbours: vec![], plan };
        if strategy == Strategy::Rarest {
            peer.announce(3, ctx);
        }
        peer.use_uplink(ctx);
        peer
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let coming = self.upload.filter(|(to, _)| *to == from).map_or(0, |(_, piece)| 1 << piece);
        match (message, self.neighbours.iter_mut().find(|(neighbour, _)| *neighbour == from)) {
            (Message::Have { pieces }, Some((_, known))) => *known = pieces | coming,
            (Message::Have { pieces }, None) => {
                self.neighbours.push((from, pieces));
                ctx.send(from, self.have());
            }
            (Message::Piece { piece, data }, _) => self.store(piece, data, ctx),
        }
        self.use_uplink(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        if timer == Timer::Announce {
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
        let slot = |at| self.data[at as usize].map(|_| Slot::new('#', Tone::Good, Stage::Applied));
        let sketch = Sketch::new().column("uploads", format!("{upload:9}"));
        let sketch = sketch.curve("copies of pieces", Combine::Sum, self.pieces().count());
        Some(sketch.strip("", 0..self.data.len() as u64, slot))
    }

    fn label(data: Labelled<'_, Swarm>) -> Option<String> {
        match data {
            Labelled::Message(Message::Piece { piece, .. }) => Some(format!("Piece {piece}")),
            Labelled::Message(Message::Have { pieces }) => {
                Some(format!("Have {}", pieces.count_ones()))
            }
            _ => None,
        }
    }
}

impl Peer {
    pub(super) fn is_complete(&self) -> bool {
        !self.data.contains(&None)
    }

    fn pieces(&self) -> impl Iterator<Item = u32> {
        self.data.iter().zip(0..).filter_map(|(data, piece)| data.map(|_| piece))
    }

    fn have(&self) -> Message {
        Message::Have { pieces: self.pieces().map(|piece| 1_u64 << piece).sum() }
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

    /// Begins the next upload of the plan, or sends the rarest piece to a random neighbour that lacks it.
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
        let drawn =
            (!choices.is_empty()).then(|| choices[ctx.below(choices.len() as u64) as usize]);
        self.upload =
            drawn.or_else(|| self.plan.pop_if(|upload| self.data[upload.1 as usize].is_some()));
        let Some((to, piece)) = self.upload else { return };
        self.neighbours
            .iter_mut()
            .filter(|neighbour| neighbour.0 == to)
            .for_each(|neighbour| neighbour.1 |= 1 << piece);
        ctx.set_timer(Timer::Uploaded, UPLOAD);
    }

    fn store(&mut self, piece: u32, data: u64, ctx: &mut Ctx<'_>) {
        // Every peer has the hashes of all pieces from the description of the file.
        if hash(0, data) != hash(0, piece.into()) && !ctx.bug(&Y83) {
            ctx.note(Note::Rejected { piece });
        } else if self.data[piece as usize].replace(data).is_none() {
            ctx.append((piece, data));
            ctx.sync();
            ctx.note(Note::Stored { piece });
            if self.is_complete() {
                ctx.note(Note::Completed);
            }
            self.announce(0, ctx);
        }
    }
}

/// Every piece that a peer stores equals the piece of the original file.
pub(super) fn genuine_pieces((): &mut (), step: &Step<Swarm>, world: WorldRef<'_, Peer>) -> Facts {
    let Some((id, peer)) = step.handled_by.and_then(|id| Some((id, world.node(id)?))) else {
        return vec![];
    };
    let wrong = peer.pieces().filter(|piece| peer.data[*piece as usize] != Some((*piece).into()));
    wrong.map(|piece| (id, format!("has a piece {piece} that differs from the original"))).collect()
}
