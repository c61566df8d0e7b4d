//! A node that gets its place from `n1`, makes its share of the look-ups, puts and gets, and makes periodic repairs.

use std::sync::Arc;

use serde::Serialize;

use orrery_protocols::shared::assertion::differs;
use orrery_protocols::shared::figure::{few, or};
use orrery_sim::borrowed::Records;
use orrery_sim::figure::Combine;
use orrery_sim::{
    Duration, DurationRange, Kind, Labelled, Law, LocalTime, Node, NodeId, Sketch, Start,
};

use super::chord::Chord;
use super::directory::{Contact, Directory, KEEPER};
use super::kademlia::Kademlia;
use super::lookup::{Aim, Rules};
use super::store::Store;
use super::{Algorithm, Ctx, Dht, Parameters};

/// Gets and churn begin at this time, which leaves the puts time to end.
const WARM_UP: Duration = Duration::from_secs(1);

/// The first four are common, five are Chord's, two Kademlia's, and the last six the store's. `call` pairs a request with its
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
        /// The further owners, which follow `next`.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        replicas: Vec<Contact>,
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
    Store {
        call: u64,
        key: u64,
        value: u32,
    },
    Stored {
        call: u64,
    },
    Get {
        call: u64,
        key: u64,
    },
    Value {
        call: u64,
        value: Option<u32>,
    },
    Claim {
        call: u64,
        id: u64,
    },
    Handover {
        call: u64,
        values: Vec<(u64, u32)>,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Hello,
    Lookup,
    Maintain,
    Call(u64),
    Put,
    Get(u32),
    Leave,
}

/// `owners` are the successor of the key in Chord, and the k closest nodes in Kademlia.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    Found { key: u64, owners: Vec<NodeId>, hops: u32, took: Duration },
    Joined,
    Suspected { peer: NodeId },
    Successor { peer: NodeId },
    Evicted { peer: NodeId },
    Left,
    Stored { key: u64 },
    Put { key: u64, value: u32 },
    Deleted { key: u64 },
    Moved { keys: usize, peer: NodeId },
    Asked { get: u32, key: u64 },
    Got { get: u32, key: u64, value: u32 },
    Missed { get: u32, key: u64 },
}

impl Note {
    fn label(&self) -> Option<String> {
        let details = match self {
            Self::Found { key, owners, hops, .. } => {
                format!("{key} at {}, hops {hops}", few(owners))
            }
            Self::Suspected { peer } | Self::Successor { peer } | Self::Evicted { peer } => {
                peer.to_string()
            }
            Self::Stored { key }
            | Self::Deleted { key }
            | Self::Asked { key, .. }
            | Self::Missed { key, .. } => format!("key {key}"),
            Self::Put { key, value } | Self::Got { key, value, .. } => format!("v{value} at {key}"),
            Self::Moved { keys, peer } => format!("{keys} keys from {peer}"),
            Self::Joined | Self::Left => return None,
        };
        Some(format!("{} {details}", Kind::of(self)))
    }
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
    pub(super) store: Store,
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
        let (chord, kademlia, store) = (None, None, Store::new(&parameters));
        let mut peer =
            Self { parameters, directory, joins, has_crashed, turn, chord, kademlia, store };
        let elapsed =
            if has_crashed { ctx.now().since(LocalTime::from_nanos(0)) } else { Duration::ZERO };
        // A node that restarts after the last look-up was due does not repeat its share.
        if peer.pause(parameters.lookups - 1) < elapsed {
            peer.turn = parameters.lookups;
        }
        peer.plan_get(turn, elapsed, ctx);
        peer.plan_leaving(WARM_UP, ctx);
        peer
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let was_member = self.is_member();
        match (message, self.parts()) {
            (Message::Hello { joins }, _) => self.tell_place(from, joins, ctx),
            (Message::Place { id, contacts }, None) => self.take_place(id, contacts, ctx),
            (message, Some((rules, store))) => store.receive(from, message, rules, ctx),
            (_, None) => {}
        }
        self.tell_store(was_member, ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        let parameters @ Parameters { lookups, joiners, period, timeout, .. } = self.parameters;
        let (nodes, id, is_member) = (ctx.node_count(), ctx.id().0, self.is_member());
        // Two nodes may be down at a time, so a node that restarts needs three addresses.
        let bootstrap = (nodes - joiners).max(if self.has_crashed { nodes.min(3) } else { 1 });
        match (timer, self.turn < lookups, self.parts()) {
            (Timer::Leave, ..) => self.leave(ctx),
            (Timer::Get(number), ..) => self.get(number, ctx),
            (Timer::Hello, _, None) => {
                ctx.send(KEEPER, Message::Hello { joins: self.joins });
                ctx.set_timer(Timer::Hello, timeout);
            }
            (Timer::Call(call), _, Some((rules, store))) => {
                rules.expired(call, ctx);
                store.expired(call, ctx);
            }
            (Timer::Maintain, _, Some((rules, store))) => {
                // Every node knows the addresses of the first nodes, just as real programs ship with a list of
                // bootstrap nodes.
                let drawn = ctx.below(bootstrap.into()) as u32 + 1;
                rules.maintain(NodeId(if drawn == id { id % nodes + 1 } else { drawn }), ctx);
                if is_member {
                    store.publish(parameters.repair, rules, ctx);
                }
                ctx.set_timer(Timer::Maintain, period);
            }
            (Timer::Put, _, Some((rules, store))) if is_member => {
                for value in (id - 1..parameters.values(nodes)).step_by((nodes - joiners) as usize)
                {
                    store.put(parameters.key(value, nodes), value, ctx);
                }
                store.publish(false, rules, ctx);
            }
            (Timer::Lookup, true, Some((rules, _))) if is_member => {
                rules.look_up(ctx.below(u64::MAX) & parameters.mask(nodes), Aim::Find, ctx);
                self.turn += nodes;
                ctx.set_timer(Timer::Lookup, self.pause(nodes));
            }
            (Timer::Lookup, true, _) => ctx.set_timer(Timer::Lookup, period),
            _ => {}
        }
        self.tell_store(is_member, ctx);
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
        let ring =
            self.chord.as_ref().filter(|chord| is_shown(chord.me)).map(|it| it.sketch(&self.store));
        let tree = self
            .kademlia
            .as_ref()
            .filter(|kademlia| is_shown(kademlia.me))
            .map(|it| it.sketch(&self.store));
        let (sketch, held) = (ring.or(tree).unwrap_or_default(), self.store.values.len());
        Some(if self.parameters.values == 0 {
            sketch
        } else {
            sketch.curve("copies of values", Combine::Sum, held)
        })
    }

