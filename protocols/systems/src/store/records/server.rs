//! A server or an archive: its records, what it knows of its peers, and the operations of clients.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use orrery_protocols::shared::figure::{self, listed};
use orrery_sim::figure::{Cell, Combine, Tone};
use orrery_sim::{Labelled, Node, NodeId, OperationId, Sketch, Start, bug};

use crate::store::{
    bugs::{HINT_LEAVES_REGION, READS_ACROSS_REGIONS},
    include,
};

use super::read::Read;
use super::wire::{Entries, Inventory, Sums};
use super::wire::{Message, Note, Operation, Purpose, Record, Stamp, Timer};
use super::{Ctx, Parameters, Records, checksum};

/// After this many heartbeats without one from a peer, writes go to a stand-in.
pub(super) const SUSPECT: u64 = 3;

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Peer {
    /// The node's own heartbeats since the peer's last one. So a node that was paused declares nobody dead.
    silence: u64,
    /// The records in the peer's latest heartbeat.
    pub(super) keys: Option<Arc<Inventory>>,
    /// The copies that it has acknowledged since.
    pub(super) stored: Inventory,
    /// The peer's time in that heartbeat.
    pub(super) sent: Stamp,
    /// This node's time that the heartbeat echoes.
    echo: Stamp,
    /// This node's last heartbeat at which the peer counted as dead.
    dead_at: u64,
}

/// A write that this server coordinates.
#[derive(Clone, Debug, Serialize)]
struct Pending {
    id: OperationId,
    key: String,
    value: String,
    answered: Vec<NodeId>,
    since: u64,
}

#[derive(Clone, Debug, Serialize)]
pub struct Server {
    #[serde(skip)]
    pub(super) parameters: Parameters,
    pub(super) id: NodeId,
    restarts: u32,
    /// The number of its heartbeats so far.
    pub(super) beats: u64,
    /// Each record, with the heartbeat at which its last entry came.
    pub(super) records: BTreeMap<String, u64>,
    pub(super) data: BTreeMap<String, Entries>,
    /// The checksums of `data`. Each heartbeat needs all of them.
    #[serde(skip)]
    inventory: Inventory,
    /// The copies of its records that live owners or archives lacked at the last heartbeat.
    pub(super) lacking: usize,
    /// The number of its records that it does not own.
    pub(super) spare: usize,
    pending: Vec<Pending>,
    pub(super) reads: Vec<Read>,
    pub(super) peers: Vec<Peer>,
}

impl Node for Server {
    type Protocol = Records;

