//! Chord: the nodes form a ring, and a key belongs to the first node at or after it.
//!
//! **Sources:** I. Stoica et al., *Chord: A Scalable Peer-to-peer Lookup Service for Internet Applications*, 2001, for fingers
//! and look-ups. P. Zave, *Reasoning about Identifier Spaces: How to Make Chord Correct*, 2017, for join, stabilise and rectify.
//!
//! Zave's proof assumes that only dead nodes fail to answer. Here a live node may be slow or cut off, so a node does not forget
//! a silent successor. It skips it, and asks it again in every round. So no list has a gap in which a second ring could form.

use serde::Serialize;

use orrery_protocols::shared::figure::{author, listed};
use orrery_sim::figure::{Cell, Combine, Tone};
use orrery_sim::{Duration, LocalTime, NodeId, Sketch, bug, bugs};

use super::calls::Calls;
use super::directory::Contact;
use super::lookup::{Aim, Results, Rules};
use super::peer::{Message, Note};
use super::store::Store;
use super::{Ctx, Parameters};

use C10 as JOINS_WITH_ONE_SUCCESSOR;
use Y80 as NO_PREDECESSOR_CHECK;
use Y81 as IGNORES_WRAPAROUND;

bugs! {
    C10: Easy, "a node joins Chord with one successor, as published, and does not copy its successor list first",
        breaks ["One Ordered Ring"] of "Zave 2012", found by ["peers/chord-join"];
    Y80: Easy, "a Chord node never checks whether its predecessor is alive",
        breaks ["Ideal Ring"] of "Zave 2017", found by ["peers/chord-join"];
    Y81: Easy, "a Chord node compares identifiers as on a line, and answers wrongly where the ring wraps",
        breaks ["Correct Owner"] of "Stoica et al. 2001", found by ["peers/chord"];
}

/// The length of a successor list. The ring survives three adjacent failures.
pub(super) const SUCCESSORS: usize = 4;

#[derive(Clone, Serialize)]
pub(super) struct Chord {
    pub(super) me: Contact,
    /// The node itself, if it knows no other.
    pub(super) predecessor: Contact,
    /// The next nodes on the ring, the nearest first. It is empty until the node has joined.
    pub(super) successors: Vec<Contact>,
    /// The other nodes that it knows before its last successor. They did not answer this node, or one of its successors.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    skipped: Vec<Contact>,
    /// Finger `i` is the first node at or after `me + 2^i`.
    fingers: Vec<Option<Contact>>,
    /// The finger that was refreshed last.
    refreshed: usize,
    calls: Calls<Purpose>,
    mask: u64,
    #[serde(skip)]
    replicas: usize,
    #[serde(skip)]
    has_values: bool,
    #[serde(skip)]
    results: Results,
    /// For the figure: the time of the last step of a look-up, that look-up, and the owner if it has ended.
    #[serde(skip)]
    shown: Option<(LocalTime, Lookup, Option<NodeId>)>,
}

#[derive(Clone, Serialize)]
enum Purpose {
    Lookup(Lookup),
    /// The node asks its successor, or a node that may become it, for its links.
    Stabilise(Contact),
    /// This node replaces the predecessor if that is dead.
    Rectify(Contact),
}

/// Look-ups are iterative: the node that began one asks each node on the path, except those that did not answer.
#[derive(Clone, Serialize)]
struct Lookup {
    aim: Aim,
    began: LocalTime,
    key: u64,
    /// The finger that the result is for.
    finger: Option<usize>,
    hops: u32,
    /// The nodes that it has asked since one last failed to answer.
    path: Vec<NodeId>,
    avoid: Vec<NodeId>,
}

impl Lookup {
    fn new(key: u64, aim: Aim, ctx: &Ctx<'_>) -> Self {
        Self { aim, began: ctx.now(), key, finger: None, hops: 0, path: vec![], avoid: vec![] }
    }
}

impl Rules for Chord {
    fn id(&self) -> u64 {
        self.me.id
    }

    fn results(&mut self) -> Results {
        std::mem::take(&mut self.results)
    }

    fn distance(&self, key: u64, id: u64) -> u64 {
        id.wrapping_sub(key) & self.mask
    }

    fn neighbours(&self) -> Vec<NodeId> {
        vec![self.successors[0].node]
    }

    fn is_due(&self, key: u64, newcomer: Contact) -> bool {
        self.distance(key, newcomer.id) < self.distance(key, self.me.id)
    }

    fn look_up(&mut self, key: u64, aim: Aim, ctx: &mut Ctx<'_>) {
        self.begin(Lookup::new(key, aim, ctx), ctx);
    }

