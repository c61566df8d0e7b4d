//! Kademlia: the distance of two identifiers is their exclusive or, and a key belongs to the k closest nodes.
//!
//! **Source:** P. Maymounkov and D. Mazières, *Kademlia: A Peer-to-peer Information System Based on the XOR Metric*, 2002. A
//! look-up asks up to `alpha` of the k closest nodes at a time. A get does not end early at a node with the value, and caches nothing.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_protocols::shared::figure::{few, listed};
use orrery_sim::figure::{Combine, Tone};
use orrery_sim::{LocalTime, NodeId, Sketch, bug, bugs};

use super::calls::Calls;
use super::directory::Contact;
use super::lookup::{Aim, Results, Rules};
use super::peer::{Message, Note};
use super::store::Store;
use super::{Ctx, Parameters};

use C11 as EVICTS_LIVE_CONTACT;
use Y82 as LOOKUP_ENDS_EARLY;

bugs! {
    C11: Easy, "a full Kademlia bucket evicts its oldest contact for a newcomer, although that contact is alive",
        breaks ["Live Contacts Stay"] of "Maymounkov and Mazières 2002", found by ["peers/kademlia"];
    Y82: Easy, "a Kademlia look-up ends when the closest node has answered, and does not wait for the k closest",
        breaks ["Closest Nodes"] of "Maymounkov and Mazières 2002", found by ["peers/kademlia"];
}

#[derive(Clone, Serialize)]
pub(super) struct Kademlia {
    pub(super) me: Contact,
    pub(super) has_joined: bool,
    /// The contacts of all buckets, the least recently seen first.
    contacts: Vec<Contact>,
    calls: Calls<Purpose>,
    bits: u32,
    k: usize,
    alpha: usize,
    /// The open look-ups by their numbers.
    lookups: BTreeMap<u64, Lookup>,
    begun: u64,
    #[serde(skip)]
    replicas: usize,
    #[serde(skip)]
    results: Results,
}

#[derive(Clone, Serialize)]
enum Purpose {
    Lookup(u64),
    /// The newcomer, if there is one, replaces the contact if that is dead.
    Ping(Option<Contact>),
}

#[derive(Clone, Serialize)]
struct Lookup {
    key: u64,
    aim: Aim,
    began: LocalTime,
    /// The nodes that it has heard of, the closest first, each with the length of the chain of referrals to it.
    shortlist: Vec<(Contact, u32)>,
    /// The nodes whose calls have ended.
    asked: Vec<NodeId>,
    awaited: Vec<NodeId>,
}

impl Rules for Kademlia {
    fn id(&self) -> u64 {
        self.me.id
    }

    fn results(&mut self) -> Results {
        std::mem::take(&mut self.results)
    }

    fn distance(&self, key: u64, id: u64) -> u64 {
        key ^ id
    }

    fn neighbours(&self) -> Vec<NodeId> {
        self.contacts.iter().map(|known| known.node).collect()
    }

    fn is_due(&self, key: u64, newcomer: Contact) -> bool {
        let known = self.contacts.iter().chain([&self.me]);
        known.filter(|known| known.id ^ key < newcomer.id ^ key).count() < self.replicas
    }

    fn look_up(&mut self, key: u64, aim: Aim, ctx: &mut Ctx<'_>) {
        let number = self.open(key, aim, vec![(self.me, 0)], ctx);
        self.advance(number, self.me.node, &self.contacts.clone(), ctx);
    }

    /// Pings all contacts, and refreshes the buckets. The calls to `entry` reunite the sides of a healed partition.
    fn maintain(&mut self, entry: NodeId, ctx: &mut Ctx<'_>) {
        let nodes = self.contacts.iter().map(|known| known.node).chain([entry]);
        for node in nodes.filter(|node| *node != self.me.node).collect::<Vec<_>>() {
            self.ping(node, None, ctx);
        }
        // The node looks up its own identifier, and a random key in each bucket that has room and is beyond its closest
        // contact.
        let Some(near) = self.contacts.iter().map(|known| self.bucket_of(known)).min() else {
            return;
        };
        self.look_up(self.me.id, Aim::Tables, ctx);
        if self.has_joined {
            self.rejoin(entry, ctx);
        }
        for number in near + 1..self.bits {
            if self.bucket(number).count() < self.k {
                self.look_up(self.me.id ^ (1 << number | ctx.below(1 << number)), Aim::Tables, ctx);
            }
        }
    }

    fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let sender = |id| Contact { id, node: from };
        match message {
            Message::Ping { call, id } => {
                // A ping causes no further ping, or each would start a long chain of them.
                self.insert(sender(id));
                ctx.send(from, Message::Pong { call, id: self.me.id });
            }
            Message::Pong { call, id } => {
                self.insert(sender(id));
                if self.calls.answered(call, ctx).is_some() && !self.has_joined {
                    self.look_up(self.me.id, Aim::Tables, ctx);
                }
            }
            Message::FindNode { call, id, key } => {
                let mut contacts = self.contacts.clone();
                contacts.sort_unstable_by_key(|known| known.id ^ key);
                contacts.truncate(self.k);
                ctx.send(from, Message::Nodes { call, id: self.me.id, contacts });
                self.seen(sender(id), ctx);
            }
            Message::Nodes { call, id, contacts } => {
                self.seen(sender(id), ctx);
                let Some(Purpose::Lookup(lookup)) = self.calls.answered(call, ctx) else { return };
                self.advance(lookup, from, &contacts, ctx);
                self.fill_empty_buckets(&contacts, ctx);
            }
            _ => {}
        }
    }

    fn expired(&mut self, call: u64, ctx: &mut Ctx<'_>) {
        let Some(call) = self.calls.expired(call, ctx) else { return };
        self.evict(call.to, ctx);
        match call.purpose {
            Purpose::Lookup(number) => {
                let Some(lookup) = self.lookups.get_mut(&number) else { return };
                lookup.shortlist.retain(|(known, _)| known.node != call.to);
                self.advance(number, call.to, &[], ctx);
            }
            Purpose::Ping(newcomer) => _ = newcomer.map(|newcomer| self.insert(newcomer)),
        }
    }
}

impl Kademlia {
    /// Without `known` nodes, the node has to join.
    pub(super) fn new(
        me: Contact,
        known: Option<Vec<Contact>>,
        parameters: &Parameters,
        nodes: u32,
    ) -> Self {
        let (calls, bits, k) =
            (Calls::new(parameters.timeout), parameters.bits(nodes), parameters.bucket as usize);
        Self {
            me,
            has_joined: known.is_some(),
            contacts: known.unwrap_or_default(),
            calls,
            bits,
            k,
            alpha: parameters.alpha as usize,
            lookups: BTreeMap::new(),
            begun: 0,
            replicas: parameters.replicas(),
            results: vec![],
        }
    }

    pub(super) fn sketch(&self, store: &Store) -> Sketch {
        let id = format!("{:01$b}", self.me.id, self.bits as usize);
        let columns = ["far half", "quarter", "eighth", "nearer"].into_iter().zip(1..);
        let sketch = Sketch::new().curve("contacts", Combine::Sum, self.contacts.len());
        let shown = self.lookups.values().find_map(|it| Some((it.aim.word()?, &it.awaited)));
        let asks = shown.map_or(String::new(), |(word, nodes)| format!("{word}: {}", few(nodes)));
        let values = listed(Tone::Good, store.values.values().map(|value| format!("v{value}")));
        let sketch = sketch.column("id", format!("{id:.8}")).column("values", values);
        columns.fold(
            sketch.column("asks", Tone::Warning.on(format!("{asks:13}"))),
            |sketch, (heading, depth)| {
                let is_in = |known: &&Contact| (self.bits - self.bucket_of(known)).min(4) == depth;
                let nodes = self.contacts.iter().filter(is_in).map(|known| known.node);
                sketch.column(heading, listed(Tone::Plain, nodes))
            },
        )
    }

    /// Bucket `i` covers the distances from `2^i` to below `2^(i+1)`.
    const fn bucket_of(&self, contact: &Contact) -> u32 {
        (self.me.id ^ contact.id).ilog2()
    }

    fn bucket(&self, number: u32) -> impl Iterator<Item = &Contact> {
        self.contacts.iter().filter(move |known| self.bucket_of(known) == number)
    }

    /// Makes `contact` the most recently seen of its bucket. If there is no room, it returns the least recently seen.
    fn insert(&mut self, contact: Contact) -> Option<NodeId> {
        // No bucket covers the distance 0. The first node is its own entry, so it asks itself after it has lost its disk.
        if contact.id == self.me.id {
            return None;
        }
        self.contacts.retain(|known| *known != contact);
        let bucket =
            self.bucket(self.bucket_of(&contact)).map(|known| known.node).collect::<Vec<_>>();
        self.contacts.extend((bucket.len() < self.k).then_some(contact));
        (bucket.len() == self.k).then(|| bucket[0])
    }