    fn on_start(start: Start<'_, Records>, ctx: &mut Ctx<'_>) -> Self {
        let mut server = Self {
            parameters: *start.config,
            id: start.id,
            restarts: start.incarnation,
            beats: 0,
            records: BTreeMap::new(),
            data: BTreeMap::new(),
            inventory: Inventory::new(),
            lacking: 0,
            spare: 0,
            pending: vec![],
            reads: vec![],
            peers: vec![Peer::default(); ctx.node_count() as usize],
        };
        for record in start.journal.records() {
            server.apply(record.clone());
        }
        ctx.set_timer(Timer::Heartbeat, server.parameters.heartbeat);
        server
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Heartbeat { keys, sent, echo } => {
                let peer = &mut self.peers[from.index()];
                // An overtaken heartbeat may list the records of a disk that is lost.
                if peer.sent < sent {
                    let (keys, dead_at) = (Some(keys), peer.dead_at);
                    *peer = Peer { keys, sent, echo, dead_at, ..Peer::default() };
                }
            }
            Message::Copy { key, entries, purpose, sent } => {
                let checksums = checksums(&entries);
                if self.data.get(&key).is_none_or(|stored| !entries.is_subset(stored)) {
                    self.record(Record::Keep(key.clone(), entries), ctx);
                    ctx.note(Note::Kept { key: key.clone(), purpose });
                }
                ctx.send(from, Message::Stored { key, checksums, echo: sent });
            }
            Message::Stored { key, checksums, echo } => {
                self.on_stored(from, &key, &checksums, echo, ctx);
                self.peers[from.index()].stored.entry(key).or_default().merge(&checksums);
            }
            Message::Fetch { id, key } => {
                let entries = self.data.get(&key).cloned().unwrap_or_default();
                ctx.send(from, Message::Fetched { id, entries });
                ctx.note(Note::Served { key });
            }
            Message::Fetched { id, entries } => self.on_fetched(from, id, &entries, ctx),
        }
    }

    fn on_timer(&mut self, _: Timer, ctx: &mut Ctx<'_>) {
        ctx.set_timer(Timer::Heartbeat, self.parameters.heartbeat);
        self.beats += 1;
        for peer in ctx.others() {
            let was_dead = self.is_dead(peer);
            self.peers[peer.index()].silence += 1;
            if self.is_dead(peer) {
                self.peers[peer.index()].dead_at = self.beats;
                if !was_dead {
                    ctx.note(Note::Dead { peer });
                }
            }
        }
        self.repair(ctx);
        self.send_heartbeats(ctx);
        self.retry_reads(ctx);
        let is_overdue = |it: &mut Pending| it.since + 2 * SUSPECT < self.beats;
        self.pending.extract_if(.., is_overdue).for_each(|overdue| ctx.give_up(overdue.id));
        for pending in self.pending.iter().filter(|pending| pending.since + 1 < self.beats) {
            self.ask(pending, ctx);
        }
    }

    /// A record does not travel to the client's server. The client is sent to a server that may have it.
    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        let (key, value) = match operation {
            Operation::Put { key, value } => (key, Some(value)),
            Operation::Get { key } => (key, None),
        };
        let preference = self.parameters.preference(&key);
        let mut may_serve = preference.contains(&self.id);
        bug!(ctx, READS_ACROSS_REGIONS, may_serve |= value.is_none());
        if preference.is_empty() {
            ctx.fail(id);
        } else if may_serve {
            let Some(value) = value else { return self.read(id, key, ctx) };
            ctx.note(Note::Accepted { key: key.clone(), value: value.clone() });
            let pending = Pending { id, key, value, answered: vec![], since: self.beats };
            self.ask(&pending, ctx);
            self.pending.push(pending);
        } else {
            ctx.redirect(id, preference.into_iter().find(|server| self.is_up(*server)));
        }
    }

    fn role(&self) -> &'static str {
        if self.parameters.is_archive(self.id) { "archive" } else { "server" }
    }

    fn sketch(&self) -> Option<Sketch> {
        let region = self.parameters.region(self.id);
        let foreign = self.records.keys().filter(|key| !self.parameters.is_home(self.id, key));
        let silent = NodeId::all(self.parameters.nodes).filter(|peer| !self.is_up(*peer));
        let silent =
            silent.map(|peer| format!("{peer}{}", if self.is_dead(peer) { " dead" } else { "?" }));
        let count = |count: usize| Cell::or_dash((0 < count).then(|| Tone::Warning.on(count)));
        let state = match (foreign.clone().next(), self.lacking, self.spare) {
            (Some(_), ..) => Tone::Bad.on("with foreign records"),
            (_, 1.., _) => Tone::Good.on("sending copies"),
            (.., 1..) => Tone::Warning.on("standing in"),
            _ => Tone::Plain.on("with own records only"),
        };
        // Records that a plan names come before the numbered ones of the workload.
        let first = self.data.iter().min_by_key(|(key, _)| key.ends_with(char::is_numeric));
        let first = first.and_then(|(key, entries)| Some(format!("{key}: {}", entries.first()?)));
        let sketch = Sketch::new()
            .dot(state)
            .column(
                "region",
                Tone::Series(((self.id.0 - 1) % self.parameters.regions).into()).on(region),
            )
            .column("records", self.records.len())
            .column("an entry", Cell::or_dash(first))
            .column("spare", count(self.spare))
            .column("to copy", count(self.lacking))
            .column("foreign", count(foreign.count()))
            .column("silent", listed(Tone::Warning, silent))
            .curve("copies", Combine::Sum, self.records.len());
        let regions = self.parameters.regions as usize;
        Some(if regions > 1 { sketch.tier(self.id.index() % regions, region) } else { sketch })
    }

    fn label(data: Labelled<'_, Records>) -> Option<String> {
        figure::label(data)
    }
}

impl Server {
    pub(super) const fn now(&self) -> Stamp {
        Stamp { restarts: self.restarts, beats: self.beats }
    }

    /// Whether a live peer has reported a record after this node got its copy, and after the peer last counted as
    /// dead. An older report may be from a lost disk, which this copy replaces.
    pub(super) fn is_confirmed(&self, node: NodeId, key: &str) -> bool {
        let Peer { keys, echo, dead_at, .. } = &self.peers[node.index()];
        let since = Stamp { beats: self.records[key].max(*dead_at), ..self.now() };
        self.is_up(node) && since < *echo && keys.as_ref().is_some_and(|it| self.is_listed(key, it))
    }

