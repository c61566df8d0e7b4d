//! The protocol of `BitTorrent` (Cohen 2003): a tracker, requests, rarest first, and choking.
//!
//! - The tracker runs on `n1`. It answers an `Announce` with a random sample of the nodes that it has heard of.
//! - A leecher requests one piece each from up to `downloads` neighbours that have unchoked it. An uploader serves requests in order.
//! - A leecher unchokes the `slots` interested neighbours that have lately sent it most, and a seed takes them in turns. One more
//!   neighbour is unchoked optimistically, and is drawn again in every third round.
//!
//! Unlike in the real protocol, messages can be lost. So nodes repeat bitfields, unchokes and requests in each round, and forget
//! silent neighbours. Interest follows from the bitfields. Sub-pieces, the random first piece and the endgame are left out.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_protocols::shared::figure::listed;
use orrery_sim::figure::{Cell, Tone};
use orrery_sim::{Duration, DurationRange, NodeId, Sketch, bug, bugs};

use super::peer::{Ctx, Message, Note, Timer};
use super::{Parameters, Pick};
use crate::peers::sample;

use Y88 as SERVES_CHOKED_PEER;

bugs! {
    Y88: Easy, "a BitTorrent peer still serves the request of a neighbour that it has choked",
        breaks ["Choked Peers Wait"] of "Cohen 2003", found by ["peers/swarm-chaos"];
}

const TRACKER: NodeId = NodeId(1);
/// The rounds after which a silent neighbour is forgotten.
const SILENCE: u32 = 4;
/// After this many rounds without a source, the rounds of a leecher take twice as long.
const PATIENCE: u32 = 16;
/// The credit for one piece. Credit halves in each round.
const CREDIT: u32 = 4;
/// The most nodes of a swarm whose figure shows every link.
const DRAWN: u32 = 16;

#[derive(Clone, Default, Serialize)]
pub(super) struct Torrent {
    #[serde(skip)]
    parameters: Parameters,
    is_free_rider: bool,
    /// The set of its pieces.
    #[serde(skip)]
    have: u64,
    neighbours: BTreeMap<NodeId, Neighbour>,
    /// The neighbours that may request pieces.
    pub(super) unchoked: BTreeSet<NodeId>,
    optimistic: Option<NodeId>,
    /// Their requests, the oldest first.
    queue: Vec<(NodeId, u32)>,
    round: u32,
    /// The rounds since it last could request a piece.
    starved: u32,
    /// The nodes that the tracker has heard of, in order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tracked: Vec<NodeId>,
}

#[derive(Clone, Default, Serialize)]
struct Neighbour {
    pieces: u64,
    unchokes_me: bool,
    /// The piece that it was asked for, and the round.
    requested: Option<(u32, u32)>,
    credit: u32,
    /// The last round in which it sent a message.
    heard: u32,
    /// The last round in which it was unchoked.
    served: u32,
    /// A random number that breaks ties.
    lot: u64,
}

impl Torrent {
    pub(super) fn start(parameters: Parameters, have: u64, ctx: &mut Ctx<'_>) -> Self {
        let is_free_rider = parameters.is_free_rider(ctx.id(), ctx.node_count());
        let tracked = if ctx.id() == TRACKER { vec![TRACKER] } else { vec![] };
        // Peers reach the tracker in random order.
        ctx.set_timer_between(
            Timer::Rechoke,
            DurationRange::new(Duration::ZERO, Duration::from_millis(1)),
        );
        Self { parameters, is_free_rider, have, tracked, ..Self::default() }
    }