    /// A full bucket keeps its oldest contact as long as that answers, so a flood of new nodes cannot displace it.
    fn seen(&mut self, contact: Contact, ctx: &mut Ctx<'_>) {
        let Some(oldest) = self.insert(contact) else { return };
        bug!(ctx, EVICTS_LIVE_CONTACT, {
            self.evict(oldest, ctx);
            self.insert(contact);
            return;
        });
        self.ping(oldest, Some(contact), ctx);
    }

    fn evict(&mut self, peer: NodeId, ctx: &mut Ctx<'_>) {
        if self.contacts.extract_if(.., |known| known.node == peer).next().is_some() {
            ctx.note(Note::Evicted { peer });
        }
    }

    /// Pings a node, unless an open call will show whether it is alive.
    fn ping(&mut self, node: NodeId, newcomer: Option<Contact>, ctx: &mut Ctx<'_>) {
        if self.calls.open.iter().all(|call| call.to != node) {
            let ping = |call| Message::Ping { call, id: self.me.id };
            self.calls.send(node, Purpose::Ping(newcomer), ping, ctx);
        }
    }

    /// Pings the named nodes that belong in an empty bucket. A look-up asks them only if they are among the k closest.
    fn fill_empty_buckets(&mut self, named: &[Contact], ctx: &mut Ctx<'_>) {
        for contact in named {
            if contact.id != self.me.id && self.bucket(self.bucket_of(contact)).next().is_none() {
                self.ping(contact.node, None, ctx);
            }
        }
    }

    /// Looks up its own identifier from `entry` alone. A look-up from its own contacts never leaves a group of k close
    /// nodes, even if that group lacks a neighbour.
    fn rejoin(&mut self, entry: NodeId, ctx: &mut Ctx<'_>) {
        let (id, lookup) = (self.me.id, self.open(self.me.id, Aim::Tables, vec![], ctx));
        let request = |call| Message::FindNode { call, id, key: id };
        self.calls.send(entry, Purpose::Lookup(lookup), request, ctx);
    }

    fn open(&mut self, key: u64, aim: Aim, shortlist: Vec<(Contact, u32)>, ctx: &Ctx<'_>) -> u64 {
        let (began, asked, awaited) = (ctx.now(), vec![self.me.node], vec![]);
        self.begun += 1;
        self.lookups.insert(self.begun, Lookup { key, aim, began, shortlist, asked, awaited });
        self.begun
    }

    /// Adds the nodes that `from` named, and asks the closest new ones. The look-up ends when the k closest have answered.
    fn advance(&mut self, number: u64, from: NodeId, named: &[Contact], ctx: &mut Ctx<'_>) {
        let Some(mut lookup) = self.lookups.remove(&number) else { return };
        lookup.awaited.retain(|node| *node != from);
        let (key, id, list) = (lookup.key, self.me.id, &mut lookup.shortlist);
        lookup.asked.push(from);
        let hops =
            list.iter().find(|(known, _)| known.node == from).map_or(0, |(_, hops)| hops + 1);
        let is_new = |known: &&Contact| !lookup.asked.contains(&known.node);
        list.extend(named.iter().filter(is_new).map(|known| (*known, hops)));
        list.sort_by_key(|(known, _)| known.id ^ key);
        list.dedup_by_key(|(known, _)| *known);
        let closest = || list.iter().map(|(known, _)| known).take(self.k);
        let mut needed = self.k;
        bug!(ctx, LOOKUP_ENDS_EARLY, needed = 1);
        let missing: Vec<_> =
            closest().take(needed).filter(is_new).map(|known| known.node).collect();
        for node in &missing {
            if lookup.awaited.len() < self.alpha && !lookup.awaited.contains(node) {
                lookup.awaited.push(*node);
                let request = |call| Message::FindNode { call, id, key };
                self.calls.send(*node, Purpose::Lookup(number), request, ctx);
            }
        }
        if !missing.is_empty() {
            self.lookups.insert(number, lookup);
        } else if lookup.aim == Aim::Find {
            let (owners, took) =
                (closest().map(|known| known.node).collect(), ctx.now().since(lookup.began));
            ctx.note(Note::Found { key, owners, hops: list[0].1, took });
        } else if lookup.aim != Aim::Tables {
            self.results.push((lookup.aim, key, closest().copied().collect()));
        } else if !std::mem::replace(&mut self.has_joined, true) {
            ctx.note(Note::Joined);
        }
    }
}