    /// Whether an inventory has all entries of one of this node's records.
    pub(super) fn is_listed(&self, key: &str, inventory: &Inventory) -> bool {
        inventory.get(key).is_some_and(|theirs| self.inventory[key].is_subset(theirs))
    }

    pub(super) fn is_up(&self, node: NodeId) -> bool {
        self.peers[node.index()].silence <= SUSPECT
    }

    fn is_dead(&self, node: NodeId) -> bool {
        let silence = self.peers[node.index()].silence;
        self.parameters.healing
            && SUSPECT < silence
            && self.parameters.dead_after < self.parameters.heartbeat * silence
    }

    /// The first `copies` servers of a preference list that are not dead.
    pub(super) fn owners(&self, preference: &[NodeId]) -> Vec<NodeId> {
        let alive = preference.iter().copied().filter(|server| !self.is_dead(*server));
        alive.take(self.parameters.copies as usize).collect()
    }

    /// Makes a change durable before any later message reports it.
    pub(super) fn record(&mut self, record: Record, ctx: &mut Ctx<'_>) {
        ctx.append(record.clone());
        ctx.sync();
        self.apply(record);
    }

    fn apply(&mut self, record: Record) {
        match record {
            Record::Keep(key, entries) => {
                self.inventory.entry(key.clone()).or_default().merge(&checksums(&entries));
                self.data.entry(key.clone()).or_default().merge(&entries);
                self.records.insert(key, self.beats)
            }
            Record::Drop(key) => {
                self.inventory.remove(&key);
                self.data.remove(&key).and(self.records.remove(&key))
            }
        };
    }

    fn send_heartbeats(&self, ctx: &mut Ctx<'_>) {
        let for_region = |node| {
            let keys = self.inventory.iter().filter(|(key, _)| self.parameters.permits(node, key));
            Arc::new(keys.map(|(key, sums)| (key.clone(), sums.clone())).collect())
        };
        let lists: Vec<_> = NodeId::all(self.parameters.regions).map(for_region).collect();
        for peer in ctx.others() {
            let keys = Arc::clone(&lists[peer.index() % lists.len()]);
            let (sent, echo) = (self.now(), self.peers[peer.index()].sent);
            ctx.send(peer, Message::Heartbeat { keys, sent, echo });
        }
    }

    /// A write goes to the owners, and as a hint to a stand-in for each silent one.
    fn ask(&self, pending: &Pending, ctx: &mut Ctx<'_>) {
        let preference = self.parameters.preference(&pending.key);
        let owners = self.owners(&preference);
        let mut stand_ins = preference;
        bug!(ctx, HINT_LEAVES_REGION, {
            stand_ins = NodeId::all(self.parameters.servers()).chain(stand_ins).collect();
        });
        stand_ins.retain(|server| !owners.contains(server));
        let targets = (owners.iter().map(|owner| (*owner, Purpose::Write)))
            .chain(stand_ins.into_iter().map(|server| (server, Purpose::Hint)))
            .filter(|(server, _)| self.is_up(*server))
            .take(self.parameters.copies as usize);
        for (server, purpose) in targets.filter(|(server, _)| !pending.answered.contains(server)) {
            let key = pending.key.clone();
            let entries = Entries::from_iter([pending.value.clone()]);
            ctx.send(server, Message::Copy { key, entries, purpose, sent: self.now() });
        }
    }

    /// A write is done when `copies` servers have it, as owners or as stand-ins. A response to an earlier write of the
    /// key does not count, because its disk may be lost by now.
    fn on_stored(
        &mut self,
        from: NodeId,
        key: &str,
        stored: &Sums,
        echo: Stamp,
        ctx: &mut Ctx<'_>,
    ) {
        let (copies, is_server) =
            (self.parameters.copies as usize, !self.parameters.is_archive(from));
        let restarts = self.restarts;
        let is_done = |it: &mut Pending| {
            let is_answer = it.key == key && Stamp { restarts, beats: it.since } <= echo;
            let has_entry = stored.contains(&checksum(&it.value));
            is_server && is_answer && has_entry && copies <= include(&mut it.answered, from)
        };
        for Pending { id, key, value, .. } in self.pending.extract_if(.., is_done) {
            ctx.note(Note::Acknowledged { key, value });
            ctx.complete(id, ());
        }
    }
}

fn checksums(entries: &Entries) -> Sums {
    entries.iter().map(|entry| checksum(entry)).collect()
}