    fn maintain(&mut self, entry: NodeId, ctx: &mut Ctx<'_>) {
        if let Some(&successor) = self.successors.first() {
            let nearer =
                self.known().filter(|contact| self.gap(contact.id) <= self.gap(successor.id));
            for node in nearer.collect::<Vec<_>>() {
                self.stabilise(node, ctx);
            }
            self.fix_finger(successor, ctx);
        } else if self.calls.open.is_empty() {
            // The node joins by a look-up of itself. The ring may still list it from before a crash.
            let (key, avoid) = (self.me.id, vec![self.me.node]);
            self.ask(entry, Lookup { avoid, ..Lookup::new(key, Aim::Tables, ctx) }, ctx);
        }
    }

    fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Hop { call, next, is_owner, replicas, skipped } => {
                let Some(Purpose::Lookup(lookup)) = self.calls.answered(call, ctx) else { return };
                if self.successors.is_empty() {
                    self.skipped = skipped;
                }
                self.follow(lookup, (next, is_owner), &replicas, ctx);
            }
            Message::Links { call, before, after, skipped } => {
                let Some(Purpose::Stabilise(asked)) = self.calls.answered(call, ctx) else {
                    return;
                };
                if self
                    .successors
                    .first()
                    .is_some_and(|successor| self.gap(successor.id) < self.gap(asked.id))
                {
                    return; // A nearer node has answered first.
                }
                self.adopt(asked, &after, skipped, ctx);
                // A nearer node becomes the successor only when it has answered with its own list.
                if self.gap(before.id) < self.gap(asked.id) {
                    self.stabilise(before, ctx);
                }
            }
            Message::Pong { call, .. } => _ = self.calls.answered(call, ctx),
            // A node that has not joined does not answer, so the others consider it dead.
            _ if self.successors.is_empty() => {}
            Message::Route { call, key, avoid } => {
                let (next, is_owner) = self.route(key, &avoid, ctx);
                let passed = self.gap(key).saturating_add(1)..self.gap(next.id);
                let skipped =
                    self.known().filter(|contact| passed.contains(&self.gap(contact.id))).collect();
                let replicas = self.replicas((next, is_owner), &avoid);
                ctx.send(from, Message::Hop { call, next, is_owner, replicas, skipped });
            }
            Message::Stabilise { call } => {
                let (before, after) = (self.predecessor, self.successors.clone());
                ctx.send(
                    from,
                    Message::Links { call, before, after, skipped: self.skipped.clone() },
                );
            }
            Message::Notify { id } => self.rectify(Contact { id, node: from }, ctx),
            Message::Ping { call, .. } => ctx.send(from, Message::Pong { call, id: self.me.id }),
            _ => {}
        }
    }

    fn expired(&mut self, call: u64, ctx: &mut Ctx<'_>) {
        let Some(call) = self.calls.expired(call, ctx) else { return };
        self.fingers
            .iter_mut()
            .for_each(|finger| _ = finger.take_if(|contact| contact.node == call.to));
        match (call.purpose, self.successors.as_slice()) {
            (Purpose::Lookup(mut lookup), [_, ..]) => {
                lookup.avoid.push(call.to);
                lookup.path.clear();
                self.begin(lookup, ctx);
            }
            (Purpose::Stabilise(dead), &[first, second, ..]) if dead == first => {
                self.skipped.push(self.successors.remove(0));
                ctx.note(Note::Successor { peer: second.node });
                self.stabilise(second, ctx);
            }
            (Purpose::Rectify(new), _) if self.predecessor.node == call.to => {
                self.predecessor = new;
            }
            _ => {}
        }
    }
}

impl Chord {
    /// A node whose tables are the best that the `known` nodes allow. Without them, it has to join.
    pub(super) fn new(
        me: Contact,
        known: Option<Vec<Contact>>,
        parameters: &Parameters,
        nodes: u32,
    ) -> Self {
        let (mask, mut known) = (parameters.mask(nodes), known.unwrap_or_default());
        known.sort_unstable_by_key(|contact| gap(me.id, contact.id, mask));
        let finger =
            |bit: u32| known.iter().find(|contact| (1 << bit) - 1 <= gap(me.id, contact.id, mask));
        let bits = if parameters.fingers { mask.count_ones() } else { 0 };
        let fingers = (0..bits).map(|bit| finger(bit).copied()).collect();
        let predecessor = *known.iter().rfind(|contact| **contact != me).unwrap_or(&me);
        known.truncate(SUCCESSORS);
        let calls = Calls::new(parameters.timeout);
        Self {
            me,
            predecessor,
            successors: known,
            skipped: vec![],
            fingers,
            refreshed: 0,
            calls,
            mask,
            replicas: parameters.replicas(),
            has_values: 0 < parameters.values,
            results: vec![],
            shown: None,
        }
    }