    pub(super) fn receive(&mut self, from: NodeId, message: &Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Announce { wanted } => self.track(from, *wanted, ctx),
            Message::Peers { peers } => {
                for peer in peers.iter().filter(|peer| !self.neighbours.contains_key(peer)) {
                    ctx.send(*peer, Message::Bitfield { pieces: self.have });
                }
            }
            _ => self.hear(from, message, ctx),
        }
    }

    /// Tells the neighbours about a new piece, and gives its sender credit.
    pub(super) fn stored(&mut self, from: NodeId, piece: u32, ctx: &mut Ctx<'_>) {
        self.have |= 1 << piece;
        for (node, neighbour) in &mut self.neighbours {
            neighbour.credit += if *node == from { CREDIT } else { 0 };
            neighbour.requested.take_if(|(requested, _)| *requested == piece);
        }
        send_all(self.neighbours.keys(), &Message::Have { pieces: self.have }, ctx);
    }

    pub(super) fn next_upload(&mut self, ctx: &mut Ctx<'_>) -> Option<(NodeId, u32)> {
        let (peer, piece) = (!self.queue.is_empty()).then(|| self.queue.remove(0))?;
        ctx.note(Note::Serving { peer, piece });
        Some((peer, piece))
    }

    /// Chooses whom to unchoke, and repeats what may have been lost.
    pub(super) fn begin_round(&mut self, ctx: &mut Ctx<'_>) {
        self.round += 1;
        self.neighbours.retain(|_, neighbour| self.round <= neighbour.heard + SILENCE);
        self.optimistic.take_if(|_| self.round.is_multiple_of(3));
        let (before, is_seed) = (self.unchoked.clone(), self.is_seed());
        self.rechoke(true, ctx);
        send_all(self.unchoked.intersection(&before), &Message::Unchoke, ctx);
        for (node, neighbour) in self.neighbours.iter_mut().filter(|_| !is_seed) {
            neighbour.credit /= 2;
            neighbour.requested.take_if(|(_, round)| *round + 2 < self.round);
            ctx.send(*node, Message::Bitfield { pieces: self.have });
        }
        self.request(ctx);
        if !is_seed {
            self.seek_sources(ctx);
        }
        if !is_seed || !self.neighbours.is_empty() {
            let factor = 1_u64 << (self.starved / PATIENCE).min(20);
            ctx.set_timer(Timer::Rechoke, self.parameters.rechoke * factor);
        }
    }

    /// The set of the pieces that it waits for.
    pub(super) fn requested(&self) -> u64 {
        let requests = self.neighbours.values().filter_map(|neighbour| neighbour.requested);
        requests.fold(0, |set, (piece, _)| set | 1 << piece)
    }

    /// The sign and the state of the link to a peer. `None` unless that is unchoked, or wants a piece.
    fn link(&self, peer: NodeId) -> Option<(char, Cell)> {
        if !self.unchoked.contains(&peer) {
            let is_interested = self.have & !self.neighbours.get(&peer)?.pieces != 0;
            is_interested.then(|| ('x', Tone::Bad.on("choked")))
        } else if self.optimistic == Some(peer) {
            Some(('>', Tone::Warning.on("by luck")))
        } else {
            Some(('>', Tone::Good.on("unchoked")))
        }
    }

    /// Adds the state of each link. A large swarm shows only the unchoked neighbours.
    pub(super) fn sketch(&self, sketch: Sketch, nodes: u32) -> Sketch {
        if nodes <= DRAWN {
            let links = NodeId::all(nodes).filter_map(|peer| Some((peer, self.link(peer)?.1)));
            let sign = |peer| self.link(peer).map_or('.', |(sign, _)| sign);
            let signs: String = NodeId::all(nodes).map(sign).collect();
            let cell =
                if self.is_free_rider { Tone::Bad.on(signs + " free rider") } else { signs.into() };
            return sketch.links(links).column("to n1..: > open, x choked", cell);
        }
        let earned = self.unchoked.iter().filter(|node| self.optimistic != Some(**node));
        let Cell { tone, text } = if self.is_free_rider {
            Tone::Bad.on("free rider")
        } else {
            listed(Tone::Plain, earned)
        };
        let sketch = sketch.column("unchokes", tone.on(format!("{text:10}")));
        sketch.column("by luck", Cell::or_dash(self.optimistic))
    }

    const fn is_seed(&self) -> bool {
        self.have.count_ones() == self.parameters.pieces
    }

    fn track(&mut self, from: NodeId, wanted: u32, ctx: &mut Ctx<'_>) {
        let place = self.tracked.binary_search(&from).unwrap_or_else(|place| {
            self.tracked.insert(place, from);
            place
        });
        let others = sample(self.tracked.len() - 1, wanted, ctx).into_iter();
        let peers = others.map(|at| self.tracked[at + usize::from(place <= at)]).collect();
        ctx.send(from, Message::Peers { peers });
    }

    /// Asks the tracker for more neighbours while none offers a missing piece.
    fn seek_sources(&mut self, ctx: &mut Ctx<'_>) {
        let most = self.parameters.neighbours;
        let wanted = if self.neighbours.is_empty() { most } else { (self.starved / 4).min(most) };
        if 0 < wanted {
            ctx.send(TRACKER, Message::Announce { wanted });
        }
        self.starved += 1;
    }

    fn hear(&mut self, from: NodeId, message: &Message, ctx: &mut Ctx<'_>) {
        let (is_new, is_seed) = (!self.neighbours.contains_key(&from), self.is_seed());
        // Only leechers send bitfields. A seed keeps no other neighbours, so that two seeds fall silent.
        let is_bitfield = matches!(message, Message::Bitfield { .. });
        if is_seed && is_new && !is_bitfield {
            return;
        }
        if is_seed && self.neighbours.is_empty() {
            ctx.set_timer(Timer::Rechoke, self.parameters.rechoke);
        }
        let new = || Neighbour { lot: ctx.below(1_000), ..Neighbour::default() };
        let neighbour = self.neighbours.entry(from).or_insert_with(new);
        if is_bitfield || !is_seed {
            neighbour.heard = self.round;
        }
        match *message {
            // A node announces only durable pieces, so its set never shrinks.
            Message::Bitfield { pieces } | Message::Have { pieces } => {
                neighbour.pieces |= pieces;
                self.queue.retain(|(node, piece)| *node != from || pieces >> piece & 1 == 0);
                if is_bitfield && (is_new || is_seed) {
                    ctx.send(from, Message::Have { pieces: self.have });
                }
            }
            Message::Unchoke => neighbour.unchokes_me = true,
            Message::Choke => (neighbour.unchokes_me, neighbour.requested) = (false, None),
            Message::Request { .. } if !self.unchoked.contains(&from) => {
                ctx.send(from, Message::Choke);
            }
            Message::Request { piece } if self.have >> piece & 1 == 1 => {
                match self.queue.iter_mut().find(|(node, _)| *node == from) {
                    Some(request) => request.1 = piece,
                    None => self.queue.push((from, piece)),
                }
            }
            Message::Piece { piece, .. } => _ = neighbour.requested.take_if(|it| it.0 == piece),
            _ => {}
        }
        self.rechoke(false, ctx);
        self.request(ctx);
    }

    /// Gives the slots to the best interested neighbours. Within a round, a neighbour keeps its slot while it is interested.
    fn rechoke(&mut self, is_new_round: bool, ctx: &mut Ctx<'_>) {
        let (Parameters { choking, slots, .. }, is_seed) = (self.parameters, self.is_seed());
        let offered = if self.is_free_rider { 0 } else { self.have };
        let interested = || self.neighbours.iter().filter(|(_, it)| offered & !it.pieces != 0);
        self.optimistic.take_if(|node| {
            self.neighbours
                .get(node)
                .is_none_or(|it| it.pieces.count_ones() == self.parameters.pieces)
        });
        let mut ranked: Vec<_> = interested().collect();
        if choking {
            ranked
                .retain(|(node, it)| (is_seed || 0 < it.credit) && Some(**node) != self.optimistic);
            ranked.sort_by_key(|(node, it)| {
                let stays = !is_new_round && self.unchoked.contains(node);
                (!stays, Reverse(if is_seed { 0 } else { it.credit }), it.served, it.lot)
            });
            ranked.truncate(slots as usize);
        } else if !self.is_free_rider {
            ranked = self.neighbours.iter().collect();
        }
        let mut chosen: BTreeSet<NodeId> = ranked.into_iter().map(|(node, _)| *node).collect();
        if self.optimistic.is_none() {
            let choked = interested().map(|(node, _)| *node).filter(|node| !chosen.contains(node));
            self.optimistic = one_of(&choked.collect::<Vec<_>>(), ctx);
        }
        chosen.extend(self.optimistic);
        send_all(self.unchoked.difference(&chosen), &Message::Choke, ctx);
        send_all(chosen.difference(&self.unchoked), &Message::Unchoke, ctx);
        self.queue.retain(|(node, _)| {
            let mut is_served = chosen.contains(node);
            bug!(ctx, SERVES_CHOKED_PEER, is_served = true);
            is_served
        });
        for node in &chosen {
            self.neighbours.entry(*node).and_modify(|it| it.served = self.round);
        }
        self.unchoked = chosen;
    }

    /// Requests a piece from the neighbours that have unchoked it and have no request of it, in random order.
    fn request(&mut self, ctx: &mut Ctx<'_>) {
        let idle =
            self.neighbours.iter().filter(|(_, it)| it.unchokes_me && it.requested.is_none());
        let mut idle: Vec<_> = idle.map(|(node, it)| (*node, it.pieces)).collect();
        while !idle.is_empty() && self.requested().count_ones() < self.parameters.downloads {
            let (node, pieces) = idle.swap_remove(ctx.below(idle.len() as u64) as usize);
            let Some(piece) = self.pick(pieces & !self.have & !self.requested(), ctx) else {
                continue;
            };
            self.neighbours.entry(node).and_modify(|it| it.requested = Some((piece, self.round)));
            ctx.send(node, Message::Request { piece });
            if PATIENCE <= std::mem::take(&mut self.starved) {
                ctx.set_timer(Timer::Rechoke, self.parameters.rechoke);
            }
        }
    }

    fn pick(&self, set: u64, ctx: &mut Ctx<'_>) -> Option<u32> {
        let rank = |piece: &u32| match self.parameters.pick {
            Pick::Rarest => {
                self.neighbours.values().filter(|it| it.pieces >> piece & 1 == 1).count()
            }
            Pick::Random => 0,
            Pick::InOrder => *piece as usize,
        };
        let pieces = (0..self.parameters.pieces).filter(|piece| set >> piece & 1 == 1);
        let best = pieces.clone().map(|piece| rank(&piece)).min()?;
        one_of(&pieces.filter(|piece| rank(piece) == best).collect::<Vec<_>>(), ctx)
    }
}

/// Sends in random order. On links with equal delays, the first nodes would otherwise be first in every queue.
fn send_all<'a>(nodes: impl Iterator<Item = &'a NodeId>, message: &Message, ctx: &mut Ctx<'_>) {
    let mut nodes: Vec<_> = nodes.collect();
    while !nodes.is_empty() {
        let node = nodes.swap_remove(ctx.below(nodes.len() as u64) as usize);
        ctx.send(*node, message.clone());
    }
}

pub(super) fn one_of<T: Copy>(choices: &[T], ctx: &mut Ctx<'_>) -> Option<T> {
    (!choices.is_empty()).then(|| choices[ctx.below(choices.len() as u64) as usize])
}
