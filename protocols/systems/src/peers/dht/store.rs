//! The values of a node. Chord and Kademlia share these rules, and differ in the *owners* that a look-up returns.
//!
//! - A put looks up the owners of its key, and ends when all of them have stored the value.
//! - A get looks up the owners, and asks one after the other until it has the value.
//! - A node that has joined asks its neighbours for the values that it owns.
//! - In each period, a node puts all its values again. This replaces the copies of nodes that have left. A node that is not
//!   among the owners then deletes its copy.
//!
//! Values never change or expire, and are kept in memory only.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{NodeId, bug, bugs};

use super::calls::Calls;
use super::directory::Contact;
use super::lookup::{Aim, Rules};
use super::peer::{Message, Note};
use super::{Ctx, Parameters};

use Y87 as DELETES_VALUE_WHEN_SENT;

bugs! {
    Y87: Easy, "a node of a hash table deletes a value when it sends it to its owners, before they have stored it",
        breaks ["Copied Before Deleted"] of "Stoica et al. 2001", found by ["peers/chord-join"];
}

#[derive(Clone, Serialize)]
pub(super) struct Store {
    /// The values by their keys.
    pub(super) values: BTreeMap<u64, u32>,
    /// The keys of its own puts that have not ended.
    unconfirmed: BTreeSet<u64>,
    /// The keys that it is sending to their owners.
    publishing: BTreeMap<u64, Publication>,
    calls: Calls<Purpose>,
    #[serde(skip)]
    replicas: usize,
}

#[derive(Clone, Default, Serialize)]
struct Publication {
    awaited: usize,
    has_failed: bool,
    is_surplus: bool,
}

#[derive(Clone, Serialize)]
enum Purpose {
    Store(u64),
    Get(Get),
    Claim,
}

#[derive(Clone, Serialize)]
struct Get {
    number: u32,
    key: u64,
    /// The owners that it has not asked, the closest last.
    owners: Vec<NodeId>,
}

impl Store {
    pub(super) fn new(parameters: &Parameters) -> Self {
        let (values, unconfirmed, publishing) = Default::default();
        let (calls, replicas) = (Calls::new(parameters.timeout), parameters.replicas());
        Self { values, unconfirmed, publishing, calls, replicas }
    }

    pub(super) fn put(&mut self, key: u64, value: u32, ctx: &mut Ctx<'_>) {
        self.keep(key, value, ctx);
        self.unconfirmed.insert(key);
    }

    /// Looks up the owners of its unconfirmed puts, or of `all` values.
    pub(super) fn publish(&mut self, all: bool, rules: &mut dyn Rules, ctx: &mut Ctx<'_>) {
        for key in self.values.keys() {
            let is_put = self.unconfirmed.contains(key);
            if (all || is_put) && !self.publishing.contains_key(key) {
                self.publishing.insert(*key, Publication::default());
                rules.look_up(*key, if is_put { Aim::Put } else { Aim::Republish }, ctx);
            }
        }
    }

    pub(super) fn claim(&mut self, rules: &dyn Rules, ctx: &mut Ctx<'_>) {
        for node in rules.neighbours() {
            self.calls.send(
                node,
                Purpose::Claim,
                |call| Message::Claim { call, id: rules.id() },
                ctx,
            );
        }
    }

    /// Continues the puts and gets whose look-ups have ended.
    pub(super) fn proceed(&mut self, rules: &mut dyn Rules, ctx: &mut Ctx<'_>) {
        for (aim, key, mut owners) in rules.results() {
            owners.truncate(self.replicas);
            if let Aim::Get(number) = aim {
                let owners = owners.iter().rev().map(|owner| owner.node).collect();
                self.ask(Get { number, key, owners }, ctx);
                continue;
            }
            // A copy gives way only to closer ones. So two nodes with wrong tables never both rely on the other.
            let distance = rules.distance(key, rules.id());
            let closer = owners.iter().filter(|owner| rules.distance(key, owner.id) < distance);
            let (is_surplus, value) = (closer.count() == self.replicas, self.values[&key]);
            owners.retain(|owner| owner.node != ctx.id());
            for owner in &owners {
                let request = |call| Message::Store { call, key, value };
                self.calls.send(owner.node, Purpose::Store(key), request, ctx);
            }
            let mut awaited = owners.len();
            bug!(ctx, DELETES_VALUE_WHEN_SENT, awaited = 0);
            self.publishing.insert(key, Publication { awaited, has_failed: false, is_surplus });
            if awaited == 0 {
                self.published(key, ctx);
            }
        }
    }