    pub(super) fn sketch(&self, store: &Store) -> Sketch {
        let mut fingers: Vec<_> = self.fingers.iter().flatten().map(|finger| finger.node).collect();
        fingers.dedup();
        let before = Some(self.predecessor.node).filter(|node| *node != self.me.node);
        let sketch = Sketch::new()
            .badge("id", self.me.id)
            .column("id", self.me.id)
            .column("pred", Cell::or_dash(before));
        // A network with values has a curve that says more.
        let sketch = if self.has_values {
            sketch
        } else {
            sketch.curve("members", Combine::Sum, !self.successors.is_empty())
        };
        let after = listed(Tone::Plain, self.successors.iter().map(|contact| contact.node));
        let sketch =
            sketch.column("successors", after).column("fingers", listed(Tone::Plain, fingers));
        let is_first_owner =
            |key: &&u64| before.is_none() || self.gap(self.predecessor.id) < self.gap(**key);
        let owned = store.values.keys().filter(is_first_owner).count();
        let keys = Cell::or_dash(
            (!store.values.is_empty()).then(|| format!("{owned}+{}", store.values.len() - owned)),
        );
        let marks = store
            .values
            .keys()
            .filter(is_first_owner)
            .map(|key| (*key, author(self.me.node).on(key)));
        let size = u128::from(self.mask) + 1;
        self.sketch_path(
            sketch.column("own+copies", keys).on_ring(self.me.id, size).marks(size, marks),
        )
    }

    fn sketch_path(&self, sketch: Sketch) -> Sketch {
        let Some((time, Lookup { aim, key, path, .. }, owner)) = &self.shown else { return sketch };
        let nodes: Vec<_> =
            [&self.me.node].into_iter().chain(path).map(NodeId::to_string).collect();
        let end = owner.map_or(String::new(), |owner| format!(", at {owner}"));
        let caption = format!("{} {key}: {}{end}", aim.word().unwrap_or(""), nodes.join(">"));
        let hops =
            path.iter().zip(1..).map(|(node, hop)| (*node, Tone::Warning.on(format!("hop {hop}"))));
        let hops = hops.chain(owner.map(|owner| (owner, Tone::Good.on(""))));
        let sketch = sketch.path(time.as_nanos().unsigned_abs(), caption, hops.collect());
        sketch.target(*key, u128::from(self.mask) + 1, Tone::Warning.on(format!("{key}?")))
    }

    /// If `next` owns a key, the successors behind it that store its value too.
    fn replicas(&self, (next, is_owner): (Contact, bool), avoid: &[NodeId]) -> Vec<Contact> {
        let is_replica = |it: &Contact| is_owner && *it != next && !avoid.contains(&it.node);
        self.successors.iter().copied().filter(is_replica).take(self.replicas - 1).collect()
    }

    /// When the look-up began that has made this call, if it is one of the measured ones.
    pub(super) fn start_of_call(&self, number: u64) -> Option<LocalTime> {
        match &self.calls.open.iter().find(|call| call.number == number)?.purpose {
            Purpose::Lookup(lookup) if lookup.aim == Aim::Find => Some(lookup.began),
            _ => None,
        }
    }

    /// When the look-up began that has just ended after this time.
    pub(super) fn start_of_result(&self, took: Duration) -> Option<LocalTime> {
        let (now, ..) = self.shown.as_ref()?;
        Some(LocalTime::from_nanos(now.as_nanos().saturating_sub_unsigned(took.as_nanos())))
    }

    /// Its successors, and the nodes that they skip.
    pub(super) fn known(&self) -> impl Iterator<Item = Contact> {
        self.successors.iter().chain(&self.skipped).copied()
    }

    pub(super) const fn gap(&self, id: u64) -> u64 {
        gap(self.me.id, id, self.mask)
    }

    /// The successor and `true` if it owns `key`. Otherwise the closest finger that precedes `key` (Stoica et al., 4.3).
    fn route(&self, key: u64, avoid: &[NodeId], ctx: &Ctx<'_>) -> (Contact, bool) {
        let is_usable = |contact: &&Contact| !avoid.contains(&contact.node);
        let successor = self.successors.iter().find(is_usable).unwrap_or(&self.successors[0]);
        let mut is_owner = self.gap(key) <= self.gap(successor.id);
        bug!(ctx, IGNORES_WRAPAROUND, is_owner |= key < self.me.id);
        if is_owner {
            return (*successor, true);
        }
        let fingers = self.fingers.iter().flatten().filter(is_usable).chain([successor]);
        let preceding = fingers.filter(|contact| self.gap(contact.id) < self.gap(key));
        (*preceding.max_by_key(|contact| self.gap(contact.id)).unwrap_or(successor), false)
    }

    fn begin(&mut self, lookup: Lookup, ctx: &mut Ctx<'_>) {
        let hop = self.route(lookup.key, &lookup.avoid, ctx);
        let replicas = self.replicas(hop, &lookup.avoid);
        self.follow(lookup, hop, &replicas, ctx);
    }

