//! A node that gets its place from `n1`, makes its share of the look-ups, and repairs its tables periodically.

use std::sync::Arc;

use serde::Serialize;

use orrery_protocols::figure::few;
use orrery_sim::{Duration, DurationRange, Kind, Labelled, Node, NodeId, Sketch, Start};

use super::chord::Chord;
use super::directory::{Contact, Directory, KEEPER};
use super::kademlia::Kademlia;
use super::{Algorithm, Ctx, Dht, Parameters};

/// The rules of an algorithm at one node.
pub(super) trait Rules {
    fn look_up(&mut self, key: u64, ctx: &mut Ctx<'_>);
    /// Makes a round of repairs, or tries to join. `entry` is another node, which may be down.
    fn maintain(&mut self, entry: NodeId, ctx: &mut Ctx<'_>);
    fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>);
    /// Handles an attempt of a call that timed out.
    fn expired(&mut self, call: u64, ctx: &mut Ctx<'_>);
}

/// The first four are common, the next five are Chord's, and the last two Kademlia's. `call` pairs a request with its
/// answer. `id` is the sender's identifier, except in `Place`. `skipped` are the nodes that the sender has passed over
/// on the way to `next`, or within `after`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    Hello {
        joins: bool,
    },
    Place {
        id: u64,
        contacts: Vec<Contact>,
    },
    Ping {
        call: u64,
        id: u64,
    },
    Pong {
        call: u64,
        id: u64,
    },
    Route {
        call: u64,
        key: u64,
        avoid: Vec<NodeId>,
    },
    Hop {
        call: u64,
        next: Contact,
        is_owner: bool,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        skipped: Vec<Contact>,
    },
    Stabilise {
        call: u64,
    },
    Links {
        call: u64,
        before: Contact,
        after: Vec<Contact>,
        #[serde(skip_serializing_if = "Vec::is_empty")]
        skipped: Vec<Contact>,
    },
    Notify {
        id: u64,
    },
    FindNode {
        call: u64,
        id: u64,
        key: u64,
    },
    Nodes {
        call: u64,
        id: u64,
        contacts: Vec<Contact>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Hello,
    Lookup,
    Maintain,
    Call(u64),
}

/// `owners` are the successor of the key in Chord, and the k closest nodes in Kademlia.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Note {
    Found { key: u64, owners: Vec<NodeId>, hops: u32 },
    Joined,
    Suspected { peer: NodeId },
    Successor { peer: NodeId },
    Evicted { peer: NodeId },
}

#[derive(Clone, Serialize)]
pub struct Peer {
    #[serde(skip)]
    parameters: Parameters,
    /// The directory, which only `n1` has. It is derived from the record in the journal.
    #[serde(skip)]
    pub(super) directory: Option<Arc<Directory>>,
    /// Whether it has to join. Otherwise it starts with complete tables.
    pub(super) joins: bool,
    has_crashed: bool,
    /// The number of its next look-up among those of all nodes.
    turn: u32,
    pub(super) chord: Option<Chord>,
    kademlia: Option<Kademlia>,
}

impl Node for Peer {
    type Protocol = Dht;

    fn on_start(start: Start<'_, Dht>, ctx: &mut Ctx<'_>) -> Self {
        let (parameters, nodes, turn) = (*start.config, ctx.node_count(), start.id.0 - 1);
        let directory = (start.id == KEEPER).then(|| {
            let salt = start.journal.records().first().copied().unwrap_or(ctx.below(u64::MAX));
            ctx.checkpoint(vec![salt]);
            ctx.sync();
            Arc::new(Directory::new(&parameters, nodes, salt))
        });
        let has_crashed = 0 < start.incarnation;
        let rank = start.id.0.saturating_sub(nodes - parameters.joiners);
        let joins = 0 < rank || has_crashed && 1 < nodes;
        ctx.set_timer(
            Timer::Hello,
            parameters.period * u64::from(if has_crashed { 0 } else { rank }),
        );
        Self { parameters, directory, joins, has_crashed, turn, chord: None, kademlia: None }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match (message, self.rules()) {
            (Message::Hello { joins }, _) => self.tell_place(from, joins, ctx),
            (Message::Place { id, contacts }, None) => self.take_place(id, contacts, ctx),
            (message, Some(rules)) => rules.receive(from, message, ctx),
            (_, None) => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        let Parameters { lookups, joiners, period, timeout, .. } = self.parameters;
        let (nodes, id, is_member) = (ctx.node_count(), ctx.id().0, self.is_member());
        let mask = self.parameters.mask(nodes);
        // Two nodes may be down at a time, so a node that restarts needs three addresses.
        let bootstrap = (nodes - joiners).max(if self.has_crashed { nodes.min(3) } else { 1 });
        match (timer, self.turn < lookups, self.rules()) {
            (_, _, None) => {
                ctx.send(KEEPER, Message::Hello { joins: self.joins });
                ctx.set_timer(Timer::Hello, timeout);
            }
            (Timer::Call(call), _, Some(rules)) => rules.expired(call, ctx),
            (Timer::Maintain, _, Some(rules)) => {
                // Every node knows the addresses of the first nodes, just as real programs ship with a list of
                // bootstrap nodes.
                let drawn = ctx.below(bootstrap.into()) as u32 + 1;
                rules.maintain(NodeId(if drawn == id { id % nodes + 1 } else { drawn }), ctx);
                ctx.set_timer(Timer::Maintain, period);
            }
            (_, true, Some(rules)) if is_member => {
                rules.look_up(ctx.below(u64::MAX) & mask, ctx);
                self.turn += nodes;
                ctx.set_timer(Timer::Lookup, self.pause(nodes));
            }
            (_, true, _) => ctx.set_timer(Timer::Lookup, period),
            (_, false, _) => {}
        }
    }

    fn is_recovering(&self) -> bool {
        self.has_crashed && !self.is_member()
    }

    fn role(&self) -> &'static str {
        let is_placed = self.chord.is_some() || self.kademlia.is_some();
        if self.is_member() { "member" } else { ["outside", "joining"][usize::from(is_placed)] }
    }