    /// Handles a message about values, and passes all others to `rules`.
    pub(super) fn receive(
        &mut self,
        from: NodeId,
        message: Message,
        rules: &mut dyn Rules,
        ctx: &mut Ctx<'_>,
    ) {
        match message {
            Message::Store { call, key, value } => {
                self.keep(key, value, ctx);
                ctx.send(from, Message::Stored { call });
            }
            Message::Stored { call } => {
                let Some(Purpose::Store(key)) = self.calls.answered(call, ctx) else { return };
                self.store_ended(key, false, ctx);
            }
            Message::Get { call, key } => {
                ctx.send(from, Message::Value { call, value: self.values.get(&key).copied() });
            }
            Message::Value { call, value } => {
                let Some(Purpose::Get(get)) = self.calls.answered(call, ctx) else { return };
                match value {
                    Some(value) => ctx.note(Note::Got { get: get.number, key: get.key, value }),
                    None => self.ask(get, ctx),
                }
            }
            Message::Claim { call, id } => {
                let all = self.values.iter().map(|(key, value)| (*key, *value));
                let values = all.filter(|(key, _)| rules.is_due(*key, Contact { id, node: from }));
                ctx.send(from, Message::Handover { call, values: values.collect() });
            }
            Message::Handover { call, mut values } => {
                self.calls.answered(call, ctx);
                values.retain(|(key, value)| self.keep(*key, *value, ctx));
                if !values.is_empty() {
                    ctx.note(Note::Moved { keys: values.len(), peer: from });
                }
            }
            _ => rules.receive(from, message, ctx),
        }
    }

    pub(super) fn expired(&mut self, call: u64, ctx: &mut Ctx<'_>) {
        match self.calls.expired(call, ctx).map(|call| call.purpose) {
            Some(Purpose::Store(key)) => self.store_ended(key, true, ctx),
            Some(Purpose::Get(get)) => self.ask(get, ctx),
            Some(Purpose::Claim) | None => {}
        }
    }

    /// Stores a value, and says whether it is new.
    fn keep(&mut self, key: u64, value: u32, ctx: &mut Ctx<'_>) -> bool {
        let is_new = self.values.insert(key, value).is_none();
        if is_new {
            ctx.note(Note::Stored { key });
        }
        is_new
    }

    fn ask(&mut self, mut get: Get, ctx: &mut Ctx<'_>) {
        let key = get.key;
        let Some(owner) = get.owners.pop() else {
            return ctx.note(Note::Missed { get: get.number, key });
        };
        self.calls.send(owner, Purpose::Get(get), |call| Message::Get { call, key }, ctx);
    }

    fn store_ended(&mut self, key: u64, has_failed: bool, ctx: &mut Ctx<'_>) {
        let Some(open) = self.publishing.get_mut(&key).filter(|open| 0 < open.awaited) else {
            return;
        };
        open.has_failed |= has_failed;
        open.awaited -= 1;
        if open.awaited == 0 {
            self.published(key, ctx);
        }
    }

    fn published(&mut self, key: u64, ctx: &mut Ctx<'_>) {
        let Some(ended) = self.publishing.remove(&key).filter(|ended| !ended.has_failed) else {
            return;
        };
        if self.unconfirmed.remove(&key) {
            ctx.note(Note::Put { key, value: self.values[&key] });
        }
        if ended.is_surplus {
            self.values.remove(&key);
            ctx.note(Note::Deleted { key });
        }
    }
}