    fn label(data: Labelled<'_, Dht>) -> Option<String> {
        let message = match data {
            Labelled::Message(message) => message,
            Labelled::Note(note) => return note.label(),
            _ => return None,
        };
        let nodes = |contacts: &[Contact]| few(contacts.iter().map(|contact| contact.node));
        Some(match message {
            Message::Route { key, .. } => format!("Route {key}"),
            Message::Hop { next, is_owner: true, .. } => format!("Hop owner {}", next.node),
            Message::Hop { next, .. } => format!("Hop ask {}", next.node),
            Message::Links { after, .. } => format!("Links {}", nodes(after)),
            Message::FindNode { key, .. } => format!("FindNode {key:08x}"),
            Message::Nodes { contacts, .. } => format!("Nodes {}", nodes(contacts)),
            Message::Store { key, value, .. } => format!("Store v{value} at {key}"),
            Message::Get { key, .. } => format!("Get {key}"),
            Message::Value { value, .. } => {
                format!("Value {}", or(value.map(|it| format!("v{it}")), "none"))
            }
            Message::Handover { values, .. } => format!("Handover {} keys", values.len()),
            _ => Kind::of(message).to_string(),
        })
    }
}

impl Peer {
    /// After a restart, the directory gives each node the same identifier.
    pub(super) fn durable_directory(&self, mut salts: Records<'_, u64>) -> Option<String> {
        let ids = &self.directory.as_ref()?.ids;
        let restored =
            salts.next().map(|salt| Directory::new(&self.parameters, ids.len() as u32, *salt));
        let restored = restored.iter().flat_map(|directory| &directory.ids);
        differs("the identifier of node", (1..).zip(ids), (1..).zip(restored))
    }

    fn parts(&mut self) -> Option<(&mut dyn Rules, &mut Store)> {
        let rules: &mut dyn Rules =
            if let Some(chord) = &mut self.chord { chord } else { self.kademlia.as_mut()? };
        Some((rules, &mut self.store))
    }

    /// Tells the store about a join, and about the look-ups that have ended.
    fn tell_store(&mut self, was_member: bool, ctx: &mut Ctx<'_>) {
        let has_joined = self.joins && !was_member && self.is_member();
        let claims = has_joined && self.parameters.repair && 0 < self.parameters.values;
        let Some((rules, store)) = self.parts() else { return };
        if claims {
            store.claim(rules, ctx);
        }
        store.proceed(rules, ctx);
    }

    fn time_of_get(&self, number: u32) -> Duration {
        let Parameters { span, gets, .. } = self.parameters;
        WARM_UP + Duration::from_nanos(span.as_nanos() / u64::from(gets) * u64::from(number))
    }

    /// Sets the timer for its next get, from number `first` on. The nodes make the gets in turns.
    fn plan_get(&self, first: u32, elapsed: Duration, ctx: &mut Ctx<'_>) {
        let mut numbers = (first..self.parameters.gets).step_by(ctx.node_count() as usize);
        if let Some(number) = numbers.find(|number| elapsed <= self.time_of_get(*number)) {
            ctx.set_timer(Timer::Get(number), self.time_of_get(number).saturating_sub(elapsed));
        }
    }

    fn get(&mut self, number: u32, ctx: &mut Ctx<'_>) {
        let (parameters, nodes) = (self.parameters, ctx.node_count());
        self.plan_get(number + nodes, self.time_of_get(number), ctx);
        if self.is_member()
            && 0 < parameters.values
            && let Some((rules, _)) = self.parts()
        {
            let key = parameters.key(ctx.below(parameters.values(nodes).into()) as u32, nodes);
            ctx.note(Note::Asked { get: number, key });
            rules.look_up(key, Aim::Get(number), ctx);
        }
    }

    fn plan_leaving(&self, delay: Duration, ctx: &mut Ctx<'_>) {
        if let Some(session) = self.parameters.session {
            let stay = ctx.draw(&Law::Exponential(session));
            ctx.set_timer(Timer::Leave, delay + stay);
        }
    }

    /// The node tells nobody, and forgets its tables and values.
    fn leave(&mut self, ctx: &mut Ctx<'_>) {
        (self.chord, self.kademlia, self.store) = (None, None, Store::new(&self.parameters));
        (self.joins, self.has_crashed) = (1 < ctx.node_count(), true);
        ctx.note(Note::Left);
        ctx.set_timer(Timer::Hello, self.parameters.downtime);
        self.plan_leaving(self.parameters.downtime, ctx);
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
        if !self.joins && !self.has_crashed && me.node.0 <= parameters.values {
            ctx.set_timer(Timer::Put, parameters.timeout * 2);
        }
        let first =
            if self.joins { Duration::ZERO } else { parameters.timeout + parameters.period };
        ctx.set_timer_between(Timer::Maintain, DurationRange::new(first, first * 2));
    }
}