    fn sketch(&self) -> Option<Sketch> {
        // Curves sketch every node hundreds of times, so only the first nodes of a large network show their tables.
        let is_shown = |me: Contact| me.node.0 <= 256;
        let ring = self.chord.as_ref().filter(|chord| is_shown(chord.me)).map(Chord::sketch);
        let tree =
            self.kademlia.as_ref().filter(|kademlia| is_shown(kademlia.me)).map(Kademlia::sketch);
        Some(ring.or(tree).unwrap_or_default())
    }

    fn label(data: Labelled<'_, Dht>) -> Option<String> {
        let Labelled::Message(message) = data else { return None };
        let nodes = |contacts: &[Contact]| few(contacts.iter().map(|contact| contact.node));
        Some(match message {
            Message::Route { key, .. } => format!("Route {key}"),
            Message::Hop { next, is_owner: true, .. } => format!("Hop owner {}", next.node),
            Message::Hop { next, .. } => format!("Hop ask {}", next.node),
            Message::Links { after, .. } => format!("Links {}", nodes(after)),
            Message::FindNode { key, .. } => format!("FindNode {key:08x}"),
            Message::Nodes { contacts, .. } => format!("Nodes {}", nodes(contacts)),
            _ => Kind::of(message).to_string(),
        })
    }
}

impl Peer {
    fn rules(&mut self) -> Option<&mut dyn Rules> {
        Some(if let Some(chord) = &mut self.chord { chord } else { self.kademlia.as_mut()? })
    }

    pub(super) fn is_member(&self) -> bool {
        self.chord.as_ref().is_some_and(|chord| !chord.successors.is_empty())
            || self.kademlia.as_ref().is_some_and(|kademlia| kademlia.has_joined)
    }

    /// The time in which all nodes together begin this many look-ups.
    fn pause(&self, turns: u32) -> Duration {
        let Parameters { span, lookups, .. } = self.parameters;
        Duration::from_nanos(span.as_nanos() / u64::from(lookups) * u64::from(turns))
    }

    fn tell_place(&self, to: NodeId, joins: bool, ctx: &mut Ctx<'_>) {
        let Some(directory) = &self.directory else { return };
        let id = directory.ids[to.index()];
        let contacts = match self.parameters.algorithm {
            _ if joins => vec![],
            Algorithm::Chord => directory.ring_contacts(id),
            Algorithm::Kademlia => directory.bucket_contacts(id, self.parameters.bucket, ctx),
        };
        ctx.send(to, Message::Place { id, contacts });
    }

    fn take_place(&mut self, id: u64, contacts: Vec<Contact>, ctx: &mut Ctx<'_>) {
        let (me, contacts) = (Contact { id, node: ctx.id() }, (!self.joins).then_some(contacts));
        let (parameters, nodes) = (&self.parameters, ctx.node_count());
        match parameters.algorithm {
            Algorithm::Chord => self.chord = Some(Chord::new(me, contacts, parameters, nodes)),
            Algorithm::Kademlia => {
                self.kademlia = Some(Kademlia::new(me, contacts, parameters, nodes));
            }
        }
        ctx.cancel_timer(Timer::Hello);
        // After one timeout, the other nodes have their places too.
        ctx.set_timer(Timer::Lookup, parameters.timeout + self.pause(self.turn));
        let first =
            if self.joins { Duration::ZERO } else { parameters.timeout + parameters.period };
        ctx.set_timer_between(Timer::Maintain, DurationRange::new(first, first * 2));
    }
}