    fn follow(
        &mut self,
        mut lookup: Lookup,
        (next, is_owner): (Contact, bool),
        replicas: &[Contact],
        ctx: &mut Ctx<'_>,
    ) {
        let Lookup { aim, key, hops, began, .. } = lookup;
        let (is_joining, took) = (self.successors.is_empty(), ctx.now().since(began));
        if aim.word().is_some() {
            lookup.path.extend((!is_owner).then_some(next.node));
            self.shown = Some((ctx.now(), lookup.clone(), is_owner.then_some(next.node)));
        }
        match lookup.finger {
            _ if !is_owner => self.ask(next.node, lookup, ctx),
            // The node is a member only when it has its successor's list, so that it survives the loss of that successor.
            _ if is_joining => {
                bug!(ctx, JOINS_WITH_ONE_SUCCESSOR, return self.adopt(next, &[], vec![], ctx));
                self.stabilise(next, ctx);
            }
            Some(bit) => self.fingers[bit] = Some(next),
            None if aim == Aim::Tables => {}
            None if aim == Aim::Find => {
                ctx.note(Note::Found { key, owners: vec![next.node], hops, took });
            }
            None => self.results.push((aim, key, [&[next], replicas].concat())),
        }
    }

    fn ask(&mut self, node: NodeId, lookup: Lookup, ctx: &mut Ctx<'_>) {
        let (key, avoid) = (lookup.key, lookup.avoid.clone());
        let purpose = Purpose::Lookup(Lookup { hops: lookup.hops + 1, ..lookup });
        self.calls.send(node, purpose, |call| Message::Route { call, key, avoid }, ctx);
    }

    fn stabilise(&mut self, to: Contact, ctx: &mut Ctx<'_>) {
        let mut open = self.calls.open.iter();
        if !open.any(|call| matches!(call.purpose, Purpose::Stabilise(asked) if asked == to)) {
            self.calls.send(
                to.node,
                Purpose::Stabilise(to),
                |call| Message::Stabilise { call },
                ctx,
            );
        }
    }

    /// Makes `successor` the head of the list, followed by its own list, and notifies it. The nodes that the new list
    /// passes over stay known.
    fn adopt(
        &mut self,
        successor: Contact,
        list: &[Contact],
        mut skipped: Vec<Contact>,
        ctx: &mut Ctx<'_>,
    ) {
        if self.successors.is_empty() {
            ctx.note(Note::Joined);
        }
        if self.successors.first() != Some(&successor) {
            ctx.note(Note::Successor { peer: successor.node });
        }
        let mut list = [&[successor], list].concat();
        // In a small ring, the list ends with this node.
        if let Some(last) =
            list.windows(2).position(|two| self.gap(two[1].id) <= self.gap(two[0].id))
        {
            list.truncate(last + 1);
            list.push(self.me);
            list.dedup();
        }
        list.truncate(SUCCESSORS);
        let end = self.gap(list[list.len() - 1].id);
        skipped.extend(self.known());
        skipped.retain(|contact| self.gap(contact.id) < end && !list.contains(contact));
        skipped.sort_unstable_by_key(|contact| self.gap(contact.id));
        skipped.dedup();
        (self.successors, self.skipped) = (list, skipped);
        ctx.send(successor.node, Message::Notify { id: self.me.id });
    }

    /// A node that notifies becomes the predecessor if it is nearer than the present one, or if that is dead.
    fn rectify(&mut self, candidate: Contact, ctx: &mut Ctx<'_>) {
        let (old, id) = (self.predecessor, self.me.id);
        if old == self.me || self.gap(old.id) <= self.gap(candidate.id) {
            self.predecessor = candidate;
        } else {
            bug!(ctx, NO_PREDECESSOR_CHECK, return);
            let ping = |call| Message::Ping { call, id };
            self.calls.send(old.node, Purpose::Rectify(candidate), ping, ctx);
        }
    }

    /// Looks up the next finger. The `near` ones point to the successor, and need no messages.
    fn fix_finger(&mut self, successor: Contact, ctx: &mut Ctx<'_>) {
        let bits = self.fingers.len();
        let near = (0..bits).take_while(|bit| (1 << bit) - 1 <= self.gap(successor.id)).count();
        self.fingers[..near].fill(Some(successor));
        self.refreshed = near.max((self.refreshed + 1) % bits.max(1));
        if self.refreshed < bits {
            let key = self.me.id.wrapping_add(1 << self.refreshed) & self.mask;
            let finger = Some(self.refreshed);
            self.begin(Lookup { finger, ..Lookup::new(key, Aim::Tables, ctx) }, ctx);
        }
    }
}

/// How many identifiers lie strictly between `from` and `to`, clockwise. From a node to itself, these are all others.
const fn gap(from: u64, to: u64, mask: u64) -> u64 {
    to.wrapping_sub(from).wrapping_sub(1) & mask
}
